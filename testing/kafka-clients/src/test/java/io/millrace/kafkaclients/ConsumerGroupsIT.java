package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.GroupDescription;
import io.millrace.client.GroupLag;
import io.millrace.client.GroupReset;
import io.millrace.client.MillraceClient;
import io.millrace.client.PartitionOffsets;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java consumers, administration client and Kafka Streams, as members and managers of groups on three servers. */
class ConsumerGroupsIT {

    private static TestCluster cluster;
    private static Admin admin;
    private static KafkaProducer<String, String> producer;
    private static MillraceClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory).servers(3).failover().start();
        admin = cluster.kafka().admin(Map.of());
        producer = cluster.kafka().producer(Map.of());
        client = MillraceClient.builder().endpoints(cluster.endpoints()).build();
    }

    @AfterAll
    static void stop() {
        client.close();
        producer.close();
        admin.close();
        cluster.close();
    }

    private static String topic(String name, int partitions) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) 3)))
                .all()
                .get();
        return name;
    }

    private static List<String> send(String topic, int partitions, int from, int to) throws Exception {
        List<String> values = IntStream.range(from, to).mapToObj(i -> topic + i).toList();
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int i = from; i < to; i++) {
            sent.add(producer.send(new ProducerRecord<>(topic, i % partitions, "key", topic + i)));
        }
        for (Future<RecordMetadata> result : sent) {
            result.get();
        }
        return values;
    }

    private static Map<String, Object> settings(String group, String protocol, String... more) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "group.id",
                group,
                "group.protocol",
                protocol,
                "auto.commit.interval.ms",
                100,
                "fetch.max.wait.ms",
                100));
        if (protocol.equals("classic")) {
            settings.put("heartbeat.interval.ms", 200);
        }
        for (int i = 0; i < more.length; i += 2) {
            settings.put(more[i], more[i + 1]);
        }
        return settings;
    }

    /** Starts a member of the group that is named after its topic. */
    private static GroupMember member(String topic, String protocol, String... more) {
        return new GroupMember(
                cluster.kafka().consumer(settings(topic, protocol, more)),
                (consumer, listener) -> consumer.subscribe(List.of(topic), listener));
    }

    private static ConsumerGroupDescription describe(String group) {
        return admin.describeConsumerGroups(List.of(group))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .get(group);
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(String group) {
        return admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    private static void awaitCommitted(String group, long total) {
        Await.until(
                total + " records are committed",
                () -> offsets(group).values().stream()
                                .mapToLong(OffsetAndMetadata::offset)
                                .sum()
                        == total,
                () -> offsets(group).toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void membersShareATopicAndContinueWhereOthersStopped(String protocol) throws Exception {
        String topic = topic("shared-" + protocol, 4);
        List<String> sent = new ArrayList<>(send(topic, 4, 0, 100));
        List<String> read = new ArrayList<>();
        try (GroupMember ann = member(topic, protocol)) {
            awaitCommitted(topic, 100);
            try (GroupMember bob = member(topic, protocol, "client.id", "bob")) {
                bob.awaitPartitions(2);
                ann.awaitPartitions(2);
                sent.addAll(send(topic, 4, 100, 200));
                awaitCommitted(topic, 200);

                ConsumerGroupDescription group = describe(topic);
                assertThat(group.type().toString()).isEqualToIgnoringCase(protocol);
                assertThat(group.members())
                        .hasSize(2)
                        .filteredOn(member -> member.clientId().equals("bob"))
                        .singleElement()
                        .satisfies(member -> assertThat(member.assignment().topicPartitions())
                                .isEqualTo(bob.partitions));
                GroupDescription own = client.groups().describeGroup(topic);
                assertThat(own.kafkaProtocol()).contains(protocol);
                assertThat(own.workers())
                        .extracting(GroupDescription.Worker::leases)
                        .containsExactly(2, 2);
                assertThatThrownBy(() ->
                                admin.deleteConsumerGroups(List.of(topic)).all().get())
                        .hasCauseInstanceOf(GroupNotEmptyException.class);
                assertThatThrownBy(() -> client.groups()
                                .resetOffsets(
                                        topic, Map.of(topic, StartPosition.latest()), GroupReset.Clock.ARRIVAL, false))
                        .hasMessageContaining("has 2 members");
                assertThat(bob.values).hasSize(50);
                read.addAll(bob.values);
            }
            ann.awaitPartitions(4);
            read.addAll(ann.values);
        }
        sent.addAll(send(topic, 4, 200, 220));
        try (GroupMember successor = member(topic, protocol.equals("classic") ? "consumer" : "classic")) {
            awaitCommitted(topic, 220);
            read.addAll(successor.values);
        }
        assertThat(read).containsExactlyInAnyOrderElementsOf(sent);
    }

    @Test
    void neitherAFailoverNorTheRestartOfAStaticMemberCausesARebalance() throws Exception {
        List<String> protocols = List.of("classic", "consumer");
        Map<String, GroupMember> members = new HashMap<>();
        List<GroupMember> statics = new ArrayList<>();
        for (String protocol : protocols) {
            String topic = topic("calm-" + protocol, 2);
            members.put(protocol, member(topic, protocol));
            statics.add(member(topic, protocol, "group.instance.id", "pod-1"));
        }
        statics.forEach(member -> member.awaitPartitions(1));
        members.values().forEach(member -> member.awaitPartitions(1));
        int changes = members.values().stream()
                .mapToInt(member -> member.changes.get())
                .sum();
        for (String protocol : protocols) {
            send("calm-" + protocol, 2, 0, 10);
            awaitCommitted("calm-" + protocol, 10);
        }
        statics.forEach(GroupMember::close);

        int leader = leadingController();
        cluster.stop(leader);
        try {
            for (String protocol : protocols) {
                String topic = "calm-" + protocol;
                try (GroupMember restarted = member(topic, protocol, "group.instance.id", "pod-1")) {
                    send(topic, 2, 10, 20);
                    awaitCommitted(topic, 20);
                    assertThat(restarted.values).hasSize(5);
                    assertThat(members.get(protocol).values).hasSize(10);
                }
            }
            assertThat(members.values().stream()
                            .mapToInt(member -> member.changes.get())
                            .sum())
                    .isEqualTo(changes);
        } finally {
            members.values().forEach(GroupMember::close);
            cluster.restart(leader);
            cluster.awaitReady();
        }
    }

    private static int leadingController() throws Exception {
        int port = admin.describeCluster().controller().get().port();
        return IntStream.range(0, 3)
                .filter(i -> cluster.config(i).kafka().port() == port)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aRegularExpressionFollowsNewTopicsAndPartitions() throws Exception {
        topic("logs-a", 1);
        topic("other-logs-a", 1);
        // A consumer that closes while it still has a deleted topic would retry its last commit for 30 seconds.
        try (GroupMember member = new GroupMember(
                cluster.kafka().consumer(settings("logs", "consumer", "enable.auto.commit", "false")),
                (consumer, listener) -> consumer.subscribe(new SubscriptionPattern("logs-.*"), listener))) {
            member.awaitPartitions(1);
            topic("logs-b", 2);
            member.awaitPartitions(3);
            admin.createPartitions(Map.of("logs-a", NewPartitions.increaseTo(2)))
                    .all()
                    .get();
            member.awaitPartitions(4);
            admin.deleteTopics(List.of("logs-b")).all().get();
            member.awaitPartitions(2);
        }
        try (var consumer = cluster.kafka().consumer(settings("logs", "consumer"))) {
            consumer.subscribe(new SubscriptionPattern("logs-[a"));
            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(30)))
                    .isInstanceOf(InvalidRegularExpression.class)
                    .hasMessageContaining("logs-[a");
        }
    }

    /** A broker that was frozen passes on a commit long after the member has sought back and committed through another. */
    @Test
    void aLateCommitDoesNotOverwriteOneFromALaterConnection() throws Exception {
        String name = topic("overtaken", 1);
        try (RawClient old = new RawClient(cluster.config(0).kafka().port());
                RawClient current = new RawClient(cluster.config(1).kafka().port())) {
            JoinGroupResponseData joined = old.call(Requests.join(name, ""), 3, JoinGroupResponseData.class);
            old.call(Requests.sync(name, joined.memberId(), joined.generationId()), 3, SyncGroupResponseData.class);
            LongFunction<OffsetCommitRequestData> commit = offset -> Requests.commit(name, name, 0, offset, "")
                    .setMemberId(joined.memberId())
                    .setGenerationIdOrMemberEpoch(joined.generationId());
            assertThat(current.send(commit.apply(10), 8)).isPresent();

            Optional<ApiMessage> late = old.send(commit.apply(100), 8);

            assertThat(offsets(name).values())
                    .extracting(OffsetAndMetadata::offset)
                    .containsExactly(10L);
            assertThat(late).as("the response on a closed connection").isEmpty();
            assertThat(old.send(commit.apply(11), 8))
                    .as("the response on a new connection")
                    .isPresent();
            awaitCommitted(name, 11);
        }
    }

    @Test
    void offsetsThatAreCommittedWithoutJoiningAreManagedByBothSetsOfTools() throws Exception {
        String group = "ledger / \u00fc";
        String topic = topic("ledger", 2);
        TopicPartition first = new TopicPartition(topic, 0);
        TopicPartition second = new TopicPartition(topic, 1);
        send(topic, 2, 0, 20);
        try (var consumer = cluster.kafka().consumer(Map.of("group.id", group, "enable.auto.commit", false))) {
            consumer.assign(List.of(first, second));
            assertThat(consumer.committed(Set.of(first)).get(first)).isNull();
            consumer.commitSync(
                    Map.of(first, new OffsetAndMetadata(3, Optional.of(1), "note"), second, new OffsetAndMetadata(9)));
            assertThatThrownBy(() -> consumer.commitSync(Map.of(first, new OffsetAndMetadata(4, "x".repeat(5000)))))
                    .isInstanceOf(OffsetMetadataTooLarge.class);
        }
        assertThat(offsets(group)).containsEntry(first, new OffsetAndMetadata(3, Optional.of(1), "note"));
        assertThat(admin.listGroups().all().get())
                .filteredOn(it -> it.groupId().equals(group))
                .singleElement()
                .satisfies(it -> assertThat(it.groupState()).contains(org.apache.kafka.common.GroupState.EMPTY));
        assertThat(client.groups().listGroups())
                .extracting(GroupDescription::name)
                .contains(group);
        assertThat(client.groups().groupLag(group).shards())
                .extracting(GroupLag.Shard::records)
                .containsExactly(7L, 1L);

        client.groups().resetOffsets(group, Map.of(topic, StartPosition.latest()), GroupReset.Clock.ARRIVAL, false);
        assertThat(offsets(group).values())
                .extracting(OffsetAndMetadata::offset)
                .containsExactly(10L, 10L);
        client.groups()
                .resetOffsets(group, Map.of(topic, StartPosition.trimHorizon()), GroupReset.Clock.ARRIVAL, false);
        assertThat(client.groups().groupLag(group).records()).isEqualTo(20);

        admin.deleteConsumerGroupOffsets(group, Set.of(second)).all().get();
        assertThat(offsets(group)).containsOnlyKeys(first);
        admin.deleteTopics(List.of(topic)).all().get();
        assertThat(offsets(group)).isEmpty();
        client.groups().deleteGroup(group);
        assertThatThrownBy(
                        () -> admin.deleteConsumerGroups(List.of(group)).all().get())
                .hasCauseInstanceOf(GroupIdNotFoundException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void partitionsThatWereNeverCommittedCountAsUnread(String protocol) throws Exception {
        String topic = topic("uncommitted-" + protocol, 3);
        send(topic, 3, 0, 300);
        Map<String, Object> settings =
                settings(topic, protocol, "enable.auto.commit", "false", "auto.offset.reset", "earliest");
        try (var failing = cluster.kafka().consumer(settings)) {
            failing.subscribe(List.of(topic));
            Await.until(
                    "the first record",
                    () -> !failing.poll(Duration.ofMillis(100)).isEmpty());
            assertThat(client.groups().groupLag(topic).records()).isEqualTo(300);
        }
        Await.until(
                "the consumer has left",
                () -> client.groups().describeGroup(topic).workerCount() == 0);
        assertThat(client.groups().groupLag(topic).records()).isEqualTo(300);

        admin.alterConsumerGroupOffsets(
                        topic,
                        Map.of(
                                new TopicPartition(topic, 0), new OffsetAndMetadata(100),
                                new TopicPartition(topic, 1), new OffsetAndMetadata(50)))
                .all()
                .get();
        assertThat(client.groups().groupLag(topic).records()).isEqualTo(150);
        assertThat(positions(topic)).containsExactly("100 of 100: 0", "50 of 100: 50", "-1 of 100: 100");

        admin.deleteRecords(Map.of(
                        new TopicPartition(topic, 1), RecordsToDelete.beforeOffset(100),
                        new TopicPartition(topic, 2), RecordsToDelete.beforeOffset(70)))
                .all()
                .get();
        assertThat(positions(topic)).containsExactly("100 of 100: 0", "50 of 100: 0", "-1 of 100: 30");
        assertThat(client.topics().offsets(topic, List.of(1, 2, 3)))
                .isEqualTo(Map.of(1, new PartitionOffsets(100, 100), 2, new PartitionOffsets(70, 100)));
    }

    private static List<String> positions(String group) {
        return client.groups().groupPartitions(group).stream()
                .map(it -> it.committedOffset().orElse(-1) + " of "
                        + it.lag().orElseThrow().endOffset() + ": "
                        + it.lag().orElseThrow().records())
                .toList();
    }

    @Test
    void lagAndResetsFollowAPartitionAcrossASplit() throws Exception {
        client.admin().createStream("elastic", 1);
        client.admin().awaitActive("elastic", Await.LIMIT);
        try (var writer = client.producer("elastic")) {
            for (int i = 0; i < 20; i++) {
                if (i == 10) {
                    client.admin().updateShardCount("elastic", 2);
                    client.admin().awaitActive("elastic", Await.LIMIT);
                }
                writer.put("key" + i, new byte[1]);
            }
        }
        TopicPartition heir = new TopicPartition("elastic", 0);
        admin.alterConsumerGroupOffsets(
                        "elastic",
                        Map.of(
                                heir,
                                new OffsetAndMetadata(4),
                                new TopicPartition("elastic", 1),
                                new OffsetAndMetadata(0)))
                .all()
                .get();
        assertThat(client.groups().groupLag("elastic").records()).isEqualTo(16);
        long end = admin.listOffsets(Map.of(heir, OffsetSpec.latest()))
                .partitionResult(heir)
                .get()
                .offset();
        assertThat(positions("elastic").get(0)).isEqualTo("4 of " + end + ": " + (end - 4));

        client.groups()
                .resetOffsets("elastic", Map.of("elastic", StartPosition.latest()), GroupReset.Clock.ARRIVAL, false);

        awaitCommitted("elastic", 20);
        assertThat(client.groups().groupLag("elastic").records()).isZero();
        assertThat(client.groups().explainGroup("elastic"))
                .extracting(io.millrace.client.ShardExplanation::state)
                .containsExactly("FINISHED", "NO_WORKER", "NO_WORKER");
    }

    @Test
    void aKafkaConsumerCannotJoinOrDeleteAGroupOfAnotherKind() throws Exception {
        String topic = topic("mixed", 1);
        try (var worker = client.consumerGroup("native").stream(topic).start(received -> {});
                var consumer = cluster.kafka().consumer(settings("native", "classic"))) {
            consumer.subscribe(List.of(topic));

            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(30))).isInstanceOf(InvalidGroupIdException.class);
            assertThatThrownBy(() ->
                            admin.deleteConsumerGroups(List.of("native")).all().get())
                    .hasCauseInstanceOf(GroupIdNotFoundException.class);
            assertThat(worker.isRunning()).isTrue();
        }
    }

    @Test
    void aStreamsApplicationRestoresItsStateAfterARestart(@TempDir Path directory) throws Exception {
        topic("words", 2);
        topic("word-counts", 1);
        Map<String, String> counts = new HashMap<>();
        try (var results = cluster.kafka().consumer(Map.of())) {
            results.assign(List.of(new TopicPartition("word-counts", 0)));
            for (int run = 1; run <= 2; run++) {
                for (int i = 0; i < 30; i++) {
                    producer.send(new ProducerRecord<>("words", i % 2, null, "w" + i % 3));
                }
                String expected = Integer.toString(10 * run);
                // Each run has an empty directory, so its state can come only from the changelog.
                try (KafkaStreams streams = wordCount(directory.resolve("run-" + run))) {
                    streams.start();
                    Await.until(
                            "every word was counted " + expected + " times",
                            () -> {
                                results.poll(Duration.ofMillis(100))
                                        .forEach(count -> counts.put(count.key(), count.value()));
                                return counts.equals(Map.of("w0", expected, "w1", expected, "w2", expected));
                            },
                            () -> streams.state() + " " + counts);
                }
                admin.removeMembersFromConsumerGroup("counter", new RemoveMembersFromConsumerGroupOptions())
                        .all()
                        .get();
            }
        }
        assertThat(admin.listTopics().names().get())
                .contains("counter-counts-changelog", "counter-by-word-repartition");
    }

    private static KafkaStreams wordCount(Path state) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("words")
                .groupBy((key, word) -> word, Grouped.as("by-word"))
                .count(Materialized.as("counts"))
                .toStream()
                .mapValues(count -> Long.toString(count))
                .to("word-counts");
        return new KafkaStreams(
                builder.build(),
                new StreamsConfig(Map.of(
                        "application.id",
                        "counter",
                        "bootstrap.servers",
                        cluster.bootstrap(),
                        "state.dir",
                        state.toString(),
                        "commit.interval.ms",
                        100,
                        "default.key.serde",
                        Serdes.StringSerde.class,
                        "default.value.serde",
                        Serdes.StringSerde.class)));
    }
}
