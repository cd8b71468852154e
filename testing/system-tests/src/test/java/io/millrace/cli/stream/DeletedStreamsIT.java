package io.millrace.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.Commands;
import io.millrace.client.DeletedStream;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.KinesisRequests;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients see of deleted streams, and of those that come back. All streams are encrypted, and those that can be are tiered. */
class DeletedStreamsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static TestCluster cluster;
    private static MillraceClient client;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        cluster = TestCluster.builder(directory)
                .unlimited()
                .setting("retention.deleted-streams", "1h")
                .setting("limits.shards-per-cluster", "300")
                .setting(
                        "tier.place",
                        Files.createDirectory(directory.resolve("tier")).toString())
                .setting("tier.local-retention", "1s")
                .setting("retention.interval", "500ms")
                .setting("encryption.encrypt-new-streams", "true")
                .start();
        client = cluster.client();
        admin = cluster.kafka().admin(Map.of());
    }

    @AfterEach
    void purgeAll() {
        client.admin().listStreams().forEach(stream -> client.admin().deleteStreamAndConsumers(stream.name()));
        client.operations()
                .deletedStreams()
                .forEach(stream -> client.operations().purgeStream(stream.name(), stream.uid()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    /** librdkafka would ignore the new topic's leaders if their epochs were lower than those that it has seen. */
    @Test
    void aTopicThatIsCreatedAgainHasHigherLeaderEpochs() throws Exception {
        List<Integer> epochs = new ArrayList<>();
        for (int round = 0; round < 3; round++) {
            client.topics().create("again", 1, Map.of());
            client.admin().awaitActive("again", TIMEOUT);
            TopicPartition partition = new TopicPartition("again", 0);
            epochs.add(admin.listOffsets(Map.of(partition, OffsetSpec.latest()))
                    .partitionResult(partition)
                    .get()
                    .leaderEpoch()
                    .orElseThrow());
            client.admin().deleteStream("again");
        }

        assertThat(epochs).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void allTopicsReturnWithTheirRecordsConfigsAndOffsets() throws Exception {
        List<String> names = IntStream.range(0, Integer.getInteger("undelete.topics", 20))
                .mapToObj(i -> "topic-" + i)
                .toList();
        admin.createTopics(names.stream()
                        .map(name -> new NewTopic(name, 1, (short) 1).configs(Map.of("cleanup.policy", policy(name))))
                        .toList())
                .all()
                .get();
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            for (Future<?> sent : names.stream()
                    .map(name -> producer.send(new ProducerRecord<>(name, "key", name)))
                    .toList()) {
                sent.get();
            }
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = names.stream()
                .collect(Collectors.toMap(name -> new TopicPartition(name, 0), name -> new OffsetAndMetadata(1, name)));
        admin.alterConsumerGroupOffsets("billing", offsets).all().get();
        Await.until(
                "the records have left the disk",
                TIMEOUT,
                () -> client.operations().tier().streams().stream()
                                .filter(it -> it.tieredBytes() > 0 && it.localBytes() == 0)
                                .count()
                        == names.size() * 9L / 10,
                () -> client.operations().tier().toString());

        admin.deleteTopics(names).all().get();
        assertThat(admin.listTopics().names().get()).isEmpty();
        assertThat(client.admin().listStreams()).isEmpty();
        assertThat(admin.listConsumerGroupOffsets("billing")
                        .partitionsToOffsetAndMetadata()
                        .get())
                .isEmpty();
        cluster.roll(Map.of());
        assertThat(millrace("stream", "undelete", "--all")).startsWith("0: ");

        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = cluster.kafka().consumer(Map.of())) {
            consumer.assign(offsets.keySet());
            Await.until("all records are read", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.size() >= names.size();
            });
        }
        assertThat(values).containsExactlyInAnyOrderElementsOf(names);
        assertThat(admin.listConsumerGroupOffsets("billing")
                        .partitionsToOffsetAndMetadata()
                        .get())
                .isEqualTo(offsets);
        admin.describeConfigs(names.stream()
                        .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
                        .toList())
                .all()
                .get()
                .forEach((topic, config) ->
                        assertThat(config.get("cleanup.policy").value()).isEqualTo(policy(topic.name())));
    }

    private static String policy(String topic) {
        return topic.endsWith("0") ? "compact" : "delete";
    }

    @Test
    void noIdIteratorSubscriptionOrReservedNameReachesADeletedStream() throws Exception {
        fill("hidden", "old");
        Uuid id = admin.describeTopics(List.of("hidden"))
                .allTopicNames()
                .get()
                .get("hidden")
                .topicId();
        var kinesis = cluster.kinesis().sdk();
        String iterator = kinesis.getShardIterator(r ->
                        r.streamName("hidden").shardId("shardId-000000000000").shardIteratorType("TRIM_HORIZON"))
                .shardIterator();
        client.admin().registerConsumer("hidden", "app");
        try (StreamReader reader =
                client.reader("hidden", ReaderOptions.subscribed().from(StartPosition.trimHorizon()))) {
            assertThatThrownBy(() -> reader.forEach(record -> client.admin().deleteStreamAndConsumers("hidden")))
                    .hasMessageContaining("not found");
        }
        assertThat(KinesisRequests.errorOf(() -> kinesis.getRecords(r -> r.shardIterator(iterator))))
                .isEqualTo("ResourceNotFoundException");
        assertThatThrownBy(() -> admin.describeTopics(TopicCollection.ofTopicIds(List.of(id)))
                        .allTopicIds()
                        .get())
                .hasCauseInstanceOf(UnknownTopicIdException.class);
        DeletedStream kept = client.operations().deletedStreams().get(0);
        for (String name :
                List.of("hidden", "~%015d~%d~hidden".formatted(kept.deleted().toEpochMilli(), kept.uid()))) {
            assertThatThrownBy(() -> client.put(name, "key", new byte[1]))
                    .hasMessageFindingMatch("not found|validation error");
            assertThatThrownBy(() -> client.admin().deleteStreamAndConsumers(name))
                    .hasMessageContaining("not found");
        }
    }

    @Test
    void aNameIsFreeAtOnceAndAnErasureReachesAllItsStreams() {
        for (String value : List.of("first", "second")) {
            fill("again", value);
            cluster.streams().put("again", "erased", value + " secret");
            client.admin().deleteStream("again");
        }
        cluster.streams().create("again");
        assertThat(cluster.streams().texts("again")).isEmpty();
        assertThat(millrace("stream", "erase", "again", "--key", "erased", "--yes"))
                .startsWith("0: ")
                .contains("erased 2 records");

        String uid = "--uid=" + client.operations().deletedStreams().get(0).uid();
        assertThat(millrace("stream", "undelete", "again")).startsWith("1: ").contains("--uid");
        assertThat(millrace("stream", "undelete", "again", uid))
                .startsWith("1: ")
                .contains("--as");
        assertThat(millrace("stream", "undelete", "again", uid, "--as", "~x")).contains("is invalid");
        assertThat(millrace("stream", "undelete", "again", uid, "--as", "again-old"))
                .startsWith("0: ");
        assertThat(cluster.streams().texts("again-old")).containsExactly("first");
    }

    @Test
    void aDenyOnTheOldNameStopsAnotherName() throws Exception {
        fill("denied", "secret");
        client.admin().deleteStream("denied");
        List<AclBinding> denies = Stream.of(AclOperation.READ, AclOperation.DELETE)
                .map(operation -> new AclBinding(
                        new ResourcePattern(ResourceType.TOPIC, "denied", PatternType.LITERAL),
                        new AccessControlEntry("User:*", "*", operation, AclPermissionType.DENY)))
                .toList();
        admin.createAcls(denies).all().get();
        assertThat(millrace("stream", "undelete", "denied", "--as", "open")).contains("kinesis:GetRecords");
        assertThat(millrace("stream", "purge", "denied", "--yes")).contains("kinesis:DeleteStream");
        assertThat(millrace("stream", "undelete", "denied")).startsWith("0: ");
        admin.deleteAcls(denies.stream().map(AclBinding::toFilter).toList())
                .all()
                .get();
    }

    @Test
    void aConsumerGroupContinuesAtItsCheckpoint() {
        fill("consumed", "before");
        assertThat(consumeUntil("before")).containsExactly("before");
        client.admin().deleteStream("consumed");
        client.operations().undeleteStream("consumed", 0, "consumed");
        cluster.streams().put("consumed", "key", "after");
        assertThat(consumeUntil("after")).containsExactly("after");
    }

    private static List<String> consumeUntil(String last) {
        List<String> values = new CopyOnWriteArrayList<>();
        try (var group = client.consumerGroup("audit").stream("consumed")
                .polling()
                .start(record -> values.add(new String(record.data(), StandardCharsets.UTF_8)))) {
            Await.until("the group has read " + last, () -> group.isRunning() && values.contains(last));
        }
        return values;
    }

    @Test
    void aRotationReachesTheKeysOfADeletedStream() {
        fill("rotated", "old");
        client.admin().deleteStream("rotated");
        Await.until(
                "the other streams are purged",
                () -> client.encryption().status().streams().size() == 1);

        assertThat(millrace("encryption", "rotate")).startsWith("0: ");

        assertThat(client.encryption().status().streams().get(0).dataKeys()).isEqualTo(2);
        client.operations().undeleteStream("rotated", 0, "rotated");
        assertThat(cluster.streams().texts("rotated")).containsExactly("old");
    }

    @Test
    void aDeletedStreamGivesWayToNewShards() {
        cluster.streams().create("wide", 200);
        client.admin().deleteStream("wide");
        cluster.streams().create("wider", 200);
        Await.until(
                "the status reports the purge",
                () -> client.admin().clusterStatus().imbalances().toString().contains("wide was purged early"));
        assertThat(client.operations().deletedStreams()).isEmpty();
        assertThat(cluster.metrics(0)).contains("millrace_early_purges_total 1");
    }

    private static void fill(String stream, String value) {
        cluster.streams().create(stream);
        cluster.streams().put(stream, "key", value);
    }

    private static String millrace(String... arguments) {
        return Commands.millrace(cluster, arguments);
    }
}
