package io.millrace.client;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One page of results from {@link MillraceClient#getRecords}.
 *
 * @param records the records, in order; may be empty
 * @param nextShardIterator the iterator for the next call, or empty once a closed shard has been read to its end
 * @param millisBehindLatest how far the last record is behind the tip of the shard, in milliseconds
 * @param childShards the IDs of the child shards, if {@code nextShardIterator} is empty
 */
public record RecordsPage(
        List<ReadRecord> records,
        Optional<String> nextShardIterator,
        long millisBehindLatest,
        List<String> childShards) {

    /**
     * Creates a page, copying the lists.
     *
     * @param records the records, in order; may be empty
     * @param nextShardIterator the iterator for the next call, or empty once a closed shard has been read to its end
     * @param millisBehindLatest how far the last record is behind the tip of the shard, in milliseconds
     * @param childShards the IDs of the child shards, if {@code nextShardIterator} is empty
     */
    public RecordsPage {
        records = List.copyOf(records);
        childShards = List.copyOf(childShards);
    }

    /**
     * {@return the arrival time of the last record in milliseconds since the epoch, or empty if there are no records}
     */
    public OptionalLong lastArrivalMillis() {
        return records.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(records.get(records.size() - 1).arrivalMillis());
    }
}
