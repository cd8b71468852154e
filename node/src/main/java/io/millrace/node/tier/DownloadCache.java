package io.millrace.node.tier;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Downloads that are running or done, within a limit of memory. A download outlives its callers, so a reader that has
 * given up finds the result when it tries again. Thread-safe; a caller may hold the cache's monitor across several calls.
 */
final class DownloadCache<K, V> {
    /** A failure is repeated for this long, so that readers which retry at once do not flood the store. */
    private static final Duration FAILURE_LIFETIME = Duration.ofSeconds(1);
    /** A value that nobody has asked for in this time is assumed to have no reader. */
    private static final Duration IN_USE = Duration.ofSeconds(10);

    private static final Duration MAX_IDLE = Duration.ofMinutes(1);
    /** Bounds the number of entries, and with it the queue of downloads. */
    private static final long MIN_WEIGHT = 16 << 10;

    /** Reading ahead ends when unread values take this share of the memory, so that they need not be displaced. */
    private static final double READ_AHEAD_SHARE = 0.5;

    /** Readers that can choose start no more downloads at this share. The rest is for those that cannot. */
    private static final double SPARE_SHARE = 0.8;

    private final LongSupplier limit;
    private final TimeSource time;

    /** The one that was used least recently comes first. */
    private final Map<K, Download> downloads = new LinkedHashMap<>();

    private long weight;

    DownloadCache(LongSupplier limit, TimeSource time) {
        this.limit = limit;
        this.time = time;
    }

    /** Like {@link #peek}, for a reader that wants the value. */
    synchronized Optional<CompletableFuture<V>> find(K key) {
        Download download = downloads.get(key);
        if (download != null && !download.failed) {
            download.nanos = time.monotonicNanos();
            download.consumed = false;
            downloads.remove(key);
            downloads.put(key, download);
        }
        return peek(key);
    }

    /** Returns the result of a download that is running, has succeeded, or has just failed. */
    synchronized Optional<CompletableFuture<V>> peek(K key) {
        Download download = downloads.get(key);
        if (download == null) {
            return Optional.empty();
        }
        if (download.failed && isOlder(download, FAILURE_LIFETIME)) {
            downloads.remove(key);
            weight -= download.weight;
            return Optional.empty();
        }

        return Optional.of(download.result);
    }

    /**
     * Reserves the memory of a download that {@link #find} did not find. The caller must end it.
     *
     * @param needed whether a reader waits for it. Otherwise it displaces nothing that a reader may still want.
     * @return empty if there is no room, or if the stream's running downloads have their share
     */
    synchronized Optional<Download> begin(K key, long streamUid, long bytes, boolean needed) {
        long more = Math.max(MIN_WEIGHT, bytes);
        long max = limit.getAsLong();
        if (needed ? hasItsShare(streamUid, max) : !mayReadAhead(more)) {
            return Optional.empty();
        }
        evict(max - more, download -> download.failed || download.consumed);
        evict(max - more, download -> isOlder(download, IN_USE));
        if (needed) {
            evict(max - more, download -> true);
        }
        // One block may be larger than the limit.
        if (weight + more > max && !(needed && weight == 0)) {
            return Optional.empty();
        }
        Download download = new Download(streamUid, more);
        downloads.put(key, download);
        weight += more;
        return Optional.of(download);
    }

    /** Running downloads cannot be displaced, so those of one stream must leave room for the others. */
    private boolean hasItsShare(long streamUid, long max) {
        long own = 0;
        long others = 0;
        for (Download download : downloads.values()) {
            if (download.running && download.streamUid == streamUid) {
                own += download.weight;
            } else if (download.running) {
                others += download.weight;
            }
        }
        return own > 0 && own >= SPARE_SHARE * (double) (max - others);
    }

    /** Notes that a reader has reached the end of a value, which makes it the first to go. */
    synchronized void consumed(K key) {
        Download download = downloads.get(key);
        if (download != null) {
            download.consumed = true;
        }
    }

    /** Forgets a value that may be out of date. A running download and a failure stay. */
    synchronized void invalidate(K key) {
        Download download = downloads.get(key);
        if (download != null && !download.running && !download.failed) {
            downloads.remove(key);
            weight -= download.weight;
        }
    }

    /** Frees the memory of values that nobody uses. */
    synchronized void expire() {
        evict(0, download -> isOlder(download, MAX_IDLE));
    }

    synchronized long weight() {
        return weight;
    }

    synchronized boolean mayReadAhead(long bytes) {
        return unread() + bytes <= READ_AHEAD_SHARE * (double) limit.getAsLong();
    }

    /** Returns how much more can be downloaded before values that a reader wants are at risk. */
    synchronized long spare() {
        return (long) (SPARE_SHARE * (double) limit.getAsLong()) - unread();
    }

    synchronized long running() {
        return downloads.values().stream().filter(download -> download.running).count();
    }

    private long unread() {
        long since = time.monotonicNanos() - IN_USE.toNanos();
        return downloads.values().stream()
                .filter(download ->
                        download.running || (!download.failed && !download.consumed && download.nanos - since > 0))
                .mapToLong(download -> download.weight)
                .sum();
    }

    private void evict(long downTo, Predicate<Download> allowed) {
        for (Iterator<Download> oldest = downloads.values().iterator(); weight > downTo && oldest.hasNext(); ) {
            Download download = oldest.next();
            if (!download.running && allowed.test(download)) {
                oldest.remove();
                weight -= download.weight;
            }
        }
    }

    private boolean isOlder(Download download, Duration age) {
        return time.monotonicNanos() - download.nanos >= age.toNanos();
    }

    /** One value. Its fields are guarded by the cache, and its futures complete outside the monitor. */
    final class Download {
        private final long streamUid;
        private final long weight;
        private final CompletableFuture<V> waiting = new CompletableFuture<>();
        private CompletableFuture<V> result = waiting;
        private long nanos = time.monotonicNanos();
        private boolean running = true;
        private boolean failed;
        private boolean consumed;

        private Download(long streamUid, long weight) {
            this.streamUid = streamUid;
            this.weight = weight;
        }

        /** Returns what the readers get who ask before the download ends. */
        CompletableFuture<V> future() {
            return waiting;
        }

        void succeed(V value) {
            if (end(CompletableFuture.completedFuture(value))) {
                waiting.complete(value);
            }
        }

        /** Does nothing if the download has ended already. */
        void fail(Throwable failure) {
            if (end(CompletableFuture.failedFuture(failure))) {
                waiting.completeExceptionally(failure);
            }
        }

        private boolean end(CompletableFuture<V> outcome) {
            synchronized (DownloadCache.this) {
                if (!running) {
                    return false;
                }
                running = false;
                failed = outcome.isCompletedExceptionally();
                result = outcome;
                nanos = time.monotonicNanos();
                return true;
            }
        }
    }
}
