package io.millrace.cli;

import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Reads and writes the first partition of the topics of a release. A record is shown as {@code OFFSET KEY=VALUE}. */
record ReleasedTopics(Release release, String address) {

    List<String> committed(String topic) {
        return read(topic, "read_committed");
    }

    List<String> uncommitted(String topic) {
        return read(topic, "read_uncommitted");
    }

    /** Writes a record, and returns its offset. */
    long write(String topic, String key, String value) throws ExecutionException, InterruptedException {
        try (KafkaProducer<String, String> producer = producer(Map.of())) {
            return send(producer, topic, key, value);
        }
    }

    /** Writes a record in a transaction, and returns its offset. */
    long transact(String id, String topic, String key, String value) throws ExecutionException, InterruptedException {
        try (KafkaProducer<String, String> producer = producer(Map.of("transactional.id", id))) {
            producer.initTransactions();
            producer.beginTransaction();
            long offset = send(producer, topic, key, value);
            producer.commitTransaction();
            return offset;
        }
    }

    /** Returns the committed offset of a group. Unlike a consumer, this does not wait for open transactions. */
    long groupOffset(String group, String topic) throws ExecutionException, InterruptedException {
        try (Admin admin = Admin.create(configs(Map.of()))) {
            return admin.listConsumerGroupOffsets(group)
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .get(new TopicPartition(topic, 0))
                    .offset();
        }
    }

    private long send(KafkaProducer<String, String> producer, String topic, String key, String value)
            throws ExecutionException, InterruptedException {
        // The real time is in the future of the server's clock.
        long timestamp = release.soonAfter().toEpochMilli();
        return producer.send(new ProducerRecord<>(topic, 0, timestamp, key, value))
                .get()
                .offset();
    }

    private List<String> read(String topic, String isolation) {
        TopicPartition partition = new TopicPartition(topic, 0);
        List<String> records = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                configs(Map.of("isolation.level", isolation, "auto.offset.reset", "none", "fetch.max.wait.ms", "10")),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            Await.until(
                    topic + " is read up to offset " + end,
                    () -> {
                        consumer.poll(Duration.ofMillis(20))
                                .forEach(record ->
                                        records.add(record.offset() + " " + record.key() + "=" + record.value()));
                        return consumer.position(partition) >= end;
                    },
                    records::toString);
        }
        return records;
    }

    private KafkaProducer<String, String> producer(Map<String, String> more) {
        return new KafkaProducer<>(configs(more), new StringSerializer(), new StringSerializer());
    }

    private Map<String, Object> configs(Map<String, String> more) {
        Map<String, Object> configs = new HashMap<>(more);
        configs.put("bootstrap.servers", address);
        return configs;
    }
}
