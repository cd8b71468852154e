package io.millrace.cli.record;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The partitions in which the keys of a topic have values. A Bloom filter keeps this within 54 MB. It never misses a partition, and very
 * rarely adds one, where a tombstone deletes nothing. Not thread-safe.
 */
final class KeyLocations {

    private static final long MAX_KEYS = 10_000_000;
    private static final double ERROR_RATE = 1e-9;
    private static final double MAX_ERROR_RATE = 1e-6;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final BloomFilter<byte[]> places;
    private final SortedSet<Integer> partitions = new TreeSet<>();

    /**
     * Reads the whole topic.
     *
     * @throws MillraceException or {@link CommandFailure} if that fails
     */
    KeyLocations(ConnectionOptions connection, Cluster cluster, String stream) {
        KafkaPositions positions = new KafkaPositions(cluster, stream);
        long offsets = cluster.topics().offsets(stream, positions.partitions(id -> true)).values().stream()
                .mapToLong(range -> range.end() - range.first())
                .sum();
        // Records behind an open transaction are not counted yet.
        places = BloomFilter.create(Funnels.byteArrayFunnel(), Math.min(MAX_KEYS, offsets + MAX_KEYS / 10), ERROR_RATE);
        StreamScan.run(connection, cluster, stream, TIMEOUT, record -> {
            byte[] key = record.key();
            if (key != null && record.value() != null) {
                int partition = positions
                        .of(record)
                        .orElseThrow(
                                () -> CommandFailure.refused("The partition of " + record.shardId() + " is unknown."))
                        .partition();
                partitions.add(partition);
                places.put(place(key, partition));
            }
        });
        if (places.expectedFpp() > MAX_ERROR_RATE) {
            throw CommandFailure.refused("It has more than " + Human.count(MAX_KEYS, "key") + ".");
        }
    }

    private static byte[] place(byte[] key, int partition) {
        return Bytes.concat(Ints.toByteArray(partition), key);
    }

    List<Integer> of(byte[] key) {
        return partitions.stream()
                .filter(partition -> places.mightContain(place(key, partition)))
                .toList();
    }
}
