package io.millrace.node.replica.repair;

import io.millrace.common.id.GroupId;
import io.millrace.node.store.files.StorageFailedException;
import java.util.function.Supplier;

/** Hears of corruption that is found on this replica's disk by others than its log. Thread-safe; must not block. */
public interface DamageListener {

    /**
     * A block fails its checksums, so that a peer's copy can be fetched and given to {@code GroupReplica.repair}. Told by the reader that
     * found it, each time one does.
     */
    void blockDamaged(GroupId group, long shardUid, long baseOffset);

    /**
     * The store is beyond repair: the process has to end, and the next start has the replica rebuilt. Otherwise a replica to which
     * nobody writes would stay corrupt, for only its log ends the process by itself.
     */
    void storeDamaged(GroupId group, StorageFailedException failure);

    /** Does a repair; when that finds out that the store is corrupt, tells it before it throws. */
    default <T> T watch(GroupId group, Supplier<T> repair) {
        try {
            return repair.get();
        } catch (StorageFailedException e) {
            // Other failures are the log's to judge: a start would not empty a full disk.
            if (e.kind() == StorageFailedException.Kind.DAMAGED || e.kind() == StorageFailedException.Kind.UNREADABLE) {
                storeDamaged(group, e);
            }
            throw e;
        }
    }
}
