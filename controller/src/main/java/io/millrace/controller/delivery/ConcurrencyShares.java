package io.millrace.controller.delivery;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Divides the maximum concurrency of functions that read queues among the servers that ask for a share. A server gets
 * only what no other one holds. Shares are not in the log: servers ask again every two seconds. Thread-safe.
 */
final class ConcurrencyShares {

    private static final Duration LIFETIME = Duration.ofSeconds(10);

    private record Share(int calls, long atNanos) {}

    private final TimeSource time;
    private final Map<String, NavigableMap<String, Share>> byFunction = new HashMap<>();

    ConcurrencyShares(TimeSource time) {
        this.time = time;
    }

    /** Returns how many concurrent calls a server may make from now on. */
    synchronized int renew(String functionId, String server, int total) {
        long now = time.monotonicNanos();
        byFunction
                .values()
                .forEach(shares -> shares.values().removeIf(share -> now - share.atNanos() > LIFETIME.toNanos()));
        byFunction.values().removeIf(Map::isEmpty);
        NavigableMap<String, Share> shares = byFunction.computeIfAbsent(functionId, id -> new TreeMap<>());
        shares.remove(server);
        int servers = shares.size() + 1;
        int fair = total / servers + (shares.headMap(server).size() < total % servers ? 1 : 0);
        int free = total - shares.values().stream().mapToInt(Share::calls).sum();
        int calls = Math.max(0, Math.min(fair, free));
        shares.put(server, new Share(calls, now));
        return calls;
    }
}
