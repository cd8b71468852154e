package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Makes seeded changes to the topics and groups of a real Kafka, and compares a copy with them through Kafka's clients alone. */
final class KafkaChanges {
    private final String prefix;
    private final SplittableRandom random;
    private final Admin admin;
    private final KafkaProducer<String, String> producer;
    private final Map<String, Integer> topics = new TreeMap<>();
    private final List<String> deleted = new ArrayList<>();

    KafkaChanges(String prefix, int seed, Admin admin, KafkaProducer<String, String> producer) {
        this.prefix = prefix;
        this.admin = admin;
        this.producer = producer;
        random = new SplittableRandom(seed);
    }

    List<String> deleted() {
        return deleted;
    }

    /** Makes each kind of change once, in a random order and with records in between. */
    void round() throws Exception {
        while (topics.size() < 3) {
            create();
        }
        List<Integer> kinds = new ArrayList<>(List.of(0, 1, 2, 3, 4, 5, 6));
        while (!kinds.isEmpty()) {
            topics.keySet().forEach(this::write);
            String topic = List.copyOf(topics.keySet()).get(random.nextInt(topics.size()));
            TopicPartition partition = new TopicPartition(topic, random.nextInt(topics.get(topic)));
            long offset = random.nextLong(offset(admin, partition, OffsetSpec.latest()) + 1);
            switch (kinds.remove(random.nextInt(kinds.size()))) {
                case 0 -> create();
                case 1 ->
                    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)))
                            .all()
                            .get();
                case 2 ->
                    configure(admin, topic, "retention.ms", Long.toString(random.nextLong(3_600_000, 900_000_000)));
                case 3 -> {
                    admin.createPartitions(
                                    Map.of(topic, NewPartitions.increaseTo(topics.merge(topic, 1, Integer::sum))))
                            .all()
                            .get();
                    awaitPartitions(topic);
                }
                case 4 -> {
                    admin.deleteTopics(List.of(topic)).all().get();
                    topics.remove(topic);
                    deleted.add(topic);
                }
                case 5 -> configure(admin, topic, "cleanup.policy", "compact,delete");
                default -> reset();
            }
        }
    }

    private void reset() throws Exception {
        for (String topic : topics.keySet()) {
            TopicPartition partition = new TopicPartition(topic, 0);
            admin.alterConsumerGroupOffsets(
                            prefix,
                            Map.of(
                                    partition,
                                    new OffsetAndMetadata(
                                            random.nextLong(offset(admin, partition, OffsetSpec.latest()) + 1),
                                            "m" + random.nextInt(9))))
                    .all()
                    .get();
        }
    }

    private void create() throws Exception {
        String name = prefix + (topics.size() + deleted.size());
        topics.put(name, 1 + random.nextInt(2));
        admin.createTopics(List.of(new NewTopic(name, topics.get(name), (short) 1)
                        .configs(Map.of(
                                "segment.ms",
                                "500",
                                "min.cleanable.dirty.ratio",
                                "0.01",
                                "retention.bytes",
                                "10000000"))))
                .all()
                .get();
        awaitPartitions(name);
    }

    private void awaitPartitions(String topic) throws Exception {
        producer.send(new ProducerRecord<>(topic, topics.get(topic) - 1, "first", "record"))
                .get();
    }

    private void write(String topic) {
        for (int i = random.nextInt(200); i > 0; i--) {
            producer.send(new ProducerRecord<>(
                    topic,
                    random.nextInt(topics.get(topic)),
                    "k" + random.nextInt(300),
                    random.nextInt(9) == 0 ? null : "v" + random.nextInt()));
        }
        producer.flush();
    }

    void assertCopied(String source, String destination, Admin copy) throws Exception {
        for (String topic : topics.keySet()) {
            for (int number = 0; number < topics.get(topic); number++) {
                TopicPartition partition = new TopicPartition(topic, number);
                for (OffsetSpec spec : List.of(OffsetSpec.earliest(), OffsetSpec.latest())) {
                    assertThat(offset(copy, partition, spec))
                            .as("%s of %s", spec, partition)
                            .isEqualTo(offset(admin, partition, spec));
                }
            }
            Map<String, String> configs = configs(admin, topic);
            assertThat(configs(copy, topic)).as(topic).isEqualTo(configs);
            boolean compacted = configs.get("cleanup.policy").contains("compact");
            assertThat(contents(destination, topic, compacted)).as(topic).isEqualTo(contents(source, topic, compacted));
        }
        assertThat(committed(copy)).isNotEmpty().isEqualTo(committed(admin));
    }

    /** Both sides compact at their own times, so only the latest record of each key counts there. */
    private static Map<String, String> contents(String bootstrap, String topic, boolean compacted) {
        Map<String, String> records = new TreeMap<>();
        TopicContents.read(bootstrap, topic).stream()
                .map(line -> line.split(" ", -1))
                .sorted(Comparator.comparingLong(words -> Long.parseLong(words[1])))
                .forEach(words -> records.put(words[0] + " " + words[compacted ? 2 : 1], String.join(" ", words)));
        return records;
    }

    private Map<TopicPartition, OffsetAndMetadata> committed(Admin side) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>(side.listConsumerGroupOffsets(prefix)
                .partitionsToOffsetAndMetadata()
                .get());
        offsets.keySet().removeIf(partition -> deleted.contains(partition.topic()));
        return offsets;
    }

    static Map<String, String> configs(Admin side, String topic) throws Exception {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        var all = side.describeConfigs(List.of(resource)).all().get().get(resource);
        return Stream.of(
                        "cleanup.policy",
                        "retention.ms",
                        "retention.bytes",
                        "segment.ms",
                        "min.cleanable.dirty.ratio",
                        "delete.retention.ms")
                .collect(Collectors.toMap(name -> name, name -> all.get(name).value()));
    }

    static void configure(Admin side, String topic, String name, String value) throws Exception {
        side.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.TOPIC, topic),
                        List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET))))
                .all()
                .get();
    }

    static long offset(Admin side, TopicPartition partition, OffsetSpec spec) throws Exception {
        return side.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }
}
