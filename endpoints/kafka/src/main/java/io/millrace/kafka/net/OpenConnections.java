package io.millrace.kafka.net;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/** Limits the connections of a port, so that an application that leaks them cannot lock out those on other machines. Thread-safe. */
final class OpenConnections {

    private final int max;

    // Both guarded by this. No set is empty.
    private final Map<InetAddress, SequencedSet<Channel>> byAddress = new HashMap<>();
    private int count;

    OpenConnections(int max) {
        this.max = max;
    }

    /**
     * Counts a connection until it closes.
     *
     * @return beyond the limit, the connection to close: the newest of the address with the most, which may be the given one
     */
    synchronized Optional<Channel> add(InetAddress address, Channel channel) {
        byAddress.computeIfAbsent(address, key -> new LinkedHashSet<>()).add(channel);
        count++;
        var unused = channel.closeFuture().addListener(closed -> remove(address, channel));
        if (count <= max) {
            return Optional.empty();
        }
        var most = byAddress.entrySet().stream()
                .max(Comparator.<Map.Entry<InetAddress, SequencedSet<Channel>>>comparingInt(
                                it -> it.getValue().size())
                        .thenComparing(it -> it.getKey().equals(address)))
                .orElseThrow();
        Channel surplus = most.getValue().getLast();
        remove(most.getKey(), surplus);
        return Optional.of(surplus);
    }

    private synchronized void remove(InetAddress address, Channel channel) {
        SequencedSet<Channel> channels = byAddress.get(address);
        if (channels != null && channels.remove(channel)) {
            count--;
            if (channels.isEmpty()) {
                byAddress.remove(address);
            }
        }
    }
}
