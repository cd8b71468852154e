package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.client.PartitionOffsets;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ShardDescription;
import io.millrace.client.StreamReader;
import io.millrace.client.TopicDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.formats.key.KeySample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reads a {@link KeySample} of a stream. */
public final class KeySamples {

    private static final Duration POLL = Duration.ofMillis(500);

    /** A reader retries for as long as a shard or its tier is unavailable, which must not hold up a write forever. */
    private static final int MAX_EMPTY_POLLS = 60;

    private final Cluster cluster;
    private final String stream;
    private final Map<String, HashKeyRange> ranges;

    private KeySamples(Cluster cluster, String stream) {
        this.cluster = cluster;
        this.stream = stream;
        ranges = cluster.admin().listShards(stream).stream()
                .collect(Collectors.toMap(ShardDescription::shardId, ShardDescription::range));
    }

    /** @throws MillraceException if the caller may not read, or the stream is unavailable */
    public static KeySample read(Cluster cluster, TopicDescription topic) {
        KeySamples reader = new KeySamples(cluster, topic.name());
        List<KeySample.Entry> entries = new ArrayList<>();
        int sampled = 0;
        List<TopicDescription.Partition> all = topic.partitions();
        for (int first = 0; first < all.size(); first += KeySample.MAX_PARTITIONS) {
            List<TopicDescription.Partition> some =
                    all.subList(first, Math.min(all.size(), first + KeySample.MAX_PARTITIONS));
            Map<Integer, PartitionOffsets> offsets = cluster.topics()
                    .offsets(
                            topic.name(),
                            some.stream()
                                    .map(TopicDescription.Partition::number)
                                    .toList());
            for (TopicDescription.Partition partition : some) {
                PartitionOffsets range = offsets.get(partition.number());
                if (range != null && range.first() < range.end()) {
                    entries.addAll(reader.read(partition, range));
                    if (++sampled == KeySample.MAX_PARTITIONS) {
                        return new KeySample(entries);
                    }
                }
            }
        }
        return new KeySample(entries);
    }

    /** Aborted and erased records leave gaps. If the newest offsets have no records at all, the oldest records take their place. */
    private List<KeySample.Entry> read(TopicDescription.Partition partition, PartitionOffsets range) {
        long newest = Math.max(range.first(), range.end() - KeySample.RECORDS_PER_PARTITION);
        List<KeySample.Entry> entries = read(partition, newest, range);
        return entries.isEmpty() && newest > range.first() ? read(partition, range.first(), range) : entries;
    }

    private List<KeySample.Entry> read(TopicDescription.Partition partition, long offset, PartitionOffsets range) {
        List<KeySample.Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (ReaderOptions options : new PartitionChoice(cluster, stream, partition).between(offset, range.end())) {
            try (StreamReader reader =
                    cluster.reader(stream, options.untilTip().withBufferBytes(KeySample.BYTES_PER_PARTITION))) {
                for (int emptyPolls = 0; !reader.isFinished(); ) {
                    List<ReadRecord> records = reader.poll(POLL);
                    if (records.isEmpty() && ++emptyPolls == MAX_EMPTY_POLLS) {
                        throw new MillraceException(
                                ErrorCode.TIMEOUT, "partition " + partition.number() + " could not be read in time");
                    }
                    for (ReadRecord record : records) {
                        entries.add(new KeySample.Entry(
                                partition.number(), ranges.getOrDefault(record.shardId(), HashKeyRange.ALL), record));
                        bytes += record.data().length;
                        if (entries.size() == KeySample.RECORDS_PER_PARTITION
                                || bytes >= KeySample.BYTES_PER_PARTITION) {
                            return entries;
                        }
                    }
                }
            }
        }
        return entries;
    }
}
