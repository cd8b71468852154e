package io.millrace.chaos.late;

import io.millrace.chaos.answers.Reading;
import io.millrace.chaos.late.Streams.Incarnation;
import io.millrace.client.MillraceClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.KafkaClients;
import io.millrace.testkit.cluster.TestStreams;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Reads the committed records of streams that nobody writes any longer. */
final class Readers {

    private static final Duration LIMIT = Duration.ofMinutes(3);

    private Readers() {}

    /** Reads topics with Kafka's client, and so waits until all their transactions have ended. */
    static List<Reading> withKafka(KafkaClients kafka, List<Incarnation> topics) {
        List<TopicPartition> partitions = topics.stream()
                .flatMap(topic -> IntStream.range(0, Streams.PARTITIONS)
                        .mapToObj(number -> new TopicPartition(topic.readableAs(), number)))
                .toList();
        Map<String, List<Integer>> ids = new HashMap<>();
        topics.forEach(topic -> ids.put(topic.readableAs(), new ArrayList<>()));
        try (KafkaConsumer<String, String> all = kafka.consumer(Map.of("isolation.level", "read_uncommitted"));
                KafkaConsumer<String, String> committed = kafka.consumer(Map.of("isolation.level", "read_committed"))) {
            Map<TopicPartition, Long> unread = new HashMap<>(all.endOffsets(partitions));
            committed.assign(partitions);
            Await.until(
                    "Kafka's client has read all topics",
                    LIMIT,
                    () -> {
                        committed
                                .poll(Duration.ofMillis(100))
                                .forEach(record -> ids.get(record.topic()).add(Integer.valueOf(record.value())));
                        unread.entrySet().removeIf(end -> committed.position(end.getKey()) >= end.getValue());
                        return unread.isEmpty();
                    },
                    () -> "but not up to " + unread);
        }
        return topics.stream()
                .map(topic -> new Reading(topic.name(), topic.replaced(), ids.get(topic.readableAs())))
                .toList();
    }

    static List<Reading> withSdk(MillraceClient client, List<Incarnation> streams) {
        return streams.stream()
                .map(stream -> new Reading(
                        stream.name(),
                        stream.replaced(),
                        new TestStreams(client)
                                .texts(stream.readableAs()).stream()
                                        .map(Integer::valueOf)
                                        .toList()))
                .toList();
    }
}
