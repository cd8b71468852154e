package io.millrace.workers;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Knows what on this server may have records of a stream in memory, so that an erasure can have it read them again, and can tell when
 * nothing from before is left. Thread-safe.
 */
public final class WorkInProgress {

    private final Set<Work> open = ConcurrentHashMap.newKeySet();

    /**
     * Notes work that is about to read records.
     *
     * @param title names it in a sentence, such as "delivery orders"
     */
    public Work begin(String stream, String title) {
        Work work = new Work(stream, title);
        open.add(work);
        return work;
    }

    /** Marks all present work on a stream as outdated, and returns it. */
    public List<Work> outdate(String stream) {
        List<Work> found =
                open.stream().filter(work -> work.stream.equals(stream)).toList();
        found.forEach(work -> work.isOutdated = true);
        return found;
    }

    /** Ends once it is closed and its tasks have run. */
    public final class Work implements AutoCloseable {

        private final String stream;
        private final String title;
        private final AtomicInteger tasks = new AtomicInteger();
        private volatile boolean isClosed;
        private volatile boolean isOutdated;

        private Work(String stream, String title) {
            this.stream = stream;
            this.title = title;
        }

        public String title() {
            return title;
        }

        /** Returns whether it may have records that were erased since it read them. */
        public boolean isOutdated() {
            return isOutdated;
        }

        public boolean hasEnded() {
            return !open.contains(this);
        }

        /** Returns an executor whose tasks belong to this work. */
        public Executor including(Executor executor) {
            return task -> {
                tasks.incrementAndGet();
                executor.execute(() -> {
                    try {
                        task.run();
                    } finally {
                        tasks.decrementAndGet();
                        endIfIdle();
                    }
                });
            };
        }

        @Override
        public void close() {
            isClosed = true;
            endIfIdle();
        }

        private void endIfIdle() {
            if (isClosed && tasks.get() == 0) {
                open.remove(this);
            }
        }
    }
}
