package io.millrace.node.job.erase;

import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.DivergedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds what a mirror's rejoin has left of a stream: it saves the diverged records in another stream, and replaces the original. Pure. */
final class SavedStreams {

    private static final Pattern ORIGIN = Pattern.compile("saved/[^/]+/([0-9]{1,18})");

    private SavedStreams() {}

    /** Returns the streams with saved records of a stream, in the order of their UIDs. */
    private static List<StreamInfo> of(MetadataImage image, StreamInfo stream) {
        String prefix = DivergedStreams.prefix(DeletedStreams.publicName(stream));
        return image.streams().values().stream()
                .filter(other -> DeletedStreams.publicName(other).startsWith(prefix)
                        && other.status() != StreamStatus.DELETING
                        && !other.allShards().isEmpty()
                        && origin(other).isPresent())
                .sorted(Comparator.comparingLong(StreamInfo::uid))
                .toList();
    }

    /** Returns the UIDs of the deleted streams whose records were saved. */
    static Stream<Long> replaced(MetadataImage image, StreamInfo stream) {
        return of(image, stream).stream()
                .flatMap(saved -> origin(saved).stream())
                .filter(uid -> image.stream(uid).isEmpty());
    }

    private static Optional<Long> origin(StreamInfo saved) {
        return Optional.of(ORIGIN.matcher(saved.mirror().getLineage().getOrigin()))
                .filter(Matcher::matches)
                .map(origin -> Long.valueOf(origin.group(1)));
    }
}
