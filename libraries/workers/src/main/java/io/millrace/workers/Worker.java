package io.millrace.workers;

import java.util.Optional;

/** The work that one server does for one definition, such as a delivery. Implementations are thread-safe. */
public interface Worker extends AutoCloseable {

    /** Returns why the worker must be restarted, or empty if it is running. */
    Optional<String> failure();

    /** Returns what keeps the worker from making progress, or empty if nothing does. */
    Optional<Stall> stall();

    /** Returns whether the worker must be replaced although nothing is wrong with it. */
    default boolean isOutdated() {
        return false;
    }

    /** Stops the worker and hands its shards over to other servers. It may block. */
    @Override
    void close();
}
