package io.millrace.agent.config;

import com.hivemq.client.mqtt.datatypes.MqttClientIdentifier;
import com.hivemq.client.mqtt.datatypes.MqttTopicFilter;
import io.millrace.agent.config.AgentConfig.Tls;
import io.millrace.agent.config.MqttConfig.Login;
import io.millrace.agent.config.MqttConfig.Version;
import io.millrace.agent.path.FileNames;
import io.millrace.common.error.ExponentialBackoff;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads one MQTT flow of {@code agent.json}. Unlike a file flow, it may not have settings without effect. */
final class MqttReader {

    /** Unlike {@link java.net.URI}, this accepts the underscores that the names of containers often have. */
    private static final Pattern URL = Pattern.compile(
            "(?<scheme>mqtts?|tcp|ssl|tls)://(?:(?<name>[\\w.-]+)|\\[(?<ipv6>[0-9a-f:.]+)])(?::(?<port>\\d{1,5}))?/?");

    private static final String EXAMPLE = "mqtt://HOST:1883, or mqtts://HOST:8883 for TLS";
    private static final long DEFAULT_SESSION_EXPIRY_SECONDS =
            Duration.ofDays(7).toSeconds();
    private static final long MAX_SESSION_EXPIRY_SECONDS = 0xFFFF_FFFFL;
    private static final int MAX_UNSIGNED_SHORT = 65_535;

    private final Members members;

    MqttReader(Members members) {
        this.members = members;
    }

    static boolean isMqtt(Members flow) {
        return flow.has("mqttBroker") || flow.has("topicFilter");
    }

    /** @param others the MQTT flows that have been read before this one */
    MqttConfig read(List<MqttConfig> others) {
        Matcher url = url();
        boolean isTls = !List.of("mqtt", "tcp").contains(url.group("scheme"));
        Version version = version();
        MqttConfig config = new MqttConfig(
                url.group("name") != null ? url.group("name") : url.group("ipv6"),
                port(url, isTls),
                topicFilter(),
                FlowReader.stream(members),
                clientId(),
                version,
                login(),
                tls(isTls),
                members.number("sessionExpirySeconds", DEFAULT_SESSION_EXPIRY_SECONDS, 1, MAX_SESSION_EXPIRY_SECONDS),
                (int) members.number("keepAliveSeconds", 30, 1, MAX_UNSIGNED_SHORT),
                (int) members.number("maxInFlightMessages", MAX_UNSIGNED_SHORT, 1, MAX_UNSIGNED_SHORT),
                ExponentialBackoff.ofMillis(
                        members.number("retryInitialBackoffMillis", 100, 1, 60_000),
                        members.number("retryMaxBackoffMillis", 10_000, 1, 600_000)));
        if (!members.unknown().isEmpty()) {
            throw new AgentConfigException(String.join(", ", members.unknown())
                    + " cannot be used in an MQTT flow; docs/reference/mqtt.md lists the settings that can");
        }
        for (MqttConfig other : others) {
            if (other.sessionId().equals(config.sessionId())) {
                throw members.wrong(
                        "clientId",
                        "'" + config.clientId() + "' is also used by another flow; give each flow its own, or they"
                                + " disconnect each other");
            }
            if (other.route().equals(config.route())) {
                throw members.wrong(
                        "topicFilter", "goes to " + config.stream() + " in another flow, too; leave one of them out");
            }
        }
        return config;
    }

    private Matcher url() {
        String text = members.text("mqttBroker")
                .orElseThrow(() -> members.wrong("mqttBroker", "is missing; it is " + EXAMPLE));
        if (text.contains("@") || text.contains("?")) {
            throw members.wrong(
                    "mqttBroker", "must not contain credentials or parameters; use the settings username and password");
        }
        Matcher url = URL.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (!url.matches()) {
            String hint = text.toLowerCase(Locale.ROOT).matches("wss?:.*") ? "; WebSockets are not supported" : "";
            throw members.wrong("mqttBroker", "must be " + EXAMPLE + ", not '" + text + "'" + hint);
        }
        return url;
    }

    private int port(Matcher url, boolean isTls) {
        if (url.group("port") == null) {
            return isTls ? 8883 : 1883;
        }
        int port = Integer.parseInt(url.group("port"));
        if (port < 1 || port > MAX_UNSIGNED_SHORT) {
            throw members.wrong("mqttBroker", "must have a port from 1 to 65535, not " + port);
        }
        return port;
    }

    private String topicFilter() {
        String filter = members.text("topicFilter")
                .orElseThrow(
                        () -> members.wrong("topicFilter", "is missing; it selects the topics, such as sensors/#"));
        try {
            var unused = MqttTopicFilter.of(filter);
            return filter;
        } catch (IllegalArgumentException e) {
            throw members.wrong(
                    "topicFilter",
                    "'" + filter + "' is invalid; + stands for one whole level, and # for all remaining levels: "
                            + e.getMessage());
        }
    }

    private String clientId() {
        String id = members.text("clientId")
                .orElseThrow(() -> members.wrong(
                        "clientId",
                        "is missing; the broker queues the flow's messages under this name, so choose one that no other"
                                + " client uses, such as millrace-sensors"));
        try {
            var unused = MqttClientIdentifier.of(id);
            return id;
        } catch (IllegalArgumentException e) {
            throw members.wrong("clientId", "is invalid: " + e.getMessage());
        }
    }

    private Version version() {
        String text = members.text("mqttVersion").orElse("5").strip();
        if (text.equals("5") || text.equals("5.0")) {
            return Version.V5;
        }
        if (!text.equals("3.1.1")) {
            throw members.wrong("mqttVersion", "must be 5 or 3.1.1, not '" + text + "'");
        }
        for (String member : List.of("sessionExpirySeconds", "maxInFlightMessages")) {
            if (members.has(member)) {
                throw members.wrong(member, "needs MQTT 5; with mqttVersion 3.1.1, set this limit in the broker");
            }
        }
        return Version.V3;
    }

    private Optional<Login> login() {
        Optional<String> username = members.text("username");
        Optional<String> password = members.secret("password");
        Optional<Path> file = members.text("passwordFile").map(FileNames::path);
        if (password.isPresent() && file.isPresent()) {
            throw members.wrong("passwordFile", "cannot be combined with password; remove one of them");
        }
        if (username.isEmpty() && (password.isPresent() || file.isPresent())) {
            throw members.wrong("username", "is missing; a password needs it");
        }
        return username.map(name -> new Login(name, password, file));
    }

    private Tls tls(boolean isTls) {
        for (String member : List.of("tls.ca", "tls.certificate", "tls.key")) {
            if (!isTls && members.has(member)) {
                throw members.wrong(member, "needs TLS; start mqttBroker with mqtts://");
            }
        }
        Optional<Path> certificate = members.text("tls.certificate").map(FileNames::path);
        Optional<Path> key = members.text("tls.key").map(FileNames::path);
        if (certificate.isPresent() != key.isPresent()) {
            throw members.wrong(
                    key.isPresent() ? "tls.certificate" : "tls.key",
                    "is missing; a client certificate needs both tls.certificate and tls.key");
        }
        return new Tls(isTls, members.text("tls.ca").map(FileNames::path), certificate, key);
    }
}
