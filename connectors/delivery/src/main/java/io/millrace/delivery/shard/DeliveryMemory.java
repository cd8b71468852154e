package io.millrace.delivery.shard;

import io.millrace.delivery.destination.TableSink;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Memory of all objects that a server gathers and writes (INV-12). When those that still grow have half of it, the largest is written early; when all
 * is taken, shards wait. Thread-safe.
 */
public final class DeliveryMemory implements TableSink.MergeMemory {

    /** Somebody whose object grows. */
    interface Holder {

        /** Memory of the object that grows. */
        long growing();

        /** Ends the object before its time. */
        void cutEarly();
    }

    /** Gzip expands by a factor of up to 1,032, and the result is copied while it is read and formatted. */
    private static final long MAX_GZIP_GROWTH = 3 * 1032;

    /** The most that the steps of one record hold at a time. */
    private static final long MAX_STEP_BYTES = 64L << 20;

    private static final int KIB = 1024;

    private final long limit;
    private final int decompressionKib;
    private final Semaphore decompression;
    private final Executor executor;
    private final AtomicLong held = new AtomicLong();
    private final AtomicLong growing = new AtomicLong();
    private final AtomicLong merging = new AtomicLong();
    private final AtomicBoolean relieving = new AtomicBoolean();
    private final Set<Holder> holders = ConcurrentHashMap.newKeySet();

    /**
     * A budget.
     *
     * @param limit bytes
     * @param executor runs short tasks, never on the thread that hands them over while it holds a lock
     */
    public DeliveryMemory(long limit, Executor executor) {
        this.limit = limit;
        this.executor = executor;
        decompressionKib = (int) Math.min(Integer.MAX_VALUE, limit / 2 / KIB);
        decompression = new Semaphore(decompressionKib, true);
    }

    /**
     * Runs steps that decompress a payload, after waiting for the memory that they can need at worst. That memory is
     * separate from the objects', and is limited to half their limit.
     *
     * @param steps must not wait for anything
     */
    <T> T decompressing(int payloadBytes, Supplier<T> steps) {
        int kib = (int) Math.min(decompressionKib, Math.min(MAX_STEP_BYTES, MAX_GZIP_GROWTH * payloadBytes) / KIB);
        decompression.acquireUninterruptibly(kib);
        try {
            return steps.get();
        } finally {
            decompression.release(kib);
        }
    }

    void enter(Holder holder) {
        holders.add(holder);
    }

    void leave(Holder holder) {
        holders.remove(holder);
    }

    /** Takes memory for an object that grows. False: there is none left; some will be free later. */
    boolean grow(long bytes) {
        if (held.addAndGet(bytes) > limit) {
            held.addAndGet(-bytes);
            relieve();
            return false;
        }
        if (growing.addAndGet(bytes) > limit / 2) {
            relieve();
        }
        return true;
    }

    /**
     * Takes memory whatever is left: for a range that must be written as a whole before its shard can go on. It had room under a limit once.
     */
    void growAnyway(long bytes) {
        held.addAndGet(bytes);
        growing.addAndGet(bytes);
    }

    /** The object grows no more. */
    void cut(long bytes) {
        growing.addAndGet(-bytes);
    }

    /** The object has another size now, or is gone. */
    public void resize(long from, long to) {
        held.addAndGet(to - from);
    }

    /** Merges get half of the memory together. Each counts as at least an eighth, so that they hold few threads. */
    @Override
    public boolean lend(long bytes, Runnable task) {
        long share = Math.min(limit / 2, Math.max(bytes, limit / 8));
        if (merging.getAndUpdate(lent -> lent + share > limit / 2 ? lent : lent + share) + share > limit / 2) {
            return false;
        }
        long charged = Math.min(bytes, share);
        held.addAndGet(charged);
        try {
            task.run();
            return true;
        } finally {
            held.addAndGet(-charged);
            merging.addAndGet(-share);
        }
    }

    /** Bytes that may be in use. */
    @Override
    public long limit() {
        return limit;
    }

    /** Bytes in use. */
    public long held() {
        return held.get();
    }

    private void relieve() {
        if (relieving.compareAndSet(false, true)) {
            executor.execute(() -> {
                relieving.set(false);
                holders.stream().max(Comparator.comparingLong(Holder::growing)).ifPresent(Holder::cutEarly);
            });
        }
    }
}
