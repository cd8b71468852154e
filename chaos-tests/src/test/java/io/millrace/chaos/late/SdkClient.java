package io.millrace.chaos.late;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.chaos.answers.Sent;
import io.millrace.chaos.answers.Told;
import io.millrace.chaos.container.Outcomes;
import io.millrace.chaos.history.Outcome;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The idempotent producers of the Millrace SDK, one for each stream. */
final class SdkClient implements Client {

    private static final ProducerOptions OPTIONS = ProducerOptions.builder()
            .timeouts(Duration.ofSeconds(8), Duration.ofSeconds(2))
            .build();

    private final MillraceClient client;
    private final Map<String, Producer> producers = new HashMap<>();

    /** @param client is closed with this */
    SdkClient(MillraceClient client) {
        this.client = client;
    }

    @Override
    public CompletableFuture<Told> send(Sent record) {
        Producer producer;
        try {
            producer = producers.computeIfAbsent(record.stream(), stream -> client.producer(stream, OPTIONS));
        } catch (MillraceException noShardMap) {
            // The stream is absent just now, or the relay has broken the connection.
            return CompletableFuture.completedFuture(Told.REJECTED);
        }
        return producer.send(record.key(), String.valueOf(record.id()).getBytes(UTF_8))
                .handle((stored, failure) -> failure == null
                        ? Told.ACKNOWLEDGED
                        : Outcomes.ofPut(failure) == Outcome.FAIL ? Told.REJECTED : Told.IN_DOUBT);
    }

    @Override
    public void flush() {
        producers.values().forEach(Producer::flush);
    }

    @Override
    public void close() {
        producers.values().forEach(producer -> producer.close(Duration.ZERO));
        client.close();
    }
}
