package io.millrace.client.internal.group;

/**
 * The phase of one shard and the number of its tasks on the thread pool. Its monitor is the lock that guards all mutable state of
 * the shard, and callers must hold it, except for {@link #taskEnds}.
 */
final class ShardState {

    /** The processing phase of the shard. */
    enum Phase {
        /** Records are being delivered to the application. */
        RUNNING,
        /** Work in progress is being finished, after which the application may store a checkpoint. */
        DRAINING,
        /** The application has failed, and receives no more records under this lease. */
        STOPPED,
        /** Other workers may be processing the shard, so no more records are delivered. */
        ABORTED
    }

    private final Runnable whenIdle;
    private Phase phase = Phase.RUNNING;
    private int tasks;

    /** @param whenIdle runs with the lock held, whenever the shard may be finished */
    ShardState(Runnable whenIdle) {
        this.whenIdle = whenIdle;
    }

    Phase phase() {
        return phase;
    }

    boolean is(Phase other) {
        return phase == other;
    }

    /** Returns whether the application may still receive records. */
    boolean delivers() {
        return phase == Phase.RUNNING || phase == Phase.DRAINING;
    }

    void enter(Phase next) {
        phase = next;
    }

    void taskBegins() {
        tasks++;
    }

    synchronized void taskEnds() {
        tasks--;
        checkIdle();
    }

    /** Lets the shard finish, unless a task is running. The last task to end repeats the check. */
    void checkIdle() {
        if (tasks == 0) {
            whenIdle.run();
        }
    }
}
