package io.millrace.node.replica;

import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.repair.StoredRanges;
import io.millrace.node.replica.state.StoredBlock;
import java.util.Optional;

/** Measures, checks and repairs what a replica has on its disk. Thread-safe; reads from disk on the calling thread. */
public interface ReplicaMaintenance {

    /** Returns the size of a shard's local blocks, which is an estimate for a large shard. */
    long storedBytes(long shardUid);

    /** Returns the size of the replica's files without reading from disk, or 0 for a replica that has no disk. */
    default long diskBytes() {
        return 0;
    }

    /**
     * Replaces a corrupt block with a copy, if that passes its checksums and fits its place.
     *
     * @param generation the generation of the shard from which the copy was read; in any other, nothing is replaced
     * @return whether the replica now holds the copy
     */
    boolean repair(long shardUid, long generation, long baseOffset, byte[] block);

    /**
     * Returns the local block that covers an offset as it is stored, to trim or replace whole blocks. It must not be served.
     *
     * @return empty if the offset has expired or lies beyond the shard's end
     */
    Optional<StoredBlock> storedBlock(long shardUid, long offset);

    /** Returns the operations that remove records and free their space. */
    ReplicaSpace space();

    /** Returns the blocks on disk, without the cache, for audits. */
    StoredRanges ranges();

    /** Returns what is known about corrupt blocks, or empty for a replica that has no disk. */
    Optional<ReplicaIntegrity> integrity();

    /** Hashes the local blocks and the replicated state of a shard. This is slow. */
    ShardDigestResult digest(long shardUid);
}
