package io.millrace.common.metadata;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongFunction;

/** Kafka's topic IDs: 64 bits that are derived from the cluster's ID, followed by the stream's UID. Pure. */
public final class TopicIds {
    private static final int BYTES = 16;

    private TopicIds() {}

    /** Returns the ID of a stream. */
    public static UUID of(ClusterInfo cluster, long streamUid) {
        return of(cluster).apply(streamUid);
    }

    /** Returns the IDs of a cluster's streams by their UIDs, which is faster for many streams. */
    public static LongFunction<UUID> of(ClusterInfo cluster) {
        long prefix = prefix(cluster);
        return streamUid -> new UUID(prefix, streamUid);
    }

    /** Returns the stream with the given ID. */
    public static Optional<StreamInfo> find(MetadataImage image, UUID id) {
        return id.getMostSignificantBits() == prefix(image.cluster())
                ? image.visibleStream(id.getLeastSignificantBits())
                : Optional.empty();
    }

    /** Returns an ID as the public API has it. */
    public static ByteString toBytes(UUID id) {
        return ByteString.copyFrom(ByteBuffer.allocate(BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array());
    }

    /** Reads what {@link #toBytes} wrote. Any other length gives the zero ID, which no topic has. */
    public static UUID fromBytes(ByteString id) {
        ByteBuffer bytes = id.asReadOnlyByteBuffer();
        return id.size() == BYTES ? new UUID(bytes.getLong(), bytes.getLong()) : new UUID(0, 0);
    }

    /** The highest bit is clear, so that the Base64 form never begins with a dash, as in Kafka. */
    private static long prefix(ClusterInfo cluster) {
        byte[] name = cluster.clusterId().getBytes(StandardCharsets.UTF_8);
        return UUID.nameUUIDFromBytes(name).getMostSignificantBits() & Long.MAX_VALUE;
    }
}
