package io.millrace.gateway;

import io.millrace.gateway.auth.Authenticator;
import io.millrace.web.TransferMemory;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Where the gateway listens and as whom it answers.
 *
 * @param host the address to listen on, for example {@code 127.0.0.1}
 * @param port of the plain listener, 0 for any free one; empty for none
 * @param tls the TLS listener, if there is one
 * @param accountId twelve digits, as in ARNs
 * @param region as in ARNs; requests may be signed for any region
 * @param followsRegion whether the ARNs of a request may have the region that it is signed for, which those of its response then have
 * @param origins web pages that may call
 */
public record GatewaySettings(
        String host,
        OptionalInt port,
        Optional<Tls> tls,
        String accountId,
        String region,
        boolean followsRegion,
        Authenticator authenticator,
        AllowedOrigins origins,
        Limits limits) {

    public GatewaySettings {
        if (port.isEmpty() && tls.isEmpty()) {
            throw new IllegalArgumentException(
                    "the gateway has neither a plain nor a TLS port; configure at least one");
        }
        if (!accountId.matches("\\d{12}")) {
            throw new IllegalArgumentException("account ID '" + accountId + "' is not twelve digits");
        }
    }

    /**
     * A listener with TLS 1.2 or 1.3 and ALPN.
     *
     * @param port 0 for any free one
     * @param keys the server's certificate and key, asked for at each new connection
     * @param maxConnectionAge after which a connection ends with the next answer, on the plain listener too
     */
    public record Tls(int port, X509ExtendedKeyManager keys, Duration maxConnectionAge) {}

    /**
     * What strangers can make the gateway hold on to.
     *
     * @param maxRequestBytes of one body; a larger one is refused. Ten MiB of records take fourteen in JSON
     * @param maxBytesInFlight of each part of the {@link GatewayMemory}
     * @param maxConnections above it, a connection without an authenticated call in progress is closed
     * @param requestTimeout from a request's head to the last byte of its answer
     * @param streamTimeout the same for event streams
     * @param idleTimeout after which a connection without a request is closed
     * @param closeTimeout how long {@link KinesisGateway#close} lets requests finish
     */
    public record Limits(
            int maxRequestBytes,
            long maxBytesInFlight,
            int maxConnections,
            Duration requestTimeout,
            Duration streamTimeout,
            Duration idleTimeout,
            Duration closeTimeout) {

        private static final int MIB = 1 << 20;

        public static final Limits DEFAULT = new Limits(
                16 * MIB,
                TransferMemory.heapShare(8, 16 * MIB),
                10_000,
                Duration.ofSeconds(30),
                Duration.ofMinutes(6),
                Duration.ofMinutes(1),
                Duration.ofSeconds(5));

        public Limits {
            if (maxRequestBytes < 1 || maxBytesInFlight < maxRequestBytes) {
                throw new IllegalArgumentException("max bytes in flight (" + maxBytesInFlight
                        + ") must hold at least one request of the maximum size (" + maxRequestBytes + ")");
            }
            if (maxConnections < 1) {
                throw new IllegalArgumentException("max connections is " + maxConnections + "; it must be at least 1");
            }
        }

        public Limits withIdleTimeout(Duration timeout) {
            return new Limits(
                    maxRequestBytes,
                    maxBytesInFlight,
                    maxConnections,
                    requestTimeout,
                    streamTimeout,
                    timeout,
                    closeTimeout);
        }
    }
}
