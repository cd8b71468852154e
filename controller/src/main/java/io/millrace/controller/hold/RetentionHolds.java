package io.millrace.controller.hold;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.RetentionHolders;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.status.Finding;
import io.millrace.proto.api.v1.StreamSummary;
import io.millrace.proto.internal.v1.ExchangeHoldsRequest;
import io.millrace.proto.internal.v1.ExchangeHoldsResponse;
import io.millrace.proto.internal.v1.HeldRecords;
import io.millrace.proto.internal.v1.HolderPositions;
import io.millrace.proto.internal.v1.QueueStanding;
import io.millrace.proto.storage.v1.DefinitionState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells nodes where deliveries, functions and queues stand, and shows which expired records the nodes keep for them. The nodes' reports are
 * not stored: a new leader has them again after one run of their retention. Thread-safe.
 */
public final class RetentionHolds {
    private static final int MAX_FINDINGS = 20;

    /** The nodes keep records that can become dead letters for longer than a report is recent. */
    private static final Duration MIN_RECENT = Duration.ofMinutes(1);

    /** Twice the longest {@code retention.interval}. */
    private static final Duration MAX_RECENT = Duration.ofHours(2);

    private final Supplier<CoordinationState> groups;
    private final Predicate<NodeId> isAlive;
    private final TimeSource time;
    private final Map<NodeId, Report> reports = new ConcurrentHashMap<>();

    /**
     * @param gapNanos the time since the node's previous report
     * @param intervalNanos the shorter of the last two gaps, which shows its {@code retention.interval} even after an interruption
     */
    private record Report(ExchangeHoldsRequest request, long atNanos, long gapNanos, long intervalNanos) {
        Report after(Report previous) {
            long gap = atNanos - previous.atNanos;
            return new Report(request, atNanos, gap, Math.min(gap, previous.gapNanos));
        }

        boolean isRecent(long nowNanos) {
            return nowNanos - atNanos < Math.clamp(2 * intervalNanos, MIN_RECENT.toNanos(), MAX_RECENT.toNanos());
        }
    }

    public RetentionHolds(Supplier<CoordinationState> groups, Predicate<NodeId> isAlive, TimeSource time) {
        this.groups = groups;
        this.isAlive = isAlive;
        this.time = time;
    }

    /** Answers a node. The image and the groups must hold everything that was acknowledged before its call. */
    public ExchangeHoldsResponse exchange(MetadataImage image, ExchangeHoldsRequest request) {
        reports.keySet().removeIf(node -> image.node(node).isEmpty());
        reports.merge(
                new NodeId(request.getNodeId()),
                new Report(request, time.monotonicNanos(), 0, 0),
                (previous, next) -> next.after(previous));
        Set<Long> wanted = Set.copyOf(request.getStreamUidsList());
        ExchangeHoldsResponse.Builder response = ExchangeHoldsResponse.newBuilder();
        liveReports()
                .filter(report -> !report.getNodeId().equals(request.getNodeId()))
                .flatMap(report -> report.getHeldList().stream())
                .filter(held -> wanted.contains(held.getStreamUid()))
                .forEach(response::addHeldElsewhere);
        RetentionHolders.all(image)
                .filter(holder -> image.stream(holder.getStreamName())
                        .filter(stream -> wanted.contains(stream.uid()))
                        .isPresent())
                .forEach(holder -> {
                    HolderPositions.Builder positions =
                            response.addHoldersBuilder().setHolder(RetentionHolders.name(holder));
                    positions(image, holder).forEach(held -> positions.addShards(held.hold()));
                });
        addQueues(image, wanted, response);
        return response.build();
    }

    /**
     * The positions in an old report are never too far ahead, but it may lack new dead letters. It may be from a queue's former leader, from
     * a node whose retention hangs, or from an earlier term of this controller.
     */
    private void addQueues(MetadataImage image, Set<Long> wanted, ExchangeHoldsResponse.Builder response) {
        long now = time.monotonicNanos();
        Map<String, QueueStanding> standings = ofLiveNodes()
                .filter(report -> report.isRecent(now))
                .flatMap(report -> report.request().getQueuesList().stream())
                .collect(Collectors.toMap(
                        QueueStanding::getQueueId, it -> it, (one, other) -> one.getHasDeadLetters() ? one : other));
        QueueHolders holders = new QueueHolders(image);
        Queues.all(image.definitions())
                .forEach(queue -> image.stream(queue.getStreamName())
                        .filter(stream -> wanted.contains(stream.uid()))
                        .ifPresent(stream -> response.addAllHolders(
                                QueuePositions.of(holders.holds(queue), stream, standings.get(queue.getId())))));
    }

    /** Returns when the oldest closed shard was closed that a holder has not finished. */
    public OptionalLong oldestClosedMillis(MetadataImage image, StreamInfo stream) {
        return RetentionHolders.reading(image, stream.name())
                .flatMap(holder -> positions(image, holder).stream())
                .map(HoldPositions.Held::shard)
                .filter(shard -> !shard.isOpen())
                .mapToLong(ShardInfo::closedMillis)
                .min();
    }

    /** Adds the holds to the summary of a stream. */
    public StreamSummary describe(MetadataImage image, StreamSummary stream) {
        Map<String, Long> held = heldRecords(image, stream.getStreamUid(), stream.getStreamName());
        StreamSummary.Builder summary =
                stream.toBuilder().setHoldsRejectWrites(!held.isEmpty() && isRejected(stream.getStreamUid()));
        RetentionHolders.of(image, stream.getStreamName())
                .forEach(holder -> summary.addHoldsBuilder()
                        .setHolder(RetentionHolders.name(holder))
                        .setReleased(holder.getHoldReleased())
                        .setHeldRecords(held.getOrDefault(RetentionHolders.name(holder), 0L)));
        return summary.build();
    }

    /** Names the streams with held records, beginning with those whose writes are rejected. */
    public List<Finding> findings(MetadataImage image) {
        Set<Long> rejected = liveReports()
                .flatMap(report -> report.getRejectedStreamUidsList().stream())
                .collect(Collectors.toSet());
        return Stream.concat(
                        rejected.stream().sorted(),
                        liveReports()
                                .flatMap(report -> report.getHeldList().stream())
                                .map(HeldRecords::getStreamUid)
                                .sorted())
                .distinct()
                .limit(MAX_FINDINGS)
                .flatMap(uid -> image.stream(uid).stream())
                .flatMap(stream -> finding(image, stream, rejected.contains(stream.uid())))
                .toList();
    }

    private Stream<Finding> finding(MetadataImage image, StreamInfo stream, boolean rejected) {
        Map<String, Long> held = heldRecords(image, stream.uid(), stream.name());
        if (held.isEmpty()) {
            return Stream.empty();
        }
        String text = "Stream " + stream.name() + (rejected ? " rejects writes, because a disk is filling and it" : "")
                + " keeps expired records for "
                + held.entrySet().stream()
                        .map(it -> it.getKey() + " (" + it.getValue() + ")")
                        .collect(Collectors.joining(" and "))
                + ". " + RetentionHolders.remedy(stream.name(), held.keySet());
        return Stream.of((rejected ? Finding.Kind.REJECTED_WRITES : Finding.Kind.HELD_RECORDS).of(text));
    }

    /** A report may be older than the end of a hold. */
    private Map<String, Long> heldRecords(MetadataImage image, long streamUid, String stream) {
        Set<String> holders = RetentionHolders.of(image, stream)
                .filter(holder -> !holder.getHoldReleased())
                .map(RetentionHolders::name)
                .collect(Collectors.toSet());
        return liveReports()
                .flatMap(report -> report.getHeldList().stream())
                .filter(held -> held.getStreamUid() == streamUid && holders.contains(held.getHolder()))
                .collect(Collectors.toMap(HeldRecords::getHolder, HeldRecords::getRecords, Long::sum, TreeMap::new));
    }

    private boolean isRejected(long streamUid) {
        return liveReports()
                .anyMatch(report -> report.getRejectedStreamUidsList().contains(streamUid));
    }

    private Stream<ExchangeHoldsRequest> liveReports() {
        return ofLiveNodes().map(Report::request);
    }

    private Stream<Report> ofLiveNodes() {
        return reports.entrySet().stream()
                .filter(report -> isAlive.test(report.getKey()))
                .map(Map.Entry::getValue);
    }

    private List<HoldPositions.Held> positions(MetadataImage image, DefinitionState holder) {
        return HoldPositions.of(holder, image, groups.get(), time.clusterTime().expiryMillis());
    }
}
