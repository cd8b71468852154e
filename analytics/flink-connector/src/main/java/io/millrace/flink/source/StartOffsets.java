package io.millrace.flink.source;

import io.millrace.client.ShardEvent;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the offsets at which the shards of the first listing start. If a reader resolved the start position, a checkpoint could lack
 * it. The shard would then start later, without a sign of the records that have expired or, with "latest", arrived in the meantime.
 */
final class StartOffsets {
    private static final Logger LOG = LoggerFactory.getLogger(StartOffsets.class);
    private static final long BUFFER_BYTES = 8L * 1024 * 1024;
    private static final long WARNING_SECONDS = 30;

    private StartOffsets() {}

    /** Blocks until each shard that will be read has responded. One that has expired gets {@link ShardEvent#UNKNOWN_OFFSET}. */
    static Map<String, Long> find(
            SourceStream source, String stream, List<ShardLineage.Listed> shards, StartPosition start)
            throws InterruptedException, ExecutionException {
        NavigableSet<String> silent = shards.stream()
                .filter(shard -> shard.open() || start.kind() != StartPosition.Kind.LATEST)
                .map(ShardLineage.Listed::shardId)
                .collect(Collectors.toCollection(TreeSet::new));
        Map<String, Long> offsets = new HashMap<>();
        try (ShardSetReader reader = source.reader(BUFFER_BYTES)) {
            silent.forEach(shard -> reader.add(shard, start));
            while (!silent.isEmpty()) {
                try {
                    reader.available().get(WARNING_SECONDS, TimeUnit.SECONDS);
                } catch (TimeoutException e) {
                    // Starting over would move "latest" in the shards that have responded.
                    LOG.warn("The query cannot start until {} of stream {} responds", silent.first(), stream);
                }
                reader.poll().ifPresent(first -> {
                    offsets.put(first.shardId(), offset(first));
                    silent.remove(first.shardId());
                    reader.remove(first.shardId());
                });
            }
        }
        return offsets;
    }

    private static long offset(ShardEvent first) {
        return first.records().isEmpty()
                ? first.nextOffset()
                : first.records().get(0).sequenceNumber().offset();
    }
}
