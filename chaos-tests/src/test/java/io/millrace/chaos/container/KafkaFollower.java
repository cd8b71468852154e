package io.millrace.chaos.container;

import io.millrace.chaos.history.Item;
import io.millrace.chaos.history.Op;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** A Kafka consumer that reads all partitions without a group. It never resets its position. One thread. */
final class KafkaFollower extends StreamFollower {
    private static final String PROCESS = "kafka-reader";
    private static final long PAUSE_MILLIS = 100;

    private final KafkaTopic topic;
    private final Recorder recorder;

    KafkaFollower(KafkaTopic topic, Recorder recorder) {
        super(PROCESS, ConcurrentHashMap.newKeySet());
        this.topic = topic;
        this.recorder = recorder;
    }

    @Override
    void run() {
        try (KafkaConsumer<String, byte[]> consumer = topic.consumer(Map.of("auto.offset.reset", "none"))) {
            consumer.assign(topic.partitions());
            consumer.seekToBeginning(topic.partitions());
            while (threads().goOnAfter(PAUSE_MILLIS)) {
                long from = recorder.now();
                ConsumerRecords<String, byte[]> records = consumer.poll(Duration.ofMillis(200));
                for (TopicPartition partition : records.partitions()) {
                    List<Item> items = topic.items(records.records(partition));
                    recorder.read(PROCESS, from, topic.shard(partition.partition()), items);
                    saw(items);
                }
            }
        } catch (KafkaException e) {
            // An application would crash or reset its position here, so no fault may cause it.
            recorder.failedRead(Op.FINAL + PROCESS, recorder.now(), "", e.toString());
        }
    }
}
