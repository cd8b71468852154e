package io.millrace.node.partition;

import io.millrace.common.error.MillraceException;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.store.files.StorageFailedException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses the partitions for which one attempt of a fetch downloads evicted blocks. A consumer of hundreds of partitions takes a little
 * of each in turn, so whatever is downloaded for all of them would leave the cache before it is read. Instead, only a few partitions
 * have a download at a time. Each keeps its place until its chunk is read, and free places go to the first partitions of the request,
 * which clients rotate. One thread at a time.
 */
final class DownloadWindow {

    /** Enough chunks for this response and the next. */
    private static final int MAX_DOWNLOADS = 24;

    /** A consumer of more partitions returns to each too rarely for reading ahead. */
    private static final int MAX_READING_AHEAD = 8;

    private final RemoteBlocks remote;
    private final ColdReads cold;
    private final boolean readsAhead;
    private final Map<Position, RemoteBlocks.Download> states = new HashMap<>();
    private int free;

    /** An evicted offset of a shard. */
    record Position(ShardView shard, long offset) {

        /** Returns empty if the offset is on the replica's disk. */
        static Optional<Position> ifEvicted(GroupReplica replica, long shardUid, long offset) {
            return replica.shard(shardUid)
                    .filter(view ->
                            view.offsets().startOfRead(offset) < view.offsets().local())
                    .map(view -> new Position(view, offset));
        }
    }

    /** @param wanted the evicted positions of the fetch */
    DownloadWindow(RemoteBlocks remote, ColdReads cold, List<Position> wanted) {
        this.remote = remote;
        this.cold = cold;
        readsAhead = wanted.size() <= MAX_READING_AHEAD;
        int begun = (int) wanted.stream()
                .filter(position -> state(position) == RemoteBlocks.Download.BEGUN)
                .count();
        // However short the memory is, every fetch makes progress.
        free = Math.max(
                begun == 0 ? 1 : 0, wanted.isEmpty() ? 0 : Math.min(MAX_DOWNLOADS - begun, remote.spareDownloads()));
    }

    boolean readsAhead() {
        return readsAhead;
    }

    /** Returns whether a position may be read now, and gives it a place if it needs one. */
    boolean admit(Position position) {
        return state(position) != RemoteBlocks.Download.NEEDED || free-- > 0;
    }

    /** Returns whether a partition that already has records in the response may read on. */
    boolean admitsMore(Position position) {
        return readsAhead || state(position) == RemoteBlocks.Download.BEGUN;
    }

    private RemoteBlocks.Download state(Position position) {
        return states.computeIfAbsent(position, it -> {
            try {
                RemoteBlocks.Download shared = remote.download(it.shard(), it.offset());
                return cold.state(it.shard().uid(), it.offset()).orElse(shared);
            } catch (MillraceException | StorageFailedException reportedByTheRead) {
                return RemoteBlocks.Download.FAILED;
            }
        });
    }
}
