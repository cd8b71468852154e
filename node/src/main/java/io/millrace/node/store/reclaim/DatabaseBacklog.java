package io.millrace.node.store.reclaim;

import com.google.common.collect.Range;
import io.millrace.node.store.index.WholeBlocks;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/** Finds the whole blocks in the database. Every copy and backup takes all of it, so they are packed sooner than those of the log. */
final class DatabaseBacklog implements Survey {

    private final ReclaimContext context;
    private boolean searched;
    private long emptiedNanos;

    DatabaseBacklog(ReclaimContext context) {
        this.context = context;
        emptiedNanos = context.time().monotonicNanos();
    }

    @Override
    public void beginRound() {}

    /** A job that was abandoned has taken its ranges with it. */
    void searchAgain() {
        searched = false;
    }

    /** Returns whether whole blocks wait for space, which collecting the garbage of blob files would give them. */
    boolean needsSpace() {
        return searched && context.db().wholeBlocks().bytes() >= enoughBytes() && !context.hasSpareSpace(enoughBytes());
    }

    @Override
    public Optional<JobInput> next() throws RocksDBException {
        WholeBlocks waiting = context.db().wholeBlocks();
        if (!searched) {
            searched = true;
            long stored = BlobRewriter.liveBytes(context.db());
            if (stored > 0) {
                context.shards().uids().forEach(uid -> waiting.add(uid, Range.closedOpen(0L, Long.MAX_VALUE), 0));
                waiting.setBytes(stored);
                // Blocks that were packed before a crash keep their blob files until their keys are compacted.
                context.shards().uids().forEach(uid -> context.index().deleted(uid, Long.MAX_VALUE, 0));
            }
        }
        if ((waiting.bytes() < enoughBytes() && !context.hasWaited(emptiedNanos))
                || !context.hasSpareSpace(enoughBytes())) {
            return Optional.empty();
        }
        emptiedNanos = context.time().monotonicNanos();
        DatabaseInput input = new DatabaseInput(
                context,
                waiting.shardUids().stream()
                        .filter(uid -> context.rules().lasts(context.shards().streamUid(uid)))
                        .toList());
        return input.bytesByShard().isEmpty() ? Optional.empty() : Optional.of(input);
    }

    private long enoughBytes() {
        return context.rules().packBytes() / 8;
    }
}
