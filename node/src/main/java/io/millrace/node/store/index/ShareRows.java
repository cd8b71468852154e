package io.millrace.node.store.index;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.node.queuestate.NoRows;
import io.millrace.node.queuestate.Rows;
import io.millrace.proto.storage.v1.ShareRow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The rows of share groups, by shard and name. They are read from disk. As thread-safe as its rows. */
public final class ShareRows {
    public static final ShareRows NONE = new ShareRows(NoRows.INSTANCE);

    private final Rows rows;

    public ShareRows(Rows rows) {
        this.rows = rows;
    }

    public Optional<ShareRow> find(long shardUid, String group) {
        return Optional.ofNullable(rows.get(key(shardUid, group))).map(ShareRows::parse);
    }

    /** Returns the rows of a shard in the order of their keys. */
    public List<ShareRow> of(long shardUid) {
        return rows.scan(key(shardUid, ""), end(shardUid), Integer.MAX_VALUE).stream()
                .map(row -> parse(row.value()))
                .toList();
    }

    /** Returns the UIDs of the shards that have rows. */
    public List<Long> shards() {
        List<Long> uids = new ArrayList<>();
        byte[] limit = {Keys.SHARE + 1};
        List<Rows.Row> found = rows.scan(new byte[] {Keys.SHARE}, limit, 1);
        while (!found.isEmpty()) {
            long uid = ByteBuffer.wrap(found.get(0).key()).getLong(1);
            uids.add(uid);
            found = rows.scan(end(uid), limit, 1);
        }
        return uids;
    }

    public static void put(StoreBatch batch, long shardUid, ShareRow row) {
        batch.putState(key(shardUid, row.getGroup()), row.toByteArray());
    }

    public static void delete(StoreBatch batch, long shardUid, String group) {
        batch.deleteState(key(shardUid, group));
    }

    static byte[] key(long shardUid, String group) {
        return key(shardUid, group.getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] key(long shardUid, byte[] name) {
        return ByteBuffer.allocate(Keys.SHARD_OF_ROW + name.length)
                .put(Keys.SHARE)
                .putLong(shardUid)
                .put(name)
                .array();
    }

    /** Returns a key after those of a shard. UTF-8 never has this byte. */
    static byte[] end(long shardUid) {
        return key(shardUid, new byte[] {(byte) 0xff});
    }

    private static ShareRow parse(byte[] row) {
        try {
            return ShareRow.parseFrom(row);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("The row of a share group cannot be read.", e);
        }
    }
}
