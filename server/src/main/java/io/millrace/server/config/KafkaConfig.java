package io.millrace.server.config;

import io.millrace.common.net.Endpoint;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The port for Kafka clients. */
public record KafkaConfig(
        @Setting(
                doc = "The port for Kafka clients, for example 9092. A value of 0 disables it. Set it on every server"
                        + " that has the `node` role. The port uses TLS if `tls` is configured.",
                fallback = "0")
        int port,

        @Setting(
                doc = "The `host:port` at which clients of `kafka.port` reach this server. It must lead to this server"
                        + " alone. The default is `listen.advertised-host` with `kafka.port`.")
        String advertisedAddress,

        @Setting(
                doc = "A second port, for clients that reach the servers at other addresses, such as those outside"
                        + " Docker or Kubernetes. A value of 0 disables it.",
                fallback = "0")
        int externalPort,

        @Setting(doc = "The `host:port` at which clients of `kafka.external-port` reach this server.")
        String externalAddress,

        @Setting(
                doc = "The certificate chain for `kafka.external-port`, in PEM format, such as one from a public"
                        + " authority. With it, that port always uses TLS. Without it, the port is like `kafka.port`.")
        Optional<Path> externalCertificate,

        @Setting(doc = "The private key for `kafka.external-certificate`, in PEM format and without a password.")
        Optional<Path> externalPrivateKey,

        @Setting(
                doc = "If `true`, the ports do not use TLS even though `tls` is configured. If other machines can"
                        + " reach them, this requires `listen.insecure`.",
                fallback = "false")
        boolean plaintext,

        @Setting(
                doc = "If `true`, a missing topic is created when a client asks for that and may create streams.",
                fallback = "true")
        boolean autoCreateTopics,

        @Setting(doc = "The number of partitions of a topic that is created automatically.", fallback = "1")
        int autoCreatePartitions,

        @Setting(
                doc = "The defaults of [topic configs](../build/kafka-topics.md#defaults) for new topics, such as"
                        + " `retention.ms=86400000`. Existing topics keep their defaults. Set it on every server.")
        List<String> topicDefaults,

        @Setting(doc = "The maximum size of a request. A larger one closes the connection.", fallback = "16MiB")
        DataSize maxRequestSize,

        @Setting(
                doc =
                        "The memory for requests that are in progress. The same amount is available for responses to"
                                + " Fetch requests. When it is used up, clients wait. Fetch sessions, and the buffers of consumers that are behind, can each take half as much again.",
                fallback = "64MiB")
        DataSize memory,

        @Setting(
                doc =
                        "The maximum number of open connections. Beyond it, the newest of the address with the most is closed.",
                fallback = "10000")
        int maxConnections,

        @Setting(
                doc =
                        "The longest `transaction.timeout.ms` that a producer may ask for. An open transaction holds up the"
                                + " readers of its partitions for at most this long. Set it on every controller.",
                fallback = "1h")
        Duration maxTransactionTimeout,

        @Setting(
                doc =
                        "The shortest `session.timeout.ms` that a member of a group may ask for. Set it on every controller.",
                fallback = "6s")
        Duration minSessionTimeout,

        @Setting(
                doc =
                        "The longest `session.timeout.ms` that a member of a group may ask for. Set it on every controller.",
                fallback = "30m")
        Duration maxSessionTimeout,

        @Setting(
                doc = "The session timeout of members with `group.protocol=consumer`, which cannot choose their own."
                        + " Set it on every controller.",
                fallback = "45s")
        Duration consumerSessionTimeout) {

    /** The name of the listener on {@code kafka.port}. */
    public static final String DEFAULT_LISTENER = "default";

    /** The name of the listener on {@code kafka.external-port}. */
    public static final String EXTERNAL_LISTENER = "external";

    public KafkaConfig {
        Check.between(0, 65_535, "port", port);
        Check.between(0, 65_535, "external-port", externalPort);
        Check.between(1, 10_000, "auto-create-partitions", autoCreatePartitions);
        Check.between(1, 1_000_000, "max-connections", maxConnections);
        Check.between(Duration.ofSeconds(1), Duration.ofDays(7), "max-transaction-timeout", maxTransactionTimeout);
        Check.between(Duration.ofMillis(1), Duration.ofDays(7), "min-session-timeout", minSessionTimeout);
        Check.between(minSessionTimeout, Duration.ofDays(25), "max-session-timeout", maxSessionTimeout);
        Check.between(Duration.ofSeconds(6), Duration.ofDays(7), "consumer-session-timeout", consumerSessionTimeout);
        var unused = TopicDefaults.parse(topicDefaults);
        checkAddress("advertised-address", advertisedAddress);
        checkAddress("external-address", externalAddress);
        Check.that(
                externalPort == 0 || (port != 0 && port != externalPort),
                "external-port",
                externalPort + " needs kafka.port with a different value");
        Check.that(
                (externalPort == 0) == externalAddress.isBlank(),
                externalPort == 0 ? "external-port" : "external-address",
                "is not set, but its counterpart is; set both external-port and external-address");
        Check.that(
                externalCertificate.isPresent() == externalPrivateKey.isPresent(),
                externalCertificate.isPresent() ? "external-private-key" : "external-certificate",
                "is not set, but its counterpart is; set both external-certificate and external-private-key");
        Check.that(
                externalCertificate.isEmpty() || externalPort != 0,
                "external-certificate",
                "has no effect without kafka.external-port; set that port, or remove the certificate");
        Check.that(
                maxRequestSize.bytes() >= 1 << 20 && maxRequestSize.bytes() <= 1 << 28,
                "max-request-size",
                maxRequestSize + " is not between 1MiB and 256MiB");
        Check.that(
                memory.bytes() >= 2 * maxRequestSize.bytes(),
                "memory",
                memory + " is less than twice kafka.max-request-size; raise it, or lower that setting");
    }

    public boolean isEnabled() {
        return port != 0;
    }

    /** Returns {@code kafka.topic-defaults} as valid topic configs. */
    public Map<String, String> topicConfigs() {
        return TopicDefaults.parse(topicDefaults);
    }

    /** Returns the local port of each listener by its name. */
    public Map<String, Integer> ports() {
        if (!isEnabled()) {
            return Map.of();
        }
        return externalPort == 0
                ? Map.of(DEFAULT_LISTENER, port)
                : Map.of(DEFAULT_LISTENER, port, EXTERNAL_LISTENER, externalPort);
    }

    /** Returns the {@code host:port} at which clients reach this server, by the name of the listener. */
    public Map<String, String> advertised(ListenConfig listen) {
        if (!isEnabled()) {
            return Map.of();
        }
        String address = advertisedAddress.isBlank()
                ? new Endpoint(listen.advertised(), port).toString()
                : Endpoint.parse(advertisedAddress, port).toString();
        return externalPort == 0
                ? Map.of(DEFAULT_LISTENER, address)
                : Map.of(
                        DEFAULT_LISTENER,
                        address,
                        EXTERNAL_LISTENER,
                        Endpoint.parse(externalAddress, externalPort).toString());
    }

    private static void checkAddress(String key, String address) {
        if (address.isBlank()) {
            return;
        }
        try {
            var unused = Endpoint.parse(address, Endpoint.KAFKA_PORT);
        } catch (IllegalArgumentException e) {
            throw new InvalidSetting(
                    key, "'" + address + "' is not a host and a port, such as kafka-1.example.com:9092");
        }
    }
}
