package io.millrace.node.share;

import io.millrace.common.concurrent.Remembered;
import io.millrace.common.env.TimeSource;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.node.cluster.ShareCoordinator;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers what the controllers have said about the share groups that use this node. A definition is at most {@link GroupConfigs#MAX_AGE} old,
 * except that it stays in use while no controller responds. Thread-safe.
 */
final class ShareDefinitions {
    private static final Remembered.Ages AGES = new Remembered.Ages(Duration.ofSeconds(2), GroupConfigs.MAX_AGE);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    private final ShareCoordinator coordinator;
    private final TimeSource time;
    private final Map<String, Remembered<ShareDefinition>> known = new ConcurrentHashMap<>();

    ShareDefinitions(ShareCoordinator coordinator, TimeSource time) {
        this.coordinator = coordinator;
        this.time = time;
    }

    /** @param refresh whether to wait for an attempt to renew the definition */
    CompletableFuture<ShareDefinition> get(String group, boolean refresh) {
        Remembered<ShareDefinition> last = known.get(group);
        if (last == null) {
            return confirmed(group);
        }
        return refresh
                ? confirmed(group).exceptionally(failure -> last.value())
                : last.get(() -> confirmed(group), failure -> false);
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
                        new Remembered<>(definition, now, AGES, time),
                        (old, next) -> old.value().requestedNanos() - now > 0 ? old : next);
            }
            return definition;
        });
    }

    void forgetUnused() {
        long now = time.monotonicNanos();
        known.values().removeIf(group -> now - group.askedNanos() >= IDLE_TIMEOUT.toNanos());
    }
}
