package io.millrace.testkit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;

/**
 * Runs tasks on the calling thread, one at a time: a task that comes while another runs waits for its end. The process that the thread
 * belongs to can stand still, and end.
 */
public final class SimulatedThread implements Executor {

    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private boolean busy;
    private boolean frozen;
    private boolean ended;

    @Override
    public void execute(Runnable task) {
        if (!ended) {
            waiting.add(task);
            drain();
        }
    }

    /** Tasks wait while it is frozen. */
    public void freeze(boolean value) {
        frozen = value;
        drain();
    }

    /** No task begins any more. */
    public void end() {
        ended = true;
    }

    public boolean hasEnded() {
        return ended;
    }

    private void drain() {
        if (busy) {
            return;
        }
        busy = true;
        try {
            while (!ended && !frozen && !waiting.isEmpty()) {
                waiting.remove().run();
            }
        } finally {
            busy = false;
        }
    }
}
