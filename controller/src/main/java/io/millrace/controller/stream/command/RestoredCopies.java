package io.millrace.controller.stream.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** A restored stream with a short gap continues where its original ends. These rules keep a name from giving those offsets out twice. Pure. */
public final class RestoredCopies {
    private static final int MAX_PURGED_NAMES = 32;

    private RestoredCopies() {}

    /** Returns the records with which originals remember the restores among some purged streams, whose ends can no longer be measured. */
    static List<MetadataRecord> rememberPurged(MetadataImage image, List<StreamInfo> purged) {
        Map<Long, List<String>> names = new TreeMap<>();
        if (image.cluster().allows(FeatureLevels.MEASURED_DELETIONS)) {
            purged.forEach(copy -> originalOf(copy)
                    .ifPresent(uid -> names.computeIfAbsent(uid, none -> new ArrayList<>())
                            .add(DeletedStreams.publicName(copy))));
        }
        List<MetadataRecord> records = new ArrayList<>();
        names.forEach((uid, added) -> image.stream(uid).ifPresent(original -> records.add(remember(original, added))));
        return records;
    }

    /** Rehearsals under ever new names must not displace the name that applications read. */
    private static MetadataRecord remember(StreamInfo original, List<String> added) {
        Set<String> names = new LinkedHashSet<>(original.mirror().getPurgedRestoresList());
        added.forEach(names::remove);
        names.addAll(added);
        names.stream()
                .filter(name -> !name.equals(DeletedStreams.publicName(original)))
                .limit(Math.max(0, names.size() - MAX_PURGED_NAMES))
                .toList()
                .forEach(names::remove);
        return MirrorStreams.record(original.mirror().toBuilder()
                .setStreamUid(original.uid())
                .clearPurgedRestores()
                .addAllPurgedRestores(names));
    }

    /** Returns a deleted restore that has continued the offsets of a stream under a name. */
    public static Optional<StreamInfo> continuation(MetadataImage image, StreamInfo stream, String name) {
        if (!image.cluster().allows(FeatureLevels.MEASURED_DELETIONS)) {
            return Optional.empty();
        }
        return DeletedStreams.named(image, name).stream()
                .filter(later -> later.uid() > stream.uid())
                .filter(later -> originalOf(later)
                        .filter(uid -> uid == stream.uid()
                                ? later.mirror().getLineage().getGap() < RestoreInfo.MIN_SKIPPED_OFFSETS
                                : originalOf(stream).equals(Optional.of(uid)))
                        .isPresent())
                .findFirst();
    }

    /** An unfinished restore has given out no offsets. */
    private static Optional<Long> originalOf(StreamInfo copy) {
        return copy.isMirror() ? Optional.empty() : MirrorStreams.restoredFrom(copy);
    }
}
