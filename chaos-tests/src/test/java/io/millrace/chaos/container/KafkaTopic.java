package io.millrace.chaos.container;

import io.millrace.chaos.history.Item;
import io.millrace.client.ShardDescription;
import io.millrace.common.record.SequenceNumber;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A stream that was never resharded, so that each partition is the shard with its number.
 *
 * @param settings what every Kafka client of the cluster needs
 */
record KafkaTopic(String name, List<ShardDescription> shards, Map<String, Object> settings) {

    /** Returns settings with timeouts that are short enough for clients to move on during a fault. */
    static Map<String, Object> settings(HistoryCluster cluster) {
        return Map.of(
                "bootstrap.servers",
                        cluster.nodes().stream()
                                .map(HistoryCluster.Node::kafkaAddress)
                                .toList(),
                "request.timeout.ms", 6000,
                "socket.connection.setup.timeout.ms", 2000,
                "socket.connection.setup.timeout.max.ms", 4000);
    }

    KafkaConsumer<String, byte[]> consumer(Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(Map.of(
                "enable.auto.commit", false, "isolation.level", "read_committed", "default.api.timeout.ms", 8000));
        all.putAll(more);
        return new KafkaConsumer<>(all, new StringDeserializer(), new ByteArrayDeserializer());
    }

    List<TopicPartition> partitions() {
        return IntStream.range(0, shards.size())
                .mapToObj(number -> new TopicPartition(name, number))
                .toList();
    }

    String shard(int partition) {
        return shards.get(partition).shardId();
    }

    String sequence(int partition, long offset) {
        SequenceNumber first = SequenceNumber.parse(shards.get(partition).startingSequenceNumber());
        return new SequenceNumber(first.epochSeconds(), partition, offset).toString();
    }

    List<Item> items(List<ConsumerRecord<String, byte[]>> records) {
        return records.stream()
                .map(record -> new Item(
                        sequence(record.partition(), record.offset()), record.key(), Payloads.value(record.value())))
                .toList();
    }
}
