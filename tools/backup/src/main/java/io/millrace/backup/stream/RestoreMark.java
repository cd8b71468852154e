package io.millrace.backup.stream;

import io.millrace.backup.Backup;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.proto.api.v1.StreamLayout;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a restored stream is restored from. The cluster stores it as the stream's origin, so the command keeps no state. Pure.
 *
 * @param streamUid the UID that the stream has in the backup
 * @param startedMillis when the restore began, which tells two restores of the same backup apart
 * @param backupName the last folder of the backup's location
 */
record RestoreMark(String manifestHash, long streamUid, long startedMillis, String backupName) {

    private static final Pattern ORIGIN = Pattern.compile("backup/([0-9a-f]{64})/([0-9]{1,18})/([0-9]{1,18})/(.*)");
    private static final int MAX_NAME = 255;

    static RestoreMark of(Backup backup, long streamUid, long nowMillis) {
        String name = folderOf(backup.location());
        return new RestoreMark(
                backup.manifestHash(), streamUid, nowMillis, name.substring(0, Math.min(name.length(), MAX_NAME)));
    }

    /** Returns the last folder of a location. An address in Azure may end with options, which may contain paths. */
    static String folderOf(String location) {
        String path = location.startsWith("azure://") ? location.replaceFirst("(?s)\\?.*", "") : location;
        return path.replaceFirst("/+$", "").replaceFirst("(?s).*/", "");
    }

    /** Returns empty for a stream that was not restored, or that belongs to a mirror now. */
    static Optional<RestoreMark> of(StreamLayout stream) {
        return parse(stream.getLineage().getOrigin())
                .filter(mark -> isUnfinished(stream) || stream.getOwner().isEmpty());
    }

    /** Returns empty for an origin that is no mark. */
    static Optional<RestoreMark> parse(String text) {
        Matcher origin = ORIGIN.matcher(text);
        return origin.matches()
                ? Optional.of(new RestoreMark(
                        origin.group(1),
                        Long.parseLong(origin.group(2)),
                        Long.parseLong(origin.group(3)),
                        origin.group(4)))
                : Optional.empty();
    }

    static boolean isUnfinished(StreamLayout stream) {
        return stream.getOwner().equals(MirrorStreams.RESTORE_OWNER);
    }

    String origin() {
        return "backup/" + manifestHash + "/" + streamUid + "/" + startedMillis + "/" + backupName;
    }

    /**
     * Returns how many offsets each open shard skips if nobody knows how far the original has grown. The start alone would not do,
     * because a late request can bring back the mark of a restore that has been used and deleted.
     */
    long safeGap(Backup backup, long nowMillis) {
        long backupMillis = Instant.parse(backup.manifest().created()).toEpochMilli();
        return Math.min(
                MirrorStreams.MAX_GAP,
                new RestoreInfo("", backupMillis, Math.max(startedMillis, nowMillis)).skippedOffsets());
    }
}
