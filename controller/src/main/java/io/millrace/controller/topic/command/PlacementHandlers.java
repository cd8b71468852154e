package io.millrace.controller.topic.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.metadata.Growth;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.PlacementRules;
import io.millrace.common.metadata.PlacementRules.Verdict;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.stream.command.Barriers;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.PlacementClaim;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decides the changes of a stream's placement of keys: those that writers claim, and those that follow from its settings. Pure. */
public final class PlacementHandlers {
    private PlacementHandlers() {}

    /** Decides the claim of a write. INVALID_ARGUMENT is final for the writer, and all other refusals are temporary. */
    public static Outcome claim(MetadataImage image, Stamp stamp, PlacementClaim claim) {
        StreamInfo stream = image.visibleStream(claim.getStreamUid()).orElse(null);
        if (stream == null) {
            return Outcome.UNCHANGED;
        }
        Verdict verdict = PlacementRules.decide(image, stream, claim);
        if (verdict instanceof Verdict.Conflict conflict) {
            return CommandRefusals.invalid(conflict.message());
        }
        if (!(verdict instanceof Verdict.Change change)) {
            return Outcome.UNCHANGED;
        }
        if (claim.getRouted() && movesKeys(image, stream, change.placement().hash())) {
            return CommandRefusals.inUse("Topic " + stream.name() + " is getting more partitions; try again.");
        }
        Outcome outcome = store(image, stamp, stream, List.of(), stream.topic().withPlacement(change.placement()));
        return outcome instanceof Refused refused && refused.code() == ErrorCode.INVALID_ARGUMENT
                ? CommandRefusals.invalid(refused.message() + " " + PlacementRules.optOut(stream))
                : outcome;
    }

    /** A growth that began before the first routed write has no barrier, so a key's order would be lost if it moved the key. */
    private static boolean movesKeys(MetadataImage image, StreamInfo stream, KeyHash hash) {
        return hash != KeyHash.MD5
                && Growth.of(image, stream)
                        .filter(growth -> growth.to() % growth.from() != 0)
                        .isPresent();
    }

    /** Returns the settings of a new topic with its first placement. */
    static TopicInfo created(MetadataImage image, TopicInfo topic) {
        if (!image.cluster().allows(FeatureLevels.KEY_PLACEMENT)) {
            return topic;
        }
        PlacementInfo usual = PlacementInfo.unused(KeyHash.JAVA);
        return topic.withPlacement(topic.chosenPlacement()
                .map(hash -> PlacementInfo.unused(hash).withCandidates(Set.of(hash)))
                .orElse(topic.isPlacementUnchecked() ? usual.unchecked() : usual));
    }

    /** Returns a stream's settings once it is fixed. The records of a stream that was not fixed have all been routed. */
    static TopicInfo fixed(MetadataImage image, TopicInfo topic) {
        TopicInfo fixed = topic.withPartitioning(Partitioning.FIXED);
        return image.cluster().allows(FeatureLevels.KEY_PLACEMENT)
                        && !topic.isFixed()
                        && topic.placement().inherited()
                ? fixed.withPlacement(topic.placement().withRouted(true).withInherited(topic.isPlacementUnchecked()))
                : fixed;
    }

    /**
     * Returns the record for a stream that a restore or a promotion makes writable, if its metadata knows of no keyed write. The first
     * records can have been copied before the metadata that tells of their writers.
     */
    public static Optional<MetadataRecord> afterCopy(StreamInfo stream) {
        PlacementInfo placement = stream.topic().placement();
        return placement.inherited()
                        || placement.routed()
                        || !placement.candidates().equals(PlacementInfo.ANY)
                        || stream.openShards().size() == 1
                ? Optional.empty()
                : Optional.of(
                        TopicRecords.topic(stream.uid(), stream.topic().withPlacement(placement.withInherited(true))));
    }

    /** Makes a stream elastic. Shards that split and merge need MD5. */
    static Outcome elastic(MetadataImage image, Stamp stamp, StreamInfo stream) {
        TopicInfo topic = stream.topic().withPartitioning(Partitioning.ELASTIC);
        if (!image.cluster().allows(FeatureLevels.KEY_PLACEMENT)
                || !stream.topic().isFixed()) {
            return Outcome.done(TopicRecords.topic(stream.uid(), topic));
        }
        if (topic.chosenPlacement().filter(hash -> hash != KeyHash.MD5).isPresent()) {
            return needsFixedShards(stream, topic, "reset that config first");
        }
        PlacementInfo placement = movedTo(stream, KeyHash.MD5)
                .withCandidates(topic.chosenPlacement().map(Set::of).orElse(PlacementInfo.ANY));
        return store(image, stamp, stream, List.of(), topic.withPlacement(placement));
    }

    /**
     * Stores a stream's new configs.
     *
     * @param head the stream's own record, with the limits that follow from the configs
     */
    static Outcome configured(
            MetadataImage image, Stamp stamp, StreamInfo stream, MetadataRecord head, TopicInfo topic) {
        TopicInfo before = stream.topic();
        if (before.value(TopicConfigs.KEY_PLACEMENT).equals(topic.value(TopicConfigs.KEY_PLACEMENT))) {
            return Outcome.done(head, TopicRecords.topic(stream.uid(), topic));
        }
        if (before.placement().next().isPresent()) {
            return CommandRefusals.inUse("The placement of stream " + stream.name() + " is changing; try again.");
        }
        KeyHash chosen = topic.chosenPlacement().orElse(null);
        PlacementInfo placement;
        if (topic.isPlacementUnchecked() || (chosen == null && before.isPlacementUnchecked())) {
            placement = before.placement().unchecked();
        } else if (chosen == null) {
            // Kafka producers may have followed the hash that was chosen, unless that was MD5.
            placement = before.placement().candidates().equals(Set.of(KeyHash.MD5))
                    ? before.placement().withCandidates(PlacementInfo.ANY)
                    : before.placement();
        } else if (chosen != KeyHash.MD5 && !topic.isFixed()) {
            return needsFixedShards(
                    stream, topic, "run `millrace topic configure " + stream.name() + " --fixed` first");
        } else {
            placement = movedTo(stream, chosen).withCandidates(Set.of(chosen));
        }
        return store(image, stamp, stream, List.of(head), topic.withPlacement(placement));
    }

    /** Returns the placement with another hash, behind a barrier unless all stored keys are where that hash puts them. */
    private static PlacementInfo movedTo(StreamInfo stream, KeyHash hash) {
        PlacementInfo placement = stream.topic().placement();
        if (!stream.topic().isFixed()) {
            return placement;
        }
        if (stream.openShards().size() == 1) {
            return placement.withHash(hash).withInherited(false);
        }
        boolean inPlace = !placement.inherited()
                && !stream.topic().isPlacementUnchecked()
                && placement.candidates().contains(hash)
                && (!placement.routed() || placement.hash() == hash);
        return inPlace ? placement.withHash(hash) : placement.beforeBarrier(hash);
    }

    private static Refused needsFixedShards(StreamInfo stream, TopicInfo topic, String fix) {
        return CommandRefusals.invalid("Stream " + stream.name() + " needs fixed shards for "
                + TopicConfigs.KEY_PLACEMENT + "=" + topic.value(TopicConfigs.KEY_PLACEMENT) + "; " + fix + ".");
    }

    /** Stores topic settings after other records, and begins the barrier that their placement asks for. */
    private static Outcome store(
            MetadataImage image, Stamp stamp, StreamInfo stream, List<MetadataRecord> earlier, TopicInfo topic) {
        List<MetadataRecord> records = new ArrayList<>(earlier);
        records.add(TopicRecords.topic(stream.uid(), topic));
        KeyHash next = topic.placement().next().orElse(null);
        if (next == null) {
            return Outcome.done(records);
        }
        MetadataImage after = MetadataDelta.next(image, image.version(), records);
        Outcome barrier =
                Barriers.begin(after, stamp, after.stream(stream.uid()).orElseThrow(), next);
        if (!(barrier instanceof Outcome.Accepted begun)) {
            return barrier;
        }
        records.addAll(begun.records());
        return Outcome.done(records);
    }
}
