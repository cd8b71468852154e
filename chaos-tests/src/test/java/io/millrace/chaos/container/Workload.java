package io.millrace.chaos.container;

import java.time.Duration;

/** What clients do in a history. For one thread; its clients have their own. */
interface Workload extends AutoCloseable {

    /** For names of files and tables. */
    String label();

    /** Creates its streams. The cluster may be restored from a backup afterward. */
    default void create() {}

    /** Makes what else it needs; the cluster is healthy. */
    void prepare();

    /** Begins. */
    void start();

    /** Waits until its writers have stored some records. */
    default void awaitFirstWrites() {}

    /** Waits until the clients are ready for the first fault. */
    default void awaitWarmUp() {}

    /** Waits until the clients have recovered from the last fault, which has ended. */
    default void awaitRecovery() {}

    /** Stops writing; every call that is under way ends. */
    void stopWriting();

    /**
     * Waits until readers have got everything, stops them, and reads everything back from every server. The cluster is healthy
     * again.
     */
    void finish(Duration timeout);

    @Override
    void close();
}
