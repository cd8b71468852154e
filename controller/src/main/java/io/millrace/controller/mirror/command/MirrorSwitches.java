package io.millrace.controller.mirror.command;

import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.controller.stream.command.MirrorPartitions;
import io.millrace.controller.stream.command.StreamFences;
import io.millrace.controller.topic.command.PlacementHandlers;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import java.math.BigInteger;
import java.util.List;
import java.util.Optional;

/** Promotes and demotes streams. The stream is UPDATING until its replica groups have the new fence. */
public final class MirrorSwitches {

    /** A forced promotion skips this many shard numbers, which the other cluster may use, for each unit of its gap. */
    private static final int SKIPPED_SHARD_NUMBERS = 10_000;

    private static final int MAX_SKIPPED_TO = 1 << 30;
    private static final int MAX_OWNER = 256;

    private MirrorSwitches() {}

    public static Outcome promote(MetadataImage image, Stamp stamp, PromoteStreamRequest command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        Lineage before = stream.mirror().getLineage();
        if (!stream.isMirror() && before.getPromotions() == command.getPromotions() + 1) {
            return Outcome.UNCHANGED;
        }
        Optional<Refused> refusal = ownedBy(stream, command.getOwner())
                .or(() -> promotions(stream, command.getPromotions()))
                .or(() -> Rules.active(stream))
                .or(() -> complete(stream));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        long gap = command.getGap();
        if (gap < 0 || gap > MirrorStreams.MAX_GAP) {
            return CommandRefusals.validation(
                    "The gap must be at most " + MirrorStreams.MAX_GAP + ", not " + Long.toUnsignedString(gap) + ".");
        }
        Lineage after = before.toBuilder()
                .setPromotions(before.getPromotions() + 1)
                .clearPromotedAt()
                .putAllPromotedAt(command.getPromotedAtMap())
                .setGap(gap)
                .setNewPartitionOffset(before.getNewPartitionOffset() + gap)
                .build();
        int next = stream.nextShardNumber();
        List<MetadataRecord> records = StreamFences.begin(
                image,
                stamp,
                stream,
                MirrorStreamState.newBuilder().setLineage(after),
                gap > 0 && next < MAX_SKIPPED_TO
                        ? next + SKIPPED_SHARD_NUMBERS * (int) Math.max(1, gap / MirrorStreams.GAP)
                        : next);
        PlacementHandlers.afterCopy(stream).ifPresent(records::add);
        records.addAll(ErasureCommands.afterPromotion(image, stream, command.getPromotedAtMap()));
        if (gap > 0) {
            // The old source may continue a partition that is idle here.
            Partitions.all(stream).stream()
                    .filter(PartitionInfo::isIdle)
                    .forEach(idle -> records.add(TopicRecords.partition(
                            stream.uid(),
                            MirrorPartitions.idle(idle, idle.endOffset().orElseThrow() + gap))));
        }
        return Outcome.done(records);
    }

    public static Outcome demote(MetadataImage image, Stamp stamp, DemoteStreamRequest command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        Lineage lineage = MirrorStreams.lineage(image.cluster(), stream);
        Optional<Refused> refusal = owner(command.getOwner())
                .or(() -> notOfQueue(image, stream))
                .or(() -> origin(stream, lineage, command.getOrigin()))
                .or(() -> promotions(stream, command.getPromotions()));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (!stream.isMirror()) {
            MirrorStreamState.Builder state = MirrorStreamState.newBuilder()
                    .setOwner(command.getOwner())
                    .setLineage(lineage)
                    .setSuccessor(command.getSuccessor());
            return Rules.active(stream)
                    .map(Outcome.class::cast)
                    .orElseGet(() ->
                            Outcome.done(StreamFences.begin(image, stamp, stream, state, stream.nextShardNumber())));
        }
        if (command.getSuccessor().isEmpty()) {
            return stream.mirror().getOwner().equals(command.getOwner())
                    ? Outcome.UNCHANGED
                    : Outcome.done(
                            MirrorStreams.record(stream.mirror().toBuilder().setOwner(command.getOwner())));
        }
        return command.getSuccessor().equals(stream.mirror().getSuccessor())
                ? Outcome.UNCHANGED
                : CommandRefusals.inUse("Stream " + stream.name()
                        + " is already a read-only copy, so another copy may be writable. Mirror that one instead.");
    }

    /** A restore adds gaps that no other copy has, so a restored stream becomes its own origin. */
    public static Optional<MetadataRecord> afterRestore(StreamInfo stream) {
        return MirrorStreams.isFenced(stream)
                ? Optional.of(MirrorStreams.record(stream.mirror().toBuilder()
                        .setLineage(stream.mirror().getLineage().toBuilder().clearOrigin())))
                : Optional.empty();
    }

    static Optional<Refused> owner(String owner) {
        return owner.isEmpty() || owner.length() > MAX_OWNER
                ? Optional.of(CommandRefusals.validation("The owner must have 1 to " + MAX_OWNER + " characters."))
                : Optional.empty();
    }

    static Optional<Refused> ownedBy(StreamInfo stream, String owner) {
        if (!stream.isMirror()) {
            return Optional.of(CommandRefusals.inUse(
                    "Stream " + stream.name() + " already exists and is writable, so nothing can be copied into it."));
        }
        return stream.mirror().getOwner().equals(owner)
                ? Optional.empty()
                : Optional.of(CommandRefusals.inUse("Stream " + stream.name() + " belongs to "
                        + stream.mirror().getOwner() + ", not to " + owner + "."));
    }

    static Optional<Refused> origin(StreamInfo stream, Lineage lineage, String origin) {
        return lineage.getOrigin().equals(origin)
                ? Optional.empty()
                : Optional.of(CommandRefusals.inUse("Stream " + stream.name()
                        + " and its source are no longer the same stream, because one of them was restored or created again. "
                        + MirrorStreams.KEEP_THE_COPY));
    }

    private static Optional<Refused> promotions(StreamInfo stream, long seen) {
        long promotions = stream.mirror().getLineage().getPromotions();
        return promotions == seen
                ? Optional.empty()
                : Optional.of(CommandRefusals.inUse(
                        "Stream " + stream.name() + " has been promoted " + promotions + " times, not " + seen + "."));
    }

    private static Optional<Refused> notOfQueue(MetadataImage image, StreamInfo stream) {
        return Queues.all(image.definitions())
                        .anyMatch(queue ->
                                queue.getOwnsStream() && queue.getStreamName().equals(stream.name()))
                ? Optional.of(CommandRefusals.invalid(
                        "Stream " + stream.name() + " belongs to a queue, and cannot be mirrored."))
                : Optional.empty();
    }

    /** A copy that began with the oldest shards of its source lacks the ranges of those that had expired. */
    private static Optional<Refused> complete(StreamInfo stream) {
        BigInteger keys = stream.allShards().stream()
                .filter(ShardInfo::isOpen)
                .map(shard -> shard.range().size())
                .reduce(BigInteger.ZERO, BigInteger::add);
        return keys.equals(HashKeyRange.ALL.size())
                ? Optional.empty()
                : Optional.of(CommandRefusals.inUse("The open shards of stream " + stream.name()
                        + " do not cover all hash keys yet. Let the copy continue."));
    }
}
