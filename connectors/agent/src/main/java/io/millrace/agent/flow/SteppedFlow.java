package io.millrace.agent.flow;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** A flow of any kind, as the thread that runs it sees it. Only that thread calls these methods. */
public interface SteppedFlow extends AutoCloseable {

    /** Passes the flow a callback with which any thread can make the next step due. Called before the first step. */
    default void wakeWith(Runnable wake) {}

    /**
     * Does whatever can be done without waiting.
     *
     * @return the nanoseconds until the next step is due; the response to a batch makes it due earlier
     * @throws IOException if the flow's checkpoints cannot be written, in which case nothing may be sent
     */
    long step() throws IOException;

    /** Completes when the batch in flight has a response. Without such a batch, it is always the same completed future. */
    CompletableFuture<?> inFlight();

    /** Records the outcome of the last batch before the flow is closed. */
    void end() throws IOException;

    @Override
    void close() throws IOException;
}
