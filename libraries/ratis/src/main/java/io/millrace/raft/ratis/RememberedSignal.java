package io.millrace.raft.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes one thread, even if the signal arrives after that thread has looked for work and before it waits. Ratis' own class loses such a
 * signal. Any thread may signal, and a signal never blocks.
 */
public final class RememberedSignal extends AwaitForSignal {

    private final Semaphore signals = new Semaphore(0);

    public RememberedSignal(Object name) {
        super(name);
    }

    @Override
    public void await() throws InterruptedException {
        signals.acquire();
        signals.drainPermits();
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        boolean signaled = time > 0 && signals.tryAcquire(time, unit);
        // The caller looks for work next, and finds all that was signaled so far.
        return signals.drainPermits() > 0 || signaled;
    }

    @Override
    public void signal() {
        if (signals.availablePermits() == 0) {
            signals.release();
        }
    }
}
