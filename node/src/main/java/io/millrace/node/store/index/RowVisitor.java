package io.millrace.node.store.index;

/** Receives stored rows. */
public interface RowVisitor {
    void shard(long shardUid, byte[] row);

    void producer(long shardUid, byte[] row);
}
