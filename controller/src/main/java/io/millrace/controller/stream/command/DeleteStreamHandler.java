package io.millrace.controller.stream.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.balance.command.BalanceHandlers;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.command.Uids;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.DeleteStreamCommand;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.List;

/** Begins the end of an ACTIVE stream; on a stream that is going away already it changes nothing. */
public final class DeleteStreamHandler {

    private DeleteStreamHandler() {}

    public static Outcome handle(MetadataImage image, Stamp stamp, DeleteStreamCommand command) {
        StreamInfo stream = image.stream(command.getName()).orElse(null);
        if (stream == null || (command.getStreamUid() != 0 && command.getStreamUid() != stream.uid())) {
            return CommandRefusals.streamNotFound(command.getName());
        }
        return switch (stream.status()) {
            case DELETING -> Outcome.UNCHANGED;
            case CREATING, UPDATING -> CommandRefusals.notActive(stream);
            case ACTIVE -> delete(image, stamp, stream, command);
        };
    }

    /** The same for a stream that goes together with the definition that it was made for, whoever else is registered. */
    public static Outcome withItsReader(MetadataImage image, Stamp stamp, StreamInfo stream) {
        return switch (stream.status()) {
            case DELETING -> Outcome.UNCHANGED;
            case CREATING, UPDATING -> CommandRefusals.notActive(stream);
            case ACTIVE -> begin(image, stamp, List.of(stream));
        };
    }

    private static Outcome delete(MetadataImage image, Stamp stamp, StreamInfo stream, DeleteStreamCommand command) {
        if (!stream.consumers().isEmpty() && !command.getEnforceConsumerDeletion()) {
            return CommandRefusals.inUse(
                    "Stream " + stream.name() + " under account " + CommandRefusals.ACCOUNT + " has "
                            + stream.consumers().size()
                            + " registered consumers; deregister them or set EnforceConsumerDeletion.");
        }
        List<DefinitionState> readers = image.definitions().reading(stream.name());
        if (!readers.isEmpty()) {
            return CommandRefusals.inUse("Stream " + stream.name() + " under account " + CommandRefusals.ACCOUNT
                    + " is read by " + readers.get(0).getKind() + " "
                    + readers.get(0).getName()
                    + (readers.size() == 1 ? "; delete it first." : " and others; delete them first."));
        }
        return command.getKeep() ? keep(image, stamp, stream) : begin(image, stamp, List.of(stream));
    }

    private static Outcome keep(MetadataImage image, Stamp stamp, StreamInfo stream) {
        Uids uids = new Uids(image);
        long number = uids.next();
        MetadataRecord renamed = StreamHeads.withName(
                stream,
                image.cluster().allows(FeatureLevels.NUMBERED_DELETIONS)
                        ? DeletedStreams.reservedName(stream, stamp.nowMillis(), number)
                        : DeletedStreams.reservedName(stream, stamp.nowMillis()));
        if (!image.cluster().allows(FeatureLevels.FENCED_DELETIONS)) {
            return Outcome.done(renamed);
        }
        ProcessInfo fencing = new ProcessInfo.Fencing(number, stream.uid(), stamp.nowMillis());
        List<MetadataRecord> records =
                new ArrayList<>(List.of(uids.record(), renamed, MetadataRecords.process(fencing)));
        records.addAll(BalanceHandlers.cancelHandovers(image, stamp, stream.uid()));
        return Outcome.done(records);
    }

    /** Begins to drop the shards of streams. */
    public static Outcome begin(MetadataImage image, Stamp stamp, List<StreamInfo> streams) {
        Uids uids = new Uids(image);
        List<MetadataRecord> records = new ArrayList<>();
        for (StreamInfo stream : streams) {
            records.add(StreamHeads.withStatus(stream, StreamStatus.DELETING));
            records.add(
                    MetadataRecords.process(new ProcessInfo.Deleting(uids.next(), stream.uid(), stamp.nowMillis())));
        }
        records.addAll(RestoredCopies.rememberPurged(image, streams));
        records.add(0, uids.record());
        return Outcome.done(records);
    }

    /** The stream leaves the image. */
    public static Outcome dropped(MetadataImage image, long processId) {
        if (!(image.processes().get(processId) instanceof ProcessInfo.Deleting deleting)) {
            return Outcome.UNCHANGED;
        }
        return Outcome.done(
                MetadataRecords.streamGone(deleting.streamUid()), MetadataRecords.processGone(deleting.id()));
    }
}
