package io.millrace.node.reader;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Where the blocks below the local offsets of shards are stored. Implementations are thread-safe and do not block the
 * caller. They fail their futures with UNAVAILABLE while the storage cannot be reached.
 */
public interface RemoteBlocks {

    /** The storage of a server whose records are all on its disks. */
    RemoteBlocks NONE = new RemoteBlocks() {
        @Override
        public CompletableFuture<List<StoredBlock>> read(ShardView shard, long fromOffset, ReadLimit limit) {
            return missing(shard);
        }

        @Override
        public CompletableFuture<Long> offsetAt(ShardView shard, long timestampMillis) {
            return missing(shard);
        }

        private <T> CompletableFuture<T> missing(ShardView shard) {
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "The records of shard " + shard.uid() + " below offset "
                            + shard.offsets().local()
                            + " are not on this server's disk, and it has no other storage."));
        }
    };

    /** Reads at least the block that covers an offset, and consecutive ones up to the limit, verified and as they were stored. */
    CompletableFuture<List<StoredBlock>> read(ShardView shard, long fromOffset, ReadLimit limit);

    /** Returns the first offset that arrived at this time or later, or the shard's local offset if there is none below it. */
    CompletableFuture<Long> offsetAt(ShardView shard, long timestampMillis);

    /** Returns an offset from this one on, before which all records have earlier Kafka timestamps. It need not be the last. */
    default CompletableFuture<Long> skipOlder(ShardView shard, long fromOffset, long timestampMillis) {
        return CompletableFuture.completedFuture(fromOffset);
    }

    /** Returns whether a read at an offset would start a download. Asking counts as an interest in the blocks. */
    default Download download(ShardView shard, long offset) {
        return Download.NEEDED;
    }

    /** Returns how many more shards a reader may download from without displacing unread blocks. */
    default int spareDownloads() {
        return Integer.MAX_VALUE;
    }

    /** The state of the download that a read needs. */
    enum Download {
        NEEDED,
        /** It is running, or its blocks are in memory. */
        BEGUN,
        /** It has just failed, which the read reports at once. */
        FAILED
    }
}
