package io.millrace.node.store.pack;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.millrace.node.store.files.DamagedStoreException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The row of an immutable file of {@link Run runs}.
 *
 * @param id a random number. It is negative, so that it is never a log index.
 * @param liveBytes the sum of {@link Run#bytes} over the rows that refer to the pack
 * @param lifetimeMillis how long its records were going to stay on disk when it was written
 * @param level how often its records were merged, or {@link #FINAL}
 */
public record Pack(
        long id,
        long bytes,
        long liveBytes,
        long lifetimeMillis,
        int level,
        long minArrivalMillis,
        long maxArrivalMillis) {

    /** The level of a pack that a merge would not improve. */
    public static final int FINAL = -1;

    /** What was written of one shard: this many bytes, somewhere within these offsets. */
    public record Part(long shardUid, long from, long to, long bytes) {

        public Part plus(Part other) {
            return new Part(shardUid, Math.min(from, other.from), Math.max(to, other.to), bytes + other.bytes);
        }
    }

    public static long idOf(long random) {
        return random | Long.MIN_VALUE;
    }

    boolean isSparse() {
        return 4 * liveBytes <= 3 * bytes;
    }

    /** Returns whether the pack may have to be deleted, rewritten or merged. */
    public boolean isUnsettled() {
        return level != FINAL || isSparse();
    }

    public Pack withLiveBytes(long live) {
        return new Pack(id, bytes, live, lifetimeMillis, level, minArrivalMillis, maxArrivalMillis);
    }

    public Pack copiedAs(long otherId, long otherBytes) {
        return new Pack(otherId, otherBytes, 0, lifetimeMillis, level, minArrivalMillis, maxArrivalMillis);
    }

    public byte[] encode() {
        return ByteBuffer.allocate(6 * Long.BYTES + Integer.BYTES)
                .putLong(id)
                .putLong(bytes)
                .putLong(liveBytes)
                .putLong(lifetimeMillis)
                .putInt(level)
                .putLong(minArrivalMillis)
                .putLong(maxArrivalMillis)
                .array();
    }

    public static Pack decode(byte[] value) {
        ByteBuffer row = ByteBuffer.wrap(value);
        return new Pack(
                row.getLong(), row.getLong(), row.getLong(), row.getLong(), row.getInt(), row.getLong(), row.getLong());
    }

    public static List<Part> partsOf(Collection<Run> written) {
        Map<Long, Part> parts = new TreeMap<>();
        for (Run run : written) {
            Run.Contents all = run.contents();
            parts.merge(run.shardUid(), new Part(run.shardUid(), all.start(), all.end(), all.length()), Part::plus);
        }
        return List.copyOf(parts.values());
    }

    /** Writes four varints for each part: the distance from the previous shard, the first offset, the span and the bytes. */
    public static byte[] encodeParts(List<Part> parts) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            long previous = 0;
            for (Part part : parts) {
                out.writeUInt64NoTag(part.shardUid - previous);
                out.writeUInt64NoTag(part.from);
                out.writeUInt64NoTag(part.to - part.from);
                out.writeUInt64NoTag(part.bytes);
                previous = part.shardUid;
            }
            out.flush();
        } catch (IOException e) {
            throw new IllegalStateException("An in-memory write failed unexpectedly.", e);
        }
        return bytes.toByteArray();
    }

    public static List<Part> decodeParts(byte[] value) {
        List<Part> parts = new ArrayList<>();
        CodedInputStream in = CodedInputStream.newInstance(value);
        try {
            for (long uid = 0; !in.isAtEnd(); ) {
                uid += in.readUInt64();
                long from = in.readUInt64();
                parts.add(new Part(uid, from, from + in.readUInt64(), in.readUInt64()));
            }
        } catch (IOException e) {
            throw new DamagedStoreException("The list of a pack's shards is incomplete.", e);
        }
        return parts;
    }
}
