package io.millrace.controller.tier.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TierInfo;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.TierState;
import java.util.Optional;

/** Makes and decides the commands that concern tiered storage (ADR 0098). */
public final class TierCommands {

    private TierCommands() {}

    /** Returns the command that records the tier on which the servers agree. */
    public static MetadataEntry set(TierInfo tier) {
        return MetadataEntry.newBuilder().setSetTier(tier.state()).build();
    }

    /** Returns the command that makes a cluster the only owner of its tier, even after another one has adopted it (ADR 0115). */
    public static MetadataEntry takeOver() {
        return MetadataEntry.newBuilder().setAdoptTier(true).build();
    }

    /** Rejects an adoption that changes no owner, unless the cluster was restored. */
    public static Optional<Refused> checkRestored(ClusterInfo cluster) {
        return cluster.restore().provisionalId().isEmpty()
                ? Optional.of(CommandRefusals.invalid(
                        "This cluster was not restored from a backup, so it already owns all of its objects."))
                : Optional.empty();
    }

    /** The marker never changes, because the objects are in the place that has it. */
    public static Outcome handleSet(MetadataImage image, TierState state) {
        TierInfo before = image.cluster().tier();
        TierInfo after = TierInfo.of(state);
        return before.equals(after) || (before.exists() && !before.marker().equals(after.marker()))
                ? Outcome.UNCHANGED
                : Outcome.done(MetadataRecords.cluster(image.cluster().withTier(after)));
    }

    /** An entry below {@link FeatureLevels#TIER_OWNERS} only lets a restored cluster delete the objects of earlier clusters. */
    public static Outcome handleAdopt(MetadataImage image, Stamp stamp, int featureLevel) {
        ClusterInfo cluster = image.cluster();
        if (featureLevel >= FeatureLevels.TIER_OWNERS) {
            return Outcome.done(MetadataRecords.cluster(
                    cluster.restoredAs(cluster.clusterId(), cluster.restore().withTierAdoptedAt(stamp.nowMillis()))));
        }
        Optional<Refused> refusal = checkRestored(cluster);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        return cluster.restore().tierAdopted()
                ? Outcome.UNCHANGED
                : Outcome.done(MetadataRecords.cluster(cluster.restoredAs(
                        cluster.clusterId(), cluster.restore().withTierAdopted())));
    }

    /** Checks the configs of a topic. A config that does not change is never a reason to reject the others. */
    public static Optional<Refused> checkTopic(MetadataImage image, TopicInfo before, TopicInfo after) {
        if (!asksForTier(after)) {
            return Optional.empty();
        }
        if (after.isCompacted()) {
            return Optional.of(CommandRefusals.validation("The topic config remote.storage.enable cannot be true for a"
                    + " compacted topic; set it to false, or remove compact from cleanup.policy."));
        }
        return asksForTier(before) || image.cluster().tier().enabled()
                ? Optional.empty()
                : Optional.of(
                        CommandRefusals.validation("The topic config remote.storage.enable cannot be true, because"
                                + " the cluster has no tier; set tier.place on all servers."));
    }

    /** The cleaner would remove tombstones from the disks and leave the records that they delete in the tier. */
    public static Optional<Refused> checkCompaction(StreamInfo stream, TopicInfo after, boolean hasObjects) {
        return hasObjects && after.isCompacted() && !stream.topic().isCompacted()
                ? Optional.of(
                        CommandRefusals.validation("Stream " + stream.name() + " cannot be compacted, because some"
                                + " of its records are in the tier. Set remote.storage.enable=false and wait until they expire,"
                                + " or copy the records to a new compacted topic."))
                : Optional.empty();
    }

    private static boolean asksForTier(TopicInfo topic) {
        return Boolean.parseBoolean(topic.configs().get(TopicConfigs.REMOTE_STORAGE_ENABLE));
    }
}
