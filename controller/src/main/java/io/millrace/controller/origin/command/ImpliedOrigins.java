package io.millrace.controller.origin.command;

import io.millrace.common.function.Functions;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.CopyOrigins.Kind;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.DivergedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Adds the origins that the definitions and lineages of an image tell. One thread. */
final class ImpliedOrigins {

    private static final Pattern SAVED = Pattern.compile("saved/[^/]+/([0-9]{1,18})");

    private final MetadataImage image;
    private final OriginEdits edits;

    ImpliedOrigins(MetadataImage image, OriginEdits edits) {
        this.image = image;
        this.edits = edits;
    }

    /** Covers the copies that were made before streams remembered their origins. */
    void ofEverything() {
        ofFunctions();
        Queues.all(image.definitions())
                .filter(DefinitionState::getOwnsStream)
                .forEach(queue -> add(
                        Kind.QUEUE_DEAD_LETTERS,
                        queue.getStreamName(),
                        ownStream(Queues.spec(queue).getDeadLetterQueue())));
        for (StreamInfo stream : image.streams().values()) {
            ofRejoin(stream);
            ofRestore(stream);
        }
    }

    void ofFunctions() {
        for (DefinitionState function : image.definitions().of(Functions.KIND)) {
            FailureDestination destination = Functions.spec(function).getOnFailure();
            add(
                    Kind.FUNCTION_FAILURES,
                    function.getStreamName(),
                    destination.hasQueueName()
                            ? ownStream(destination.getQueueName())
                            : image.stream(destination.getStreamName()));
        }
    }

    /** A mirror of saved records has their lineage too, but the UID in it belongs to another cluster. */
    void ofRejoin(StreamInfo saved) {
        String name = DeletedStreams.publicName(saved);
        uidIn(SAVED, saved).ifPresent(uid -> {
            Optional<StreamInfo> present = image.stream(uid);
            StreamOrigin.Builder byName = StreamOrigin.newBuilder()
                    .setKind(Kind.DIVERGED.stored())
                    .setStreamName(name.replaceFirst("\\.diverged-[0-9]+$", ""))
                    .setStreamUid(present.isPresent() ? 0 : uid);
            edits.add(
                    saved,
                    present.filter(it -> name.startsWith(DivergedStreams.prefix(DeletedStreams.publicName(it))))
                            .map(it -> CopyOrigins.entry(image, Kind.DIVERGED, it))
                            .orElseGet(byName::build));
        });
    }

    /** The lineage does not name the backup's cluster, but a restored shard keeps the time of its creation. */
    private void ofRestore(StreamInfo restored) {
        MirrorStreams.restoredFrom(restored)
                .flatMap(image::stream)
                .filter(original -> restored.allShards().stream()
                        .anyMatch(shard -> original.shard(shard.id())
                                .filter(own -> own.createdMillis() == shard.createdMillis())
                                .isPresent()))
                .ifPresent(original -> edits.add(restored, CopyOrigins.entry(image, Kind.RESTORE, original)));
    }

    private static Optional<Long> uidIn(Pattern lineage, StreamInfo stream) {
        return Optional.of(lineage.matcher(stream.mirror().getLineage().getOrigin()))
                .filter(Matcher::matches)
                .map(origin -> Long.valueOf(origin.group(1)));
    }

    private Optional<StreamInfo> ownStream(String queue) {
        return image.stream(Queues.ownStream(queue)).filter(stream -> Queues.isOwnStream(image, stream.name()));
    }

    private void add(Kind kind, String origin, Optional<StreamInfo> destination) {
        destination.ifPresent(copy ->
                image.stream(origin).ifPresent(source -> edits.add(copy, CopyOrigins.entry(image, kind, source))));
    }
}
