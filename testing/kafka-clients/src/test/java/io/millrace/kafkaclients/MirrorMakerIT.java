package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves a topic and a group from a real Kafka, as docs/start/migrate-with-mirrormaker.md describes. */
@Tag("external-tools")
class MirrorMakerIT {

    private static final TopicPartition PARTITION = new TopicPartition("orders", 1);

    @Test
    void copiesRecordsAndTranslatesOffsets(@TempDir Path directory) throws Exception {
        try (RealKafka kafka = RealKafka.start(directory);
                TestCluster cluster = TestCluster.builder(directory).start();
                Admin source = cluster.kafka().admin(Map.of("bootstrap.servers", kafka.bootstrap()));
                Admin target = cluster.kafka().admin(Map.of());
                var producer = cluster.kafka().producer(Map.of("bootstrap.servers", kafka.bootstrap()));
                var consumer = cluster.kafka().consumer(Map.of("group.id", "billing"))) {
            for (Admin admin : List.of(source, target)) {
                admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1)))
                        .all()
                        .get();
            }
            List<Header> headers = List.of(new RecordHeader("h", new byte[] {1}));
            for (String value : List.of("deleted", "read", "unread")) {
                producer.send(new ProducerRecord<>("orders", 1, 1_000L, "k", value, headers))
                        .get();
            }
            source.deleteRecords(Map.of(PARTITION, RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            source.alterConsumerGroupOffsets("billing", Map.of(PARTITION, new OffsetAndMetadata(2)))
                    .all()
                    .get();
            Path settings = Files.writeString(
                    directory.resolve("mirror.properties"), """
                    clusters=kafka,millrace
                    kafka.bootstrap.servers=%s
                    millrace.bootstrap.servers=%s
                    kafka->millrace.enabled=true
                    kafka->millrace.topics=orders
                    replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
                    sync.topic.configs.enabled=false
                    sync.topic.acls.enabled=false
                    sync.group.offsets.enabled=true
                    sync.group.offsets.interval.seconds=1
                    emit.checkpoints.interval.seconds=1
                    emit.heartbeats.enabled=false
                    offset-syncs.topic.replication.factor=1
                    plugin.discovery=service_load
                    """.formatted(kafka.bootstrap(), cluster.bootstrap()));

            try (Program mirror = Program.start(
                    directory.resolve("mirror.log"),
                    directory,
                    MavenLibraries.java(
                            "mirror-maker", "org.apache.kafka.connect.mirror.MirrorMaker", settings.toString()))) {
                Await.until(
                        "the offset is translated",
                        Duration.ofMinutes(3),
                        Duration.ofMillis(200),
                        () -> consumer.committed(Set.of(PARTITION)).get(PARTITION) != null
                                && consumer.endOffsets(Set.of(PARTITION)).get(PARTITION) == 2,
                        mirror::logTail);
            }

            consumer.assign(List.of(PARTITION));
            assertThat(consumer.poll(Await.LIMIT))
                    .extracting(
                            ConsumerRecord::offset,
                            ConsumerRecord::timestamp,
                            ConsumerRecord::key,
                            ConsumerRecord::value,
                            it -> List.of(it.headers().toArray()))
                    .containsExactly(tuple(1L, 1_000L, "k", "unread", headers));
        }
    }
}
