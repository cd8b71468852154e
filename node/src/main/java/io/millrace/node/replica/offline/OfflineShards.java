package io.millrace.node.replica.offline;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Run;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.ObjectRow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the shards of one stream from an {@link OfflineReplica}. The index alone says which record files and objects hold them, so a
 * caller can fetch only those, a few at a time.
 *
 * <p>Several threads may read at once, but not during {@link #filesChanged}. Methods throw a {@link MillraceException} with CORRUPT
 * for a corrupt or missing block.
 */
public final class OfflineShards implements AutoCloseable {

    /** The file name of blocks that lie in the index or in an object. */
    public static final String NO_FILE = RecordFiles.OTHERS;

    private static final int READ_BYTES = 1 << 20;

    private final Path directory;
    private final NodeStorage storage;
    private final RecordFiles files;
    private final Map<Long, Shard> shards = new HashMap<>();
    private GroupStore store;

    /**
     * Consecutive offsets of a shard that are stored in the same place.
     *
     * @param bytes their stored size, which is an estimate if some of their neighbors were deleted
     * @param arrivalMillis none of their records arrived earlier
     * @param file the name of their record file in the checkpoint, or {@link #NO_FILE}
     * @param object their object, if they were evicted
     */
    public record Extent(
            long from,
            long to,
            long bytes,
            long arrivalMillis,
            String file,
            @Nullable ObjectRow object) {}

    OfflineShards(Path directory, NodeStorage storage, RecordFiles files, long streamUid) {
        this.directory = directory;
        this.storage = storage;
        this.files = files;
        store = new GroupStore(directory, storage.rocks());
        try {
            store.open();
            GroupState state = new GroupState(store.queueRows(), storage.rules());
            state.load(store);
            state.shards().stream()
                    .filter(shard -> shard.spec().streamUid() == streamUid)
                    .forEach(shard -> shards.put(shard.spec().uid(), shard));
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    public Optional<ShardView> shard(long uid) {
        return Optional.ofNullable(shards.get(uid)).map(ShardView::of);
    }

    /** Returns where all offsets of a range are stored, in order. */
    public List<Extent> extents(long uid, OffsetRange range) {
        long local = shard(uid)
                .orElseThrow(() -> missing(uid, range.from()))
                .offsets()
                .local();
        List<Extent> extents = new ArrayList<>();
        TierRows tier = new TierRows(store.queueRows());
        long at = range.from();
        while (at < Math.min(local, range.to())) {
            long from = at;
            ObjectRow object = tier.objectAt(uid, from).orElseThrow(() -> missing(uid, from));
            at = Math.min(object.getToOffset(), Math.min(local, range.to()));
            extents.add(new Extent(from, at, object.getBytes(), object.getFirstArrivalMillis(), NO_FILE, object));
        }
        long start = at;
        return checked(() -> store.headers(uid, cursor -> {
            for (long from = start; from < range.to(); ) {
                Extent next = extentAt(cursor, uid, from, range.to());
                append(extents, next);
                from = next.to();
            }
            return extents;
        }));
    }

    private Extent extentAt(BlockCursor cursor, long uid, long offset, long limit) {
        Run run = cursor.runAt(offset).orElse(null);
        if (run != null) {
            long arrival = run.contents().minArrivalMillis();
            return new Extent(offset, Math.min(run.to(), limit), run.bytes(), arrival, run.fileName(), null);
        }
        RawBlock block = CheckpointIndex.holding(cursor.seek(offset), uid, offset);
        Place place = block.place();
        return new Extent(
                offset,
                Math.min(block.baseOffset() + block.header().span(), limit),
                block.length(),
                block.header().arrivalMillis(),
                place == null ? NO_FILE : files.holding(place.index()),
                null);
    }

    private static void append(List<Extent> extents, Extent next) {
        Extent last = extents.isEmpty() ? null : extents.get(extents.size() - 1);
        if (last == null || last.object() != null || !last.file().equals(next.file())) {
            extents.add(next);
            return;
        }
        long arrival = Math.min(last.arrivalMillis(), next.arrivalMillis());
        extents.set(
                extents.size() - 1,
                new Extent(last.from(), next.to(), last.bytes() + next.bytes(), arrival, last.file(), null));
    }

    /** Returns about 1 MiB of verified blocks, from the one that holds the start of a local range. Their files must be present. */
    public List<StoredBlock> read(long uid, OffsetRange range) {
        return checked(() -> store.scan(uid, cursor -> {
            List<StoredBlock> blocks = new ArrayList<>();
            long bytes = 0;
            for (long at = range.from(); at < range.to() && bytes < READ_BYTES; ) {
                RawBlock raw = CheckpointIndex.holding(blocks.isEmpty() ? cursor.seek(at) : cursor.next(), uid, at);
                StoredBlock block = StoredBlock.verified(raw.baseOffset(), raw.bytes());
                blocks.add(block);
                bytes += raw.length();
                at = block.endOffset();
            }
            return blocks;
        }));
    }

    /** Returns a test for the blocks of aborted transactions. It serves one thread, which passes blocks in order. */
    public Predicate<StoredBlock> hidden(long uid) {
        return new Predicate<>() {
            private OffsetRange next = new OffsetRange(0, 0);

            @Override
            public boolean test(StoredBlock block) {
                long last = block.endOffset() - 1;
                if (next.to() <= last) {
                    next = store.hiddenRanges(uid, new OffsetRange(last, Long.MAX_VALUE), 1).stream()
                            .findFirst()
                            .orElse(new OffsetRange(Long.MAX_VALUE, Long.MAX_VALUE));
                }
                return next.contains(last);
            }
        };
    }

    /** Returns when a block arrived. That is before the time in its header if a clock was ahead. */
    public long arrivalMillis(long uid, StoredBlock block) {
        Shard shard = shards.get(uid);
        Shard.Correction correction =
                shard == null ? Shard.Correction.NONE : shard.progress().correction();
        long stamped = block.header().arrivalMillis();
        return block.baseOffset() < correction.beforeOffset() ? Math.min(stamped, correction.byMillis()) : stamped;
    }

    /** Must follow the addition or removal of record files, because a store lists its log files only when it opens. */
    public void filesChanged() {
        store.close();
        store = new GroupStore(directory, storage.rocks());
        store.open();
    }

    private static <T> T checked(Supplier<T> read) {
        try {
            return read.get();
        } catch (DamagedStoreException | UnreadableStoreException e) {
            throw new MillraceException(ErrorCode.CORRUPT, "A block cannot be read: " + e.getMessage(), e);
        }
    }

    private static MillraceException missing(long uid, long offset) {
        return new MillraceException(ErrorCode.CORRUPT, "Nothing holds offset " + offset + " of shard " + uid + ".");
    }

    @Override
    public void close() {
        store.close();
    }
}
