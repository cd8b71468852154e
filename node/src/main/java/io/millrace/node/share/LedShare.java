package io.millrace.node.share;

import io.millrace.node.partition.LedPartition;
import io.millrace.node.partition.PartitionException;
import io.millrace.node.sharestate.ShareRules;
import io.millrace.node.sharestate.ShareWindow;
import io.millrace.proto.storage.v1.ShareRow;
import io.millrace.proto.storage.v1.ShareWrite;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The window of a share group in a partition that this node leads, for one leader epoch. It changes in memory first, and
 * {@link ShareWriter} then stores it as a whole, so that all changes during one write share the next.
 *
 * <p>If a write fails or the epoch ends, the object is <em>retired</em>, and a new one is loaded from the stored row. A retired object
 * confirms nothing, so its successor has every change that a consumer was told is stored. Thread-safe.
 */
final class LedShare {
    private final String group;
    private final long epoch;
    private final ShareWriter writer;
    private final Executor callbacks;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> started;

    // Guarded by this.
    private final ShareWindow window;
    private LedPartition partition;
    private long storedShardUid;
    private long storedVersion;
    private long takenRevision;
    private CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> nextWrite = new CompletableFuture<>();
    private long usedMillis;
    private boolean retired;

    /**
     * Creates a share.
     *
     * @param row the progress, whose version is 0 if it is not stored yet
     * @param storedVersion the version of any row that the group has in the partition's last shard, or 0
     * @param callbacks completes the futures of a retired share
     */
    LedShare(
            LedPartition partition,
            ShareRow row,
            long storedVersion,
            ShareRules rules,
            ShareWriter writer,
            Executor callbacks) {
        this.partition = partition;
        this.storedVersion = storedVersion;
        this.writer = writer;
        this.callbacks = callbacks;
        group = row.getGroup();
        epoch = row.getEpoch();
        window = new ShareWindow(row, rules);
        storedShardUid = partition.lastShard().orElseThrow().uid();
        takenRevision = row.getVersion() == 0 ? -1 : window.revision();
        started = row.getVersion() == 0 ? nextWrite : lastWrite;
    }

    String group() {
        return group;
    }

    /** Returns the epoch of the start from which the window has proceeded. */
    long epoch() {
        return epoch;
    }

    /** Returns the partition as it was last looked up. */
    synchronized LedPartition partition() {
        return partition;
    }

    /** Returns whether this share is still that of a partition which has just been looked up. */
    synchronized boolean serves(LedPartition found) {
        return !retired && found.epoch() == partition.epoch() && found.replica().equals(partition.replica());
    }

    /** Notes a request. The future completes once the first start offset is stored, which another leader would choose differently. */
    synchronized CompletableFuture<LedShare> use(LedPartition found, ShareRules rules, long nowMillis) {
        if (found.lastShard().orElseThrow().id().number()
                >= partition.lastShard().orElseThrow().id().number()) {
            partition = found;
        }
        usedMillis = nowMillis;
        window.setRules(rules);
        scheduleWrite();
        return started.thenApply(stored -> this);
    }

    /**
     * Reads or changes the window.
     *
     * @throws PartitionException if the share is retired
     */
    <T> T apply(Function<ShareWindow, T> step) {
        T result;
        boolean freed;
        synchronized (this) {
            if (retired) {
                throw moved();
            }
            long wanted = window.wantedOffset();
            result = step.apply(window);
            freed = window.wantedOffset() < wanted;
            scheduleWrite();
        }
        if (freed) {
            listeners.forEach(Runnable::run);
        }
        return result;
    }

    /** Changes the window, unless the share is retired. */
    void update(Consumer<ShareWindow> step) {
        try {
            var unused = apply(current -> {
                step.accept(current);
                return true;
            });
        } catch (PartitionException isRetired) {
            // Its locks have ended, and its successor begins with the stored row.
        }
    }

    /** Returns the records that wait for their dead letters. */
    synchronized List<ShareWindow.Discarded> discarded() {
        return retired ? List.of() : window.discarded();
    }

    /** Returns whether the partition has no room to deliver another record. */
    synchronized boolean isFull() {
        return window.wantedOffset() == Long.MAX_VALUE;
    }

    synchronized boolean isStalled() {
        return !retired && window.isStalled();
    }

    private void scheduleWrite() {
        if (!retired && window.revision() != takenRevision) {
            writer.schedule(partition.replica(), this);
        }
    }

    /** Returns a future that completes when all changes so far are stored. */
    synchronized CompletableFuture<Void> whenStored() {
        return retired || window.revision() != takenRevision ? nextWrite : lastWrite;
    }

    /** Runs a short task whenever records may have become free, until the result is closed. */
    AutoCloseable listen(Runnable changed) {
        listeners.add(changed);
        return () -> listeners.remove(changed);
    }

    /** Returns the next write, if anything has changed. The previous one must have ended. */
    synchronized Optional<ShareWrite> takeWrite(long wallMillis) {
        if (retired || window.revision() == takenRevision) {
            return Optional.empty();
        }
        takenRevision = window.revision();
        lastWrite = nextWrite;
        nextWrite = new CompletableFuture<>();
        long shardUid = partition.lastShard().orElseThrow().uid();
        storedVersion = shardUid == storedShardUid ? storedVersion + 1 : 1;
        storedShardUid = shardUid;
        return Optional.of(ShareWrite.newBuilder()
                .setShardUid(shardUid)
                .setRow(window.row()
                        .setGroup(group)
                        .setPartition(partition.info().number())
                        .setEpoch(epoch)
                        .setVersion(storedVersion)
                        .setWrittenMillis(wallMillis))
                .build());
    }

    /** Confirms the last write, unless another leader may have come between. */
    void written(long term) {
        CompletableFuture<Void> confirmed;
        synchronized (this) {
            if (retired || term != partition.term()) {
                retire();
                return;
            }
            confirmed = lastWrite;
        }
        confirmed.complete(null);
    }

    /** Retires the share if it is no longer led, or if it has been idle since a time. Returns whether it is retired. */
    synchronized boolean retireIfUnused(long sinceMillis) {
        if (!partition.isStillLed()
                || (usedMillis < sinceMillis
                        && whenStored().isDone()
                        && window.lockedRecords() == 0
                        && window.discarded().isEmpty())) {
            retire();
        }
        return retired;
    }

    synchronized void retire() {
        if (!retired) {
            retired = true;
            List<CompletableFuture<Void>> writes = List.of(lastWrite, nextWrite);
            PartitionException failure = moved();
            callbacks.execute(() -> {
                writes.forEach(write -> write.completeExceptionally(failure));
                listeners.forEach(Runnable::run);
            });
        }
    }

    private PartitionException moved() {
        return PartitionException.retry(
                "the leader of " + partition + " has changed, or share group " + group + " was reset");
    }
}
