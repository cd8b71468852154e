package io.millrace.common.metadata;

import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.proto.storage.v1.ShardFence;

/** Reads and writes the state of streams that are or were mirror streams. Pure. */
public final class MirrorStreams {

    /** The unit of a forced promotion's gap. The old source may add this many records to a shard before offsets collide. */
    public static final long GAP = 1L << 36;

    /** Ends every message about a copy that cannot continue. Its source may have lost what it holds. */
    public static final String KEEP_THE_COPY = "Keep the copy, because it may have records that exist nowhere else."
            + " See 'Replace a copy' in docs/operate/disaster-recovery.md.";

    private MirrorStreams() {}

    /** Returns the message for a producer or an operator who tries to change a mirror stream. */
    public static String rejection(StreamInfo stream) {
        return "Stream " + stream.name() + " is a read-only copy that belongs to "
                + stream.mirror().getOwner() + ". Write to its source and reshard there, or promote this copy.";
    }

    /** Returns whether the stream is or was a mirror stream. */
    public static boolean isFenced(StreamInfo stream) {
        return stream.mirror().getFenceEpoch() != 0;
    }

    /** Returns the fence that the stream's shards must have; the default instance if it never was a mirror stream. */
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
