package io.millrace.web;

import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Limits the connections of a server without letting stalled ones lock others out. A connection above the limit
 * replaces one that has no complete request to answer: of the address with the most such connections, the one that has
 * waited longest. If all others are being answered, the new one is closed. Thread-safe.
 */
public final class ConnectionLimit {
    /** Connections are accepted on another thread than the one that closes others, so a burst needs room. */
    private static final int BURST = 2048;

    /** This part of the limit is closed at once, so that a flood does not cost a scan of all connections for each one. */
    private static final int BATCH_DIVISOR = 64;

    private final int max;
    private final Runnable onFull;
    private final Map<Channel, Connection> open = new ConcurrentHashMap<>();
    private final AtomicLong ticks = new AtomicLong();

    private final class Connection {
        final Channel channel;
        final String address;
        final AtomicInteger requests = new AtomicInteger();
        volatile long waitingSince = ticks.incrementAndGet();

        Connection(Channel channel) {
            this.channel = channel;
            address = channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getHostString() : "";
        }
    }

    public ConnectionLimit(int max) {
        this(max, () -> {});
    }

    /** @param onFull runs when connections are closed to make room */
    public ConnectionLimit(int max, Runnable onFull) {
        this.onFull = onFull;
        this.max = max;
    }

    /** Makes it the limit of a server that is being built. */
    public void install(ServerBuilder builder) {
        builder.maxNumConnections(max + BURST).childChannelPipelineCustomizer(pipeline -> add(pipeline.channel()));
    }

    /** Protects the connection of a request that has arrived completely, until it is answered. */
    public void answering(ServiceRequestContext context) {
        Channel channel = context.log().partial().channel();
        Connection connection = channel == null ? null : open.get(channel);
        if (connection != null) {
            connection.requests.incrementAndGet();
            var unused = context.log().whenComplete().thenRun(() -> {
                connection.waitingSince = ticks.incrementAndGet();
                connection.requests.decrementAndGet();
            });
        }
    }

    private synchronized void add(Channel channel) {
        open.put(channel, new Connection(channel));
        var unused = channel.closeFuture().addListener(closed -> open.remove(channel));
        if (open.size() > max) {
            onFull.run();
            evict();
        }
    }

    private void evict() {
        List<Connection> waiting =
                open.values().stream().filter(it -> it.requests.get() == 0).toList();
        Map<String, Long> byAddress =
                waiting.stream().collect(Collectors.groupingBy(it -> it.address, Collectors.counting()));
        waiting.stream()
                .sorted(Comparator.<Connection>comparingLong(it -> -byAddress.getOrDefault(it.address, 0L))
                        .thenComparingLong(it -> it.waitingSince))
                .limit(1 + max / BATCH_DIVISOR)
                .forEach(oldest -> {
                    open.remove(oldest.channel);
                    // Closing at once would be in the middle of setting the channel up, if it is the new one.
                    oldest.channel.eventLoop().execute(() -> {
                        var unused = oldest.channel.close();
                    });
                });
    }
}
