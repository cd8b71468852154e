package io.millrace.console;

import io.millrace.proto.api.v1.EndSessionRequest;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Sessions that were signed out. The cluster records them for all servers. This server also remembers those that it
 * ended, for the time until it hears of the record. Thread-safe.
 */
final class EndedSessions {
    private static final int MAX_REMEMBERED = 20_000;

    private final Guard guard;
    private final Consumer<EndSessionRequest> cluster;
    /** Oldest first; guarded by its own lock. */
    private final Set<String> remembered = new LinkedHashSet<>();

    /** @param cluster records a session, or throws why it cannot */
    EndedSessions(Guard guard, Consumer<EndSessionRequest> cluster) {
        this.guard = guard;
        this.cluster = cluster;
    }

    boolean contains(String id) {
        synchronized (remembered) {
            if (remembered.contains(id)) {
                return true;
            }
        }
        return guard.hasEnded(id);
    }

    /** Waits for the cluster. If that fails, the session stays valid everywhere, so that signing out can be repeated. */
    void add(EndSessionRequest session) {
        cluster.accept(session);
        synchronized (remembered) {
            if (remembered.add(session.getId()) && remembered.size() > MAX_REMEMBERED) {
                remembered.remove(remembered.iterator().next());
            }
        }
    }
}
