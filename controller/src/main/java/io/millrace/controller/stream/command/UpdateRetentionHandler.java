package io.millrace.controller.stream.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.RetentionChange;
import io.millrace.proto.storage.v1.UpdateRetentionCommand;
import java.time.Duration;
import java.util.Optional;

/** Changes the retention; nodes trim by the image's value. An equal value is accepted in either direction. */
public final class UpdateRetentionHandler {

    private UpdateRetentionHandler() {}

    public static Outcome handle(MetadataImage image, Stamp stamp, UpdateRetentionCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        Duration retention = Duration.ofMillis(command.getRetentionMillis());
        Optional<Refused> refusal = Rules.retention(retention, stamp.quotas())
                .or(() -> Rules.active(stream))
                .or(() -> expires(stream))
                .or(() -> direction(stream, retention, command.getChange()));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        return retention.equals(stream.retention())
                ? Outcome.UNCHANGED
                : Outcome.done(StreamHeads.withRetention(stream, retention));
    }

    private static Optional<Refused> expires(StreamInfo stream) {
        if (stream.topic().expiresRecords()) {
            return Optional.empty();
        }
        boolean compacted = stream.topic().isCompacted();
        return Optional.of(CommandRefusals.invalid("Stream " + stream.name()
                + " has no retention period because its cleanup.policy is " + (compacted ? "compact" : "empty")
                + "; change that with `millrace stream topic " + stream.name() + " --config cleanup.policy="
                + (compacted ? "compact,delete" : "delete") + "`."));
    }

    private static Optional<Refused> direction(StreamInfo stream, Duration retention, RetentionChange change) {
        int difference = retention.compareTo(stream.retention());
        return switch (change) {
            case RETENTION_CHANGE_ANY -> Optional.empty();
            case RETENTION_CHANGE_INCREASE ->
                difference < 0 ? Optional.of(wrongWay(stream, retention, "shorter", "Decrease")) : Optional.empty();
            case RETENTION_CHANGE_DECREASE ->
                difference > 0 ? Optional.of(wrongWay(stream, retention, "longer", "Increase")) : Optional.empty();
            case UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "a retention change was written by a newer version; upgrade this server");
        };
    }

    private static Refused wrongWay(StreamInfo stream, Duration retention, String comparison, String other) {
        return CommandRefusals.invalid("Requested retention period (" + Rules.hours(retention) + ") for stream "
                + stream.name() + " can not be " + comparison + " than existing retention period ("
                + Rules.hours(stream.retention()) + "). Use " + other + "RetentionPeriod API.");
    }
}
