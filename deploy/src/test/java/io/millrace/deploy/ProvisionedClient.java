package io.millrace.deploy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A Kafka application in a pod of {@code .ci/kubelet}, which has nothing but a user and a topic that the chart has created. */
final class ProvisionedClient {

    private ProvisionedClient() {}

    /** Takes the bootstrap address, the CA certificate, the user and the topic. The variable PASSWORD has the password. */
    public static void main(String[] args) throws ExecutionException, InterruptedException {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                args[0],
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                args[1],
                "sasl.mechanism",
                "SCRAM-SHA-512",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username='%s' password='%s';"
                        .formatted(args[2], System.getenv("PASSWORD")));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            var stored =
                    producer.send(new ProducerRecord<>(args[3], "{\"id\": 7}")).get();
            TopicPartition partition = new TopicPartition(args[3], stored.partition());
            consumer.assign(List.of(partition));
            consumer.seek(partition, stored.offset());
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMinutes(1))) {
                System.out.println("client: read " + record.value());
            }
        }
    }
}
