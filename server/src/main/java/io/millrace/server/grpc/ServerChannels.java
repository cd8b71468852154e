package io.millrace.server.grpc;

import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.DnsTarget;
import io.millrace.common.tls.TlsFiles;
import io.millrace.common.tls.UnusableFileException;
import io.millrace.server.config.ServerConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/** One channel to each other server, with TLS and the cluster's secret as configured. Thread-safe. */
public final class ServerChannels implements Channels, AutoCloseable {

    private final Optional<TlsFiles> tls;
    private final ClusterSecret secret;
    private final Executor executor;
    private final List<ClientInterceptor> interceptors;
    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /**
     * Connects when first used.
     *
     * @param tls empty for plain text
     * @param executor runs the callbacks of calls; owned by the caller
     */
    public ServerChannels(ServerConfig config, Optional<TlsFiles> tls, Executor executor) {
        this(config, tls, executor, List.of());
    }

    /** @param interceptors further interceptors for each channel */
    public ServerChannels(
            ServerConfig config, Optional<TlsFiles> tls, Executor executor, List<ClientInterceptor> interceptors) {
        this.interceptors = interceptors;
        this.tls = tls;
        this.secret = new ClusterSecret(config.cluster().secret());
        this.executor = executor;
    }

    /**
     * For a command that acts as one of the servers, and reads their files of {@code tls} itself.
     *
     * @throws MillraceException INVALID_ARGUMENT when one of them cannot be used
     */
    public static ServerChannels ofCommand(ServerConfig config, Environment environment, Executor executor) {
        try {
            return new ServerChannels(config, config.tls().open(environment.time()), executor);
        } catch (UnusableFileException e) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    public Channel to(String endpoint) {
        if (closed) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "this server is stopping");
        }
        return channels.computeIfAbsent(endpoint, this::open);
    }

    /** Breaks calls under way. */
    @Override
    public void close() {
        closed = true;
        channels.values().forEach(ManagedChannel::shutdownNow);
        channels.clear();
    }

    private ManagedChannel open(String endpoint) {
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget(DnsTarget.of(endpoint))
                .executor(executor)
                .offloadExecutor(executor)
                .maxInboundMessageSize(GrpcLimits.MESSAGE_BYTES)
                .flowControlWindow(GrpcLimits.FLOW_CONTROL_WINDOW_BYTES)
                .keepAliveTime(GrpcLimits.KEEP_ALIVE.toSeconds(), TimeUnit.SECONDS)
                .keepAliveTimeout(GrpcLimits.KEEP_ALIVE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                .disableServiceConfigLookUp()
                .intercept(interceptors)
                .intercept(secret.add());
        if (tls.isEmpty()) {
            return builder.usePlaintext().build();
        }
        try {
            return builder.sslContext(TlsContexts.client(tls.get())).build();
        } catch (SSLException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "TLS cannot be used: " + e.getMessage(), e);
        }
    }
}
