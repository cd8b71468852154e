package io.millrace.chaos.container;

import io.millrace.chaos.history.Outcome;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.kinesis.KinesisClient;

/**
 * An idempotent Kafka producer writes a stream that a Kafka consumer, two Kafka groups and a Kinesis client read. Offsets
 * are recorded as sequence numbers, so the checkers also compare the two protocols with each other.
 */
class KafkaWorkload extends StreamWorkload {
    private static final int THREADS = 2;
    private static final long PAUSE_MILLIS = 10;
    private static final Duration DELIVERY = Duration.ofSeconds(60);

    private final List<KinesisClient> kinesis;
    private final Map<String, Object> settings;
    private final KafkaProducer<String, byte[]> producer;
    private KafkaTopic topic;

    KafkaWorkload(HistoryCluster cluster, Recorder recorder) {
        this("kafka", cluster, recorder, PAUSE_MILLIS);
    }

    KafkaWorkload(String label, HistoryCluster cluster, Recorder recorder, long pauseMillis) {
        super(label, cluster, recorder, THREADS, pauseMillis);
        kinesis = cluster.nodes().stream()
                .map(node -> KinesisWorkload.client(node.kinesisUrl()))
                .toList();
        settings = KafkaTopic.settings(cluster);
        topic = new KafkaTopic(stream(), List.of(), settings);
        Map<String, Object> producing = new HashMap<>(settings);
        producing.putAll(Map.of("delivery.timeout.ms", (int) DELIVERY.toMillis(), "compression.type", "gzip"));
        producer = new KafkaProducer<>(producing, new StringSerializer(), new ByteArraySerializer());
    }

    @Override
    void prepared() {
        topic = new KafkaTopic(stream(), client().admin().listShards(stream()), settings);
    }

    final KafkaTopic topic() {
        return topic;
    }

    @Override
    void put(Writers.Attempt attempt) {
        put(attempt, null);
    }

    /** Kafka's client does not say whether an earlier attempt of a failed send was stored. */
    final void put(Writers.Attempt attempt, @Nullable Integer partition) {
        try {
            var unused = producer.send(
                    new ProducerRecord<>(stream(), partition, attempt.key(), attempt.payload()), (stored, failure) -> {
                        if (failure == null) {
                            attempt.stored(
                                    topic.shard(stored.partition()),
                                    topic.sequence(stored.partition(), stored.offset()));
                        } else {
                            attempt.failed(Outcome.INFO, failure.toString());
                        }
                    });
        } catch (KafkaException e) {
            attempt.failed(Outcome.INFO, e.toString());
        }
    }

    @Override
    List<StreamFollower> followers() {
        return List.of(
                new KafkaFollower(topic, recorder()),
                new KafkaGroup(topic, "classic", recorder()),
                new KafkaGroup(topic, "consumer", recorder()),
                new KinesisFollower("kinesis-poller", kinesis, stream(), shards(), recorder()));
    }

    /** Groups take seconds to form, and an earlier fault would find no records or offsets to lose. */
    @Override
    public void awaitWarmUp() {
        awaitProgress();
    }

    /** The producer must continue after a fault. Whether the readers miss records is for the checkers to say. */
    @Override
    public void awaitRecovery() {
        awaitWrites();
    }

    @Override
    public void stopWriting() {
        super.stopWriting();
        producer.close(DELIVERY.plusSeconds(5));
    }

    @Override
    public void close() {
        super.close();
        producer.close(Duration.ZERO);
        kinesis.forEach(KinesisClient::close);
    }
}
