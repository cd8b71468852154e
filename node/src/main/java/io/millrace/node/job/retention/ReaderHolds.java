package io.millrace.node.job.retention;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RetentionHolders;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.proto.internal.v1.ExchangeHoldsRequest;
import io.millrace.proto.internal.v1.ExchangeHoldsResponse;
import io.millrace.proto.internal.v1.HeldRecords;
import io.millrace.proto.internal.v1.ShardHold;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.storage.v1.DefinitionState;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Gauge;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stops the trims of {@link RetentionTask} at the positions of deliveries, functions and held queues. It reports the expired records that stay,
 * and has the {@link DiskGuard} keep them from filling a disk. Only {@link #lastKnown} may be called concurrently.
 */
public final class ReaderHolds {
    /** With two intervals, this exceeds the time for which a controller trusts the report that a queue has no dead letters. */
    private static final Duration REPORT_MARGIN = Duration.ofMinutes(2);

    private final NodeId self;
    private final Duration reportAge;
    private final HoldSource source;
    private final ShardPositions positions;
    private final DiskGuard disks;
    private final Gauge gauge;
    private ExchangeHoldsRequest report = ExchangeHoldsRequest.getDefaultInstance();
    private Set<List<String>> shownLabels = Set.of();

    private volatile Optional<Run> lastAnswered = Optional.empty();

    private volatile HolderIndex lastIndex = HolderIndex.of(MetadataImage.EMPTY);

    /** The IDs of the holders whose hold is not released, by the name of their stream. */
    private record HolderIndex(Definitions definitions, Map<String, Set<String>> byStream) {
        static HolderIndex of(MetadataImage image) {
            return new HolderIndex(
                    image.definitions(),
                    RetentionHolders.all(image)
                            .filter(holder -> !holder.getHoldReleased())
                            .collect(Collectors.groupingBy(
                                    DefinitionState::getStreamName,
                                    Collectors.mapping(DefinitionState::getId, Collectors.toSet()))));
        }

        Set<String> ids(StreamInfo stream) {
            return byStream.getOrDefault(stream.name(), Set.of());
        }
    }

    private record Holder(long streamUid, String name) {}

    /** @param mostRecords limits how many records count as held */
    private record Position(String holder, ShardHold hold, boolean throughQueue, long mostRecords) {}

    /** @param interval the time between two runs */
    public ReaderHolds(
            NodeId self,
            Duration interval,
            HoldSource source,
            ShardPositions positions,
            DiskGuard disks,
            CollectorRegistry registry) {
        this.self = self;
        reportAge = REPORT_MARGIN.plus(interval.multipliedBy(2));
        this.source = source;
        this.positions = positions;
        this.disks = disks;
        gauge = Gauge.build(
                        "millrace_held_records",
                        "Records beyond a stream's retention limits that stay for a delivery, a function or dead letters, in the shards that this node leads.")
                .labelNames("stream", "holder")
                .register(registry);
    }

    /**
     * Learns the positions in the streams of some replicas, and blocks meanwhile. The controller's metadata is at least as new as
     * the image, so it knows all of the image's shards.
     *
     * @param expiryMillis the time by which records expire, from before this call
     */
    Run begin(MetadataImage image, List<GroupReplica> led, long expiryMillis) {
        HolderIndex holders = index(image);
        Set<Long> withHolders = holders.byStream().keySet().stream()
                .flatMap(name -> image.stream(name).stream())
                .map(StreamInfo::uid)
                .collect(Collectors.toSet());
        QueueHolds queues = new QueueHolds(image, led);
        Set<Long> streams = led.stream()
                .flatMap(replica -> replica.shards().stream())
                .map(ShardView::streamUid)
                .filter(uid -> withHolders.contains(uid) || queues.mayHold(uid))
                .collect(Collectors.toSet());
        Run run = new Run(image, holders, queues, led, streams, expiryMillis);
        var response = source.exchange(report.toBuilder()
                .setNodeId(self.value())
                .addAllStreamUids(streams)
                .addAllQueues(queues.standings())
                .build());
        if (!streams.isEmpty()) {
            try {
                run.learn(response.join());
            } catch (CompletionException e) {
                run.failure = Optional.of(e);
            }
        }
        if (run.failure.isEmpty()) {
            lastAnswered = Optional.of(run);
        }
        return run;
    }

    /** Returns the holds on a shard as of the last answer. If that does not cover the shard and its holders, all records are held. */
    public List<ShardHold> lastKnown(MetadataImage image, StreamInfo stream, ShardView shard) {
        Set<String> holders = index(image).ids(stream);
        if (holders.isEmpty()) {
            return List.of();
        }
        return lastAnswered
                .filter(run ->
                        run.covers(stream, shard) && run.holders.ids(stream).containsAll(holders))
                .map(run -> run.byShard.getOrDefault(shard.uid(), List.of()).stream()
                        .map(Position::hold)
                        .toList())
                .orElseGet(() -> List.of(ShardHold.getDefaultInstance()));
    }

    @SuppressWarnings(
            "ReferenceEquality") // Images share unchanged definitions, and comparing them would cost as much as the
    // index.
    private HolderIndex index(MetadataImage image) {
        HolderIndex index = lastIndex;
        if (index.definitions() != image.definitions()) {
            index = HolderIndex.of(image);
            lastIndex = index;
        }
        return index;
    }

    /** The holds during one run. */
    final class Run {
        private final MetadataImage image;
        private final HolderIndex holders;
        private final QueueHolds queues;
        private final List<GroupReplica> led;
        private final Set<Long> streams;
        private final long expiryMillis;
        private final Map<Long, List<Position>> byShard = new HashMap<>();
        private final Map<Holder, HeldRecords.Builder> held = new HashMap<>();
        private List<HeldRecords> elsewhere = List.of();
        private Optional<CompletionException> failure = Optional.empty();

        private Run(
                MetadataImage image,
                HolderIndex holders,
                QueueHolds queues,
                List<GroupReplica> led,
                Set<Long> streams,
                long expiryMillis) {
            this.expiryMillis = expiryMillis;
            this.queues = queues;
            this.image = image;
            this.holders = holders;
            this.led = led;
            this.streams = streams;
        }

        private void learn(ExchangeHoldsResponse response) {
            elsewhere = response.getHeldElsewhereList();
            response.getHoldersList()
                    .forEach(holder -> holder.getShardsList()
                            .forEach(hold -> byShard.computeIfAbsent(hold.getShardUid(), uid -> new ArrayList<>())
                                    .add(new Position(
                                            holder.getHolder(),
                                            hold,
                                            holder.getThroughQueue(),
                                            holder.getPresumed() ? 0 : Long.MAX_VALUE))));
        }

        private boolean covers(StreamInfo stream, ShardView shard) {
            return streams.contains(stream.uid()) && !isUnknown(shard);
        }

        /** Returns whether a holder may still need a shard, even an empty one, to find its children and keep their order. */
        boolean needs(ShardView shard) {
            return isUnknown(shard) || positions(shard).stream().anyMatch(position -> !position.throughQueue());
        }

        /** Returns the age at which a stream's records expire unless they are held. */
        Duration retention(StreamInfo stream) {
            return queues.owner(stream.uid())
                    .map(QueueHolds.Standalone::retention)
                    .orElse(stream.retention());
        }

        /**
         * Returns the latest time by which a stream's records may expire. A message can become a dead letter until it expires, so its
         * record stays until its queue's report is surely from after that.
         */
        long latestExpiryMillis(StreamInfo stream) {
            return queues.mayBeginToHold(stream.uid()) ? expiryMillis - reportAge.toMillis() : Long.MAX_VALUE;
        }

        private List<Position> positions(ShardView shard) {
            return queues.owner(shard.streamUid())
                    .map(queue -> queue.holders().stream()
                            .map(holder -> new Position(holder, queue.shards().getFirst(), true, queue.messages()))
                            .toList())
                    .orElseGet(() -> byShard.getOrDefault(shard.uid(), List.of()));
        }

        /** A child takes records before the metadata lists it. */
        private boolean isUnknown(ShardView shard) {
            return streams.contains(shard.streamUid())
                    && (failure.isPresent()
                            || image.stream(shard.streamUid())
                                    .flatMap(stream -> stream.shard(new ShardId(shard.number())))
                                    .isEmpty());
        }

        /** Returns the offset up to which a shard may be trimmed whose records below {@code expired} exceed its limits. */
        long limit(GroupReplica replica, ShardView shard, long expired) {
            if (isUnknown(shard) || expired <= shard.offsets().first()) {
                return shard.offsets().first();
            }
            // A standalone queue trims its own shard.
            long limit = queues.owner(shard.streamUid()).isPresent()
                    ? shard.offsets().first()
                    : expired;
            for (Position position : positions(shard)) {
                long needed = position.hold().getFromOffset() >= expired
                        ? expired
                        : firstNeeded(replica, shard, position.hold());
                limit = Math.min(limit, needed);
                if (needed < expired && position.mostRecords() > 0) {
                    HeldRecords.Builder records = held.computeIfAbsent(
                            new Holder(shard.streamUid(), position.holder()),
                            holder -> HeldRecords.newBuilder()
                                    .setStreamUid(holder.streamUid())
                                    .setHolder(holder.name()));
                    long hidden = ShardPositions.hiddenOffsets(replica, shard, needed, expired);
                    records.setRecords(
                                    records.getRecords() + Math.min(position.mostRecords(), expired - needed - hidden))
                            .setOnDisk(records.getOnDisk()
                                    || expired > shard.offsets().local());
                }
            }
            return limit;
        }

        /** No checkpoint ever passes the gaps at the end of a shard, such as aborted or erased records, so this skips them. */
        private long firstNeeded(GroupReplica replica, ShardView shard, ShardHold hold) {
            long offset = shard.offsets().startOfRead(hold.getFromOffset());
            if (hold.getFromMillis() > 0) {
                offset = Math.max(
                        offset,
                        positions
                                .expiredBelow(replica, shard.uid(), hold.getFromMillis())
                                .join());
            }
            offset = ShardPositions.skipHiddenInTier(replica, shard, offset);
            if (offset < shard.offsets().local()) {
                return offset; // Retention downloads nothing.
            }
            ShardPosition position = ShardPosition.newBuilder()
                    .setShardUid(shard.uid())
                    .setOffset(offset)
                    .build();
            return positions.measure(replica, List.of(position)).join().getShardsList().stream()
                    .mapToLong(ShardMeasure::getOffset)
                    .findFirst()
                    .orElse(offset);
        }

        /**
         * Publishes what the run has found.
         *
         * @throws MillraceException UNAVAILABLE if the positions were unknown, in which case the earlier findings stay
         */
        void end() {
            if (failure.isPresent()) {
                throw new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "No controller has told the positions of deliveries, functions and queues, so their streams keep all records.",
                        failure.get());
            }
            List<HeldRecords> found =
                    held.values().stream().map(HeldRecords.Builder::build).toList();
            disks.holding(Stream.concat(found.stream(), elsewhere.stream())
                    .filter(HeldRecords::getOnDisk)
                    .collect(Collectors.groupingBy(
                            HeldRecords::getStreamUid,
                            Collectors.mapping(
                                    HeldRecords::getHolder,
                                    Collectors.<String, Set<String>>toCollection(TreeSet::new)))));
            report = ExchangeHoldsRequest.newBuilder()
                    .addAllHeld(found)
                    .addAllRejectedStreamUids(led.stream()
                            .flatMap(this::rejectedStreams)
                            .distinct()
                            .toList())
                    .build();
            show(found);
        }

        private Stream<Long> rejectedStreams(GroupReplica replica) {
            return replica.shards().stream()
                    .filter(shard -> !shard.sealed())
                    .map(ShardView::streamUid)
                    .distinct()
                    .filter(uid -> image.stream(uid)
                            .flatMap(stream -> disks.holdRefusal(stream, replica.group()))
                            .isPresent());
        }

        private void show(List<HeldRecords> found) {
            Set<List<String>> labels = new HashSet<>();
            for (HeldRecords records : found) {
                String stream =
                        image.stream(records.getStreamUid()).orElseThrow().name();
                labels.add(List.of(stream, records.getHolder()));
                gauge.labels(stream, records.getHolder()).set((double) records.getRecords());
            }
            shownLabels.stream()
                    .filter(old -> !labels.contains(old))
                    .forEach(old -> gauge.remove(old.get(0), old.get(1)));
            shownLabels = labels;
        }
    }
}
