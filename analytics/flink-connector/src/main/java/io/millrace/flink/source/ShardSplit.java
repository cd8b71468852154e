package io.millrace.flink.source;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.connector.source.SourceSplit;
import org.apache.flink.core.memory.DataInputDeserializer;

/**
 * A shard and how far it has been read.
 *
 * @param offset the offset of the next record, or {@link ShardEvent#UNKNOWN_OFFSET} to start at the configured position
 * @param watermark an arrival time that all further records exceed
 * @param ended whether the shard has been read to its end; the split is kept until its children are assigned
 * @param children the shards that continue it, once it has ended
 * @param start the value that {@code scan.start} had when the job first started, or empty to use the present one
 * @param isProvisional whether the shard may start after the offset if its oldest records have just expired; never in a checkpoint
 */
public record ShardSplit(
        long streamUid,
        String shardId,
        long offset,
        long watermark,
        boolean ended,
        List<String> children,
        String start,
        boolean isProvisional)
        implements SourceSplit, Serializable {
    public ShardSplit {
        children = List.copyOf(children);
    }

    public ShardSplit(
            long streamUid,
            String shardId,
            long offset,
            long watermark,
            boolean ended,
            List<String> children,
            String start) {
        this(streamUid, shardId, offset, watermark, ended, children, start, false);
    }

    public ShardSplit(
            long streamUid, String shardId, long offset, long watermark, boolean ended, List<String> children) {
        this(streamUid, shardId, offset, watermark, ended, children, "");
    }

    @Override
    public String splitId() {
        return shardId;
    }

    ShardSplit withWatermark(long time) {
        return new ShardSplit(streamUid, shardId, offset, time, ended, children, start, isProvisional);
    }

    ShardSplit reopened() {
        return new ShardSplit(streamUid, shardId, offset, watermark, false, List.of(), start, isProvisional);
    }

    ShardSplit withStart(String position) {
        return new ShardSplit(streamUid, shardId, offset, watermark, ended, children, position, isProvisional);
    }

    ShardSplit provisional() {
        return new ShardSplit(streamUid, shardId, offset, watermark, ended, children, start, true);
    }

    /** Writes a split that no other data follows, together with its start. */
    void writeAlone(DataOutput out) throws IOException {
        write(out);
        out.writeUTF(start);
        out.writeBoolean(isProvisional);
    }

    static ShardSplit readAlone(DataInputDeserializer in) throws IOException {
        ShardSplit split = read(in);
        split = in.available() > 0 ? split.withStart(in.readUTF()) : split;
        return in.available() > 0 && in.readBoolean() ? split.provisional() : split;
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(streamUid);
        out.writeUTF(shardId);
        out.writeLong(offset);
        out.writeLong(watermark);
        out.writeBoolean(ended);
        writeIds(children, out);
    }

    static ShardSplit read(DataInput in) throws IOException {
        return new ShardSplit(in.readLong(), in.readUTF(), in.readLong(), in.readLong(), in.readBoolean(), readIds(in));
    }

    static void writeIds(List<String> ids, DataOutput out) throws IOException {
        out.writeInt(ids.size());
        for (String id : ids) {
            out.writeUTF(id);
        }
    }

    static List<String> readIds(DataInput in) throws IOException {
        List<String> ids = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            ids.add(in.readUTF());
        }
        return ids;
    }
}
