package io.millrace.console.records;

import io.millrace.client.ReadRecord;
import java.util.List;

/** Reads stored records by their offsets. Blocks. */
public interface ShardReader {

    /** Some records of a shard: the first is the one at the offset, or the oldest there is after it. */
    record Part(SearchedShard shard, long fromOffset, int mostRecords) {}

    /**
     * Offsets of the first records at a position, one for each shard.
     *
     * @throws io.millrace.common.error.MillraceException when one cannot be told
     */
    List<Long> offsets(List<SearchedShard> shards, SearchStart start);

    /**
     * Records in offset order, a list for each part; fewer than wanted when they are large, none at the end of what there is.
     *
     * @throws io.millrace.common.error.MillraceException THROUGHPUT_EXCEEDED when others read a shard as fast as it allows
     */
    List<List<ReadRecord>> read(List<Part> parts);
}
