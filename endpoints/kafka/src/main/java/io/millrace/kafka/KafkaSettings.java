package io.millrace.kafka;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;

/**
 * The settings of a Kafka port.
 *
 * @param host the local address to listen on
 * @param ports the local port of each listener by its name
 * @param tls the keys of the listeners that use TLS, by their names
 * @param memoryBytes the budget for requests, and also the one for responses
 * @param topicDefaults the defaults of new topics, which brokers report
 */
public record KafkaSettings(
        String host,
        Map<String, Integer> ports,
        Map<String, Tls> tls,

        int maxRequestBytes,
        long memoryBytes,
        int maxConnections,
        Map<String, String> topicDefaults) {

    /**
     * The keys of a port that uses TLS.
     *
     * @param clients verifies client certificates; if it is empty, none are requested
     * @param maxConnectionAge the age at which a connection with a client certificate is closed
     */
    public record Tls(KeyManager keys, Optional<? extends TrustManager> clients, Duration maxConnectionAge) {}
}
