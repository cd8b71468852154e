package io.millrace.cli.topic;

import com.google.common.base.Suppliers;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.record.StreamScan;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.PartitionOffsets;
import io.millrace.client.TopicDescription;
import io.millrace.common.error.MillraceException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Tells whether a change would affect the records that a stream has now. It looks only when asked, and reads only a small stream,
 * such as one that a producer has just created. Whatever it cannot find out counts as yes.
 */
final class StoredRecords {

    private static final int MAX_RECORDS = 10_000;
    private static final long MAX_BYTES = 64 << 20;

    private record Keys(boolean exist, boolean areUnique) {
        static final Keys UNKNOWN = new Keys(true, false);
    }

    private final Supplier<Long> count;
    private final Supplier<Keys> keys;

    /** @param isNew whether this run has created the stream */
    StoredRecords(Lookups lookups, TopicDescription topic, boolean isNew) {
        count = Suppliers.memoize(() -> isNew ? 0 : count(lookups.cluster(), topic));
        keys = Suppliers.memoize(() -> count.get() > MAX_RECORDS ? Keys.UNKNOWN : scan(lookups, topic.name()));
    }

    boolean mayExist() {
        return count.get() > 0;
    }

    boolean mayHaveKeys() {
        return mayExist() && keys.get().exist();
    }

    boolean mayBeCompactedAway() {
        return mayExist() && !keys.get().areUnique();
    }

    private static long count(Cluster cluster, TopicDescription topic) {
        List<Integer> partitions = topic.partitions().stream()
                .map(TopicDescription.Partition::number)
                .toList();
        try {
            Map<Integer, PartitionOffsets> offsets = cluster.topics().offsets(topic.name(), partitions);
            return offsets.size() < partitions.size()
                    ? Long.MAX_VALUE
                    : offsets.values().stream()
                            .mapToLong(it -> it.end() - it.first())
                            .sum();
        } catch (MillraceException deniedOrUnavailable) {
            return Long.MAX_VALUE;
        }
    }

    /** Keys are unique if every record has its own, and none is a tombstone. */
    private static Keys scan(Lookups lookups, String stream) {
        Set<HashCode> seen = new HashSet<>();
        AtomicLong bytes = new AtomicLong();
        AtomicBoolean unique = new AtomicBoolean(true);
        try {
            StreamScan.run(
                    lookups.connection(),
                    lookups.cluster(),
                    stream,
                    lookups.connection().timeout(),
                    record -> {
                        byte[] key = record.key();
                        if (key == null || !seen.add(Hashing.sha256().hashBytes(key)) || record.value() == null) {
                            unique.set(false);
                        }
                        if (bytes.addAndGet(record.data().length) > MAX_BYTES || seen.size() > MAX_RECORDS) {
                            throw CommandFailure.refused("the stream is too large to be read");
                        }
                    });
        } catch (CommandFailure | MillraceException unreadable) {
            return Keys.UNKNOWN;
        }
        return new Keys(!seen.isEmpty(), unique.get());
    }
}
