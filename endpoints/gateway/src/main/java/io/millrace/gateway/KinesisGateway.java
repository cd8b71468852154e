package io.millrace.gateway;

import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.env.Environment;
import io.millrace.gateway.http.GatewayServer;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.StreamingOperation;
import io.prometheus.client.CollectorRegistry;
import java.util.Collection;
import java.util.OptionalInt;
import java.util.function.Supplier;

/** Serves the given operations over HTTP/1.1 and HTTP/2, with or without TLS. Thread-safe. */
public final class KinesisGateway implements AutoCloseable {

    private final GatewayServer server;

    private KinesisGateway(GatewayServer server) {
        this.server = server;
    }

    /**
     * Starts a gateway, which is listening when this method returns.
     *
     * @param operations the operations, with unique names; any other operation of the API is reported to callers as
     *     unknown
     * @param quotas returns the share of a new connection in its users' quotas
     * @throws IllegalArgumentException if an operation is not part of the API
     * @throws java.io.UncheckedIOException if a port cannot be bound or the certificate cannot be read
     */
    public static KinesisGateway start(
            GatewaySettings settings,
            Collection<? extends Operation> operations,
            Collection<? extends StreamingOperation> streaming,
            Supplier<ConnectionQuota> quotas,
            GatewayMemory memory,
            Environment environment,
            CollectorRegistry metrics) {
        return new KinesisGateway(
                GatewayServer.start(settings, operations, streaming, quotas, memory, environment, metrics));
    }

    /** Returns the port to which the plaintext listener is bound. */
    public OptionalInt port() {
        return server.port();
    }

    /** Returns the port to which the TLS listener is bound. */
    public OptionalInt tlsPort() {
        return server.tlsPort();
    }

    /**
     * Ends the current event streams and connections in order, so that a load balancer can choose another server for the clients. Calls
     * are still served.
     */
    public void reconnectClients() {
        server.reconnectClients();
    }

    /**
     * Stops listening, ends event streams, and blocks until requests have finished or the configured time has elapsed.
     */
    @Override
    public void close() {
        server.close();
    }
}
