package io.millrace.controller.stream.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RetentionHolders;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.SetRetentionHoldCommand;
import java.util.List;

/** Gives up and restores the holds of {@link RetentionHolders}. Pure. */
public final class HoldCommands {
    private HoldCommands() {}

    public static MetadataEntry set(String stream, String holder, boolean released) {
        return MetadataEntry.newBuilder()
                .setSetRetentionHold(SetRetentionHoldCommand.newBuilder()
                        .setStreamName(stream)
                        .setHolder(holder)
                        .setReleased(released))
                .build();
    }

    public static Outcome handle(MetadataImage image, SetRetentionHoldCommand command) {
        String stream = command.getStreamName();
        if (image.stream(stream).isEmpty()) {
            return CommandRefusals.streamNotFound(stream);
        }
        List<DefinitionState> holders = RetentionHolders.of(image, stream).toList();
        for (DefinitionState holder : holders) {
            if (RetentionHolders.name(holder).equals(command.getHolder())) {
                return holder.getHoldReleased() == command.getReleased()
                        ? Outcome.UNCHANGED
                        : Outcome.done(MetadataRecords.definition(holder.toBuilder()
                                .setHoldReleased(command.getReleased())
                                .build()));
            }
        }
        return new Outcome.Refused(
                ErrorCode.INVALID_ARGUMENT,
                "Stream " + stream + " has no holder '" + command.getHolder() + "'. "
                        + (holders.isEmpty()
                                ? "No delivery, function or queue reads it."
                                : "Choose one of "
                                        + String.join(
                                                ", ",
                                                holders.stream()
                                                        .map(RetentionHolders::name)
                                                        .toList()) + "."));
    }
}
