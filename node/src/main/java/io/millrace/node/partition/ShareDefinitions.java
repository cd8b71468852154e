package io.millrace.node.partition;

import io.millrace.common.env.TimeSource;
import io.millrace.node.cluster.ShareCoordinator;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Remembers what the controllers have said about the share groups that use this node. A definition is renewed in the background, and
 * stays in use while no controller responds. Thread-safe.
 */
final class ShareDefinitions {
    private static final Duration MAX_AGE = Duration.ofSeconds(2);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    private final ShareCoordinator coordinator;
    private final TimeSource time;
    private final Map<String, Known> known = new ConcurrentHashMap<>();

    /** @param askedNanos the time of the last attempt to renew the definition */
    private record Known(ShareDefinition definition, AtomicLong askedNanos) {}

    ShareDefinitions(ShareCoordinator coordinator, TimeSource time) {
        this.coordinator = coordinator;
        this.time = time;
    }

    /** @param refresh whether to wait for an attempt to renew the definition */
    CompletableFuture<ShareDefinition> get(String group, boolean refresh) {
        Known last = known.get(group);
        if (last == null) {
            return confirmed(group);
        }
        if (refresh) {
            return confirmed(group).exceptionally(failure -> last.definition());
        }
        long now = time.monotonicNanos();
        long asked = last.askedNanos().get();
        if (now - asked >= MAX_AGE.toNanos() && last.askedNanos().compareAndSet(asked, now)) {
            var unused = confirmed(group);
        }
        return CompletableFuture.completedFuture(last.definition());
    }

    /** Returns a definition that includes every change before this call. */
    CompletableFuture<ShareDefinition> confirmed(String group) {
        long now = time.monotonicNanos();
        return coordinator.describe(group).thenApply(response -> {
            ShareDefinition definition = ShareDefinition.of(group, response, now);
            if (definition.starts().isEmpty()) {
                // Callers can name any number of groups that do not exist.
                known.remove(group);
            } else {
                known.merge(
                        group,
                        new Known(definition, new AtomicLong(now)),
                        (old, next) -> old.definition().requestedNanos() - now > 0 ? old : next);
            }
            return definition;
        });
    }

    void forgetUnused() {
        long now = time.monotonicNanos();
        known.values().removeIf(group -> now - group.askedNanos().get() >= IDLE_TIMEOUT.toNanos());
    }
}
