package io.millrace.agent.config;

import io.millrace.agent.config.AgentConfig.Tls;
import io.millrace.common.error.ExponentialBackoff;
import java.nio.file.Path;
import java.util.Optional;

/**
 * One flow from an MQTT broker to a stream.
 *
 * @param host a name or an address; an IPv6 address has no brackets
 * @param clientId names the session in which the broker queues messages for the flow
 * @param sessionExpirySeconds how long the broker keeps that session without a connection (MQTT 5)
 * @param maxInFlight how many unacknowledged messages the broker may send (MQTT 5)
 * @param backoff the pauses after a failed connection or a rejected batch
 */
public record MqttConfig(
        String host,
        int port,
        String topicFilter,
        String stream,
        String clientId,
        Version version,
        Optional<Login> login,
        Tls tls,
        long sessionExpirySeconds,
        int keepAliveSeconds,
        int maxInFlight,
        ExponentialBackoff backoff) {

    /** The broker's URL. */
    public String broker() {
        return (tls.enabled() ? "mqtts://" : "mqtt://") + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    public Route route() {
        return new Route(broker() + "/" + topicFilter, stream);
    }

    /** Identifies the session. The port is left out, because the listeners of a broker share their sessions. */
    public String sessionId() {
        return host + " " + clientId;
    }

    /** The versions of the protocol. */
    public enum Version {
        V5("5"),
        V3("3.1.1");

        private final String label;

        Version(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    /** A user name with a password, a file that holds one, or neither. */
    public record Login(String username, Optional<String> password, Optional<Path> passwordFile) {

        /** Omits the password. */
        @Override
        public String toString() {
            return username;
        }
    }
}
