package io.millrace.kinesislibs;

import com.amazonaws.services.schemaregistry.deserializers.GlueSchemaRegistryKafkaDeserializer;
import com.amazonaws.services.schemaregistry.serializers.GlueSchemaRegistryKafkaSerializer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Writes one order in each format with Glue's Kafka serializer, and prints them as its deserializer returns them: {@code topic
 * bootstrap=HOST:PORT glue=URL access-key secret-key}. The schemas are {@code kafka-FORMAT} in the registry {@code shop}.
 */
public final class GlueKafkaApplication {

    private GlueKafkaApplication() {}

    /** Ends when it has read the orders. */
    public static void main(String[] args) throws Exception {
        Options options = new Options(args);
        Map<String, Object> kafka = Map.of("bootstrap.servers", options.text("bootstrap"));
        TopicPartition partition = new TopicPartition(options.text("topic"), 0);
        for (GlueFormat format : GlueFormat.values()) {
            var serializer = new GlueSchemaRegistryKafkaSerializer(Credentials.of(options), glue(options, format));
            try (var producer = new KafkaProducer<byte[], Object>(kafka, new ByteArraySerializer(), serializer)) {
                producer.send(new ProducerRecord<>(partition.topic(), 0, null, format.order(1)))
                        .get();
            }
        }
        var deserializer =
                new GlueSchemaRegistryKafkaDeserializer(Credentials.of(options), glue(options, GlueFormat.AVRO));
        try (var consumer = new KafkaConsumer<byte[], Object>(kafka, new ByteArrayDeserializer(), deserializer)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            while (consumer.position(partition) < GlueFormat.values().length) {
                for (ConsumerRecord<byte[], Object> record : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println("order " + GlueFormat.text(record.value()));
                }
            }
        }
    }

    private static Map<String, Object> glue(Options options, GlueFormat format) {
        return Map.of(
                "endpoint",
                options.text("glue"),
                "region",
                "us-east-1",
                "registry.name",
                "shop",
                "schemaName",
                "kafka-" + format.name().toLowerCase(Locale.ROOT),
                "schemaAutoRegistrationEnabled",
                true,
                "dataFormat",
                format.name(),
                "avroRecordType",
                "GENERIC_RECORD",
                "protobufMessageType",
                "DYNAMIC_MESSAGE");
    }
}
