package io.millrace.controller.stream.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** A restored stream with a short gap continues where its original ends. These rules keep a name from giving those offsets out twice. Pure. */
public final class RestoredCopies {
    private static final int MAX_PURGED_NAMES = 32;

    private RestoredCopies() {}

    /**
     * Returns the records with which streams remember the names of their purged successors, whose ends can no longer be measured. A
     * stream succeeds its original, and the deleted streams that had its name before it.
     */
    static List<MetadataRecord> rememberPurged(MetadataImage image, List<StreamInfo> purged) {
        if (!image.cluster().allows(FeatureLevels.MEASURED_DELETIONS)) {
            return List.of();
        }
        Map<Long, List<String>> names = new TreeMap<>();
        BiConsumer<Long, String> add = (uid, name) ->
                names.computeIfAbsent(uid, none -> new ArrayList<>()).add(name);
        Map<String, Long> lastUids = new HashMap<>();
        for (StreamInfo stream : purged) {
            if (!isUnfinished(stream)) {
                String name = DeletedStreams.publicName(stream);
                originalOf(stream).ifPresent(uid -> add.accept(uid, name));
                lastUids.merge(name, stream.uid(), Math::max);
            }
        }
        for (StreamInfo kept : DeletedStreams.kept(image)) {
            String name = DeletedStreams.publicName(kept);
            if (kept.uid() < lastUids.getOrDefault(name, 0L)) {
                add.accept(kept.uid(), name);
            }
        }
        purged.forEach(stream -> names.remove(stream.uid()));
        List<MetadataRecord> records = new ArrayList<>();
        names.forEach((uid, added) -> image.stream(uid).ifPresent(earlier -> records.add(remember(earlier, added))));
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
                .filter(later -> later.uid() > stream.uid() && continues(later, stream))
                .findFirst();
    }

    /** A restore measures its original and the later streams of its name. After another restore, a measured gap may be long. */
    private static boolean continues(StreamInfo later, StreamInfo stream) {
        boolean isShort = later.mirror().getLineage().getGap() < RestoreInfo.MIN_SKIPPED_OFFSETS;
        boolean isNamesake = DeletedStreams.publicName(stream).equals(DeletedStreams.publicName(later));
        return originalOf(later)
                .filter(uid -> originalOf(stream).equals(Optional.of(uid))
                        || (isShort && (uid == stream.uid() || (isNamesake && uid < stream.uid()))))
                .isPresent();
    }

    private static Optional<Long> originalOf(StreamInfo copy) {
        return isUnfinished(copy) ? Optional.empty() : MirrorStreams.restoredFrom(copy);
    }

    /** An unfinished restore has given out no offsets. */
    private static boolean isUnfinished(StreamInfo stream) {
        return stream.mirror().getOwner().equals(MirrorStreams.RESTORE_OWNER);
    }
}
