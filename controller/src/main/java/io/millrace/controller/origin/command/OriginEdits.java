package io.millrace.controller.origin.command;

import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.api.v1.StreamOrigins;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Collects changes to the origins of the streams of one image. One thread. */
final class OriginEdits {

    private final MetadataImage image;
    private final Map<Long, Set<StreamOrigin>> byCopy = new LinkedHashMap<>();
    private final Map<Long, String> digests = new LinkedHashMap<>();

    OriginEdits(MetadataImage image) {
        this.image = image;
    }

    /** Returns the origins of a stream, which the caller may change. */
    Set<StreamOrigin> of(StreamInfo copy) {
        return byCopy.computeIfAbsent(copy.uid(), uid -> new LinkedHashSet<>(CopyOrigins.stored(copy)));
    }

    /** A stream is not its own origin. */
    void add(StreamInfo copy, StreamOrigin origin) {
        if (CopyOrigins.localUid(origin) != copy.uid()) {
            of(copy).add(origin);
        }
    }

    void setDigest(StreamInfo copy, String digest) {
        var unused = of(copy);
        digests.put(copy.uid(), digest);
    }

    /** Returns the refusal if a stream would gain origins beyond the limit. */
    Optional<Outcome.Refused> overflow() {
        return byCopy.keySet().stream()
                .flatMap(uid -> image.stream(uid).stream())
                .filter(copy -> of(copy).size()
                        > Math.max(
                                CopyOrigins.MAX_ORIGINS,
                                CopyOrigins.stored(copy).size()))
                .findFirst()
                .map(DeletedStreams::publicName)
                .map(name -> CommandRefusals.limit("Stream " + name + " can have copies from at most "
                        + CopyOrigins.MAX_ORIGINS + " origins. Choose another destination, or remove origins whose"
                        + " records it no longer has with `millrace stream origins " + name + " --forget ORIGIN`."));
    }

    /** Returns an outcome that also makes these changes. */
    Outcome after(Outcome.Accepted outcome) {
        List<MetadataRecord> records = new ArrayList<>(outcome.records());
        byCopy.forEach((uid, origins) -> {
            StreamInfo copy = image.stream(uid).orElseThrow();
            StreamOrigins before = copy.options().origins();
            StreamOrigins.Builder changed = StreamOrigins.newBuilder().addAllOrigins(origins);
            Optional.of(digests.getOrDefault(uid, before.getDigest()))
                    .filter(digest -> !digest.isEmpty())
                    .ifPresent(changed::setDigest);
            StreamOrigins next = changed.build();
            if (!next.equals(before)) {
                records.add(MetadataRecords.options(uid, copy.options().withOrigins(next)));
            }
        });
        return new Outcome.Accepted(records, outcome.response());
    }
}
