package io.millrace.node.store.reclaim;

import java.util.List;

/** What the background work of a store needs to know about its shards. Thread-safe. */
public interface StoredShards {

    List<Long> uids();

    /** Returns the UID of a shard's stream, or 0 if the shard is gone. */
    long streamUid(long shardUid);

    /** Returns the offset below which a shard needs no block, or {@code Long.MAX_VALUE} if it is gone. */
    long garbageBelow(long shardUid);

    /** Returns the offset below which a shard needs no log file, or {@code Long.MAX_VALUE} if it is gone. */
    long firstInLog(long shardUid);

    /** Asks for the repair of a block. */
    void corrupt(long shardUid, long baseOffset);
}
