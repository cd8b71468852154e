package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Delayed requests, aborted data and Kafka Streams. */
class TransactionsIT {

    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory).start();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void aDelayedCommitOfAnOlderClientDoesNotEndTheNextTransaction() {
        int port = cluster.config(0).kafka().port();
        try (RawClient stalled = new RawClient(port);
                RawClient current = new RawClient(port);
                var plain = cluster.kafka().producer(Map.of())) {
            plain.partitionsFor("delayed");
            var granted = stalled.call(
                    Requests.initProducerId("delayed").setTransactionTimeoutMs(300_000),
                    4,
                    InitProducerIdResponseData.class);
            RawProducer producer = new RawProducer("delayed", granted.producerId(), granted.producerEpoch());
            stalled.send(producer.add("delayed", 0), 3);
            assertThat(current.call(producer.commit(), 3, EndTxnResponseData.class)
                            .errorCode())
                    .isZero();
            current.send(producer.add("delayed", 0), 3);

            assertThat(stalled.send(producer.commit(), 3)).isEmpty();
            assertThat(current.call(producer.abort(), 3, EndTxnResponseData.class)
                            .errorCode())
                    .isZero();
        }
    }

    @Test
    void offsetsMayComeOnAnotherConnectionAsFromLibrdkafka() {
        int port = cluster.config(0).kafka().port();
        try (RawClient transactions = new RawClient(port);
                RawClient offsets = new RawClient(port);
                var plain = cluster.kafka().producer(Map.of())) {
            plain.partitionsFor("two");
            var granted = transactions.call(
                    Requests.initProducerId("two").setTransactionTimeoutMs(300_000),
                    4,
                    InitProducerIdResponseData.class);
            RawProducer producer = new RawProducer("two", granted.producerId(), granted.producerEpoch());
            transactions.send(producer.addGroup("two"), 3);
            assertThat(offsets.send(producer.sendOffset("two", "two", 1), 3)).isPresent();

            assertThat(transactions
                            .call(producer.commit(), 3, EndTxnResponseData.class)
                            .errorCode())
                    .isZero();
        }
    }

    @Test
    void fetchesOfOneBytePassAbortedData() throws Exception {
        try (var producer = cluster.kafka().producer(Map.of("transactional.id", "bulk"))) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < 200; i++) {
                producer.send(new ProducerRecord<>("bulk", 0, "k", "x".repeat(500_000)))
                        .get();
            }
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("bulk", 0, "k", "last")).get();
            producer.commitTransaction();
        }

        assertThat(read("bulk", "last", 1)).containsExactly("last");
    }

    @Test
    void aTransactionEndsAlthoughOneOfItsTopicsWasDeletedAndAnotherHasGrown() throws Exception {
        try (Admin admin = cluster.kafka().admin(Map.of());
                var producer = cluster.kafka()
                        .producer(Map.of("transactional.id", "changing", "transaction.timeout.ms", 300_000))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("deleted", 0, "k", "gone")).get();
            producer.send(new ProducerRecord<>("grown", 0, "k", "before")).get();
            admin.deleteTopics(List.of("deleted")).all().get();
            admin.createPartitions(Map.of("grown", NewPartitions.increaseTo(8)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>("grown", 0, "k", "after")).get();
            producer.commitTransaction();
        }

        assertThat(read("grown", "after", 1 << 20)).containsExactly("before", "after");
    }

    @Test
    @Tag("long")
    void theOffsetsOfAProducerThatNeverReturnsBlockItsGroupOnlyUntilTheTimeout() throws Exception {
        TopicPartition input = new TopicPartition("orphaned", 0);
        var producer =
                cluster.kafka().producer(Map.of("transactional.id", "used-once", "transaction.timeout.ms", 10_000));
        try (var consumer = cluster.kafka().consumer(Map.of("group.id", "orphaned", "enable.auto.commit", false))) {
            producer.partitionsFor(input.topic());
            consumer.commitSync(Map.of(input, new OffsetAndMetadata(3)));
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(7)), consumer.groupMetadata());
            producer.close(Duration.ZERO);

            assertThat(consumer.committed(Set.of(input), Await.LIMIT).get(input).offset())
                    .isEqualTo(3);
        }
    }

    @Test
    @Tag("long")
    void kafkaStreamsCountsExactlyOnceAcrossARestartOfTheServer(@TempDir Path state) throws Exception {
        StreamsBuilder topology = new StreamsBuilder();
        topology.stream("clicks", Consumed.with(Serdes.String(), Serdes.String()))
                .groupByKey()
                .count()
                .toStream()
                .mapValues(count -> count.toString())
                .to("totals");
        StreamsConfig settings = new StreamsConfig(Map.of(
                "application.id",
                "counter",
                "bootstrap.servers",
                cluster.bootstrap(),
                "processing.guarantee",
                "exactly_once_v2",
                "statestore.cache.max.bytes",
                0,
                "state.dir",
                state.toString(),
                "default.value.serde",
                Serdes.StringSerde.class,
                "dsl.store.suppliers.class",
                "org.apache.kafka.streams.state.BuiltInDslStoreSuppliers$InMemoryDslStoreSuppliers"));
        try (var producer = cluster.kafka().producer(Map.of());
                KafkaStreams streams = new KafkaStreams(topology.build(), settings)) {
            for (int i = 0; i < 200; i++) {
                producer.send(new ProducerRecord<>("clicks", "k", "v")).get();
                if (i == 0) {
                    streams.start();
                    read("totals", "1", 1 << 20);
                } else if (i == 100) {
                    cluster.stop(0);
                    cluster.restart(0);
                }
            }

            assertThat(read("totals", "200", 1 << 20))
                    .isEqualTo(IntStream.rangeClosed(1, 200)
                            .mapToObj(Integer::toString)
                            .toList());
        }
    }

    /** Reads the committed values of partition 0 until the given one has arrived. */
    private static List<String> read(String topic, String last, int maxBytes) {
        List<String> values = new ArrayList<>();
        try (var consumer = cluster.kafka()
                .consumer(Map.of(
                        "isolation.level",
                        "read_committed",
                        "fetch.max.bytes",
                        maxBytes,
                        "max.partition.fetch.bytes",
                        maxBytes))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            Await.until(last + " arrives", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.contains(last);
            });
        }
        return values;
    }
}
