package io.millrace.node.job.clean;

import io.millrace.common.error.ExponentialBackoff;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The partitions whose last passes have failed, and when they are tried again. Thread-safe. */
final class CleanerFailures {

    private static final ExponentialBackoff BACKOFF =
            new ExponentialBackoff(Duration.ofSeconds(5), Duration.ofMinutes(5));

    /** A single failure is usually a passing one, such as a block that is being repaired. */
    private static final int STALLED_AFTER = 2;

    private static final int MAX_REASON_CHARACTERS = 300;

    private final Map<PartitionKey, Failure> failures = new LinkedHashMap<>();

    private record Failure(String streamName, int count, long retryNanos, String reason) {}

    synchronized void failed(LedChain chain, String reason, long nowNanos) {
        Failure earlier = failures.get(PartitionKey.of(chain));
        int count = earlier == null ? 1 : earlier.count() + 1;
        String text =
                reason.length() > MAX_REASON_CHARACTERS ? reason.substring(0, MAX_REASON_CHARACTERS) + "..." : reason;
        failures.put(
                PartitionKey.of(chain),
                new Failure(
                        chain.stream().name(),
                        count,
                        nowNanos + BACKOFF.delay(count).toNanos(),
                        text));
    }

    synchronized void succeeded(LedChain chain) {
        failures.remove(PartitionKey.of(chain));
    }

    synchronized boolean mustWait(LedChain chain, long nowNanos) {
        Failure failure = failures.get(PartitionKey.of(chain));
        return failure != null && nowNanos - failure.retryNanos() < 0;
    }

    /** Forgets the partitions that this node no longer cleans. */
    synchronized void retain(Set<PartitionKey> led) {
        failures.keySet().retainAll(led);
    }

    /** Returns one reason for each stream that has a stalled partition, by the stream's UID. */
    synchronized Map<Long, String> reasons() {
        Map<Long, String> reasons = new TreeMap<>();
        stalled()
                .forEach(it -> reasons.putIfAbsent(
                        it.getKey().streamUid(),
                        "Partition " + it.getKey().number() + ": "
                                + it.getValue().reason()));
        return reasons;
    }

    /** Returns the number of stalled partitions by the name of their stream. */
    synchronized Map<String, Long> counts() {
        return stalled().collect(Collectors.groupingBy(it -> it.getValue().streamName(), Collectors.counting()));
    }

    private Stream<Map.Entry<PartitionKey, Failure>> stalled() {
        return failures.entrySet().stream().filter(it -> it.getValue().count() >= STALLED_AFTER);
    }
}
