package io.millrace.console.records;

import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKey;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Which records are wanted.
 *
 * @param key the whole partition key; empty for any
 * @param text what the data contains, in any letter case; empty for anything
 */
public record RecordFilter(String key, String text) {

    public static final RecordFilter ALL = new RecordFilter("", "");

    public RecordFilter {
        text = text.toLowerCase(Locale.ROOT);
    }

    boolean takes(ReadRecord user) {
        return (key.isEmpty() || key.equals(user.partitionKey()))
                && (text.isEmpty()
                        || new String(user.data(), StandardCharsets.UTF_8)
                                .toLowerCase(Locale.ROOT)
                                .contains(text));
    }

    /** Whether the shard can have records of the key. Those with an explicit hash key may be elsewhere. */
    public boolean mayBeIn(SearchedShard shard) {
        return key.isEmpty() || shard.range().contains(HashKey.ofPartitionKey(key));
    }
}
