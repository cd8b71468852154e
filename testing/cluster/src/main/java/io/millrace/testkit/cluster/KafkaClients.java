package io.millrace.testkit.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates Kafka clients that give up quickly. The caller closes them. */
public final class KafkaClients {
    private final String bootstrap;

    public KafkaClients(String bootstrap) {
        this.bootstrap = bootstrap;
    }

    public Admin admin(Map<String, ?> settings) {
        return Admin.create(with(Map.of("default.api.timeout.ms", 30_000), settings));
    }

    public KafkaProducer<String, String> producer(Map<String, ?> settings) {
        return new KafkaProducer<>(
                with(Map.of("max.block.ms", 30_000, "delivery.timeout.ms", 40_000), settings),
                new StringSerializer(),
                new StringSerializer());
    }

    /** Returns a consumer that starts at the earliest offset, unless the settings say otherwise. */
    public KafkaConsumer<String, String> consumer(Map<String, ?> settings) {
        return new KafkaConsumer<>(
                with(Map.of("auto.offset.reset", "earliest", "default.api.timeout.ms", 30_000), settings),
                new StringDeserializer(),
                new StringDeserializer());
    }

    /** Returns a member of a share group that has subscribed to some topics. */
    public KafkaShareConsumer<String, String> shareConsumer(
            String group, List<String> topics, Map<String, ?> settings) {
        KafkaShareConsumer<String, String> consumer = new KafkaShareConsumer<>(
                with(Map.of("group.id", group, "default.api.timeout.ms", 30_000), settings),
                new StringDeserializer(),
                new StringDeserializer());
        consumer.subscribe(topics);
        return consumer;
    }

    private Map<String, Object> with(Map<String, ?> defaults, Map<String, ?> settings) {
        Map<String, Object> all = new HashMap<>(defaults);
        all.put("bootstrap.servers", bootstrap);
        all.putAll(settings);
        return all;
    }
}
