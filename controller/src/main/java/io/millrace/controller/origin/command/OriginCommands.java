package io.millrace.controller.origin.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.CopyOrigins.Kind;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Response;
import io.millrace.proto.api.v1.ForgetOriginRequest;
import io.millrace.proto.api.v1.KeptRules;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.api.v1.StreamOrigins;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Decides what streams remember of their {@link CopyOrigins}. Pure. */
public final class OriginCommands {

    private static final Outcome.Accepted NOTHING = new Outcome.Accepted(List.of(), Response.DONE);

    private OriginCommands() {}

    /** The leader also calls this before it proposes the command, because most change nothing. */
    public static Outcome handleRecord(MetadataImage image, RecordOriginRequest command) {
        Optional<StreamInfo> copy = image.stream(command.getStreamName())
                .filter(stream -> command.getStreamUid() == 0 || command.getStreamUid() == stream.uid());
        if (copy.isEmpty()) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        String name = command.getOriginName();
        Kind kind = Kind.of(command.getKind());
        Optional<StreamInfo> origin = command.getOriginUid() != 0
                ? image.stream(command.getOriginUid())
                : image.stream(name)
                        .or(() -> DeletedStreams.named(image, name).reversed().stream()
                                .findFirst());
        OriginEdits edits = new OriginEdits(image);
        edits.add(
                copy.get(),
                origin.map(stream -> CopyOrigins.entry(image, kind, stream))
                        .orElseGet(() -> StreamOrigin.newBuilder()
                                .setKind(command.getKind())
                                .setStreamName(name)
                                .setStreamUid(command.getOriginUid())
                                .setQueue(name.startsWith(Queues.OWN_STREAM_PREFIX))
                                .build()));
        return edits.overflow().<Outcome>map(it -> it).orElseGet(() -> edits.after(NOTHING));
    }

    /** A mirror that still runs finds its digest gone, and gives the origins again. */
    public static Outcome handleForget(MetadataImage image, ForgetOriginRequest command) {
        StreamInfo copy = image.stream(command.getStreamName()).orElse(null);
        if (copy == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        Predicate<StreamOrigin> isMeant = origin -> origin.getStreamName().equals(command.getOriginName());
        OriginEdits edits = new OriginEdits(image);
        if (edits.of(copy).stream().filter(isMeant).anyMatch(StreamOrigin::getMirrored)) {
            edits.setDigest(copy, "");
        }
        if (!edits.of(copy).removeIf(isMeant)) {
            return new Outcome.Refused(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "Stream " + copy.name() + " has no origin " + command.getOriginName()
                            + ". `millrace stream origins " + copy.name() + "` lists its origins.");
        }
        new ImpliedOrigins(image, edits).ofFunctions();
        return edits.of(copy).stream().anyMatch(isMeant)
                ? CommandRefusals.inUse("Stream " + copy.name() + " is the failure destination of a function on "
                        + command.getOriginName() + ". Update or delete that function first.")
                : edits.after(NOTHING);
    }

    /** Adds the changes of origins that the outcome of any command implies, so that no copy can be written before them. */
    public static Outcome follow(MetadataImage before, MetadataEntry entry, Outcome outcome) {
        if (!(outcome instanceof Outcome.Accepted accepted)) {
            return outcome;
        }
        List<MetadataRecord> records = accepted.records();
        boolean raises = entry.hasRaiseLevel() && !before.cluster().allows(FeatureLevels.COPY_ORIGINS);
        boolean connects = records.stream().anyMatch(record -> mayConnectFunction(before, record));
        if (!raises
                && !connects
                && !entry.hasFollowSource()
                && records.stream().noneMatch(MetadataRecord::hasStreamGone)) {
            return outcome;
        }
        MetadataImage image = MetadataDelta.next(before, before.version(), records);
        if (!image.cluster().allows(FeatureLevels.COPY_ORIGINS)) {
            return outcome;
        }
        OriginEdits edits = new OriginEdits(image);
        ImpliedOrigins implied = new ImpliedOrigins(image, edits);
        if (connects) {
            implied.ofFunctions();
        }
        if (entry.hasFollowSource()) {
            StreamInfo copy =
                    image.stream(entry.getFollowSource().getStreamName()).orElseThrow();
            if (before.stream(copy.uid()).isEmpty()) {
                implied.ofRejoin(copy);
            }
            if (entry.getFollowSource().hasOrigins()) {
                take(image, copy, entry.getFollowSource().getOrigins(), edits);
            }
        }
        Optional<Outcome.Refused> overflow = edits.overflow();
        if (overflow.isPresent()) {
            return overflow.get();
        }
        if (raises) {
            implied.ofEverything();
            entry.getEarlierOriginsList()
                    .forEach(earlier -> image.stream(earlier.getStreamUid())
                            .ifPresent(copy -> image.stream(earlier.getOriginUid())
                                    .ifPresent(origin -> edits.add(
                                            copy, CopyOrigins.entry(image, Kind.of(earlier.getKind()), origin)))));
        }
        records.stream()
                .filter(MetadataRecord::hasStreamGone)
                .flatMap(record -> before.stream(record.getStreamGone().getUid()).stream())
                .forEach(gone -> handOver(before, gone, image, edits));
        return edits.after(accepted);
    }

    /** A function writes to whichever stream has the name of its failure destination. */
    private static boolean mayConnectFunction(MetadataImage before, MetadataRecord record) {
        return record.hasStream()
                ? !record.getStream()
                        .getName()
                        .equals(before.streamNames().get(record.getStream().getUid()))
                : record.getDefinition().getKind().equals(Functions.KIND);
    }

    /** The identities, policies and ACLs of this cluster count as they are now, and not as a backup or a mirror brings them back. */
    private static void take(MetadataImage image, StreamInfo copy, StreamOrigins given, OriginEdits edits) {
        if (given.hasDigest()) {
            edits.of(copy).removeIf(StreamOrigin::getMirrored);
            edits.setDigest(copy, given.getDigest());
        }
        for (StreamOrigin origin : given.getOriginsList()) {
            edits.add(
                    copy,
                    origin.getClusterId().equals(image.cluster().clusterId())
                            ? origin.toBuilder()
                                    .clearClusterId()
                                    .setKept(KeptRules.newBuilder()
                                            .putAllTags(origin.getKept().getTagsMap())
                                            .setResourcePolicy(origin.getKept().getResourcePolicy()))
                                    .build()
                            : origin);
        }
    }

    /** Gives the copies of a stream that leaves the image its rules and its origins. */
    private static void handOver(MetadataImage before, StreamInfo gone, MetadataImage image, OriginEdits edits) {
        for (StreamInfo copy : image.streams().values()) {
            for (StreamOrigin link : CopyOrigins.stored(copy)) {
                if (CopyOrigins.localUid(link) == gone.uid()) {
                    edits.of(copy).remove(link);
                    CopyOrigins.withRules(before, link, gone).forEach(kept -> edits.add(copy, kept));
                    CopyOrigins.stored(gone).forEach(earlier -> edits.add(copy, CopyOrigins.through(link, earlier)));
                }
            }
        }
    }
}
