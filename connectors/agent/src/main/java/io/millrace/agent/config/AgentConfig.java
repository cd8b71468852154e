package io.millrace.agent.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What an agent does.
 *
 * @param flows the flows that read files
 * @param mqttFlows the flows that subscribe to brokers; the two lists are not both empty
 * @param store how to reach the servers
 * @param checkpoints directory of the flows' positions
 * @param checkpointDays how long the position of a file that is gone is kept
 * @param statusSeconds between two lines of progress
 * @param shutdownMillis how long the end waits for records on their way
 * @param metrics where numbers are shown; empty = nowhere
 * @param logLevel ERROR, WARN, INFO, DEBUG or TRACE
 * @param logFile empty = standard output
 * @param remarks members that have no effect here, a sentence for all of one kind
 */
public record AgentConfig(
        List<FlowConfig> flows,
        List<MqttConfig> mqttFlows,
        Store store,
        Path checkpoints,
        int checkpointDays,
        int statusSeconds,
        long shutdownMillis,
        Optional<Metrics> metrics,
        String logLevel,
        Optional<Path> logFile,
        List<String> remarks) {

    public AgentConfig {
        flows = List.copyOf(flows);
        mqttFlows = List.copyOf(mqttFlows);
        remarks = List.copyOf(remarks);
    }

    /** The routes of the flows of both kinds. */
    public List<Route> routes() {
        return Stream.concat(
                        flows.stream().map(FlowConfig::route),
                        mqttFlows.stream().map(MqttConfig::route))
                .toList();
    }

    /**
     * The way to the servers.
     *
     * @param endpoint one, or several with commas
     * @param accessKey id and secret; empty = as the environment variables of the client say
     * @param tokenFile token of an identity provider
     */
    public record Store(String endpoint, Optional<AccessKey> accessKey, Optional<Path> tokenFile, Tls tls) {}

    /** An access key. */
    public record AccessKey(String id, String secret) {

        /** Without the secret. */
        @Override
        public String toString() {
            return id;
        }
    }

    /** TLS; files are PEM. */
    public record Tls(boolean enabled, Optional<Path> authorities, Optional<Path> certificate, Optional<Path> key) {}

    /** Where numbers are shown. */
    public record Metrics(String host, int port) {}
}
