package io.millrace.chaos.whole;

import io.millrace.chaos.history.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes each batch to all partitions of both topics. It aborts some transactions, and abandons others as a crash does. */
final class KafkaWriter implements BatchWriter {
    private static final int RECORDS_PER_KEY = 6;
    private static final int BATCHES_PER_BALANCE = 10;
    private static final Duration OPEN_TIME = Duration.ofMillis(700);

    private final String name;
    private final int keysPerPartition;
    private final Map<String, Object> settings;
    private final Journal journal;
    private final SplittableRandom random;
    private Optional<KafkaProducer<String, String>> current = Optional.empty();
    private int batches;

    KafkaWriter(String name, Volume volume, Cluster cluster, Journal journal, SplittableRandom random) {
        this.name = name;
        keysPerPartition = volume.keysPerPartition;
        this.journal = journal;
        this.random = random;
        settings = cluster.kafkaSettings();
        settings.putAll(Map.of("transactional.id", name, "transaction.timeout.ms", 30_000, "max.block.ms", 20_000));
    }

    @Override
    public boolean write() {
        List<Draft> drafts = new ArrayList<>();
        Outcome outcome = Outcome.FAIL;
        int choice = random.nextInt(25);
        try {
            KafkaProducer<String, String> producer = begin();
            send(producer, drafts);
            // An open transaction must last long enough to meet splits, moves and backups.
            Thread.sleep(OPEN_TIME.toMillis());
            if (choice == 0) {
                close();
            } else if (choice < 5) {
                producer.abortTransaction();
            } else {
                outcome = Outcome.INFO;
                producer.commitTransaction();
                outcome = Outcome.OK;
            }
        } catch (KafkaException | IllegalStateException | ExecutionException e) {
            journal.note(name + " starts again after " + e);
            close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        for (Draft draft : drafts) {
            journal.wrote(draft, drafts.get(0).id(), outcome, "");
        }
        return outcome == Outcome.OK;
    }

    private KafkaProducer<String, String> begin() {
        if (current.isEmpty()) {
            settings.put(
                    "compression.type", List.of("none", "gzip", "lz4", "zstd").get(random.nextInt(4)));
            current = Optional.of(new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer()));
            current.orElseThrow().initTransactions();
        }
        current.orElseThrow().beginTransaction();
        return current.orElseThrow();
    }

    private void send(KafkaProducer<String, String> producer, List<Draft> drafts)
            throws ExecutionException, InterruptedException {
        List<Future<?>> sends = new ArrayList<>();
        batches++;
        for (String topic : Streams.TOPICS) {
            // Keys of the compacted topic fall out of use, so that no later write hides the loss of a latest value.
            int generation = topic.equals(Streams.BALANCES) ? batches / BATCHES_PER_BALANCE : 0;
            int partitions = producer.partitionsFor(topic).size();
            int keys = partitions * keysPerPartition;
            for (int i = 0; i < keys * RECORDS_PER_KEY; i++) {
                int partition = i % partitions;
                Draft draft =
                        journal.draft(topic, name + "-" + partition + "-" + (i % keys) / partitions + "-" + generation);
                drafts.add(draft);
                sends.add(producer.send(new ProducerRecord<>(topic, partition, draft.key(), draft.json())));
            }
        }
        for (Future<?> send : sends) {
            send.get();
        }
    }

    @Override
    public void close() {
        current.ifPresent(producer -> producer.close(Duration.ZERO));
        current = Optional.empty();
    }
}
