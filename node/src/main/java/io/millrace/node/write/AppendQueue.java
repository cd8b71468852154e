package io.millrace.node.write;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The bounded queue of one group's batcher. Appends wait while the maximum number of log entries is in flight, and
 * less than half an entry waits while any is. Bytes count against the budget until their entry has completed. Any thread
 * may add appends, and one thread takes them.
 *
 * <p>The callers that an entry has answered usually return at once, so the next small entry waits for that many calls besides those
 * that are queued. A single caller therefore never waits. The wait ends when the linger time has passed since the last entry began.
 * It lasts at least as long as that entry took, up to the linger time, because callers are slow when entries are.
 *
 * <p>One stream can fill the budget. A reserve beyond it is for the streams that have less waiting than is free there.
 *
 * <p>A small log entry costs several milliseconds of CPU time across three servers, however few records it has. The
 * default of {@code write.linger}, 5 ms, is a compromise between that cost and latency, and small concurrent puts wait
 * that long even when the CPUs are idle. With 1,000 records a second to four shards of one group on two cores, 5 ms
 * took 0.60 cores, at a latency of 8 ms (p50) and 20 ms (p99). With 10 ms, it was 0.36 cores, 15 ms and 28 ms. An
 * interval of 2 ms or less lowers the median by 1 to 3 ms, but costs 50% more CPU time.
 *
 * <p>The interval does not adapt to the CPU load, which is measured a second late and includes other programs.
 * Lingering in the client, as Kafka's producer does, would not help: many producers with few records each would create
 * just as many entries.
 */
final class AppendQueue {

    /** The reserve is this part of the budget. */
    private static final int BUDGET_PER_RESERVE = 4;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition work = lock.newCondition();
    private final ArrayDeque<PendingAppend> waiting = new ArrayDeque<>();
    private final ArrayDeque<Offered> offers = new ArrayDeque<>();
    private final Map<Long, Long> waitingByStream = new HashMap<>();
    private final BatcherSettings settings;
    private final TimeSource time;
    private final Supplier<Duration> linger;
    private long chargedBytes;
    private long waitingBytes;
    private int inFlight;
    private int callsInEntry;
    private int expectedCalls;
    private long tookAt;
    private long lingerUntil;
    private boolean closed;

    /** The bytes of one call that still wait. */
    private record Offered(long stream, long bytes) {}

    /** @param linger the longest wait for further calls; read whenever an entry completes */
    AppendQueue(BatcherSettings settings, TimeSource time, Supplier<Duration> linger) {
        this.settings = settings;
        this.time = time;
        this.linger = linger;
        lingerUntil = time.monotonicNanos();
    }

    /**
     * Adds as many appends of one call as the budget allows, in order.
     *
     * @param stream whose share of the budget they count against
     * @return the number of appends that were added
     */
    int offer(List<? extends PendingAppend> appends, long stream) {
        lock.lock();
        try {
            int next = 0;
            long before = waitingBytes;
            long ofStream = waitingByStream.getOrDefault(stream, 0L);
            boolean first = waiting.isEmpty();
            while (!closed && next < appends.size() && fits(appends.get(next), ofStream + waitingBytes - before)) {
                waiting.add(appends.get(next));
                chargedBytes += appends.get(next).bytes();
                waitingBytes += appends.get(next).bytes();
                next++;
            }
            if (next > 0) {
                offers.add(new Offered(stream, waitingBytes - before));
                waitingByStream.put(stream, ofStream + waitingBytes - before);
            }
            OptionalLong delay = delayNanos();
            // The taking thread sleeps indefinitely while the queue is empty, and otherwise until the linger time has
            // elapsed.
            if (delay.isPresent() && (first || delay.getAsLong() == 0)) {
                work.signal();
            }
            return next;
        } finally {
            lock.unlock();
        }
    }

    /** Returns whether appends of any stream but this one are waiting. */
    boolean hasOthersThan(long stream) {
        lock.lock();
        try {
            return waitingBytes > waitingByStream.getOrDefault(stream, 0L);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Waits until appends are ready and another entry may be in flight, then takes the appends for one entry. The
     * caller must report the entry's completion.
     *
     * @return an empty list if the queue is closed
     * @throws InterruptedException if the thread is interrupted while small appends linger
     */
    List<PendingAppend> take() throws InterruptedException {
        lock.lock();
        try {
            while (!closed && !mayGo()) {
                OptionalLong delay = delayNanos();
                if (delay.isEmpty()) {
                    work.awaitUninterruptibly();
                } else {
                    var unused = work.awaitNanos(delay.getAsLong());
                }
            }
            if (closed) {
                return List.of();
            }
            inFlight++;
            tookAt = time.monotonicNanos();
            return gather();
        } finally {
            lock.unlock();
        }
    }

    /** Reports that an entry has completed, which frees its bytes and allows another entry. */
    void returned(long bytes) {
        lock.lock();
        try {
            inFlight--;
            chargedBytes -= bytes;
            long now = time.monotonicNanos();
            long longest = linger.get().toNanos();
            long took = now - tookAt;
            expectedCalls = callsInEntry + offers.size();
            lingerUntil = now + Math.max(longest - took, Math.min(took, longest));
            if (!waiting.isEmpty()) {
                work.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Closes the queue and returns the waiting appends, which the caller must reject. */
    List<PendingAppend> close() {
        lock.lock();
        try {
            closed = true;
            List<PendingAppend> rest = new ArrayList<>(waiting);
            waiting.clear();
            waitingBytes = 0;
            work.signalAll();
            return rest;
        } finally {
            lock.unlock();
        }
    }

    boolean isClosed() {
        lock.lock();
        try {
            return closed;
        } finally {
            lock.unlock();
        }
    }

    /** Returns the bytes that are waiting or in flight. */
    long chargedBytes() {
        lock.lock();
        try {
            return chargedBytes;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the nanoseconds until {@link #take} can return, or empty if that requires another append or a completed
     * entry.
     */
    OptionalLong delayNanos() {
        lock.lock();
        try {
            if (waitingBytes >= settings.entryBytes() / 2) {
                return inFlight < settings.entriesInFlight() ? OptionalLong.of(0) : OptionalLong.empty();
            }
            return inFlight == 0 && !waiting.isEmpty()
                    ? OptionalLong.of(
                            offers.size() >= expectedCalls ? 0 : Math.max(0, lingerUntil - time.monotonicNanos()))
                    : OptionalLong.empty();
        } finally {
            lock.unlock();
        }
    }

    private boolean mayGo() {
        return delayNanos().orElse(Long.MAX_VALUE) == 0;
    }

    /** A single append always fits an empty budget; otherwise the largest records could never be stored. */
    private boolean fits(PendingAppend append, long waitingOfStream) {
        long beyond = chargedBytes + append.bytes() - settings.pendingBytes();
        return chargedBytes == 0
                || beyond <= 0
                || beyond + waitingOfStream <= settings.pendingBytes() / BUDGET_PER_RESERVE;
    }

    /** Notes that the bytes which have waited longest are taken. */
    private void taken(long bytes) {
        for (long left = bytes; left > 0; ) {
            Offered oldest = offers.removeFirst();
            long part = Math.min(left, oldest.bytes());
            if (part < oldest.bytes()) {
                offers.addFirst(new Offered(oldest.stream(), oldest.bytes() - part));
            }
            waitingByStream.merge(oldest.stream(), -part, Long::sum);
            waitingByStream.remove(oldest.stream(), 0L);
            left -= part;
        }
    }

    private List<PendingAppend> gather() {
        List<PendingAppend> entry = new ArrayList<>();
        long bytes = 0;
        while (!waiting.isEmpty()
                && (entry.isEmpty() || bytes + waiting.peekFirst().bytes() <= settings.entryBytes())) {
            PendingAppend append = waiting.removeFirst();
            bytes += append.bytes();
            entry.add(append);
        }
        waitingBytes -= bytes;
        int calls = offers.size();
        taken(bytes);
        callsInEntry = calls - offers.size();
        return entry;
    }
}
