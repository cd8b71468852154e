package io.millrace.gateway.http;

import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.util.EventLoopGroups;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerPort;
import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.env.Environment;
import io.millrace.common.limits.Pressure;
import io.millrace.gateway.GatewayMemory;
import io.millrace.gateway.GatewaySettings;
import io.millrace.gateway.GatewaySettings.Limits;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.StreamingOperation;
import io.millrace.web.ConnectionLimit;
import io.millrace.web.Connections;
import io.millrace.web.GivenKeys;
import io.millrace.web.ServerDefaults;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.OptionalInt;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The HTTP server around {@link KinesisService}. Thread-safe. */
public final class GatewayServer implements AutoCloseable {

    /** Signed headers, session tokens and pre-signed queries are a few KiB. */
    private static final int MAX_HEADER_BYTES = 64 * 1024;

    private static final int MAX_STREAMS = 1000;
    /**
     * Most clients send a whole body before they read, so one that is too large is passed over up to so many times the size that is
     * taken; above that the connection is closed.
     */
    private static final int PASSED_OVER = 4;

    /** Requests that arrive while the server closes are still answered within this pause. */
    private static final Duration QUIET = Duration.ofMillis(50);

    /** Between telling HTTP/2 clients that a connection goes away and closing it. */
    private static final Duration DRAIN = Duration.ofMillis(200);

    private final Server server;
    private final EventLoopGroup loops;
    private final EventStreams streams;
    private final Reconnections reconnections;

    private GatewayServer(Server server, EventLoopGroup loops, EventStreams streams, Reconnections reconnections) {
        this.server = server;
        this.loops = loops;
        this.streams = streams;
        this.reconnections = reconnections;
    }

    /** See {@link io.millrace.gateway.KinesisGateway#start}. */
    public static GatewayServer start(
            GatewaySettings settings,
            Collection<? extends Operation> operations,
            Collection<? extends StreamingOperation> streaming,
            Supplier<ConnectionQuota> quotas,
            GatewayMemory memory,
            Environment environment,
            CollectorRegistry registry) {
        GatewayMetrics metrics = new GatewayMetrics(registry, memory);
        EventStreams streams = new EventStreams(metrics);
        ConnectionLimit limit = new ConnectionLimit(
                settings.limits().maxConnections(), () -> memory.pressures().note(Pressure.CONNECTIONS));
        KinesisService service = new KinesisService(
                settings,
                new Operations(operations, streaming),
                limit,
                new ConnectionQuotas(quotas),
                memory,
                streams,
                metrics,
                environment);
        EventLoopGroup loops =
                EventLoopGroups.newEventLoopGroup(Runtime.getRuntime().availableProcessors(), "millrace-gateway", true);
        Reconnections reconnections = new Reconnections();
        GatewayServer gateway = new GatewayServer(
                build(settings, reconnections.watch(service), limit, loops), loops, streams, reconnections);
        gateway.start();
        return gateway;
    }

    private void start() {
        try {
            server.start().join();
        } catch (CompletionException e) {
            close();
            throw new UncheckedIOException("the gateway cannot listen: " + e.getCause(), new IOException(e.getCause()));
        }
    }

    public OptionalInt port() {
        return port(ServerPort::hasHttp);
    }

    public OptionalInt tlsPort() {
        return port(ServerPort::hasHttps);
    }

    private OptionalInt port(Predicate<ServerPort> wanted) {
        return server.activePorts().values().stream()
                .filter(wanted)
                .mapToInt(port -> port.localAddress().getPort())
                .findFirst();
    }

    /** See {@link io.millrace.gateway.KinesisGateway#reconnectClients}. */
    public void reconnectClients() {
        reconnections.endGeneration();
        // Clients subscribe again at once, so they must know by then which connections go away.
        streams.endAllAfter(DRAIN, loops);
    }

    @Override
    public void close() {
        streams.endAll();
        server.stop().join();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    private static Server build(
            GatewaySettings settings, HttpService service, ConnectionLimit limit, EventLoopGroup loops) {
        ServerBuilder builder = ServerDefaults.on(loops);
        Connections connections = new Connections();
        connections.watch(builder);
        limit.install(builder);
        builder.childChannelPipelineCustomizer(GatewayServer::flushTogether);
        settings.port()
                .ifPresent(port -> builder.port(new InetSocketAddress(settings.host(), port), SessionProtocol.HTTP));
        settings.tls()
                .ifPresent(
                        tls -> builder.port(new InetSocketAddress(settings.host(), tls.port()), SessionProtocol.HTTPS)
                                .tls(new GivenKeys(tls.keys()))
                                .maxConnectionAge(tls.maxConnectionAge()));
        bound(builder, settings.limits());
        return builder.serviceUnder("/", connections.watch(service))
                .errorHandler(new TransportErrors(settings.limits().maxRequestBytes()))
                .build();
    }

    /** Armeria (1.40) flushes the head and the body of an answer one by one, unless it is reading: two system calls and two packets. */
    private static void flushTogether(ChannelPipeline pipeline) {
        pipeline.replace(
                FlushConsolidationHandler.class,
                "flush",
                new FlushConsolidationHandler(FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true));
    }

    private static void bound(ServerBuilder builder, Limits limits) {
        builder.maxRequestLength((long) PASSED_OVER * limits.maxRequestBytes())
                .requestTimeout(limits.requestTimeout())
                .idleTimeout(limits.idleTimeout())
                .http1MaxHeaderSize(MAX_HEADER_BYTES)
                .http2MaxHeaderListSize(MAX_HEADER_BYTES)
                .http2MaxStreamsPerConnection(MAX_STREAMS)
                .connectionDrainDuration(DRAIN)
                .gracefulShutdownTimeout(QUIET, limits.closeTimeout());
    }
}
