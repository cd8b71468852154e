package io.millrace.controller.undelete.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.InternalTopics;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.stream.command.DeleteStreamHandler;
import io.millrace.controller.stream.command.RestoredCopies;
import io.millrace.controller.stream.command.StreamHeads;
import io.millrace.controller.topic.command.TopicHandlers;
import io.millrace.proto.storage.v1.DeletedStreamCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.List;
import java.util.Optional;

/** Makes and decides the commands that concern {@link DeletedStreams}. */
public final class UndeleteCommands {
    private UndeleteCommands() {}

    /** Returns a deletion that keeps the stream. */
    public static MetadataEntry keeping(MetadataEntry deletion) {
        return deletion.toBuilder()
                .setDeleteStream(deletion.getDeleteStream().toBuilder().setKeep(true))
                .build();
    }

    /** Returns the command that brings a stream back. The UID may be 0, and the new name empty. */
    public static MetadataEntry undelete(String name, long uid, String newName) {
        return MetadataEntry.newBuilder()
                .setUndeleteStream(DeletedStreamCommand.newBuilder()
                        .setName(name)
                        .setUid(uid)
                        .setNewName(newName))
                .build();
    }

    /** Returns the command that purges one deleted stream or, if the UID is 0, all with a name. */
    public static MetadataEntry purge(String name, long uid) {
        return MetadataEntry.newBuilder()
                .setPurgeStream(DeletedStreamCommand.newBuilder().setName(name).setUid(uid))
                .build();
    }

    /** Returns the command that ends a {@link ProcessInfo.Fencing}. */
    public static MetadataEntry fenced(long processId) {
        return MetadataEntry.newBuilder().setStreamFenced(processId).build();
    }

    public static Outcome handleFenced(MetadataImage image, long processId) {
        return image.processes().get(processId) instanceof ProcessInfo.Fencing
                ? Outcome.done(MetadataRecords.processGone(processId))
                : Outcome.UNCHANGED;
    }

    public static Outcome handlePurge(MetadataImage image, Stamp stamp, DeletedStreamCommand command) {
        List<StreamInfo> streams = matching(image, command);
        return streams.isEmpty() ? notFound(command) : DeleteStreamHandler.begin(image, stamp, streams);
    }

    public static Outcome handleUndelete(MetadataImage image, Stamp stamp, DeletedStreamCommand command) {
        List<StreamInfo> streams = matching(image, command);
        if (streams.isEmpty()) {
            return notFound(command);
        }
        if (streams.size() > 1) {
            return CommandRefusals.invalid(streams.size() + " deleted streams had the name " + command.getName()
                    + ". Choose one from `millrace stream list --deleted` with --uid.");
        }
        StreamInfo stream = streams.get(0);
        String name = command.getNewName().isEmpty() ? command.getName() : command.getNewName();
        if (image.stream(name).isPresent()) {
            return CommandRefusals.inUse(
                    "Stream " + name + " exists. Choose another name for the deleted one with --as.");
        }
        // A server with late metadata would take the name for that stream.
        Optional<StreamInfo> unfenced = DeletedStreams.beingFenced(image).stream()
                .filter(other -> (other.uid() == stream.uid())
                        != DeletedStreams.publicName(other).equals(name))
                .findFirst();
        if (unfenced.isPresent()) {
            return CommandRefusals.inUse("The deletion of stream " + DeletedStreams.publicName(unfenced.get())
                    + " has not reached all its replica groups yet. Try again.");
        }
        Optional<Outcome.Refused> refusal = (name.equals(command.getName())
                        ? Optional.<Outcome.Refused>empty()
                        : checkRename(stream, name))
                .or(() -> RestoredCopies.continuation(image, stream, name).map(later -> continued(name, later)))
                .or(() -> stream.capacity().mode() == StreamMode.ON_DEMAND
                        ? Rules.onDemandStreams(image, stamp.quotas())
                        : Optional.empty())
                .or(() -> Rules.shardLimits(
                        image,
                        name,
                        stamp.quotas(),
                        new Rules.ShardCountChange(0, stream.openShards().size())));
        return refusal.isPresent() ? refusal.get() : Outcome.done(StreamHeads.withName(stream, name));
    }

    private static Outcome.Refused continued(String name, StreamInfo later) {
        return CommandRefusals.inUse("A restore has continued this stream's offsets under the name " + name
                + ", so readers could take new records for ones that they already have. Choose another name with --as. Or reset the"
                + " readers that keep their own positions, and first purge that restore, or undelete it under another name. Its UID is "
                + later.uid() + ".");
    }

    private static Optional<Outcome.Refused> checkRename(StreamInfo stream, String name) {
        if (!stream.options().policy().isEmpty()
                || stream.consumers().values().stream()
                        .anyMatch(consumer -> !consumer.policy().isEmpty())) {
            return Optional.of(
                    CommandRefusals.invalid(
                            "The deleted stream " + DeletedStreams.publicName(stream)
                                    + " has a resource policy, whose Deny would not cover another name. Undelete it under its own name."));
        }
        return InternalTopics.contains(name)
                ? Optional.of(CommandRefusals.invalid(InternalTopics.reserved(name)))
                : TopicHandlers.name(name);
    }

    private static List<StreamInfo> matching(MetadataImage image, DeletedStreamCommand command) {
        return DeletedStreams.named(image, command.getName()).stream()
                .filter(stream -> command.getUid() == 0 || command.getUid() == stream.uid())
                .toList();
    }

    private static Outcome notFound(DeletedStreamCommand command) {
        return new Outcome.Refused(
                ErrorCode.RESOURCE_NOT_FOUND,
                "No deleted stream " + command.getName()
                        + (command.getUid() == 0 ? "" : " with the UID " + command.getUid())
                        + " is kept. `millrace stream list --deleted` shows those that are, and retention.deleted-streams sets for how long.");
    }
}
