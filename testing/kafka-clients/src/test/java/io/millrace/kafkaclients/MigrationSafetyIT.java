package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import io.millrace.cli.Commands;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.ClusterGroupConfigs;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A migration from a real Kafka either ends with an equal copy, or fails and says why. Each test has topics of its own.
 *
 * <p>The long test changes Kafka with ten seeds while the command is killed, and compares both sides through Kafka's
 * clients. {@code PartitionCopySimTest} simulates that.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class MigrationSafetyIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private Path directory;
    private RSAKey tokenKey;
    private RealKafka kafka;
    private TestCluster cluster;
    private Admin source;
    private Admin copy;
    private KafkaProducer<String, String> producer;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        tokenKey = new RSAKeyGenerator(2048).keyID("key").generate();
        kafka = RealKafka.startWithTokens(
                directory, Files.writeString(directory.resolve("keys.json"), new JWKSet(tokenKey).toString()));
        cluster = TestCluster.builder(directory.resolve("millrace"))
                .unlimited()
                .settings(TestSettings.withStableLeaders(Map.of()))
                .start();
        source = cluster.kafka().admin(Map.of("bootstrap.servers", kafka.bootstrap()));
        copy = cluster.kafka().admin(Map.of());
        producer = cluster.kafka()
                .producer(Map.of(
                        "bootstrap.servers",
                        kafka.bootstrap(),
                        "compression.type",
                        "zstd",
                        "max.request.size",
                        20 << 20,
                        "batch.size",
                        128 << 10,
                        "max.in.flight.requests.per.connection",
                        1));
    }

    @AfterAll
    void stop() {
        producer.close();
        copy.close();
        source.close();
        cluster.close();
        kafka.close();
    }

    @Test
    @Tag("long")
    void followsAChangingKafkaThroughKills() throws Exception {
        changeAndKill(Seeds.shifted(0), 1);
    }

    @Test
    @Tag("long")
    void manySeeds() throws Exception {
        for (int seed = 1; seed <= Integer.getInteger("migration.kafka-seeds", 10); seed++) {
            changeAndKill(Seeds.shifted(seed), 4);
        }
    }

    private void changeAndKill(int seed, int kills) throws Exception {
        String prefix = "seed" + seed + "-";
        KafkaChanges changes = new KafkaChanges(prefix, seed, source, producer);
        for (int kill = 0; kill < kills; kill++) {
            changes.round();
            try (Program migration = CommandProcess.start(directory, "256m", command(prefix + ".*"))) {
                awaitOutput(migration, "has caught up");
                changes.round();
                assertThat(migration.isAlive()).as(migration::logTail).isTrue();
                migration.kill();
            }
        }
        Set<String> orphans = new HashSet<>(copy.listTopics().names().get());
        orphans.retainAll(changes.deleted());
        if (!orphans.isEmpty()) {
            assertThat(promote(prefix + ".*"))
                    .startsWith("1:")
                    .contains(orphans.stream()
                            .map(name -> "--keep-deleted " + name)
                            .toList());
        }
        assertThat(promote(prefix + ".*", "--keep-deleted", ".*"))
                .startsWith("0:")
                .containsIgnoringCase("verified");
        changes.assertCopied(kafka.bootstrap(), cluster.bootstrap(), copy);
    }

    @Test
    void aShareGroupKeepsItsConfigsAndItsStartOffset() throws Exception {
        create("jobs", Map.of());
        write("jobs", 10);
        ShareRequests.setConfigs(
                kafka.port(), "workers", "share.record.lock.duration.ms=50000", "streams.num.standby.replicas=1");
        source.alterShareGroupOffsets("workers", Map.of(new TopicPartition("jobs", 0), 7L))
                .all()
                .get();

        assertThat(promote("jobs"))
                .startsWith("0:")
                .contains("even those that they have acknowledged: workers", "streams.num.standby.replicas");

        try (var consumer = cluster.kafka().shareConsumer("workers", List.of("jobs"), Map.of())) {
            assertThat(ShareGroupsIT.poll(consumer, 3))
                    .extracting(ConsumerRecord::offset)
                    .containsExactly(7L, 8L, 9L);
            assertThat(consumer.acquisitionLockTimeoutMs()).hasValue(50_000);
        } finally {
            source.deleteShareGroups(List.of("workers")).all().get();
            removeConfigs("workers");
        }
    }

    @Test
    void aShareGroupGetsTheRecordsAgainThatARehearsalHasAcknowledged() throws Exception {
        source.createTopics(List.of(new NewTopic("chores", 2, (short) 1))).all().get();
        for (int i = 0; i < 6; i++) {
            producer.send(new ProducerRecord<>("chores", i / 3, "k", "v" + i)).get();
        }
        ShareRequests.setConfigs(kafka.port(), "helpers", "share.auto.offset.reset=earliest");
        // The second partition has no start offset in Kafka.
        source.alterShareGroupOffsets("helpers", Map.of(new TopicPartition("chores", 0), 0L))
                .all()
                .get();
        try {
            assertThat(migrate("chores", "--once")).startsWith("0:");
            try (var rehearsal = cluster.kafka()
                    .shareConsumer("helpers", List.of("chores"), Map.of("share.acknowledgement.mode", "explicit"))) {
                Set<String> seen = new HashSet<>();
                Await.until("the rehearsal has all records", () -> {
                    for (var record : rehearsal.poll(Duration.ofMillis(100))) {
                        seen.add(record.value());
                        // The first record keeps the start offset of its partition where Kafka has it.
                        rehearsal.acknowledge(
                                record, record.value().equals("v0") ? AcknowledgeType.RENEW : AcknowledgeType.ACCEPT);
                    }
                    return seen.size() == 6;
                });
                assertThat(rehearsal.commitSync().values()).allMatch(Optional::isEmpty);
            }

            assertThat(promote("chores")).startsWith("0:");

            try (var consumer = cluster.kafka().shareConsumer("helpers", List.of("chores"), Map.of())) {
                assertThat(ShareGroupsIT.poll(consumer, 6))
                        .extracting(ConsumerRecord::value)
                        .containsExactlyInAnyOrder("v0", "v1", "v2", "v3", "v4", "v5");
            }
        } finally {
            source.deleteShareGroups(List.of("helpers")).all().get();
            removeConfigs("helpers");
        }
    }

    @Test
    @Tag("long")
    void aTruncationIsNoticedAlthoughKafkaEndsAtTheSameOffsetAgain(@TempDir Path home) throws Exception {
        Path segment = home.resolve("kafka-logs/rewritten-0/00000000000000000000.log");
        UnaryOperator<String> run;
        int port;
        int kept;
        try (RealKafka before = RealKafka.start(home)) {
            port = before.port();
            run = options -> Commands.run(("migrate --idle-time 0s --timeout 2m --from kafka://" + before.bootstrap()
                            + " --endpoint " + cluster.endpoint() + " --topics intact|rewritten " + options)
                    .split(" ", -1));
            send(before, "intact", "first");
            send(before, "rewritten", "first");
            kept = (int) Files.size(segment);
            send(before, "rewritten", "lost");
            assertThat(run.apply("--once")).startsWith("0:");
            before.broker().kill();
        }
        // A power failure takes the records that Kafka has not synced.
        Files.write(segment, Arrays.copyOf(Files.readAllBytes(segment), kept));
        try (RealKafka after = RealKafka.resume(home, port)) {
            assertThat(send(after, "rewritten", "acknowledged")).isEqualTo(1);

            for (String goal : List.of("--once", "--promote")) {
                assertThat(run.apply(goal))
                        .startsWith("1:")
                        .contains("lost records before offset 2 of partition 0 of topic rewritten");
            }
            assertThat(run.apply("--promote --exclude rewritten"))
                    .startsWith("0:")
                    .contains("Verified");
        }
    }

    @Test
    @Tag("long")
    void aGroupWhoseCoordinatorIsDownDoesNotCountAsDeleted(@TempDir Path home, @TempDir Path other) throws Exception {
        TopicPartition partition = new TopicPartition("coordinated", 0);
        try (RealKafka first = RealKafka.start(home);
                RealKafka second = first.startSecond(other);
                Admin admin = cluster.kafka().admin(Map.of("bootstrap.servers", first.bootstrap()))) {
            admin.createTopics(List.of(
                            new NewTopic("coordinated", Map.of(0, List.of(1))),
                            new NewTopic("__consumer_offsets", Map.of(0, List.of(2)))))
                    .all()
                    .get();
            commit(admin, "stranded", partition, 0);
            String[] once = ("migrate --once --timeout 2m --from kafka://" + first.bootstrap() + " --endpoint "
                            + cluster.endpoint() + " --topics coordinated")
                    .split(" ", -1);
            assertThat(Commands.run(once)).startsWith("0:").contains("were copied: stranded");
            second.broker().kill();
            Await.until(
                    "Kafka has given up the second broker",
                    LIMIT,
                    () -> admin.describeCluster()
                                    .nodes()
                                    .toCompletionStage()
                                    .toCompletableFuture()
                                    .join()
                                    .size()
                            == 1,
                    () -> "");

            assertThat(Commands.run(once)).contains("offsets of groups are not final", "__consumer_offsets");
            assertThat(copy.listConsumerGroupOffsets("stranded")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .containsOnlyKeys(partition);
        }
    }

    private long send(RealKafka broker, String topic, String value) throws Exception {
        try (var writer = cluster.kafka().producer(Map.of("bootstrap.servers", broker.bootstrap()))) {
            return writer.send(new ProducerRecord<>(topic, value)).get().offset();
        }
    }

    @Test
    void aLateRecordIsNoticedInAPartitionThatWasAddedAfterThePromotion() throws Exception {
        create("grown", Map.of());
        assertThat(promote("grown")).startsWith("0:");
        source.createPartitions(Map.of("grown", NewPartitions.increaseTo(2)))
                .all()
                .get();
        producer.send(new ProducerRecord<>("grown", 1, "k", "late")).get();

        assertThat(promote("grown")).startsWith("1:").contains("lack: grown-1 from offset 0.");
    }

    @Test
    void aFailureAfterThePromotionDoesNotHideWhatTheCopyLacks() throws Exception {
        create("failing-late", Map.of());
        assertThat(promote("failing-late")).startsWith("0:");
        write("failing-late", 1);
        create("failing-deleted", Map.of());
        assertThat(migrate("failing-deleted", "--once")).startsWith("0:");
        source.deleteTopics(List.of("failing-deleted")).all().get();

        assertThat(promote("failing-.*", "--keep-deleted", ".*"))
                .startsWith("1:")
                .contains("Kafka has later records", "failing-deleted was promoted as it was");
    }

    @Test
    void aHeaderNameKeepsBytesThatAreNotUtf8() throws Exception {
        create("latin", Map.of("compression.type", "uncompressed"));
        write("latin", 1);
        Header[] headers = {new RecordHeader("cafe", new byte[] {'v'})};
        MemoryRecords batch = Requests.edited(
                Requests.batch(new SimpleRecord(System.currentTimeMillis(), null, new byte[1], headers)),
                bytes -> bytes.put(bytes.limit() - 3, (byte) 0xe9));
        try (RawClient client = new RawClient(kafka.port())) {
            client.send(Requests.produce("latin", 0, batch), 9);
        }

        assertThat(promote("latin")).startsWith("0:").contains("copied 2 records");

        try (RawClient client = new RawClient(cluster.config(0).kafka().port())) {
            MemoryRecords stored =
                    (MemoryRecords) client.call(Requests.fetch("latin", 0, 1), 12, FetchResponseData.class)
                            .responses()
                            .get(0)
                            .partitions()
                            .get(0)
                            .records();
            assertThat(ISO_8859_1.decode(stored.buffer()).toString()).contains("caf\u00e9");
        }
    }

    @Test
    void groupsWithoutOffsetsKeepTheirConfigs() throws Exception {
        create("tasks", Map.of());
        write("tasks", 20);
        ShareRequests.setConfigs(kafka.port(), "future", "share.auto.offset.reset=earliest");
        ShareRequests.setConfigs(kafka.port(), "settled", "share.delivery.count.limit=3");
        cluster.streams().create("settled");
        commit(copy, "settled", new TopicPartition("settled", 0), 0);
        try {
            assertThat(migrate("tasks", "--check")).contains("with configs to copy: future.");
            assertThat(configs("future")).isEmpty();

            assertThat(promote("tasks"))
                    .startsWith("0:")
                    .contains("whose configs were copied: future.", "group settled are not copied", "Apart from that")
                    .doesNotContain("Verified");
            assertThat(configs("future")).isEqualTo(Map.of("share.auto.offset.reset", "earliest"));
            assertThat(configs("settled")).isEmpty();
            try (var consumer = cluster.kafka().shareConsumer("future", List.of("tasks"), Map.of())) {
                assertThat(ShareGroupsIT.poll(consumer, 20)).hasSize(20);
            }
        } finally {
            removeConfigs("future");
            removeConfigs("settled");
        }
    }

    @Test
    void aConfigThatIsLeftBehindQualifiesTheVerdict() throws Exception {
        create("strict", Map.of("min.insync.replicas", "3"));

        assertThat(promote("strict"))
                .startsWith("0:")
                .contains("min.insync.replicas of topic strict is not copied", "Apart from that")
                .doesNotContain("Verified");
    }

    @Test
    void aStreamsGroupIsNamed() throws Exception {
        create("streamed", Map.of());
        // This waits until the group has a coordinator.
        source.listConsumerGroupOffsets("topology").all().get();
        var heartbeat =
                new StreamsGroupHeartbeatRequestData().setGroupId("topology").setMemberId("member");
        try (RawClient member = new RawClient(kafka.port())) {
            var join = heartbeat
                    .duplicate()
                    .setProcessId("process")
                    .setRebalanceTimeoutMs(60_000)
                    .setActiveTasks(List.of())
                    .setStandbyTasks(List.of())
                    .setWarmupTasks(List.of())
                    .setTopology(new StreamsGroupHeartbeatRequestData.Topology()
                            .setSubtopologies(List.of(new StreamsGroupHeartbeatRequestData.Subtopology()
                                    .setSubtopologyId("0")
                                    .setSourceTopics(List.of("streamed")))));
            assertThat(member.call(join, 0, StreamsGroupHeartbeatResponseData.class)
                            .errorCode())
                    .isZero();
            member.send(heartbeat.setMemberEpoch(-1), 0);
        }
        try {
            commit(source, "topology", new TopicPartition("streamed", 0), 0);
            String warning = "group.protocol=streams, which Millrace does not support: topology.";

            assertThat(migrate("streamed", "--check")).startsWith("0:").contains(warning);
            assertThat(promote("streamed"))
                    .startsWith("0:")
                    .contains("Apart from that")
                    .doesNotContain("Verified");
        } finally {
            source.deleteStreamsGroups(List.of("topology")).all().get();
        }
    }

    @Test
    void quotasAreCopiedAtThePromotion() throws Exception {
        create("limited", Map.of());
        create("unlimited", Map.of());
        ClientQuotaEntity user = new ClientQuotaEntity(Map.of("user", "reports"));
        ClientQuotaEntity client = new ClientQuotaEntity(Map.of("user", "reports", "client-id", "export"));
        var quotas = Map.of(
                user,
                Map.of("producer_byte_rate", 7.0, "request_percentage", 50.0),
                client,
                Map.of("consumer_byte_rate", 8.0));
        alterQuotas(quotas, true);
        try {
            assertThat(migrate("limited", "--once")).contains("Quotas to copy at the promotion: 2.");
            assertThat(promote("unlimited", "--skip-quotas")).startsWith("0:").contains("Verified");
            assertThat(quotas(copy)).isEmpty();

            assertThat(promote("limited"))
                    .startsWith("0:")
                    .contains("request_percentage of user reports is not copied", "Apart from that");
            assertThat(quotas(copy))
                    .isEqualTo(
                            Map.of(user, Map.of("producer_byte_rate", 7.0), client, Map.of("consumer_byte_rate", 8.0)));
        } finally {
            alterQuotas(quotas, false);
        }
    }

    @Test
    @Tag("long")
    void theCheckNamesWhatTheBrokersOfferAndMillraceLacks(@TempDir Path home) throws Exception {
        try (RealKafka other = RealKafka.startWithKerberos(home);
                Admin admin = cluster.kafka().admin(Map.of("bootstrap.servers", other.bootstrap()))) {
            admin.createTopics(List.of(new NewTopic("office", 1, (short) 1)))
                    .all()
                    .get();
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "latencies"),
                            List.of(new AlterConfigOp(new ConfigEntry("metrics", "*"), AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
            ShareRequests.setConfigs(other.port(), "clerks", "share.auto.offset.reset=earliest");
            String command =
                    "migrate --topics office --from kafka://" + other.bootstrap() + " --endpoint " + cluster.endpoint();

            assertThat(Commands.run((command + " --check").split(" ", -1)))
                    .startsWith("0:")
                    .contains(
                            "listener OFFICE accepts Kerberos",
                            "delegation tokens, which",
                            "has the setting allow.everyone.if.no.acl.found",
                            "kafka.consumer-session-timeout",
                            "not copied: latencies");
            assertThat(Commands.run((command + " --once").split(" ", -1))).startsWith("0:");
            assertThat(configs("clerks"))
                    .isEqualTo(Map.of("share.auto.offset.reset", "earliest", "share.delivery.count.limit", "7"));
        }
    }

    private Map<String, String> configs(String group) {
        return ClusterGroupConfigs.read(ClusterCalls.of(cluster.client()), group);
    }

    /** They outlast their group, and would be named in the results of other tests. */
    private void removeConfigs(String group) {
        try (RawClient client = new RawClient(kafka.port())) {
            AlterConfigsRequestData reset = Requests.resetConfigs(group);
            reset.resources().forEach(resource -> resource.setResourceType(ConfigResource.Type.GROUP.id()));
            client.send(reset, 2);
        }
        ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        Await.until(
                "the configs are gone",
                () -> source
                        .describeConfigs(List.of(resource))
                        .all()
                        .toCompletionStage()
                        .toCompletableFuture()
                        .join()
                        .get(resource)
                        .entries()
                        .stream()
                        .noneMatch(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG));
    }

    private void alterQuotas(Map<ClientQuotaEntity, Map<String, Double>> quotas, boolean set) throws Exception {
        source.alterClientQuotas(quotas.entrySet().stream()
                        .map(quota -> new ClientQuotaAlteration(
                                quota.getKey(),
                                quota.getValue().entrySet().stream()
                                        .map(rate -> new ClientQuotaAlteration.Op(
                                                rate.getKey(), set ? rate.getValue() : null))
                                        .toList()))
                        .toList())
                .all()
                .get();
        Await.until("the broker has the quotas", () -> quotas(source).equals(set ? quotas : Map.of()));
    }

    private static Map<ClientQuotaEntity, Map<String, Double>> quotas(Admin side) {
        return side.describeClientQuotas(ClientQuotaFilter.all())
                .entities()
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    @Test
    void compressedRecordsFitTheirSizeLimitAndASmallHeap() throws Exception {
        create("packed", Map.of("retention.bytes", "2000000"));
        for (int i = 0; i < 300; i++) {
            producer.send(new ProducerRecord<>("packed", "k" + i, " ".repeat(500_000)));
        }
        producer.flush();
        try (Program migration = CommandProcess.start(directory, "128m", command("packed", "--promote"))) {
            assertThat(migration.exitCode(LIMIT)).as(migration::logTail).isZero();
            assertThat(migration.output())
                    .contains("Verified", "copied 300 records")
                    .doesNotContain("ERROR");
        }

        create("unpacked", Map.of("retention.bytes", "100000"));
        producer.send(new ProducerRecord<>("unpacked", " ".repeat(500_000))).get();
        assertThat(promote("unpacked", "--compression", "none"))
                .startsWith("1:")
                .contains("would delete records that Kafka keeps");
        assertThat(KafkaChanges.configs(copy, "unpacked"))
                .containsEntry("retention.bytes", "-1")
                .containsEntry("retention.ms", "-1");
    }

    @Test
    void theResultNamesTopicsWhoseLimitsDeleteRecordsThatKafkaStillHas() throws Exception {
        create("overdue", Map.of("retention.bytes", "1000"));
        producer.send(new ProducerRecord<>("overdue", new BigInteger(100_000, new Random(1)).toString(16)))
                .get();

        assertThat(promote("overdue", "--compression", "zstd"))
                .startsWith("0:")
                .contains("This concerns: overdue", "Apart from that")
                .doesNotContain("Verified");
    }

    @Test
    void deletingManySmallRecordsDoesNotHideThatTheCopyExceedsItsLimit() throws Exception {
        create("uneven", Map.of("retention.bytes", "100000"));
        write("uneven", 100);
        producer.send(new ProducerRecord<>("uneven", " ".repeat(500_000))).get();
        write("uneven", 1);
        assertThat(migrate("uneven", "--once", "--compression", "none")).startsWith("0:");
        TopicPartition partition = new TopicPartition("uneven", 0);

        source.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(100)))
                .all()
                .get();
        assertThat(promote("uneven")).startsWith("1:").contains("would delete records that Kafka keeps");
        source.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(101)))
                .all()
                .get();
        assertThat(promote("uneven")).startsWith("0:").contains("Verified");
    }

    @Test
    void theVerificationFindsAMissingBeginningMiddleAndEnd() throws Exception {
        for (String topic : List.of("lost-beginning", "lost-middle", "lost-end")) {
            create(topic, Map.of());
            write(topic, 10);
        }
        assertThat(migrate("lost-.*", "--once")).startsWith("0:");
        write("lost-middle", 10);
        write("lost-end", 1);
        Imports imports = new Imports(ClusterCalls.of(cluster.client()));
        imports.append(ImportBlocksRequest.newBuilder()
                .setStreamName("lost-beginning")
                .setFromOffset(10)
                .setFirstOffset(1)
                .build());
        for (String topic : List.of("lost-middle", "lost-end")) {
            imports.append(ImportBlocksRequest.newBuilder()
                    .setStreamName(topic)
                    .setFromOffset(10)
                    .setToOffset(11)
                    .build());
        }

        assertThat(promote("lost-.*"))
                .startsWith("1:")
                .contains(
                        "lost-beginning begins at offset 1",
                        "10 of partition 0 of topic lost-middle is missing",
                        "10 of partition 0 of topic lost-end is missing")
                .doesNotContain("Verified");
    }

    @Test
    void aTombstoneThatExpiresDuringAPauseIsNoticed() throws Exception {
        create(
                "table",
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "segment.ms",
                        "1",
                        "delete.retention.ms",
                        "1",
                        "min.cleanable.dirty.ratio",
                        "0"));
        producer.send(new ProducerRecord<>("table", "deleted", "old")).get();
        assertThat(migrate("table", "--once")).startsWith("0:");
        deleteWithoutATrace("table");

        assertThat(promote("table", "--skip-verification"))
                .startsWith("1:")
                .contains("missed the tombstones", "offset 0");
        producer.send(new ProducerRecord<>("table", "deleted", null)).get();
        assertThat(promote("table")).startsWith("0:");
    }

    @Test
    void aTombstoneThatExpiresUnderTemporaryConfigsIsNoticed() throws Exception {
        create("purged", Map.of("cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0"));
        // Transactions leave gaps in the offsets, as compaction does.
        try (var writer = cluster.kafka()
                .producer(Map.of("bootstrap.servers", kafka.bootstrap(), "transactional.id", "purged"))) {
            writer.initTransactions();
            writer.beginTransaction();
            writer.send(new ProducerRecord<>("purged", "deleted", "old")).get();
            writer.commitTransaction();
        }
        assertThat(migrate("purged", "--once")).startsWith("0:");
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "purged");
        ConfigEntry brief = new ConfigEntry("delete.retention.ms", "1");
        source.incrementalAlterConfigs(Map.of(topic, List.of(new AlterConfigOp(brief, AlterConfigOp.OpType.SET))))
                .all()
                .get();
        deleteWithoutATrace("purged");
        source.incrementalAlterConfigs(Map.of(topic, List.of(new AlterConfigOp(brief, AlterConfigOp.OpType.DELETE))))
                .all()
                .get();

        assertThat(promote("purged")).startsWith("1:").contains("missed the tombstones", "offset 0");
    }

    private void deleteWithoutATrace(String topic) throws Exception {
        producer.send(new ProducerRecord<>(topic, "deleted", null)).get();
        Await.until(
                "the tombstone is gone",
                LIMIT,
                () -> {
                    write(topic, 1);
                    return TopicContents.read(kafka.bootstrap(), topic).stream()
                            .noneMatch(line -> line.contains("deleted"));
                },
                () -> "");
    }

    @Test
    void aRecreatedTopicAndALargeRecordStopNothingElse() throws Exception {
        create("odd-recreated", Map.of());
        write("odd-recreated", 3);
        assertThat(migrate("odd-.*", "--once")).startsWith("0:");
        source.deleteTopics(List.of("odd-recreated")).all().get();
        create("odd-recreated", Map.of());
        create("odd-large", Map.of("max.message.bytes", "20000000"));
        create("odd-plain", Map.of());
        producer.send(new ProducerRecord<>("odd-large", "x".repeat(15 << 20))).get();
        write("odd-large", 2);
        write("odd-plain", 4);

        assertThat(promote("odd-.*"))
                .startsWith("1:")
                .contains("warning: Topic odd-large allows", "offset 0 of partition 0 of topic odd-large", "only copy");
        assertThat(TopicContents.read(cluster.bootstrap(), "odd-plain")).hasSize(4);
        assertThat(promote("odd-.*", "--skip-large-records", "--keep-deleted", "odd-recreated"))
                .startsWith("0:")
                .contains("odd-large lacks: 1")
                .doesNotContain("Verified");
        assertThat(TopicContents.read(cluster.bootstrap(), "odd-large")).hasSize(2);
        assertThat(TopicContents.read(cluster.bootstrap(), "odd-recreated")).hasSize(3);

        write("odd-plain", 1);
        assertThat(promote("odd-plain")).startsWith("1:").contains("odd-plain-0 from offset 4");
    }

    @Test
    void groupsAndFirstOffsetsEndUpAsInKafka() throws Exception {
        TopicPartition first = new TopicPartition("read", 0);
        create("read", Map.of());
        write("read", 100);
        for (String group : List.of("reset", "rehearsed", "dropped")) {
            commit(source, group, first, 50);
        }
        assertThat(migrate("read", "--once")).startsWith("0:");
        source.createPartitions(Map.of("read", NewPartitions.increaseTo(2)))
                .all()
                .get();
        producer.send(new ProducerRecord<>("read", 1, "k", "v")).get();
        source.deleteRecords(Map.of(first, RecordsToDelete.beforeOffset(7)))
                .all()
                .get();
        assertThat(migrate("read", "--once")).startsWith("0:");
        commit(source, "reset", first, 20);
        commit(copy, "rehearsed", first, 100);
        commit(copy, "rehearsed", new TopicPartition("read", 1), 1);
        source.deleteConsumerGroups(List.of("dropped")).all().get();

        assertThat(promote("read")).startsWith("0:").contains("were copied: rehearsed, reset");
        assertThat(KafkaChanges.offset(copy, first, OffsetSpec.earliest())).isEqualTo(7);
        for (String group : List.of("reset", "rehearsed", "dropped")) {
            assertThat(copy.listConsumerGroupOffsets(group)
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .isEqualTo(source.listConsumerGroupOffsets(group)
                            .partitionsToOffsetAndMetadata()
                            .get());
        }
    }

    @Test
    void aGroupWithAProtocolOfItsOwnKeepsItsOffsets() throws Exception {
        TopicPartition partition = new TopicPartition("custom", 0);
        create("custom", Map.of());
        write("custom", 5);
        commit(source, "own-protocol", partition, 3);
        try (RawClient member =
                new RawClient(URI.create("kafka://" + kafka.bootstrap()).getPort())) {
            JoinGroupResponseData joined = member.call(
                    Requests.join("own-protocol", "").setSessionTimeoutMs(600_000), 3, JoinGroupResponseData.class);
            member.send(Requests.sync("own-protocol", joined.memberId(), joined.generationId()), 3);
            assertThat(migrate("custom", "--once")).contains("members of group own-protocol");
            member.send(Requests.leave("own-protocol", joined.memberId()), 3);
        }

        assertThat(promote("custom")).startsWith("0:");
        assertThat(copy.listConsumerGroupOffsets("own-protocol")
                        .partitionsToOffsetAndMetadata()
                        .get())
                .containsEntry(partition, new OffsetAndMetadata(3));
    }

    @Test
    @Tag("long")
    void aWaitingPromotionNamesTheTransactionAndTheGroup() throws Exception {
        create("busy", Map.of());
        write("busy", 1);
        try (var open = cluster.kafka()
                        .producer(Map.of(
                                "bootstrap.servers",
                                kafka.bootstrap(),
                                "transactional.id",
                                "payments",
                                "transaction.timeout.ms",
                                600_000));
                var member = cluster.kafka()
                        .consumer(Map.of(
                                "bootstrap.servers",
                                kafka.bootstrap(),
                                "group.id",
                                "never-committed",
                                "enable.auto.commit",
                                false))) {
            member.subscribe(List.of("busy"));
            Await.until(
                    "the member reads",
                    LIMIT,
                    () -> !member.poll(Duration.ofMillis(100)).isEmpty(),
                    () -> "");
            open.initTransactions();
            open.beginTransaction();
            open.send(new ProducerRecord<>("busy", "v")).get();
            try (Program migration = CommandProcess.start(directory, "256m", command("busy", "--promote"))) {
                awaitOutput(migration, "transaction payments is open at offset 1 of partition 0 of topic busy");
                open.abortTransaction();
                awaitOutput(migration, "members of group never-committed");
                member.unsubscribe();
                assertThat(migration.exitCode(LIMIT)).as(migration::logTail).isZero();
            }
        }
    }

    @Test
    void aUserWithALoginJarLearnsWhichRightsAreMissing() throws Exception {
        create("guarded", Map.of());
        write("guarded", 1);
        commit(source, "secret", new TopicPartition("guarded", 0), 1);
        Path code = Files.writeString(
                directory.resolve("Login.java"),
                "public class Login extends " + PlainLoginModule.class.getName() + " {}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                MavenLibraries.classPath("kafka-4"),
                                code.toString()))
                .isZero();
        Path jar = directory.resolve("login.jar");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new JarEntry("Login.class"));
            Files.copy(directory.resolve("Login.class"), out);
        }
        String check =
                login("sasl.mechanism=PLAIN\nsasl.jaas.config=Login required username=\"alice\" password=\"secret\";")
                        + " --topics guarded --skip-acls";
        assertThat(Commands.run(check.split(" ", -1))).startsWith("1:").contains("--login-jar");
        UnaryOperator<String> run = more -> Commands.run((check + " --login-jar " + jar + more).split(" ", -1));

        allow(ResourceType.TOPIC, "guarded", AclOperation.ALL);
        assertThat(run.apply("")).startsWith("1:").contains("may hide groups", "Allow Describe");
        assertThat(run.apply(" --visible-groups-only")).startsWith("0:").contains("Groups to copy: none");
        allow(ResourceType.CLUSTER, "kafka-cluster", AclOperation.DESCRIBE);
        assertThat(run.apply("")).startsWith("1:").containsPattern("may not read.*secret");
        allow(ResourceType.GROUP, "*", AclOperation.DESCRIBE);
        assertThat(run.apply(""))
                .startsWith("0:")
                .contains(
                        "Groups to copy: secret",
                        "does not show the configs of these groups",
                        "do not exist yet are not copied",
                        "does not show its quotas",
                        "Allow Describe on topic __consumer_offsets",
                        "brokers were not checked");
    }

    @Test
    void aKafkaWithASchemaRegistryNeedsADecisionAboutItsSchemas() throws Exception {
        create("framed", Map.of());
        producer.send(new ProducerRecord<>("framed", "\0\0\0\0\1\2")).get();
        create("_schemas", Map.of("cleanup.policy", "compact"));
        try {
            awaitSchemasTopic(true);
            assertThat(promote("framed")).startsWith("1:").contains("_schemas", "--registry", "--skip-schemas");
            assertThat(migrate("framed", "--check")).startsWith("1:").contains("--skip-schemas");
            assertThat(copy.listTopics().names().get()).doesNotContain("framed");
            assertThat(migrate("framed", "--check", "--registry", cluster.registryUrl()))
                    .startsWith("0:");
            assertThat(promote("framed", "--registry", cluster.registryUrl(), "--skip-schemas"))
                    .startsWith("2:");

            assertThat(promote("framed", "--skip-schemas")).startsWith("0:").contains("Verified");
        } finally {
            source.deleteTopics(List.of("_schemas")).all().get();
            awaitSchemasTopic(false);
        }
    }

    private void awaitSchemasTopic(boolean exists) {
        Await.until(
                "the broker knows of the change",
                () -> source.listTopics()
                                .names()
                                .toCompletionStage()
                                .toCompletableFuture()
                                .join()
                                .contains("_schemas")
                        == exists);
    }

    @Test
    void signsInWithOAuthAndLeavesOutProviderTopicsAndContexts() throws Exception {
        create("__amazon_msk_canary", Map.of());
        create("hosted", Map.of());
        write("hosted", 1);
        long now = Instant.now().getEpochSecond();
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("key").build(),
                JWTClaimsSet.parse(
                        Map.of("sub", "admin", "iss", "test", "aud", "kafka", "iat", now, "exp", now + 3600)));
        token.sign(new RSASSASigner(tokenKey));
        Map<String, String> pages = Map.of(
                "/token",
                "{\"access_token\":\"" + token.serialize() + "\"}",
                "/subjects",
                "[\":.staging:orders-value\"]");
        HttpServer provider = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        pages.forEach((path, body) -> provider.createContext(path, exchange -> {
            exchange.sendResponseHeaders(200, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        }));
        provider.start();
        String url = "http://127.0.0.1:" + provider.getAddress().getPort();
        String command = login("""
                sasl.mechanism=OAUTHBEARER
                sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
                sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="a" clientSecret="b";
                sasl.oauthbearer.token.endpoint.url=%s/token
                """.formatted(url)).replace("--check", "--once")
                + " --exclude [^_h].* --skip-acls --registry " + url;
        try (Program migration = CommandProcess.start(directory, "256m", List.of(command.split(" ", -1)))) {
            assertThat(migration.exitCode(LIMIT)).as(migration::logTail).isZero();
            assertThat(migration.output())
                    .contains(
                            "Topics to copy: hosted.",
                            "left out: __amazon_msk_canary",
                            ":.staging:orders-value",
                            "copied 1 record");
        } finally {
            provider.stop(0);
        }
    }

    private String login(String properties) throws IOException {
        Path file = Files.writeString(
                directory.resolve("client.properties"),
                // Notepad and PowerShell begin with a byte-order mark.
                "\ufeffsecurity.protocol=SASL_PLAINTEXT\n" + properties);
        return "migrate --check --from kafka://127.0.0.1:" + kafka.saslPort() + " --kafka-config " + file
                + " --timeout 2m --endpoint " + cluster.endpoint();
    }

    @Test
    void aDenyCoversTheCopyBeforeThePromotion() throws Exception {
        source.createTopics(List.of(new NewTopic("wages", 1, (short) 1))).all().get();
        write("wages", 1);
        // Kafka lets everybody use a topic only while it has no ACL.
        List<AclBinding> acls = Stream.of(
                        new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW),
                        new AccessControlEntry("User:intern", "*", AclOperation.READ, AclPermissionType.DENY))
                .map(entry ->
                        new AclBinding(new ResourcePattern(ResourceType.TOPIC, "wages", PatternType.LITERAL), entry))
                .toList();
        source.createAcls(acls).all().get();
        Await.until(
                "the broker has the ACLs",
                () -> source.describeAcls(acls.get(1).toFilter())
                                .values()
                                .toCompletionStage()
                                .toCompletableFuture()
                                .join()
                                .size()
                        == 1);
        List<String> words = new ArrayList<>(command("wages", "--once"));
        words.remove("--skip-acls");

        assertThat(Commands.run(words.toArray(String[]::new))).startsWith("0");

        assertThat(Commands.millrace(cluster, "stream", "origins", "wages")).contains("DENY User:intern READ");
        assertThat(promote("wages")).startsWith("0");
        assertThat(Commands.millrace(cluster, "stream", "origins", "wages")).contains("has no origins");
    }

    private void allow(ResourceType type, String name, AclOperation operation) throws Exception {
        AclBinding acl = new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:alice", "*", operation, AclPermissionType.ALLOW));
        source.createAcls(List.of(acl)).all().get();
        Await.until(
                "the broker has the ACL",
                () -> !source.describeAcls(acl.toFilter())
                        .values()
                        .toCompletionStage()
                        .toCompletableFuture()
                        .join()
                        .isEmpty());
    }

    private static void awaitOutput(Program program, String text) {
        Await.until(
                "the command says " + text,
                LIMIT,
                () -> program.output().contains(text) || !program.isAlive(),
                program::logTail);
        assertThat(program.output()).contains(text);
    }

    private static void commit(Admin side, String group, TopicPartition partition, long offset) throws Exception {
        side.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    private void create(String topic, Map<String, String> configs) throws Exception {
        source.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs)))
                .all()
                .get();
    }

    private void write(String topic, int count) {
        IntStream.range(0, count).forEach(i -> producer.send(new ProducerRecord<>(topic, "k" + i, "v" + i)));
        producer.flush();
    }

    private List<String> command(String topics, String... more) {
        String common = "migrate --skip-acls --idle-time 0s --timeout 2m --from kafka://" + kafka.bootstrap()
                + " --endpoint " + cluster.endpoint() + " --topics " + topics;
        return Stream.concat(Stream.of(common.split(" ", -1)), Stream.of(more)).toList();
    }

    private String migrate(String topics, String... more) {
        return Commands.run(command(topics, more).toArray(String[]::new));
    }

    private String promote(String topics, String... more) {
        return migrate(
                topics, Stream.concat(Stream.of("--promote"), Stream.of(more)).toArray(String[]::new));
    }
}
