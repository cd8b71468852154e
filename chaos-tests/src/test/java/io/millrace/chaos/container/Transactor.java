package io.millrace.chaos.container;

import com.google.common.util.concurrent.Futures;
import io.millrace.chaos.history.Item;
import io.millrace.chaos.history.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs transactions that consume one partition and write to all of them. It aborts some, and abandons others as a crashed
 * application does. One thread.
 */
final class Transactor {

    private static final long PAUSE_MILLIS = 100;

    private final KafkaTopic topic;
    private final TopicPartition input;
    private final String id;
    private final Writers writers;
    private final Recorder recorder;
    private final SplittableRandom random;
    private int number;

    Transactor(KafkaTopic topic, TopicPartition input, Writers writers, Recorder recorder, long seed) {
        this.topic = topic;
        this.input = input;
        this.writers = writers;
        this.recorder = recorder;
        id = "transactor-" + input.partition();
        random = new SplittableRandom(seed * 31 + input.partition());
    }

    /** Starts again with new clients, at the committed offset, whenever a transaction's outcome is unknown. */
    void run(ClientThreads threads) {
        Map<String, Object> settings = new HashMap<>(topic.settings());
        settings.putAll(Map.of("transactional.id", id, "transaction.timeout.ms", 15_000, "max.block.ms", 15_000));
        while (threads.goOnAfter(PAUSE_MILLIS)) {
            var producer = new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
            try (var consumer = topic.consumer(Map.of("group.id", id, "auto.offset.reset", "earliest"))) {
                producer.initTransactions();
                consumer.assign(List.of(input));
                Outcome last = Outcome.OK;
                while (last != Outcome.INFO && threads.goOnAfter(PAUSE_MILLIS * Writers.SLOWDOWN)) {
                    last = transact(producer, consumer);
                }
            } catch (KafkaException e) {
                System.out.println(id + " starts again after " + e);
            } finally {
                producer.close(Duration.ZERO);
            }
        }
    }

    /** Returns {@link Outcome#INFO} if the clients cannot be used any longer. */
    private Outcome transact(KafkaProducer<String, byte[]> producer, KafkaConsumer<String, byte[]> consumer) {
        String name = id + "#" + ++number;
        long from = recorder.now();
        long position = consumer.position(input);
        recorder.consumed(
                id,
                name,
                topic.shard(input.partition()),
                topic.items(consumer.poll(Duration.ofMillis(20)).records(input)));
        List<Item> written = new ArrayList<>();
        Map<Writers.Attempt, Future<RecordMetadata>> sends = new LinkedHashMap<>();
        Outcome outcome = Outcome.FAIL;
        String note = "";
        try {
            producer.beginTransaction();
            for (TopicPartition partition : topic.partitions()) {
                String key = id + "-" + partition.partition();
                written.add(new Item("", key, key + ":" + number));
                Writers.Attempt attempt = writers.attempt(id, key, key + ":" + number);
                sends.put(
                        attempt,
                        producer.send(
                                new ProducerRecord<>(topic.name(), partition.partition(), key, attempt.payload())));
            }
            producer.sendOffsetsToTransaction(
                    Map.of(input, new OffsetAndMetadata(consumer.position(input))), consumer.groupMetadata());
            int choice = random.nextInt(20);
            if (choice == 0) {
                note = "abandoned";
            } else if (choice < 5) {
                producer.abortTransaction();
                consumer.seek(input, position);
            } else {
                outcome = Outcome.INFO;
                producer.commitTransaction();
                outcome = Outcome.OK;
            }
        } catch (KafkaException | IllegalStateException e) {
            note = e.toString();
            if (e instanceof TransactionAbortableException || e instanceof InvalidTxnStateException) {
                outcome = Outcome.FAIL;
            }
        }
        recorder.transaction(id, outcome, from, name, written, note);
        for (var send : sends.entrySet()) {
            if (outcome == Outcome.OK) {
                RecordMetadata stored = Futures.getUnchecked(send.getValue());
                send.getKey()
                        .stored(topic.shard(stored.partition()), topic.sequence(stored.partition(), stored.offset()));
            } else {
                send.getKey().failed(outcome, note);
            }
        }
        return note.isEmpty() ? outcome : Outcome.INFO;
    }
}
