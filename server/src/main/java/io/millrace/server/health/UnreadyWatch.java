package io.millrace.server.health;

import java.time.Duration;
import java.util.function.Supplier;

/** Repeats an action for as long as a server stays unready. Thread-safe. */
public final class UnreadyWatch {

    /** The time between the calls of {@link #check}. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    /** These last longer than an election, and longer than Kubernetes needs to take a pod out of its Service. */
    private static final int FAILED_CHECKS = 4;

    private final Supplier<Readiness> readiness;
    private final Runnable action;
    private int failed;

    public UnreadyWatch(Supplier<Readiness> readiness, Runnable action) {
        this.readiness = readiness;
        this.action = action;
    }

    /** Runs the action if this check completes a series of failed ones. */
    public synchronized void check() {
        failed = readiness.get().isReady() ? 0 : failed + 1;
        if (failed == FAILED_CHECKS) {
            failed = 0;
            action.run();
        }
    }
}
