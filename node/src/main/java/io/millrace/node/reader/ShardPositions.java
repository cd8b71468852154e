package io.millrace.node.reader;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.shard.TimeIndex;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.OpenTransaction;
import io.millrace.proto.internal.v1.ReadFrozenResponse;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Finds and measures positions in shards without decrypting anything. Thread-safe; reads from disk on the calling thread,
 * and its futures are already complete unless an offset is not local.
 */
public final class ShardPositions {

    /** Limits the blocks without records that one measurement passes. */
    private static final int MAX_EMPTY_BLOCKS = 64;

    /** Limits the hidden ranges that one measurement subtracts. Further ones count as records. */
    private static final int MAX_HIDDEN_RANGES = 1024;

    private final ReplicaBlocks blocks;
    private final RemoteBlocks remote;
    private final FrozenShards frozen;

    public ShardPositions(RemoteBlocks remote) {
        this(remote, FrozenShards.UNREACHABLE);
    }

    ShardPositions(RemoteBlocks remote, FrozenShards frozen) {
        this.frozen = frozen;
        this.remote = remote;
        blocks = new ReplicaBlocks(remote, frozen);
    }

    /** Returns the first retained offset that arrived at this time or later, or the stable offset if there is none. */
    public CompletableFuture<Long> seek(GroupReplica replica, long shardUid, long timestampMillis) {
        return blocks.offsetAt(replica, shardUid, timestampMillis);
    }

    /**
     * Returns the offset below which records arrived before a time and may be deleted. Tiered records expire by whole objects,
     * so that expiry needs no download, and goes on while the store is unavailable.
     */
    public CompletableFuture<Long> expiredBelow(GroupReplica replica, long shardUid, long timestampMillis) {
        Optional<ShardOffsets> offsets = replica.shard(shardUid).map(ShardView::offsets);
        if (offsets.flatMap(it -> evicted(replica, shardUid, it.first())).isEmpty()) {
            return seek(replica, shardUid, timestampMillis);
        }
        try {
            ShardOffsets known = offsets.orElseThrow();
            return CompletableFuture.completedFuture(replica.tier()
                    .search(shardUid, known.first(), object -> lastArrival(replica, object) >= timestampMillis)
                    .map(ObjectRow::getFromOffset)
                    .orElseGet(() -> expiredAfterObjects(replica, shardUid, timestampMillis)));
        } catch (MillraceException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** More may have been uploaded and evicted since the objects were searched, so a result at the local offset is not exact. */
    private static long expiredAfterObjects(GroupReplica replica, long shardUid, long timestampMillis) {
        long found = replica.records().offsetAt(shardUid, timestampMillis);
        ShardOffsets offsets = ReplicaBlocks.view(replica, shardUid).offsets();
        return replica.tier()
                .search(shardUid, offsets.first(), object -> lastArrival(replica, object) >= timestampMillis)
                .map(ObjectRow::getFromOffset)
                .orElse(Math.min(found, offsets.stable()));
    }

    /** See {@link RemoteBlocks#skipOlder}. A local offset stays as it is. */
    public CompletableFuture<Long> skipOlder(GroupReplica replica, long shardUid, long offset, long timestampMillis) {
        return replica.shard(shardUid)
                .filter(shard ->
                        offset < shard.offsets().local() && !shard.move().needsSource())
                .map(shard -> remote.skipOlder(shard, offset, timestampMillis))
                .orElseGet(() -> CompletableFuture.completedFuture(offset));
    }

    /** Returns the object that covers an offset, unless the replica has the block too, or is still receiving the rows of objects. */
    private static Optional<ObjectRow> evicted(GroupReplica replica, long shardUid, long offset) {
        return replica.shard(shardUid)
                .filter(shard ->
                        offset < shard.offsets().local() && !shard.move().needsSource())
                .flatMap(shard -> replica.tier().objectAt(shardUid, offset));
    }

    private static long lastArrival(GroupReplica replica, ObjectRow object) {
        return replica.records()
                .arrivedBy(object.getShardUid(), object.getToOffset() - 1, object.getLastArrivalMillis());
    }

    /** Returns the latest time at which the block at an offset can have arrived, or empty at the end of the shard. */
    public CompletableFuture<Optional<Long>> arrivedBy(GroupReplica replica, long shardUid, long offset) {
        Optional<ObjectRow> object = evicted(replica, shardUid, offset);
        if (object.isPresent()) {
            return CompletableFuture.completedFuture(Optional.of(lastArrival(replica, object.get())));
        }
        return blocks.peek(replica, shardUid, offset)
                .thenApply(run -> run.first().map(block -> replica.records().arrivedBy(shardUid, block)));
    }

    /** Returns the offset at which a shard's index of record timestamps begins, or {@link Long#MAX_VALUE} if it has none. */
    public long timeIndexedFrom(GroupReplica replica, long shardUid) {
        return replica.records().timeIndexedFrom(shardUid);
    }

    /**
     * Visits the spans of that index which end after an offset, in order, while the visitor returns true. A span's timestamp
     * is an upper bound, because its record may have expired or have been replaced or hidden. It waits for the former group of an
     * arriving shard.
     */
    public void visitTimeSpans(
            GroupReplica replica, long shardUid, long afterOffset, Predicate<TimeIndex.Span> visitor) {
        ShardView shard = ReplicaBlocks.view(replica, shardUid);
        long reached = afterOffset;
        while (shard.move().needsSource() && reached < shard.offsets().local()) {
            List<ReadFrozenResponse.Span> spans = frozen.read(
                            FrozenShards.about(shard).setSpansAfter(reached).build())
                    .join()
                    .getSpansList();
            if (spans.isEmpty()) {
                break;
            }
            for (ReadFrozenResponse.Span span : spans) {
                reached = span.getToOffset();
                if (!visitor.test(new TimeIndex.Span(span.getFromOffset(), reached, span.getMaxTimestampMillis()))) {
                    return;
                }
            }
        }
        TieredTimeSpans.visit(replica, shardUid, reached, visitor);
    }

    /** Names the shards in which a transaction is open. Reads nothing. */
    public MeasureShardsResponse withTransaction(GroupReplica replica, long number) {
        MeasureShardsResponse.Builder response = MeasureShardsResponse.newBuilder();
        for (ShardView shard : replica.shards()) {
            if (replica.transactions().openIn(shard.uid()).stream()
                    .anyMatch(open -> open.id().number() == number)) {
                response.addShardsBuilder().setShardUid(shard.uid());
            }
        }
        return response.build();
    }

    /** Returns where those of the shards end that the replica has. Reads nothing. */
    public MeasureShardsResponse ends(GroupReplica replica, List<ShardPosition> positions) {
        MeasureShardsResponse.Builder response = MeasureShardsResponse.newBuilder();
        positions.forEach(position -> replica.shard(position.getShardUid())
                .filter(shard -> !shard.move().isLeaving())
                .ifPresent(shard ->
                        response.addShards(at(replica, shard, shard.offsets().end()))));
        return response.build();
    }

    /**
     * Measures how much lies after each position, for those of the shards that the replica has. A position moves past the
     * gaps that follow it, so a reader that has every record has no lag, whatever it has stored as its checkpoint.
     */
    public CompletableFuture<MeasureShardsResponse> measure(GroupReplica replica, List<ShardPosition> positions) {
        List<CompletableFuture<ShardMeasure>> measures = new ArrayList<>(positions.size());
        for (ShardPosition position : positions) {
            replica.shard(position.getShardUid())
                    .ifPresent(shard -> measures.add((position.hasTimestampMillis()
                                    ? seek(replica, shard.uid(), position.getTimestampMillis())
                                    : CompletableFuture.completedFuture(position.getOffset()))
                            .thenCompose(offset ->
                                    measure(replica, shard, shard.offsets().startOfRead(offset), MAX_EMPTY_BLOCKS))));
        }
        return CompletableFuture.allOf(measures.toArray(CompletableFuture<?>[]::new))
                .handle((all, failure) -> MeasureShardsResponse.newBuilder()
                        .addAllShards(measures.stream()
                                .filter(measure -> !isUnavailable(measure))
                                .map(CompletableFuture::join)
                                .toList())
                        .build());
    }

    /** A time that cannot be looked up while the store is unavailable must not hide the measures of other shards. */
    private static boolean isUnavailable(CompletableFuture<ShardMeasure> done) {
        return done.handle((measure, failure) -> failure != null
                        && GrpcErrors.unwrap(failure) instanceof MillraceException known
                        && known.code() == ErrorCode.UNAVAILABLE)
                .join();
    }

    /** Estimates the time and size of a tiered record from the row of its object, so that measuring lag downloads nothing. */
    private static ShardMeasure estimate(GroupReplica replica, ShardView shard, long offset, ObjectRow object) {
        double span = (double) (object.getToOffset() - object.getFromOffset());
        long duration = object.getLastArrivalMillis() - object.getFirstArrivalMillis();
        return at(replica, shard, offset)
                .setHiddenOffsets(hiddenAfter(replica, shard, offset))
                .setArrivalMillis(object.getFirstArrivalMillis()
                        + (long) ((double) duration * (double) (offset - object.getFromOffset()) / span))
                .setBytesPerRecord((double) object.getIndexPosition() / span)
                .build();
    }

    /** If the block cannot be read, its time and size stay unknown, but the number of records is right. */
    private CompletableFuture<ShardMeasure> measure(GroupReplica replica, ShardView shard, long offset, int reads) {
        if (offset >= shard.offsets().end()) {
            return CompletableFuture.completedFuture(at(replica, shard, offset).build());
        }
        // In the last object, only gaps may follow the position, and the lag must then reach zero.
        Optional<ObjectRow> object = evicted(replica, shard.uid(), offset)
                .filter(it -> it.getToOffset() < shard.offsets().end());
        if (object.isPresent()) {
            return CompletableFuture.completedFuture(estimate(replica, shard, offset, object.get()));
        }
        return blocks.peek(replica, shard.uid(), offset)
                .handle((run, failure) -> Optional.ofNullable(run))
                .thenCompose(run -> {
                    Optional<StoredBlock> block = run.flatMap(StoredRun::first);
                    OptionalLong end = run.isPresent() && block.isPresent()
                            ? Visibility.endIfEmpty(run.get(), block.get())
                            : OptionalLong.empty();
                    if (end.isPresent() && end.getAsLong() <= shard.offsets().stable() && reads > 1) {
                        return measure(replica, shard, end.getAsLong(), reads - 1);
                    }
                    ShardMeasure.Builder measure =
                            at(replica, shard, offset).setHiddenOffsets(hiddenAfter(replica, shard, offset));
                    block.ifPresent(
                            first -> measure.setArrivalMillis(first.header().arrivalMillis())
                                    .setBytesPerRecord((double) first.bytes().length
                                            / first.header().span()));
                    return CompletableFuture.completedFuture(measure.build());
                });
    }

    private static long hiddenAfter(GroupReplica replica, ShardView shard, long offset) {
        return hiddenOffsets(replica, shard, offset, shard.offsets().end());
    }

    /** Moves an offset that is not local past the hidden ranges at it. Downloads nothing. */
    public static long skipHiddenInTier(GroupReplica replica, ShardView shard, long from) {
        long offset = from;
        while (offset < shard.offsets().local()) {
            List<OffsetRange> hidden = replica.records().hidden(shard.uid(), new OffsetRange(offset, offset + 1), 1);
            if (hidden.isEmpty()) {
                break;
            }
            offset = hidden.get(0).to();
        }
        return offset;
    }

    /** Counts the offsets from one up to another that are known to have no record, such as aborted ones and the gap of a restore. */
    public static long hiddenOffsets(GroupReplica replica, ShardView shard, long offset, long end) {
        return replica.records().hidden(shard.uid(), new OffsetRange(offset, end), MAX_HIDDEN_RANGES).stream()
                .mapToLong(range -> Math.min(end, range.to()) - Math.max(offset, range.from()))
                .sum();
    }

    /** The position may come from another replica that is ahead of this one. */
    private static ShardMeasure.Builder at(GroupReplica replica, ShardView shard, long offset) {
        ShardOffsets offsets = shard.offsets();
        long end = Math.max(offsets.end(), offset);
        ShardMeasure.Builder measure = ShardMeasure.newBuilder()
                .setShardUid(shard.uid())
                .setOffset(offset)
                .setNextOffset(end)
                .setStableOffset(offsets.stable() < offsets.end() ? offsets.stable() : end)
                .setSealed(shard.sealed());
        replica.transactions().openIn(shard.uid()).stream()
                .findFirst()
                .ifPresent(open -> measure.setOldestTransaction(OpenTransaction.newBuilder()
                        .setNumber(open.id().number())
                        .setProducerId(open.id().producerId())
                        .setSinceMillis(open.sinceMillis())));
        return measure;
    }
}
