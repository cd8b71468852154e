package io.millrace.node.replica.state;

import io.millrace.node.shard.Shard;
import io.millrace.node.store.index.ShareRows;
import io.millrace.proto.storage.v1.ShareRow;
import io.millrace.proto.storage.v1.ShareWrite;
import io.millrace.proto.storage.v1.ShareWrites;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Stores the rows of share groups (ADR 0132). The leader has computed each from the previous version, so a row is stored only if that
 * version is still there. A late write of an earlier leader, or from before a move, therefore changes nothing.
 */
final class GroupShares {
    private GroupShares() {}

    static GroupResult apply(ShareWrites command, Map<Long, Shard> shards, ShareRows rows, Changes changes) {
        Set<Map.Entry<Long, String>> changed = new HashSet<>();
        List<Boolean> results = new ArrayList<>();
        for (ShareWrite write : command.getWritesList()) {
            long uid = write.getShardUid();
            ShareRow row = write.getRow();
            Shard shard = shards.get(uid);
            ShareRow before = rows.find(uid, row.getGroup()).orElse(ShareRow.getDefaultInstance());
            boolean valid = shard != null
                    && !shard.move().isFrozen()
                    && row.getVersion() == before.getVersion() + 1
                    && row.getEpoch() >= before.getEpoch()
                    && changed.add(Map.entry(uid, row.getGroup()));
            if (valid) {
                changes.edit(
                        write.getDelete()
                                ? batch -> ShareRows.delete(batch, uid, row.getGroup())
                                : batch -> ShareRows.put(batch, uid, row));
            }
            results.add(valid);
        }
        return new GroupResult.SharesWritten(results);
    }
}
