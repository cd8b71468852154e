package io.millrace.server.grpc;

import io.grpc.HandlerRegistry;
import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.tls.TlsFiles;
import io.millrace.server.config.ServerConfig;
import io.millrace.web.TransferMemory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The gRPC port: public services for clients, internal ones for servers of the cluster. */
public final class GrpcEndpoint implements AutoCloseable {

    private static final Duration LAST_CALLS = Duration.ofSeconds(2);

    private final Server server;

    /**
     * Opens the port.
     *
     * @param tls empty for plain text
     * @param open services for clients
     * @param callers find out who calls those, and refuse some; the first is asked first, and one that is also a
     *     {@link ServerTransportFilter} is told about connections
     * @param standard gRPC's own services, which already check their callers
     * @param internal services for servers of the cluster, which reflection does not show
     * @param executor runs the handlers, except those of small puts; owned by the caller
     * @throws IOException when the port cannot be opened
     */
    public GrpcEndpoint(
            ServerConfig config,
            Optional<TlsFiles> tls,
            List<ServerServiceDefinition> open,
            List<ServerInterceptor> callers,
            List<ServerServiceDefinition> standard,
            List<ServerServiceDefinition> internal,
            Executor executor,
            StallWatch stalls)
            throws IOException {
        InetSocketAddress address =
                new InetSocketAddress(config.listen().host(), config.listen().grpcPort());
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address)
                .maxInboundMessageSize(GrpcLimits.MESSAGE_BYTES)
                .maxInboundMetadataSize(GrpcLimits.HEADER_BYTES)
                .flowControlWindow(GrpcLimits.FLOW_CONTROL_WINDOW_BYTES)
                .maxConcurrentCallsPerConnection(GrpcLimits.CALLS_PER_CONNECTION)
                .keepAliveTime(GrpcLimits.KEEP_ALIVE.toSeconds(), TimeUnit.SECONDS)
                .keepAliveTimeout(GrpcLimits.KEEP_ALIVE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .permitKeepAliveTime(GrpcLimits.MIN_KEEP_ALIVE_OF_CLIENTS.toSeconds(), TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .intercept(new ErrorTranslation());
        for (ServerInterceptor interceptor : callers) {
            if (interceptor instanceof ServerTransportFilter filter) {
                builder.addTransportFilter(filter);
            }
        }
        if (CalledAddress.isNeeded(config)) {
            builder.intercept(new CalledAddress(config.advertisedEndpoint()));
        }
        // Netty's buffers are limited to the size of the heap, and these shares leave room for calls between servers.
        builder.intercept(ResponseTransfers.overNetwork(
                new TransferMemory(TransferMemory.heapShare(2, GrpcLimits.MESSAGE_BYTES), stalls)));
        InlinePuts.install(builder, executor);
        RequestTransfers.install(
                builder, new TransferMemory(TransferMemory.heapShare(4, GrpcLimits.MESSAGE_BYTES), stalls));
        Http2Streams.install(builder, tls.isPresent() ? Optional.of(TlsContexts.server(tls.get())) : Optional.empty());
        if (tls.isPresent()) {
            Duration age = config.tls().maxConnectionAge();
            builder.maxConnectionAge(age.toMillis(), TimeUnit.MILLISECONDS)
                    .maxConnectionAgeGrace(GrpcLimits.graceAfter(age).toMillis(), TimeUnit.MILLISECONDS);
        }
        ClusterSecret secret = new ClusterSecret(config.cluster().secrets());
        open.forEach(service -> builder.addService(ServerInterceptors.interceptForward(service, callers)));
        standard.forEach(builder::addService);
        builder.fallbackHandlerRegistry(unlisted(internal, secret.check()));
        try {
            server = builder.build().start();
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on " + address.getHostString() + ":" + address.getPort() + " (listen.grpc-port): "
                            + rootMessage(e),
                    e);
        }
    }

    /** Returns a registry that finds methods but lists no services, because reflection describes all that are listed. */
    private static HandlerRegistry unlisted(List<ServerServiceDefinition> services, ServerInterceptor guard) {
        Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
        for (ServerServiceDefinition service : services) {
            ServerInterceptors.intercept(service, guard)
                    .getMethods()
                    .forEach(method -> methods.put(method.getMethodDescriptor().getFullMethodName(), method));
        }
        return new HandlerRegistry() {
            @Override
            public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
                return methods.get(name);
            }
        };
    }

    /** The port that was opened. */
    public int port() {
        return server.getPort();
    }

    /** Takes no new calls; waits a little for those under way, then breaks them. */
    @Override
    public void close() {
        server.shutdown();
        try {
            if (!server.awaitTermination(LAST_CALLS.toMillis(), TimeUnit.MILLISECONDS)) {
                server.shutdownNow();
            }
        } catch (InterruptedException e) {
            server.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    private static String rootMessage(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return String.valueOf(cause.getMessage());
    }
}
