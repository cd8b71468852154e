package io.millrace.controller.liveness;

import io.millrace.common.metadata.NodeInfo;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides whether a process may register under the ID of a node at another address. That node may have just been killed and moved, or
 * it may still run, and only its further heartbeats can tell. Thread-safe.
 */
public final class NodeClaims {

    /** A heartbeat that arrives sooner after a claim may have been on its way when its sender was killed. */
    private static final Duration IN_FLIGHT = Duration.ofSeconds(2);

    private static final Duration FORGET_AFTER = Duration.ofMinutes(1);

    /** What becomes of a registration. */
    public enum Decision {
        ACCEPT,
        WAIT,
        REJECT
    }

    /** When each waiting incarnation first asked. */
    private final Map<Long, Long> sinceNanos = new HashMap<>();

    /** @param holder the node as it is registered now */
    public synchronized Decision decide(NodeInfo holder, NodeInfo claimant, Liveness liveness, long nowNanos) {
        sinceNanos.values().removeIf(since -> nowNanos - since > FORGET_AFTER.toNanos());
        if (holder.endpoint().equals(claimant.endpoint()) || !liveness.isHeard(holder.id(), nowNanos)) {
            return Decision.ACCEPT;
        }
        long since = sinceNanos.computeIfAbsent(claimant.incarnation(), first -> nowNanos);
        return liveness.lastHeardNanos(holder.id()) - since > IN_FLIGHT.toNanos() ? Decision.REJECT : Decision.WAIT;
    }
}
