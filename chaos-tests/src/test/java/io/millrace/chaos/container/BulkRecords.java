package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.ReadBack;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.ShardDescription;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Gigabytes of records, which follow from their numbers and so need not be remembered. They alternate between a stream with small
 * blocks and one with large blocks. Thread-safe.
 */
final class BulkRecords {
    private static final List<String> STREAMS = List.of("small", "large");
    private static final int RECORD_BYTES = 4000;

    private final MillraceClient client;
    private int perStream;

    BulkRecords(MillraceClient client) {
        this.client = client;
        for (String stream : STREAMS) {
            client.admin().createStream(stream, 16);
            client.admin().awaitActive(stream, Duration.ofMinutes(1));
        }
    }

    synchronized long bytes() {
        return (long) perStream * STREAMS.size() * RECORD_BYTES;
    }

    /** Writes about this many bytes. */
    synchronized void write(long bytes) {
        int end = perStream + (int) (bytes / RECORD_BYTES / STREAMS.size());
        for (String stream : STREAMS) {
            ProducerOptions options = ProducerOptions.builder()
                    .blocks(512 << 10, stream.equals("large") ? 128 : 2)
                    .build();
            try (Producer producer = client.producer(stream, options)) {
                IntStream.range(perStream, end)
                        .mapToObj(number -> producer.send(String.valueOf(number), data(stream, number)))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
        }
        perStream = end;
    }

    /** Writes up to 0.4 MB/s while something is done. No write may fail. */
    void writeDuring(Runnable action) {
        ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
        List<RuntimeException> failures = new CopyOnWriteArrayList<>();
        var unused = writer.scheduleWithFixedDelay(
                () -> {
                    try {
                        write(100_000);
                    } catch (RuntimeException e) {
                        failures.add(e);
                    }
                },
                0,
                250,
                TimeUnit.MILLISECONDS);
        try {
            action.run();
        } finally {
            writer.shutdown();
        }
        Await.until("the last write has ended", writer::isTerminated);
        assertThat(failures).isEmpty();
    }

    /** Checks that the server's own replicas have each record once, in order and unchanged. */
    synchronized void assertIntactOn(ProcessServer server) {
        for (String stream : STREAMS) {
            List<Integer> all = new ArrayList<>();
            for (ShardDescription shard : client.admin().listShards(stream)) {
                List<Integer> numbers = new ArrayList<>();
                for (ReadBack record : server.probe().readOwnReplica(stream, shard.shardId())) {
                    int number = Integer.parseInt(record.partitionKey());
                    assertThat(Arrays.mismatch(record.data(), data(stream, number)))
                            .as("record %d of %s on %s", number, stream, server.id())
                            .isEqualTo(-1);
                    numbers.add(number);
                }
                assertThat(numbers).isSorted();
                all.addAll(numbers);
            }
            assertThat(all.size())
                    .as("records of %s on %s", stream, server.id())
                    .isEqualTo(perStream)
                    .isEqualTo(new HashSet<>(all).size());
        }
    }

    private static byte[] data(String stream, int number) {
        byte[] data = new byte[RECORD_BYTES];
        new SplittableRandom(((long) stream.hashCode() << 32) + number).nextBytes(data);
        return data;
    }
}
