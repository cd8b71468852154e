package io.millrace.controller.group.lag;

import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.group.session.GroupView;
import io.millrace.controller.group.session.GroupView.LeaseView;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.ShareProgress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Puts together what the log knows of a group and what nodes know of its shards. The coordinator's thread. */
public final class LagReports {

    private final Supplier<MetadataImage> image;
    private final ShardMeter meter;
    private final LongFunction<Optional<String>> transactionalIds;
    private final Consumer<Runnable> thread;
    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    private final Map<String, Pace> paces = new HashMap<>();

    /**
     * Reports.
     *
     * @param image latest metadata
     * @param transactionalIds finds the ID of an unfinished transaction by its number
     * @param thread brings a task to the coordinator's thread
     * @param nanos a monotonic clock
     * @param wallMillis milliseconds since the epoch
     */
    public LagReports(
            Supplier<MetadataImage> image,
            ShardMeter meter,
            LongFunction<Optional<String>> transactionalIds,
            Consumer<Runnable> thread,
            LongSupplier nanos,
            LongSupplier wallMillis) {
        this.image = image;
        this.meter = meter;
        this.transactionalIds = transactionalIds;
        this.thread = thread;
        this.nanos = nanos;
        this.wallMillis = wallMillis;
    }

    /** Measures a group; the answer comes on the coordinator's thread, later. */
    public void measure(GroupView view, Consumer<GroupLag> answer) {
        List<LeaseView> leases = view.leases().stream()
                .filter(lease -> !(lease.position() instanceof LeasePosition.ShardEnd))
                .toList();
        Map<GroupId, Map<Long, LeasePosition>> byGroup = new TreeMap<>();
        for (LeaseView lease : leases) {
            image.get().stream(lease.stream())
                    .flatMap(stream -> stream.shard(lease.shard()))
                    .map(ShardInfo::group)
                    .ifPresent(group -> byGroup.computeIfAbsent(group, id -> new HashMap<>())
                            .put(lease.shardUid(), lease.position()));
        }
        Map<Long, ShardMeter.Measure> measures = new HashMap<>();
        if (byGroup.isEmpty()) {
            answer.accept(lag(view, leases, measures));
            return;
        }
        int[] left = {byGroup.size()};
        Consumer<Map<Long, ShardMeter.Measure>> measured = part -> thread.accept(() -> {
            measures.putAll(part);
            if (--left[0] == 0) {
                answer.accept(lag(view, leases, measures));
            }
        });
        byGroup.forEach((group, positions) -> {
            if (view.isShare()) {
                meter.measureShares(group, view.group().name(), starts(view, positions.keySet()), measured);
            } else {
                meter.measure(group, positions, measured);
            }
        });
    }

    private static List<KafkaOffsetState> starts(GroupView view, Set<Long> shardUids) {
        return view.partitions().stream()
                .filter(partition ->
                        partition.shards().stream().anyMatch(shard -> shardUids.contains(shard.shardUid())))
                .flatMap(partition -> partition.shareStart().stream())
                .toList();
    }

    /** Forgets the pace of groups that nobody asks about. */
    public void keepOnly(Set<String> groups) {
        paces.keySet().retainAll(groups);
    }

    private GroupLag lag(GroupView view, List<LeaseView> leases, Map<Long, ShardMeter.Measure> measures) {
        long now = wallMillis.getAsLong();
        Pace.Rates rates = paces.computeIfAbsent(view.group().name(), name -> new Pace())
                .next(nanos.getAsLong(), view.state() == GroupView.State.STOPPED, measures);
        List<GroupLag.ShardLag> shards = new ArrayList<>();
        List<String> problems = new ArrayList<>(missingStreams(view));
        for (LeaseView lease : leases) {
            ShardMeter.Measure measure = measures.get(lease.shardUid());
            shards.add(shard(lease, measure, now));
            if (measure == null) {
                problems.add("no server that knows the end of " + lease.shard() + " of " + lease.stream()
                        + " has responded");
            }
        }
        List<GroupLag.PartitionLag> partitions = view.partitions().stream()
                .map(partition -> partition(partition, measures, now))
                .toList();
        return new GroupLag(shards, rates.processed(), rates.incoming(), problems, partitions, now);
    }

    /** A Kafka group loses its offsets with their topic, and with them the topic's name. */
    private List<String> missingStreams(GroupView view) {
        Set<String> streams = view.group().streams().keySet();
        return streams.isEmpty()
                ? List.of(
                        "the group has nothing to read: it has no subscriptions or offsets, or its topics were deleted")
                : streams.stream()
                        .filter(stream -> image.get().stream(stream).isEmpty())
                        .map(stream -> "the group reads " + stream + ", which does not exist")
                        .toList();
    }

    private GroupLag.PartitionLag partition(
            GroupView.PartitionView partition, Map<Long, ShardMeter.Measure> measures, long nowMillis) {
        Optional<ShardMeter.Measure> measure =
                partition.shards().stream().findFirst().map(shard -> measures.get(shard.shardUid()));
        Optional<ShareProgress> share = measure.flatMap(ShardMeter.Measure::share);
        return new GroupLag.PartitionLag(
                share.filter(ShareProgress::getStarted)
                        .map(progress ->
                                partition.committedAt(measure.orElseThrow().offset(), progress.getWrittenMillis()))
                        .orElse(partition),
                backlog(partition, measures, nowMillis),
                share);
    }

    private Optional<GroupLag.Backlog> backlog(
            GroupView.PartitionView partition, Map<Long, ShardMeter.Measure> measures, long nowMillis) {
        long records = 0;
        long millis = 0;
        long lastShardEnd = 0;
        for (LeaseView lease : partition.shards()) {
            if (lease.position() instanceof LeasePosition.ShardEnd) {
                continue;
            }
            ShardMeter.Measure measure = measures.get(lease.shardUid());
            if (measure == null) {
                return Optional.empty();
            }
            records += measure.records();
            millis = Math.max(millis, shard(lease, measure, nowMillis).millis());
            lastShardEnd = measure.nextOffset();
        }
        return Optional.of(new GroupLag.Backlog(
                partition.endOffset().orElse(partition.lastBaseOffset() + lastShardEnd), records, millis));
    }

    private GroupLag.ShardLag shard(
            LeaseView lease, ShardMeter.@org.jspecify.annotations.Nullable Measure measure, long nowMillis) {
        long storedMillis = Optional.ofNullable(measure)
                .flatMap(ShardMeter.Measure::share)
                .map(ShareProgress::getWrittenMillis)
                .orElse(lease.positionMillis());
        OptionalLong age =
                storedMillis == 0 ? OptionalLong.empty() : OptionalLong.of(Math.max(0, nowMillis - storedMillis));
        String shardId = lease.shard().toString();
        if (measure == null) {
            return new GroupLag.ShardLag(lease.stream(), shardId, lease.owner(), 0, 0, 0, age, false);
        }
        return new GroupLag.ShardLag(
                lease.stream(),
                shardId,
                lease.owner(),
                measure.records(),
                (long) (measure.records() * measure.bytesPerRecord()),
                measure.records() == 0 || measure.arrivalMillis() == 0
                        ? 0
                        : Math.max(1, nowMillis - measure.arrivalMillis()),
                age,
                true,
                transactionalIds.apply(measure.blockingTransaction()));
    }
}
