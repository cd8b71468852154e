package io.millrace.node.partition;

import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.throttle.StreamLanes;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.api.v1.PartitionOffset;
import io.millrace.proto.api.v1.PartitionOffsetQuery;
import io.millrace.proto.api.v1.PartitionTrim;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TrimShards;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Finds the offsets of partitions, and deletes their oldest records. Thread-safe. */
final class PartitionOffsets {
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;
    private static final long MAX_TIMESTAMP = -3;

    private final Lookups lookups;
    private final ShardReader reader;
    private final FairQueue searches;
    private final FairQueue trims;

    /** @param searches runs searches by timestamp, which read from disk */
    PartitionOffsets(Lookups lookups, ShardReader reader, FairQueue searches, FairQueue trims) {
        this.trims = trims;
        this.lookups = lookups;
        this.reader = reader;
        this.searches = searches;
    }

    CompletableFuture<List<PartitionOffset>> list(List<PartitionOffsetQuery> queries, boolean uncommitted) {
        Function<PartitionOffsetQuery, LedPartition> find = query -> lookups.find(
                query.getStreamName(), query.getPartition(), query.hasLeaderEpoch() ? query.getLeaderEpoch() : -1);
        // A new shard may have continued an idle partition without this node knowing it yet.
        return lookups.current(
                        queries,
                        find,
                        (query, partition) -> {},
                        lookup -> lookup.dependsOnMetadata()
                                || lookup.found()
                                        .filter(partition -> partition.info().isIdle())
                                        .isPresent())
                .thenCompose(found -> each(
                        found, i -> offset(found.get(i).get(), queries.get(i).getTimestampMillis(), uncommitted)));
    }

    CompletableFuture<List<PartitionOffset>> trim(List<PartitionTrim> wanted) {
        return lookups.current(
                        wanted,
                        trim -> lookups.find(trim.getStreamName(), trim.getPartition(), -1),
                        PartitionOffsets::checkTrim,
                        Lookup::dependsOnMetadata)
                .thenCompose(found ->
                        each(found, i -> trim(found.get(i).get(), wanted.get(i).getBeforeOffset())));
    }

    private CompletableFuture<PartitionOffset> offset(LedPartition partition, long timestamp, boolean uncommitted) {
        long end = partition.readableEnd(uncommitted);
        if (timestamp == LATEST || timestamp == EARLIEST) {
            return CompletableFuture.completedFuture(
                    at(partition, timestamp == LATEST ? end : partition.startOffset(), -1));
        }
        if (timestamp < MAX_TIMESTAMP) {
            throw new PartitionException(
                    PartitionError.PARTITION_ERROR_INVALID_REQUEST,
                    "the timestamp " + timestamp
                            + " is not supported; use a time, -1 (latest), -2 (earliest) or -3 (highest timestamp)");
        }
        return searches.supply(StreamLanes.of(partition.stream().uid()), 1, () -> {
            TimestampSearch search = new TimestampSearch(reader, partition, uncommitted);
            return (timestamp == MAX_TIMESTAMP ? search.highest() : search.firstFrom(timestamp))
                    .map(match -> at(partition, match.offset(), match.timestampMillis()))
                    .orElseGet(() -> none().build());
        });
    }

    private static void checkTrim(PartitionTrim trim, LedPartition partition) {
        if (partition.stream().topic().isOnlyCompacted()) {
            throw new PartitionException(
                    PartitionError.PARTITION_ERROR_POLICY_VIOLATION,
                    "the records of " + partition
                            + " cannot be deleted, because its cleanup.policy does not include delete");
        }
        if (trim.getBeforeOffset() < LATEST || trim.getBeforeOffset() > partition.endOffset()) {
            throw partition.outOfRange(trim.getBeforeOffset());
        }
    }

    private CompletableFuture<PartitionOffset> trim(LedPartition partition, long beforeOffset) {
        long before = beforeOffset == LATEST ? partition.endOffset() : beforeOffset;
        if (before <= partition.startOffset()) {
            return CompletableFuture.completedFuture(at(partition, partition.startOffset(), -1));
        }
        TrimShards.Builder shards = TrimShards.newBuilder();
        for (PartitionInfo.Link link : partition.info().links()) {
            if (link.baseOffset() + deferredTrim(partition, link) < before) {
                shards.addTrimsBuilder()
                        .setShardUid(partition.shard(link).uid())
                        .setFirstOffset(before - link.baseOffset());
            }
        }
        if (shards.getTrimsCount() == 0) {
            return CompletableFuture.completedFuture(trimmed(partition, before));
        }
        GroupCommand command = GroupCommand.newBuilder().setTrimShards(shards).build();

        return trims.submit(
                        StreamLanes.of(partition.stream().uid()),
                        1,
                        () -> partition.replica().propose(command))
                .thenApply(committed -> {
                    if (committed.result() instanceof GroupResult.Refused refused) {
                        throw PartitionException.of(refused.code(), refused.message());
                    }
                    return trimmed(partition, before);
                });
    }

    private static long deferredTrim(LedPartition partition, PartitionInfo.Link link) {
        return partition
                .replica()
                .shard(partition.shard(link).uid())
                .map(ShardView::deferredTrim)
                .orElse(0L);
    }

    /** As in Kafka, a timeout says that the deletion is stored but has not taken effect. Clients ask again until it has. */
    private static PartitionOffset trimmed(LedPartition partition, long before) {
        if (partition.info().links().stream().anyMatch(link -> deferredTrim(partition, link) > 0)
                && partition.startOffset() < before) {
            throw new PartitionException(
                    PartitionError.PARTITION_ERROR_REQUEST_TIMED_OUT,
                    "the records of " + partition + " are deleted when the running backup has ended");
        }
        return at(partition, partition.startOffset(), -1);
    }

    private static CompletableFuture<List<PartitionOffset>> each(
            List<Lookup> found, IntFunction<CompletableFuture<PartitionOffset>> answer) {
        List<CompletableFuture<PartitionOffset>> results = IntStream.range(0, found.size())
                .mapToObj(i -> CompletableFuture.completedFuture(i)
                        .thenCompose(answer::apply)
                        .exceptionally(PartitionOffsets::failed))
                .toList();
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
    }

    private static PartitionOffset at(LedPartition partition, long offset, long timestamp) {
        return PartitionOffset.newBuilder()
                .setOffset(offset)
                .setTimestampMillis(timestamp)
                .setLeaderEpoch(partition.epoch())
                .build();
    }

    private static PartitionOffset failed(Throwable cause) {
        PartitionException failure = PartitionException.of(cause);
        return none().setError(failure.error()).setErrorMessage(failure.text()).build();
    }

    private static PartitionOffset.Builder none() {
        return PartitionOffset.newBuilder().setOffset(-1).setTimestampMillis(-1).setLeaderEpoch(-1);
    }
}
