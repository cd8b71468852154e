package io.millrace.controller.process;

import io.millrace.common.metadata.ShardInfo;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Asks the data groups where shards end. Thread-safe; does not block. */
@FunctionalInterface
public interface ShardEnds {
    /**
     * Returns the offset after the last record of each shard, by the shard's number. The future fails if a group cannot
     * be reached, or if the shards must be sealed and one is not.
     *
     * @param shards shards of one stream
     */
    CompletableFuture<Map<Integer, Long>> of(List<ShardInfo> shards);
}
