package io.millrace.node.tier;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.proto.storage.v1.ObjectRange;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Reads evicted blocks from their objects, on any replica: the row leads to the index, and the index to a chunk. A reader
 * that finishes a chunk has the next ranges downloaded ahead. Futures are already complete if the blocks are cached.
 * Thread-safe; reads rows from disk on the calling thread.
 */
public final class TieredBlocks implements RemoteBlocks {
    /** The range that a reader is in, and two more. */
    private static final int RANGES_AHEAD = 3;

    private final ClusterView view;
    private final ObjectDownloads downloads;
    private final RemoteBlocks others;

    /** @param others has the evicted blocks that no object covers */
    public TieredBlocks(ClusterView view, ObjectDownloads downloads, RemoteBlocks others) {
        this.view = view;
        this.downloads = downloads;
        this.others = others;
    }

    public long memory() {
        return downloads.memory();
    }

    @Override
    public CompletableFuture<List<StoredBlock>> read(ShardView shard, long fromOffset, ReadLimit limit) {
        Optional<GroupReplica> replica = replicaOf(shard);
        ObjectRow object = replica.flatMap(it -> it.tier().objectAt(shard.uid(), fromOffset))
                .orElse(null);
        if (object == null) {
            return others.read(shard, fromOffset, limit);
        }
        Optional<ObjectRange> skipped = CorruptObjects.skipped(object, fromOffset);
        if (skipped.isPresent()) {
            long to = Math.min(skipped.get().getToOffset(), shard.offsets().local());
            return CompletableFuture.completedFuture(
                    CorruptObjects.placeholders(fromOffset, to, object.getFirstArrivalMillis()));
        }
        return downloads.index(replica.orElseThrow(), object).thenCompose(index -> {
            Chunk chunk = first(index, it -> it.to() > fromOffset).orElseThrow();
            return downloads
                    .chunk(replica.orElseThrow(), object, index, chunk.number(), limit.readAhead())
                    .thenApply(blocks -> new Reading(replica.orElseThrow(), shard, object, index, limit)
                            .from(chunk.number(), blocks, fromOffset));
        });
    }

    @Override
    public Download download(ShardView shard, long offset) {
        return replicaOf(shard)
                .flatMap(replica -> replica.tier().objectAt(shard.uid(), offset))
                .map(object -> downloads.state(object, offset))
                .orElse(Download.NEEDED);
    }

    @Override
    public int spareDownloads() {
        return downloads.spareChunks();
    }

    @Override
    public CompletableFuture<Long> offsetAt(ShardView shard, long timestampMillis) {
        ShardOffsets offsets = shard.offsets();
        GroupReplica replica = replicaOf(shard)
                .filter(it -> it.tier().objectAt(shard.uid(), offsets.first()).isPresent())
                .orElse(null);
        if (replica == null) {
            return others.offsetAt(shard, timestampMillis);
        }
        ArrivalTest arrived =
                (offset, millis) -> replica.records().arrivedBy(shard.uid(), offset, millis) >= timestampMillis;
        ObjectRow object = replica.tier()
                .search(
                        shard.uid(),
                        offsets.first(),
                        it -> arrived.test(it.getToOffset() - 1, it.getLastArrivalMillis()))
                .orElse(null);
        CompletableFuture<Long> found;
        if (object == null) {
            found = CompletableFuture.completedFuture(offsets.local());
        } else if (arrived.test(object.getFromOffset(), object.getFirstArrivalMillis()) || isWhollySkipped(object)) {
            found = CompletableFuture.completedFuture(object.getFromOffset());
        } else {
            found = downloads.index(replica, object).thenCompose(index -> offsetIn(replica, object, index, arrived));
        }
        return found.thenApply(offset -> Math.min(offset, offsets.local()));
    }

    private CompletableFuture<Long> offsetIn(
            GroupReplica replica, ObjectRow object, List<Chunk> index, ArrivalTest arrived) {
        Chunk chunk = first(index, it -> arrived.test(it.to() - 1, it.entry().getLastArrivalMillis()))
                .orElse(index.get(0));
        if (CorruptObjects.skipped(object, chunk.from()).isPresent()) {
            return CompletableFuture.completedFuture(chunk.from());
        }
        return downloads
                .chunk(replica, object, index, chunk.number(), false)
                .thenApply(blocks -> first(
                                blocks,
                                block -> arrived.test(
                                        block.baseOffset(), block.header().arrivalMillis()))
                        .map(StoredBlock::baseOffset)
                        .orElse(chunk.from()));
    }

    @Override
    public CompletableFuture<Long> skipOlder(ShardView shard, long fromOffset, long timestampMillis) {
        Optional<GroupReplica> replica = replicaOf(shard);
        ObjectRow object = replica.flatMap(it -> it.tier().objectAt(shard.uid(), fromOffset))
                .orElse(null);
        if (object == null || isWhollySkipped(object)) {
            return CompletableFuture.completedFuture(fromOffset);
        }
        return downloads
                .index(replica.orElseThrow(), object)
                .thenApply(index -> first(
                                index,
                                chunk -> chunk.to() > fromOffset
                                        && chunk.entry().getMaxTimestampMillis() >= timestampMillis)
                        .map(chunk -> Math.max(fromOffset, chunk.from()))
                        .orElse(object.getToOffset()));
    }

    public static boolean isWhollySkipped(ObjectRow object) {
        return CorruptObjects.skipped(object, object.getFromOffset())
                .filter(range -> range.getToOffset() == object.getToOffset())
                .isPresent();
    }

    private Optional<GroupReplica> replicaOf(ShardView shard) {
        if (shard.move().isLeaving()) {
            return view.replica(new GroupId(shard.move().sourceGroup()));
        }
        return view.image().stream(shard.streamUid())
                .flatMap(stream -> stream.shard(new ShardId(shard.number())))
                .flatMap(info -> view.replica(info.group()));
    }

    private static <T> Optional<T> first(List<T> list, Predicate<T> condition) {
        return list.stream().filter(condition).findFirst();
    }

    /** Says whether the block at an offset, which is stamped with a time, is late enough. */
    private interface ArrivalTest {
        boolean test(long offset, long stampedMillis);
    }

    /** One read. It takes blocks from its first chunk, and from those after it that are in memory. */
    private final class Reading {
        private final GroupReplica replica;
        private final ShardView shard;
        private final ObjectRow object;
        private final List<Chunk> index;
        private final ReadLimit limit;
        private final List<StoredBlock> taken = new ArrayList<>();
        private long records;
        private long bytes;

        Reading(GroupReplica replica, ShardView shard, ObjectRow object, List<Chunk> index, ReadLimit limit) {
            this.replica = replica;
            this.shard = shard;
            this.object = object;
            this.index = index;
            this.limit = limit;
        }

        List<StoredBlock> from(int number, List<StoredBlock> blocks, long offset) {
            int next = number;
            Optional<List<StoredBlock>> more = Optional.of(blocks);
            while (more.isPresent() && takeAll(more.get(), offset)) {
                downloads.consumed(object, next++);
                more = next < index.size() ? downloads.cached(object, next) : Optional.empty();
            }
            if (next > number
                    && limit.readAhead()
                    && taken.get(taken.size() - 1).endOffset() < shard.offsets().local()) {
                prefetchAfter(object, downloads.prefetch(replica, object, index, next, RANGES_AHEAD));
            }
            return taken;
        }

        /** Returns whether the limit has let it reach the end of the blocks. */
        private boolean takeAll(List<StoredBlock> blocks, long offset) {
            for (StoredBlock block : blocks.subList(indexOf(blocks, offset), blocks.size())) {
                if (!taken.isEmpty() && (records >= limit.records() || bytes + block.rawSize() > limit.bytes())) {
                    return false;
                }
                taken.add(block);
                bytes += block.rawSize();
                if (block.header().hasRecords()) {
                    records += block.header().isDense() ? block.endOffset() - Math.max(offset, block.baseOffset()) : 1;
                }
            }
            return true;
        }

        private void prefetchAfter(ObjectRow previous, int ranges) {
            if (ranges > 0 && previous.getToOffset() < shard.offsets().local()) {
                replica.tier()
                        .objectAt(shard.uid(), previous.getToOffset())
                        .filter(next -> !isWhollySkipped(next))
                        .ifPresent(next -> {
                            var unused = downloads
                                    .index(replica, next)
                                    .thenAccept(chunks ->
                                            prefetchAfter(next, downloads.prefetch(replica, next, chunks, 0, ranges)));
                        });
            }
        }
    }

    /** Returns the number of the first block that ends after an offset. */
    private static int indexOf(List<StoredBlock> blocks, long offset) {
        int low = 0;
        for (int high = blocks.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (blocks.get(middle).endOffset() > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
