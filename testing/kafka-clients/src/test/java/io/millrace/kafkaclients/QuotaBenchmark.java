package io.millrace.kafkaclients;

import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.UserQuota;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Measures one user's latency on a running cluster in turns, while another user is absent, writes at its quota, or offers ten
 * times as much. Both use Kafka's producer.
 *
 * <p>Arguments: the number of turns, the seconds of each, the gRPC endpoint, and the Kafka bootstrap address.
 */
public final class QuotaBenchmark {
    private static final int RECORD_BYTES = 10_000;
    private static final int QUOTA_RECORDS_PER_SECOND = 50;
    private static final int QUIET_RECORDS_PER_SECOND = 100;

    private QuotaBenchmark() {}

    public static void main(String[] arguments) throws Exception {
        Duration time = Duration.ofSeconds(Long.parseLong(arguments[1]));
        String noisy = "noisy-" + ProcessHandle.current().pid();
        String quiet = "quiet-" + ProcessHandle.current().pid();
        byte[] data = new byte[RECORD_BYTES];
        new Random(1).nextBytes(data);
        try (MillraceClient operator =
                        MillraceClient.builder().endpoint(arguments[2]).build();
                KafkaProducer<byte[], byte[]> measured = producer(arguments[3], userWithTopic(operator, quiet))) {
            NewAccessKey key = userWithTopic(operator, noisy);
            operator.access()
                    .alterQuota(new UserQuota(
                            Optional.of(noisy),
                            OptionalLong.of((long) QUOTA_RECORDS_PER_SECOND * RECORD_BYTES),
                            OptionalLong.empty()));
            for (int turn = 0; turn < Integer.parseInt(arguments[0]); turn++) {
                for (int factor : List.of(0, 1, 10)) {
                    KafkaProducer<byte[], byte[]> other = producer(arguments[3], key);
                    other.partitionsFor(noisy);
                    LongAdder stored = new LongAdder();
                    CompletableFuture<Void> load = CompletableFuture.runAsync(() -> pace(
                            factor * QUOTA_RECORDS_PER_SECOND,
                            time,
                            due -> other.send(
                                    new ProducerRecord<>(noisy, data),
                                    (done, failure) -> stored.add(failure == null ? 1 : 0))));
                    List<Long> nanos = latencies(measured, quiet, time);
                    load.join();
                    other.close(Duration.ZERO);
                    System.out.printf(
                            Locale.ROOT,
                            "%d times the quota offered, %.1f stored: p50 %.1f ms, p99 %.1f ms%n",
                            factor,
                            stored.doubleValue() / (QUOTA_RECORDS_PER_SECOND * (double) time.toSeconds()),
                            nanos.get(nanos.size() / 2) / 1e6,
                            nanos.get(nanos.size() * 99 / 100) / 1e6);
                }
            }
        }
    }

    private static List<Long> latencies(KafkaProducer<byte[], byte[]> producer, String topic, Duration time) {
        Queue<Long> nanos = new ConcurrentLinkedQueue<>();
        pace(
                QUIET_RECORDS_PER_SECOND,
                time,
                due -> producer.send(
                        new ProducerRecord<>(topic, new byte[1024]),
                        (done, failure) -> nanos.add(failure == null ? System.nanoTime() - due : Long.MAX_VALUE)));
        producer.flush();
        return nanos.stream().sorted().toList();
    }

    /** Calls {@code send} with the time at which each record is due. */
    private static void pace(int perSecond, Duration time, LongConsumer send) {
        long start = System.nanoTime();
        for (long i = 0; i < perSecond * time.toSeconds(); i++) {
            long due = start + i * 1_000_000_000 / perSecond;
            LockSupport.parkNanos(due - System.nanoTime());
            send.accept(due);
        }
    }

    private static NewAccessKey userWithTopic(MillraceClient operator, String name) {
        operator.access().putIdentity(new IdentityDescription("user/" + name, List.of("Producer"), List.of()));
        NewAccessKey key = operator.access().createAccessKey(name, "");
        operator.topics().create(name, 1, Map.of());
        operator.admin().awaitActive(name, Duration.ofMinutes(1));
        return key;
    }

    private static KafkaProducer<byte[], byte[]> producer(String brokers, NewAccessKey key) {
        String login = "%s required username=\"%s\" password=\"%s\";"
                .formatted(PlainLoginModule.class.getName(), key.key().id(), key.secret());
        return new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        brokers,
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "PLAIN",
                        "sasl.jaas.config",
                        login,
                        "linger.ms",
                        0,
                        "buffer.memory",
                        256 << 20),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }
}
