package io.millrace.node.write;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.KplAggregates;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.load.LoadMeters;
import io.millrace.node.load.LoadSample;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.BlockOffer;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.shard.MirrorState;
import io.millrace.node.shard.MoveState;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.node.throttle.Throttles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Validates appends on the leader before they enter the log: the shard must be known and open, the block must be valid,
 * and the shard's rate limit must allow it. Valid appends are passed to the group's batcher. Thread-safe.
 */
final class LeaderWriter {

    private final ClusterView view;
    private final LedGroups led;
    private final DiskGuard disks;
    private final Throttles throttles;
    private final TrafficMetrics metrics;
    private final LoadMeters loads;
    private final TransactionJoins transactions;

    LeaderWriter(
            ClusterView view,
            LedGroups led,
            DiskGuard disks,
            Throttles throttles,
            TrafficMetrics metrics,
            LoadMeters loads,
            TransactionJoins transactions) {
        this.transactions = transactions;
        this.view = view;
        this.led = led;
        this.disks = disks;
        this.throttles = throttles;
        this.metrics = metrics;
        this.loads = loads;
    }

    DiskGuard disks() {
        return disks;
    }

    /** Appends records to shards of one group. */
    void records(GroupId group, List<RoutedRecord> records) {
        Optional<LedGroups.Led> leading = led.find(group);
        List<PendingAppend> accepted = new ArrayList<>(records.size());
        for (RoutedRecord routed : records) {
            MillraceException refusal = leading.isEmpty()
                    ? Refusals.notLeader(view, group)
                    : refusal(leading.get().replica(), routed);
            if (refusal == null) {
                accept(routed, accepted);
            } else {
                routed.callback().done(AppendOutcome.Refused.of(refusal));
            }
        }
        leading.ifPresent(l -> l.batcher().append(accepted));
    }

    private void accept(RoutedRecord routed, List<PendingAppend> accepted) {
        try {
            accepted.add(
                    KplAggregates.hasMagic(routed.record().data())
                                    && AggregateRules.apply(view.image(), routed.stream())
                            ? AggregateAppends.of(routed)
                            : new PendingAppend.OfRecord(routed.shard().uid(), routed.record(), routed.callback()));
        } catch (MillraceException refusal) {
            routed.callback().done(AppendOutcome.Refused.of(refusal));
        }
    }

    /** Commits a step of a queue. Queues have no rate limit, and a full disk rejects only sends, so that they can drain. */
    void queueStep(GroupId group, QueueWrite write) {
        PendingAppend step = new PendingAppend.OfStep(write);
        Optional<LedGroups.Led> leading = led.find(group);
        Optional<MillraceException> refusal = leading.isEmpty()
                ? Optional.of(Refusals.notLeader(view, group))
                : Optional.ofNullable(write.block())
                        .flatMap(block -> leading.get()
                                .replica()
                                .shard(block.shardUid())
                                .flatMap(shard -> view.image().stream(shard.streamUid()))
                                .filter(stream -> !write.isRedrive())
                                .flatMap(stream -> disks.holdRefusal(stream, group))
                                .or(() -> disks.refusal(group)));
        if (refusal.isPresent()) {
            step.callback().done(AppendOutcome.Refused.of(refusal.get()));
        } else {
            leading.ifPresent(l -> l.batcher().append(List.of(step)));
        }
    }

    /** Appends blocks to shards of one group. */
    void blocks(GroupId group, List<RoutedBlock> blocks) {
        Optional<LedGroups.Led> leading = led.find(group);
        List<PendingAppend> accepted = new ArrayList<>(blocks.size());
        for (RoutedBlock routed : blocks) {
            Optional<AppendOutcome> known = leading.flatMap(l -> ofSealed(l.replica(), routed));
            if (known.isPresent()) {
                routed.callback().done(known.get());
                continue;
            }
            MillraceException refusal =
                    leading.isEmpty() ? Refusals.notLeader(view, group) : admit(leading.get(), routed, accepted);
            if (refusal != null) {
                routed.callback().done(AppendOutcome.Refused.of(refusal));
            }
        }
        leading.ifPresent(it -> append(group, it, accepted));
    }

    private void append(GroupId group, LedGroups.Led leading, List<PendingAppend> blocks) {
        var unused = transactions.resolve(group, blocks).thenAccept(leading.batcher()::append);
    }

    private @Nullable MillraceException refusal(GroupReplica replica, RoutedRecord routed) {
        Optional<ShardView> shard = replica.shard(routed.shard().uid());
        if (shard.isEmpty()) {
            return notHereYet(routed.stream(), routed.shard());
        }
        if (shard.get().move().isFrozen()) {
            return MoveState.REJECTION.toException();
        }
        if (shard.get().sealed()) {
            return closed(routed.shard());
        }
        if (shard.get().mirror().importsOnly()) {
            return mirror(routed.stream());
        }
        try {
            RecordChecks.checkNotAggregated(routed.stream(), routed.record().data());
        } catch (MillraceException e) {
            return e;
        }
        return throttle(
                routed.stream(),
                routed.shard(),
                new Amount(routed.record().size(), routed.record().unpacked() ? 0 : 1),
                position -> routed.record().sample());
    }

    /**
     * Returns the outcome for a sealed shard, which acknowledges duplicates of stored blocks and rejects everything
     * else. This is decided outside the log, so that writers can continue at the child shards without waiting for an
     * entry.
     */
    private static Optional<AppendOutcome> ofSealed(GroupReplica replica, RoutedBlock routed) {
        return ofSealed(replica, routed.shard(), routed.block())
                .map(outcome -> AggregateAppends.isOtherCount(outcome)
                        ? ofSealedAggregates(replica, routed, outcome)
                        : outcome);
    }

    private static Optional<AppendOutcome> ofSealed(GroupReplica replica, ShardInfo shard, EncodedBlock block) {
        int count;
        try {
            count = BlockHeader.read(block.bytes().duplicate()).span();
        } catch (MillraceException damaged) {
            return Optional.empty(); // validation rejects the block
        }
        BlockOffer offer = new BlockOffer(block.producer(), block.sequence(), count, block.retryAgeMillis());
        return replica.answerIfSealed(shard.uid(), offer);
    }

    /** An earlier attempt may have stored the block with offsets for its inner records. */
    private static AppendOutcome ofSealedAggregates(GroupReplica replica, RoutedBlock routed, AppendOutcome refusal) {
        try {
            return AggregateAppends.convert(routed.stream(), routed.block())
                    .flatMap(converted ->
                            ofSealed(replica, routed.shard(), converted.block()).map(converted::outcome))
                    .orElse(refusal);
        } catch (MillraceException invalid) {
            return refusal;
        }
    }

    /** Adds a block to the accepted appends, or returns why it is rejected. */
    private @Nullable MillraceException admit(LedGroups.Led leading, RoutedBlock routed, List<PendingAppend> accepted) {
        Optional<ShardView> shard = leading.replica().shard(routed.shard().uid());
        if (shard.isEmpty()) {
            return notHereYet(routed.stream(), routed.shard());
        }
        if (shard.get().move().isFrozen()) {
            return MoveState.REJECTION.toException();
        }
        EncodedBlock block = routed.block();
        // Only the log knows whether an earlier attempt stored the block before the shard was fenced.
        if (shard.get().mirror().importsOnly() && block.retryAgeMillis() == 0) {
            return mirror(routed.stream());
        }
        if (block.isBatch() && KafkaSequences.isKafka(block.producer())) {
            return new MillraceException(
                    ErrorCode.VALIDATION,
                    "producer ID " + block.producer() + " is reserved for Kafka producers; use a random one");
        }
        try {
            BlockChecker.Checked checked = BlockChecker.check(
                    block.bytes(),
                    routed.shard().id(),
                    // In a topic, the producer of a batch chooses the partition, as it does on the Kafka port.
                    (block.isBatch() && routed.stream().topic().isFixed())
                                    || block.cut().ignoresRanges(routed.stream())
                            ? HashKeyRange.ALL
                            : shard.get().range(),
                    routed.stream(),
                    AggregateRules.apply(view.image(), routed.stream()));
            MillraceException refusal = throttle(
                    routed.stream(),
                    routed.shard(),
                    new Amount(checked.payloadBytes(), checked.count()),
                    position -> block.sample(position));
            if (refusal == null) {
                accepted.add(
                        checked.needsConversion()
                                ? AggregateAppends.of(
                                        routed, again -> append(routed.shard().group(), leading, List.of(again)))
                                : new PendingAppend.OfBlock(block, routed.callback()));
            }
            return refusal;
        } catch (MillraceException e) {
            return e;
        }
    }

    private @Nullable MillraceException throttle(
            StreamInfo stream, ShardInfo shard, Amount amount, LoadSample.Source sample) {
        Optional<MillraceException> full = amount.records() == 0
                ? disks.finalRefusal(stream, shard.group())
                : disks.refusal(stream, shard.group());
        if (full.isPresent()) {
            return full.get();
        }
        TrafficMetrics.ShardTraffic traffic = metrics.shard(stream, shard);
        // Direct puts are limited only by bytes, because log shippers send many tiny records and drop those that are
        // throttled.
        int records = Deliveries.isOwnStream(view.image(), stream.name()) ? 0 : amount.records();
        Duration wait = stream.topic().createdAsTopic() || amount.records() == 0
                ? Duration.ZERO
                : throttles.takeWrite(shard.uid(), amount.bytes(), records);
        if (wait.isZero()) {
            loads.accepted(stream, shard, amount.bytes(), amount.records(), sample);
            return null;
        }
        traffic.writeThrottled();
        loads.refused(stream, shard, amount.records());
        return Refusals.rateExceeded(stream.name(), shard.id()).withRetryAfter(wait);
    }

    /** A number of records, and their bytes as the limits count them. The inner records of an aggregate count as none, and are not limited. */
    private record Amount(long bytes, int records) {}

    /**
     * The image lists a shard that this replica has not opened yet, because the controller's command is still in
     * transit.
     */
    private static MillraceException notHereYet(StreamInfo stream, ShardInfo shard) {
        return new MillraceException(
                ErrorCode.UNAVAILABLE,
                shard.id() + " of stream " + stream.name() + " is not open at its leader yet; try again");
    }

    private static MillraceException mirror(StreamInfo stream) {
        return new MillraceException(ErrorCode.RESOURCE_IN_USE, MirrorState.rejection(stream));
    }

    private static MillraceException closed(ShardInfo shard) {
        return new MillraceException(ErrorCode.SHARD_CLOSED, shard.id() + " is closed; write to its child shards");
    }
}
