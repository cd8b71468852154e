package io.millrace.node.replica.repair;

import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.Detail;
import io.millrace.node.comparison.ReplicaAnswer;
import io.millrace.node.replica.state.StoredBlock;
import java.util.List;

/** A replica's blocks as they lie in its store, for audits: past all caches, range by range. Thread-safe; reads the disk. */
public interface StoredRanges {

    /**
     * Reads and hashes the blocks of a range, a few MiB at most; corrupt ones are reported as those that readers meet.
     *
     * @throws io.millrace.node.store.files.StorageFailedException when the disk fails
     */
    ReplicaAnswer read(AuditRange range, Detail detail);

    /**
     * Overwrites the blocks of a range. The caller knows that the new ones are right, so this checks only that they belong
     * to what this replica has applied.
     *
     * @param generation the generation of the shard from which the blocks were read
     * @param blocks consecutive blocks
     * @return false if the shard is gone, is at another generation, was trimmed in the meantime, or does not reach that far
     * @throws io.millrace.node.store.files.StorageFailedException if the disk fails or its keys are corrupt too; the process then ends
     */
    boolean replace(long shardUid, long generation, List<StoredBlock> blocks, ReplaceReason reason);

    /**
     * Makes all that was applied or replaced durable. Slow.
     *
     * @throws io.millrace.node.store.files.StorageFailedException when the disk fails; when it is corrupt, the process ends
     */
    void sync();

    /** What was wrong with the blocks that are replaced. */
    enum ReplaceReason {
        /** They failed their checksums. */
        DAMAGED,
        /** They were intact, but not those of the majority. */
        DIVERGENT
    }
}
