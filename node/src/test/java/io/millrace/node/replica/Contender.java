package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import io.millrace.testkit.Await;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;

/** Work on another thread, for tests that hold a lock and check that the work waits for it. */
final class Contender {

    private final FutureTask<Void> task;

    /** Starts the work, and returns when it waits for a lock or has ended. */
    Contender(Runnable work) {
        task = new FutureTask<>(work, null);
        Thread thread = new Thread(task, "contender");
        thread.setDaemon(true);
        thread.start();
        Await.until("the work waits or ends", () -> task.isDone() || waitsForALock(thread));
    }

    private static boolean waitsForALock(Thread thread) {
        Object blocker = LockSupport.getBlocker(thread);
        return blocker != null && blocker.getClass().getName().startsWith("java.util.concurrent.locks.Reentrant");
    }

    Contender assertWaiting() {
        assertThat(task.isDone()).as("the work has ended without the lock").isFalse();
        return this;
    }

    /** Waits for the end of the work, and throws its failure. */
    void join() {
        Await.until("the work ends", task::isDone);
        Futures.getUnchecked(task);
    }
}
