package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.ShardId;
import io.millrace.testkit.Await;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.GetRecordsResponse;

/** Writes numbered records to all partitions of a topic in turn, so the slowest partition sets the speed, and reads them back. */
final class EvenLoad {
    static final String TOPIC = "growth";
    static final int PARTITIONS = 36;

    private static final int RECORD_BYTES = 32_000;
    private static final int RECORDS_IN_FLIGHT = 4 * PARTITIONS;
    private static final long MAX_RECORDS = 400_000;

    private final Map<String, Object> settings;
    private final Thread thread = new Thread(this::write, "even-load");
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong slowestNanos = new AtomicLong();
    private final List<Exception> failures = new CopyOnWriteArrayList<>();
    private volatile boolean fullSpeed;
    private volatile boolean stopped;

    EvenLoad(String bootstrap) {
        settings = Map.of("bootstrap.servers", bootstrap, "batch.size", 4 * RECORD_BYTES + 1000);
        thread.start();
    }

    /** Switches between full speed and a hundred small records per second. */
    void setFullSpeed(boolean on) {
        fullSpeed = on;
    }

    /** Returns the longest time that a record has taken since the last call. */
    long takeSlowestMillis() {
        return slowestNanos.getAndSet(0) / 1_000_000;
    }

    /** Measures the full speed for some time. */
    double megabytesPerSecond(Duration time) {
        long before = acknowledged.get();
        long began = System.nanoTime();
        Await.until("the end of the measurement", () -> System.nanoTime() - began >= time.toNanos());
        return 1e3 * (acknowledged.get() - before) * RECORD_BYTES / (System.nanoTime() - began);
    }

    private void write() {
        Semaphore window = new Semaphore(RECORDS_IN_FLIGHT);
        try (KafkaProducer<String, byte[]> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer())) {
            for (long number = 0; !stopped && number < MAX_RECORDS; number++) {
                window.acquireUninterruptibly();
                byte[] value = ByteBuffer.allocate(fullSpeed ? RECORD_BYTES : Long.BYTES)
                        .putLong(number)
                        .array();
                long began = System.nanoTime();
                producer.send(
                        new ProducerRecord<>(TOPIC, (int) (number % PARTITIONS), "key", value), (stored, failure) -> {
                            if (failure != null) {
                                failures.add(failure);
                            }
                            acknowledged.incrementAndGet();
                            slowestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
                            window.release();
                        });
                LockSupport.parkNanos(fullSpeed ? 0 : 10_000_000);
            }
        }
    }

    /** Stops writing, and checks that no write has failed. */
    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
        assertThat(failures).isEmpty();
    }

    /** Stops writing, checks that both protocols get each record once and in order, and returns the number of records. */
    long verify(KinesisClient kinesis) throws InterruptedException {
        stop();
        try (KafkaConsumer<String, byte[]> consumer =
                new KafkaTopic(TOPIC, List.of(), settings).consumer(Map.of("auto.offset.reset", "earliest"))) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                List<Long> expected = LongStream.iterate(
                                partition, number -> number < acknowledged.get(), number -> number + PARTITIONS)
                        .boxed()
                        .toList();
                List<Long> consumed = new ArrayList<>();
                consumer.assign(List.of(new TopicPartition(TOPIC, partition)));
                Await.until(
                        "all records",
                        Duration.ofMinutes(3),
                        Duration.ofMillis(1),
                        () -> {
                            consumer.poll(Duration.ofMillis(200))
                                    .forEach(record -> consumed.add(
                                            ByteBuffer.wrap(record.value()).getLong()));
                            return consumed.size() >= expected.size();
                        },
                        () -> consumed.size() + " of " + expected.size());
                assertThat(consumed).isEqualTo(expected);
                assertThat(read(kinesis, partition)).isEqualTo(expected);
            }
        }
        return acknowledged.get();
    }

    private static List<Long> read(KinesisClient kinesis, int partition) {
        List<Long> numbers = new ArrayList<>();
        String next = kinesis.getShardIterator(request -> request.streamName(TOPIC)
                        .shardId(new ShardId(partition).toString())
                        .shardIteratorType("TRIM_HORIZON"))
                .shardIterator();
        GetRecordsResponse page;
        do {
            String iterator = next;
            page = kinesis.getRecords(request -> request.shardIterator(iterator).limit(100));
            page.records()
                    .forEach(record -> numbers.add(record.data().asByteBuffer().getLong()));
            next = page.nextShardIterator();
        } while (!page.records().isEmpty());
        return numbers;
    }
}
