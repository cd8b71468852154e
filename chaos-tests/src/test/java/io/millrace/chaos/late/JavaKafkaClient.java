package io.millrace.chaos.late;

import io.millrace.chaos.answers.Sent;
import io.millrace.chaos.answers.Told;
import io.millrace.testkit.cluster.KafkaClients;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/** Kafka's Java client. It does not say whether an earlier attempt of a failed record was stored. */
final class JavaKafkaClient implements Client.Transactional {

    private final KafkaProducer<String, String> producer;

    JavaKafkaClient(Map<String, Object> shared) {
        Map<String, Object> settings = new HashMap<>(shared);
        // Small batches keep several requests in flight.
        settings.putAll(Map.of("batch.size", 128, "max.block.ms", 15_000, "enable.metrics.push", false));
        producer = new KafkaClients((String) shared.get("bootstrap.servers")).producer(settings);
    }

    @Override
    public CompletableFuture<Told> send(Sent record) {
        CompletableFuture<Told> told = new CompletableFuture<>();
        var message =
                new ProducerRecord<>(record.stream(), record.partition(), record.key(), String.valueOf(record.id()));
        if (!succeeds(() -> producer.send(
                message, (stored, failure) -> told.complete(failure == null ? Told.ACKNOWLEDGED : Told.IN_DOUBT)))) {
            told.complete(Told.IN_DOUBT);
        }
        return told;
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public boolean init() {
        return succeeds(producer::initTransactions);
    }

    @Override
    public boolean begin() {
        return succeeds(producer::beginTransaction);
    }

    @Override
    public boolean commit() {
        return succeeds(producer::commitTransaction);
    }

    @Override
    public boolean abort() {
        return succeeds(producer::abortTransaction);
    }

    private static boolean succeeds(Runnable call) {
        try {
            call.run();
            return true;
        } catch (KafkaException | IllegalStateException e) {
            return false;
        }
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
