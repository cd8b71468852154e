package io.millrace.node.store.index;

import io.millrace.common.id.ProducerId;

/** Receives stored rows. */
public interface RowVisitor {
    void shard(long shardUid, byte[] row);

    void producer(long shardUid, ProducerId producer, byte[] row);
}
