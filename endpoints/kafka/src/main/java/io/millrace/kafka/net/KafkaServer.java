package io.millrace.kafka.net;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.limits.Pressure;
import io.millrace.common.tls.SessionResumption;
import io.millrace.kafka.KafkaSettings;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.sasl.Authenticator;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/** The listening sockets and the network threads of a Kafka port. Thread-safe. */
public final class KafkaServer implements AutoCloseable {

    private static final int MAX_READ_BYTES = 512 * 1024;
    private static final int MAX_THREADS = 8;

    private final EventLoopGroup loops;
    private final Shared shared;
    private final Map<String, SslContext> tls = new HashMap<>();
    private final OpenConnections connections;

    /**
     * Starts listening.
     *
     * @param responses the budget that unsent responses are charged to
     * @throws IOException if a port cannot be bound
     */
    public KafkaServer(
            KafkaSettings settings,
            Backend backend,
            Authenticator authenticator,
            Handlers handlers,
            ByteBudget responses,
            ByteBudget sessions,
            Pressures pressures)
            throws IOException {
        shared = new Shared(settings, backend, authenticator, handlers, responses, sessions, pressures);
        connections = new OpenConnections(settings.maxConnections());
        for (Map.Entry<String, KafkaSettings.Tls> listener : settings.tls().entrySet()) {
            tls.put(listener.getKey(), context(listener.getValue()));
        }
        loops = new MultiThreadIoEventLoopGroup(
                Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors()),
                new DefaultThreadFactory("millrace-kafka", true),
                NioIoHandler.newFactory());
        for (Map.Entry<String, Integer> listener : settings.ports().entrySet()) {
            listen(listener.getKey(), listener.getValue());
        }
    }

    private void listen(String listener, int port) throws IOException {
        ChannelFuture bound = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(
                        ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(512, 2048, MAX_READ_BYTES))
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        accept(listener, channel);
                    }
                })
                .bind(shared.settings.host(), port)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            close();
            throw new IOException(
                    "cannot listen on the Kafka port " + port + ": "
                            + bound.cause().getMessage(),
                    bound.cause());
        }
    }

    private void accept(String listener, SocketChannel channel) {
        shared.metrics.connections.inc();
        var unused = channel.closeFuture().addListener(closed -> shared.metrics.connections.dec());
        InetAddress address = channel.remoteAddress().getAddress();
        connections.add(address, channel).ifPresent(surplus -> {
            shared.stalls.pressures().note(Pressure.CONNECTIONS);
            shared.closing(
                    surplus.remoteAddress() instanceof InetSocketAddress remote ? remote.getHostString() : "a client",
                    CloseReason.TOO_MANY_CONNECTIONS,
                    "the server has " + shared.settings.maxConnections() + " already; raise kafka.max-connections");
            var unusedClose = surplus.close();
        });
        if (!channel.isOpen()) {
            return;
        }
        SslContext context = tls.get(listener);
        if (context != null) {
            channel.pipeline().addLast(context.newHandler(channel.alloc()));
        }
        channel.pipeline().addLast(new Connection(shared, listener, channel, address));
    }

    private static SslContext context(KafkaSettings.Tls tls) throws SSLException {
        SessionResumption.forbid();
        SslContextBuilder builder = SslContextBuilder.forServer(tls.keys())
                .sslProvider(SslProvider.JDK)
                .sessionTimeout(1);
        tls.clients().ifPresent(trust -> builder.trustManager(trust).clientAuth(ClientAuth.OPTIONAL));
        return builder.build();
    }

    /** See {@link ProducerDrain#drained}. */
    public Set<Long> drainedGrowths() {
        return loops.isShuttingDown() ? Set.of() : shared.drain.drained();
    }

    @Override
    public void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
