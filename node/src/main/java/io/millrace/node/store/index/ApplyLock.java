package io.millrace.node.store.index;

import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets one thread at a time change a replica or look at it between two log entries. Its holder sees shards that match the index. The
 * thread that applies the log holds it for each entry, and while it replaces the store. It is reentrant.
 */
public final class ApplyLock {

    private static final long POLL_MILLIS = 20;

    /** It is fair, because the packer takes it for one run after the other. */
    private final ReentrantLock lock = new ReentrantLock(true);

    /** Work with a result, which may throw one kind of checked exception. */
    @FunctionalInterface
    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    /** Does work while holding the lock. The caller must not hold the database. */
    public <T, E extends Exception> T call(Work<T, E> work) throws E {
        return callUnless(null, work);
    }

    /** Like {@link #call}, without a result. */
    public void run(Runnable work) {
        call(() -> {
            work.run();
            return this;
        });
    }

    /**
     * Does work while holding the lock. A caller that holds the database takes the two in the opposite order from a thread that replaces
     * the store, so it must give way.
     *
     * @param givesWay is asked before and during the wait; null for a caller that waits as long as it takes
     * @throws CancellationException if the caller gives way
     */
    public <T, E extends Exception> T callUnless(@Nullable BooleanSupplier givesWay, Work<T, E> work) throws E {
        if (givesWay == null) {
            lock.lock();
        } else {
            try {
                do {
                    if (givesWay.getAsBoolean()) {
                        throw new CancellationException();
                    }
                } while (!lock.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException();
            }
        }
        try {
            return work.run();
        } finally {
            lock.unlock();
        }
    }
}
