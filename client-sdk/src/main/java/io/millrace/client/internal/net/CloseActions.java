package io.millrace.client.internal.net;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What must be ended when a client is closed, because nothing else would end it afterward. Thread-safe. */
public final class CloseActions {

    private static final Logger LOG = LoggerFactory.getLogger(CloseActions.class);

    // Guarded by this.
    private final Map<Object, Runnable> actions = new LinkedHashMap<>();
    private boolean hasRun;

    /**
     * Adds an action, or runs it at once if the others have run already.
     *
     * @return removes the action
     */
    public Runnable add(Runnable action) {
        Object key = new Object();
        synchronized (this) {
            if (!hasRun) {
                actions.put(key, action);
                return () -> remove(key);
            }
        }
        action.run();
        return () -> {};
    }

    private synchronized void remove(Object key) {
        actions.remove(key);
    }

    /** Runs each action once, on the caller's thread. */
    public void run() {
        List<Runnable> due;
        synchronized (this) {
            hasRun = true;
            due = List.copyOf(actions.values());
            actions.clear();
        }
        for (Runnable action : due) {
            try {
                action.run();
            } catch (RuntimeException e) {
                LOG.warn("A part of the client has failed to close", e);
            }
        }
    }
}
