package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.accounting.Restore;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes each key of a compacted topic once, and later deletes every other one. The ledger cannot check this, because it allows
 * a reader to see a superseded value, but a value must not outlast its tombstone. For one thread at a time.
 */
final class Deletions {
    private static final TopicPartition PARTITION = new TopicPartition(Streams.SESSIONS, 0);
    private static final Duration PAUSE = Duration.ofSeconds(3);
    private static final int LIFETIME_IN_KEYS = 10;

    private final Cluster cluster;
    private final Journal journal;

    // These hold the times of acknowledgments, by key.
    private final Map<Integer, Long> kept = new HashMap<>();
    private final Map<Integer, Long> deleted = new HashMap<>();
    private int next;

    Deletions(Cluster cluster, Journal journal) {
        this.cluster = cluster;
        this.journal = journal;
    }

    /** Writes until the loops are stopped. */
    void write(Loops loops) {
        Producer<Integer, String> producer = loops.own(
                new KafkaProducer<>(cluster.kafkaSettings(), new IntegerSerializer(), new StringSerializer()));
        loops.repeat(Streams.SESSIONS, PAUSE, () -> writeNext(producer));
    }

    private void writeNext(Producer<Integer, String> producer) {
        int key = next++;
        try {
            producer.send(new ProducerRecord<>(Streams.SESSIONS, key, Draft.MARKER))
                    .get();
            if (key % 2 == 0) {
                kept.put(key, journal.now());
            } else if (key > LIFETIME_IN_KEYS) {
                producer.send(new ProducerRecord<>(Streams.SESSIONS, key - LIFETIME_IN_KEYS, null))
                        .get();
                deleted.put(key - LIFETIME_IN_KEYS, journal.now());
            }
        } catch (ExecutionException e) {
            journal.note(Streams.SESSIONS + ": " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Rebuilds the table from the topic, and compares it with the writes that the current cluster must have. */
    void check(Waits waits) {
        Set<Integer> table = new HashSet<>();
        Set<Integer> tombstones = new HashSet<>();
        try (KafkaConsumer<Integer, String> consumer =
                new KafkaConsumer<>(cluster.kafkaSettings(), new IntegerDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seekToBeginning(List.of(PARTITION));
            long end = consumer.endOffsets(List.of(PARTITION)).get(PARTITION);
            waits.until(Streams.SESSIONS + " has been read", () -> {
                for (ConsumerRecord<Integer, String> record : consumer.poll(PAUSE)) {
                    if (record.value() == null) {
                        table.remove(record.key());
                        tombstones.add(record.key());
                    } else {
                        table.add(record.key());
                    }
                }
                return consumer.position(PARTITION) >= end;
            });
        }
        assertThat(due(kept))
                .as("lost keys")
                .isNotEmpty()
                .filteredOn(key -> !table.contains(key))
                .isEmpty();
        assertThat(due(deleted))
                .as("deleted keys that are back")
                .filteredOn(table::contains)
                .isEmpty();
        journal.note("%d keys were kept and %d deleted, and %d tombstones remain."
                .formatted(due(kept).size(), due(deleted).size(), tombstones.size()));
    }

    private List<Integer> due(Map<Integer, Long> acknowledged) {
        Optional<Restore> restore = journal.ledger().restore();
        return acknowledged.entrySet().stream()
                .filter(write -> restore.isEmpty()
                        || write.getValue() < restore.get().backupBegan()
                        || write.getValue() > restore.get().time())
                .map(Map.Entry::getKey)
                .toList();
    }
}
