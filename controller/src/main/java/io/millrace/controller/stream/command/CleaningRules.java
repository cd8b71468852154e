package io.millrace.controller.stream.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome.Refused;
import java.util.Optional;

/** Decides when the cleaner may remove the records of a stream (ADR 0083). */
public final class CleaningRules {

    private CleaningRules() {}

    /**
     * Returns the new settings of a topic with the right confirmation. Turning compaction on confirms it once the cluster has the
     * cleaner, but no other change does, because earlier versions promised that compacted topics keep every record.
     */
    public static TopicInfo apply(MetadataImage image, TopicInfo before, TopicInfo after, boolean confirm) {
        return after.withCleaningConfirmed(after.isCompacted()
                && image.cluster().allows(FeatureLevels.COMPACTION)
                && (confirm || before.isCleaned() || !before.isCompacted()));
    }

    /** A queue must deliver every record, and the cleaner would remove some that it has not delivered yet. */
    public static Optional<Refused> checkChange(
            MetadataImage image, StreamInfo stream, TopicInfo after, boolean confirm) {
        if (confirm && !after.isCompacted()) {
            return Optional.of(CommandRefusals.invalid("Stream " + stream.name()
                    + " is not compacted; run `millrace stream compaction " + stream.name() + " on`."));
        }
        return Queues.all(image.definitions())
                .filter(queue -> after.isCleaned() && queue.getStreamName().equals(stream.name()))
                .findFirst()
                .map(
                        queue -> CommandRefusals.invalid(
                                "Stream " + stream.name() + " cannot be compacted, because queue " + queue.getName()
                                        + " needs all of its records. Compact another stream, or give up the queue's messages and delete the queue first."));
    }

    public static Optional<Refused> checkNewQueue(StreamInfo stream) {
        return stream.topic().isCleaned()
                ? Optional.of(
                        CommandRefusals.invalid(
                                "Stream " + stream.name()
                                        + " is compacted, so a queue could lose messages. Use a consumer group, or turn compaction off."))
                : Optional.empty();
    }
}
