package io.millrace.node.shard;

import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.StreamInfo;

/**
 * What a shard remembers if it is or was part of a mirror stream. The shard of a stream that was deleted has only the epoch.
 *
 * @param importsOnly true if it accepts imports and no other records, and false for the reverse
 * @param fenceEpoch the epoch of the fence that decided so
 * @param sourcePosition where the copy continues at its source, or empty
 */
public record MirrorState(boolean importsOnly, long fenceEpoch, String sourcePosition) {
    public static final MirrorState NONE = new MirrorState(false, 0, "");

    /** Returns what a rejected writer is told. */
    public static String rejection(String subject) {
        return subject
                + " is a mirror, which accepts only the records of its source. Write to the source, or promote the mirror.";
    }

    /** Returns the message for a producer of a stream that accepts only imports. */
    public static String rejection(StreamInfo stream) {
        return MirrorStreams.unfinishedRestore(stream.name(), stream.mirror().getOwner())
                .orElseGet(() -> rejection("Stream " + stream.name()));
    }
}
