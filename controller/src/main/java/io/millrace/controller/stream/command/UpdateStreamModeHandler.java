package io.millrace.controller.stream.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.UpdateStreamModeCommand;
import java.util.List;
import java.util.Optional;

/**
 * Changes who decides about the number of shards; the shards stay as they are. Setting the mode that a stream has changes
 * nothing and does not count.
 */
public final class UpdateStreamModeHandler {

    private UpdateStreamModeHandler() {}

    public static Outcome handle(MetadataImage image, Stamp stamp, UpdateStreamModeCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        Optional<Refused> notActive = Rules.active(stream);
        if (notActive.isPresent()) {
            return notActive.get();
        }
        StreamMode mode = MetadataRecords.mode(command.getOnDemand());
        if (stream.capacity().mode() == mode) {
            return Outcome.UNCHANGED;
        }
        List<Long> lately =
                RollingDay.until(stamp.nowMillis(), stream.capacity().modeChanges());
        Optional<Refused> refusal = Rules.notFixed(stream)
                .or(() -> tooOften(stream, lately.size(), stamp.quotas()))
                .or(() ->
                        mode == StreamMode.ON_DEMAND ? Rules.onDemandStreams(image, stamp.quotas()) : Optional.empty());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        return Outcome.done(StreamHeads.withMode(stream, mode, RollingDay.and(lately, stamp.nowMillis())));
    }

    private static Optional<Refused> tooOften(StreamInfo stream, int changes, Quotas quotas) {
        return changes < quotas.modeChangesPerDay()
                ? Optional.empty()
                : Optional.of(CommandRefusals.limit("The mode of stream " + stream.name() + " under account "
                        + CommandRefusals.ACCOUNT + " was changed " + changes + " times within 24 hours; the limit is "
                        + quotas.modeChangesPerDay()
                        + " in a rolling 24-hour period. Try again later, or raise limits.mode-changes-per-day."));
    }
}
