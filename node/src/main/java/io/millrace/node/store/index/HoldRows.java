package io.millrace.node.store.index;

import io.millrace.node.queuestate.Rows;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.stream.Collectors;

/** The rows of the holds that backups have on a group. Each maps a backup's ID to the index of the entry that placed its hold. */
public final class HoldRows {

    private HoldRows() {}

    public static Map<Long, Long> load(Rows rows) {
        return rows.scan(new byte[] {Keys.BACKUP_HOLD}, new byte[] {Keys.BACKUP_HOLD + 1}, Integer.MAX_VALUE).stream()
                .collect(Collectors.toMap(
                        row -> ByteBuffer.wrap(row.key()).getLong(1),
                        row -> ByteBuffer.wrap(row.value()).getLong()));
    }

    public static void put(StoreBatch batch, long backupId, long logIndex) {
        batch.putState(
                key(backupId), ByteBuffer.allocate(Long.BYTES).putLong(logIndex).array());
    }

    public static void delete(StoreBatch batch, long backupId) {
        batch.deleteState(key(backupId));
    }

    private static byte[] key(long backupId) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put(Keys.BACKUP_HOLD)
                .putLong(backupId)
                .array();
    }
}
