package io.millrace.common.metadata;

import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.proto.storage.v1.ShardFence;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes the state of streams that are or were mirror streams. Pure. */
public final class MirrorStreams {

    /** The unit of a forced promotion's gap. The old source may add this many records to a shard before offsets collide. */
    public static final long GAP = 1L << 36;

    /** Ends every message about a copy that cannot continue. Its source may have lost what it holds. */
    public static final String KEEP_THE_COPY = "Keep the copy, because it may have records that exist nowhere else."
            + " See 'Replace a copy' in docs/operate/disaster-recovery.md.";

    /** The longest gap that a promotion accepts. */
    public static final long MAX_GAP = 1L << 41;

    /** The owner of a stream while it is being restored from a backup. It is stored. */
    public static final String RESTORE_OWNER = "an unfinished restore from a backup";

    private static final Pattern RESTORED = Pattern.compile("backup/[0-9a-f]{64}/([0-9]{1,18})/.*");

    private MirrorStreams() {}

    /** Returns the UID that a restored stream's original has in its backup, which may be another cluster's. */
    public static Optional<Long> restoredFrom(StreamInfo stream) {
        return Optional.of(RESTORED.matcher(stream.mirror().getLineage().getOrigin()))
                .filter(Matcher::matches)
                .map(origin -> Long.valueOf(origin.group(1)));
    }

    /** Returns a sentence about a stream whose restore has not finished, or empty for any other stream. */
    public static Optional<String> unfinishedRestore(String name, String owner) {
        return owner.equals(RESTORE_OWNER)
                ? Optional.of("Stream " + name
                        + " is incomplete and rejects writes, because it is being restored from a backup."
                        + " If 'millrace stream restore' has stopped, run it again.")
                : Optional.empty();
    }

    /** Returns a sentence about each stream whose restore has not finished. */
    public static List<String> unfinishedRestores(MetadataImage image) {
        return image.visibleStreams().values().stream()
                .flatMap(stream ->
                        unfinishedRestore(stream.name(), stream.mirror().getOwner()).stream())
                .toList();
    }

    /** Returns the message for a producer or an operator who tries to change a mirror stream. */
    public static String rejection(StreamInfo stream) {
        return unfinishedRestore(stream.name(), stream.mirror().getOwner())
                .orElseGet(() -> "Stream " + stream.name() + " is a read-only copy that belongs to "
                        + stream.mirror().getOwner()
                        + ". Write to its source and reshard there, or promote this copy.");
    }

    /** Returns whether the stream is or was a mirror stream, or was fenced when its encryption started. */
    public static boolean isFenced(StreamInfo stream) {
        return stream.mirror().getFenceEpoch() != 0;
    }

    /** Returns the fence that the stream's shards must have; the default instance if it never was fenced. */
    public static ShardFence fence(StreamInfo stream) {
        return ShardFence.newBuilder()
                .setEpoch(stream.mirror().getFenceEpoch())
                .setMirror(stream.isMirror())
                .build();
    }

    /** Returns the stream's lineage. A stream that is no copy is its own origin. */
    public static Lineage lineage(ClusterInfo cluster, StreamInfo stream) {
        Lineage stored = stream.mirror().getLineage();
        return stored.getOrigin().isEmpty()
                ? stored.toBuilder()
                        .setOrigin(cluster.clusterId() + "/" + stream.uid())
                        .build()
                : stored;
    }

    /** Returns the record that replaces a stream's state. */
    public static MetadataRecord record(MirrorStreamState.Builder state) {
        return MetadataRecord.newBuilder().setMirrorStream(state).build();
    }
}
