package io.millrace.kafkaclients;

import static io.millrace.kafkaclients.RawShareConsumer.ACCEPT;
import static io.millrace.kafkaclients.RawShareConsumer.REJECT;
import static io.millrace.kafkaclients.RawShareConsumer.RELEASE;
import static io.millrace.kafkaclients.RawShareConsumer.range;
import static io.millrace.kafkaclients.ShareRequests.heartbeat;
import static io.millrace.kafkaclients.ShareRequests.offsets;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.BackupJob;
import io.millrace.backup.GrpcBackupSource;
import io.millrace.backup.Narrator;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.cli.Commands;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.GroupPartition;
import io.millrace.client.NewAccessKey;
import io.millrace.client.ReaderOptions;
import io.millrace.common.env.Environment;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkBytes;

/** Share groups on one server with two replica groups. Each test has a topic and a group of the same name. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ShareGroupsIT {
    private static final Map<String, String> EXPLICIT = Map.of("share.acknowledgement.mode", "explicit");

    private Path directory;
    private TestCluster cluster;
    private int port;

    @BeforeAll
    void start(@TempDir Path temporary) {
        directory = temporary;
        cluster = TestCluster.builder(directory)
                .unlimited()
                .operatorKey()
                .setting("retention.deleted-streams", "1h")
                .setting("cluster.groups-per-three-nodes", "2")
                .setting("cleaner.interval", "200ms")
                .start();
        port = cluster.config(0).kafka().port();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void twoConsumersShareOnePartition() {
        create("work", Map.of());
        write("work", 0, 0, 10);
        write("work", 0, 10, 10);
        try (var first = consumer("work", Map.of("max.poll.records", 10));
                var second = consumer("work", Map.of("max.poll.records", 10))) {
            // Each poll asks for a fetch, so one that began while the first batch arrived would lock the second too.
            List<ConsumerRecord<String, String>> all = new ArrayList<>();
            first.poll(Await.LIMIT).forEach(all::add);
            all.addAll(poll(second, 10));

            assertThat(all)
                    .extracting(ConsumerRecord::offset)
                    .containsExactlyElementsOf(LongStream.range(0, 20).boxed().toList());
            assertThat(second.commitSync().values()).containsExactly(Optional.empty());
            assertThat(Commands.millrace(cluster, "group", "lag", "work"))
                    .containsPattern("work +0 +0 +10 .* 10 +0 +0 +0");
            assertThat(first.commitSync().values()).containsExactly(Optional.empty());
            assertThat(progress("work").committedOffset()).hasValue(20);
        }
    }

    @Test
    void aConsumerAcceptsReleasesRejectsAndRenews() {
        create("types", Map.of());
        write("types", 0, 0, 4);
        List<AcknowledgeType> types =
                List.of(AcknowledgeType.ACCEPT, AcknowledgeType.RELEASE, AcknowledgeType.REJECT, AcknowledgeType.RENEW);
        try (var consumer = consumer("types", EXPLICIT)) {
            poll(consumer, 4).forEach(record -> consumer.acknowledge(record, types.get((int) record.offset())));
            assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
            Map<Long, Integer> again = new TreeMap<>();
            Await.until("two records", () -> {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    again.put(record.offset(), (int) record.deliveryCount().orElseThrow());
                    consumer.acknowledge(record);
                }
                return again.size() >= 2;
            });

            assertThat(again).isEqualTo(Map.of(1L, 2, 3L, 1));
            assertThat(consumer.acquisitionLockTimeoutMs()).hasValue(600_000);
        }
        awaitFinished("types", new GroupPartition.Share(0, 1, 0, 0, 0));
    }

    @Test
    void recordsOfKinesisClientsArriveAcrossSplitsAndMerges() {
        cluster.streams().create("scaled");
        configureGroup("scaled", "share.auto.offset.reset=latest", "share.heartbeat.interval.ms=200");
        cluster.streams().put("scaled", "key", "too early");
        try (RawShareConsumer first = raw("scaled")) {
            Await.until("the start", () -> first.send(first.fetch(1)).isEmpty());
            first.client.send(heartbeat("scaled", first.member, -1), 1);
        }
        List<String> values = new ArrayList<>();
        for (int shards : new int[] {2, 1, 2}) {
            cluster.client().admin().updateShardCount("scaled", shards);
            cluster.client().admin().awaitActive("scaled", Await.LIMIT);
            for (int key = 0; key < 6; key++) {
                String value = "v" + values.size();
                values.add(value);
                cluster.kinesis()
                        .sdk()
                        .putRecord(put ->
                                put.streamName("scaled").partitionKey(value).data(SdkBytes.fromUtf8String(value)));
            }
            if (values.size() > 6) {
                try (var consumer = consumer("scaled", Map.of())) {
                    List<String> expected = values.subList(shards == 1 ? 0 : 12, values.size());
                    assertThat(poll(consumer, expected.size()))
                            .extracting(ConsumerRecord::value)
                            .containsExactlyInAnyOrderElementsOf(expected);
                    assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
                }
            }
        }
        assertThat(cluster.client().groups().groupLag("scaled").records()).isZero();
    }

    @Test
    void byDefaultAGroupWaitsForTransactionsAndPassesAbortedOnes() throws Exception {
        create("isolated", Map.of());
        configureGroup("dirty", "share.isolation.level=read_uncommitted");
        try (var producer =
                        cluster.kafka().producer(Map.of("transactional.id", "t", "transaction.timeout.ms", 600_000));
                RawShareConsumer committed = raw("isolated");
                RawShareConsumer dirty = new RawShareConsumer(new RawClient(port), "dirty", "isolated")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("isolated", "aborted")).get();
            write("isolated", 0, 1, 1);
            dirty.join();

            assertThat(dirty.take(10)).isEqualTo("0-1#1");
            assertThat(committed.send(committed.fetch(10))).isEmpty();
            producer.abortTransaction();
            assertThat(committed.take(10)).isEqualTo("1-1#1");
            assertThat(committed.acknowledge(1, 1, ACCEPT)).isEqualTo("NONE");
            assertThat(progress("isolated").committedOffset()).hasValue(2);
        }
    }

    @Test
    void aGroupCanStartByDurationAndBeReset() {
        create("aged", Map.of(), "share.auto.offset.reset=by_duration:PT1H");
        write("aged", 0, 0, 3);
        cluster.streams().put("aged", "key", "new");
        try (RawShareConsumer consumer = raw("aged")) {
            assertThat(consumer.take(10)).isEqualTo("3-3#1");
            assertThat(consumer.acknowledge(3, 3, ACCEPT)).isEqualTo("NONE");
            assertThat(Commands.millrace(cluster, "group", "reset", "aged", "--to", "TRIM_HORIZON"))
                    .contains("Stop it first");
            consumer.client.send(heartbeat("aged", consumer.member, -1), 1);
            consumer.closeSession();
            assertThat(Commands.millrace(cluster, "group", "reset", "aged", "--to", "TRIM_HORIZON"))
                    .startsWith("0:");
            assertThat(consumer.take(10)).isEqualTo("0-3#1");
            consumer.closeSession();
            assertThat(Commands.millrace(
                            cluster, "group", "set-offset", "aged", "--topic", "aged", "-p", "0", "--offset", "2"))
                    .startsWith("0:");
            assertThat(consumer.take(10)).isEqualTo("2-3#1");
        }
        cluster.client().groups().deleteGroup("aged");
        try (RawShareConsumer consumer = raw("aged")) {
            assertThat(consumer.take(10)).isEqualTo("3-3#1");
        }
    }

    /** See https://github.com/apache/kafka/pull/19010. */
    @Test
    void theStartPassesReleasedRecordsThatWereCompactedOrErased() {
        create("compacted", CompactionIT.EAGER);
        write("compacted", 0, 0, 10);
        try (RawShareConsumer consumer = raw("compacted")) {
            consumer.acknowledge(consumer.take(10), RELEASE);
            write("compacted", 0, 0, 4);
            assertThat(Commands.millrace(cluster, "stream", "erase", "compacted", "--key", "k6"))
                    .startsWith("0:");
            Await.until(
                    "the cleaner",
                    () -> cluster.streams()
                                    .texts("compacted", ReaderOptions.polling())
                                    .size()
                            == 9);

            assertThat(consumer.take(100)).isEqualTo("4-5#2 7-9#2 10-13#1");
            assertThat(consumer.send(consumer.acknowledgment(range(4, 5, ACCEPT), range(7, 13, ACCEPT))))
                    .isEqualTo("NONE");
            assertThat(progress("compacted").committedOffset()).hasValue(14);
        }
    }

    /** See https://github.com/apache/kafka/pull/18696. ShareHistoryIT kills the leaders. */
    @Test
    void onlyUnfinishedRecordsReturnAfterAMoveAndARestart() {
        create("holes", Map.of());
        write("holes", 0, 0, 20);
        try (RawShareConsumer consumer = raw("holes")) {
            assertThat(consumer.take(20)).isEqualTo("0-19#1");
            assertThat(consumer.acknowledge(10, 19, ACCEPT)).isEqualTo("NONE");
            PartitionMovesIT.handOver(cluster, "holes", () -> {});
            assertThat(consumer.take(20)).isEqualTo("0-9#1");
            assertThat(consumer.acknowledge(0, 1, RELEASE, ACCEPT)).isEqualTo("NONE");
            consumer.closeSession();
        }
        PartitionMovesIT.awaitEnd(cluster, () -> {});
        cluster.roll(Map.of());
        try (RawShareConsumer consumer = raw("holes")) {
            assertThat(consumer.take(20)).isEqualTo("0-0#2 2-9#2");
        }
    }

    /** See https://github.com/apache/kafka/pull/20738. */
    @Test
    void aShortResponseAtTheLimitOfLocksLosesNothing() {
        create("limited", Map.of(), "share.partition.max.record.locks=100");
        IntStream.range(0, 12).forEach(batch -> write("limited", 0, 0, 10));
        try (RawShareConsumer consumer = raw("limited")) {
            assertThat(consumer.take(500)).isEqualTo("0-99#1");
            assertThat(consumer.send(consumer.fetch(500))).isEmpty();
            assertThat(consumer.acknowledge(45, 64, RELEASE)).isEqualTo("NONE");

            assertThat(consumer.take(() -> consumer.fetch(500).setMaxBytes(1))).isEqualTo("45-49#2");
            assertThat(consumer.take(500)).isEqualTo("50-64#2");
            assertThat(consumer.acknowledge(1, 99, ACCEPT)).isEqualTo("NONE");
            assertThat(consumer.take(500)).isEqualTo("100-119#1");
        }
    }

    /** See https://github.com/apache/kafka/pull/20837. */
    @Test
    void aRecordThatCrashesEachConsumerTakesNoOtherAlong() {
        create("poison", Map.of(), "share.delivery.count.limit=5");
        write("poison", 0, 0, 500);
        try (RawShareConsumer consumer = raw("poison")) {
            for (int accepted = 0, crashes = 0; accepted < 499 || crashes < 5; ) {
                String locked = consumer.take(500);
                int[] offsets = Stream.of(locked.split("[-#]", 3))
                        .mapToInt(Integer::parseInt)
                        .toArray();
                if (offsets[0] <= 123 && offsets[1] >= 123) {
                    consumer.crash();
                    crashes++;
                } else {
                    consumer.acknowledge(locked, ACCEPT);
                    accepted += offsets[1] - offsets[0] + 1;
                }
            }
        }
        awaitFinished("poison", new GroupPartition.Share(0, 0, 1, 0, 0));
    }

    @Test
    void byDefaultAnOutageDiscardsNothing() {
        create("outage", Map.of());
        write("outage", 0, 0, 100);
        Set<Long> processed = new TreeSet<>();
        try (var consumer = consumer("outage", EXPLICIT)) {
            poll(consumer, 1).forEach(record -> consumer.acknowledge(record, AcknowledgeType.RELEASE));
            Await.until("all records are finished", () -> {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    boolean works = record.deliveryCount().orElseThrow() > 5 && processed.add(record.offset());
                    consumer.acknowledge(record, works ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
                }
                var unused = consumer.commitSync();
                return progress("outage").committedOffset().orElse(0) == 100;
            });
        }

        assertThat(processed.size()).isEqualTo(100);
        awaitFinished("outage", new GroupPartition.Share(0, 0, 0, 0, 0));
    }

    @Test
    void aPartitionThatIsFullOfFailedRecordsSaysSo() {
        create("stalled", Map.of());
        write("stalled", 0, 0, 2001);
        try (RawShareConsumer consumer = raw("stalled")) {
            assertThat(consumer.take(5000)).isEqualTo("0-1999#1");
            assertThat(consumer.acknowledge(0, 1999, RELEASE)).isEqualTo("NONE");
            Await.until(
                    "the reason",
                    () -> problems().matches(".*Share group stalled .* gets no new records.*"),
                    this::problems);

            consumer.acknowledge(consumer.take(5000), ACCEPT);
            assertThat(consumer.take(5000)).isEqualTo("2000-2000#1");
            Await.until("the end of the stall", () -> !problems().contains("Share group stalled"));
        }
    }

    @Test
    void aDeadLetterTopicBringsALimitAndTakesItAlongWhenItIsRemoved() {
        create("unburied", Map.of(), "errors.deadletterqueue.topic.name=missing");
        write("unburied", 0, 0, 1);
        try (RawShareConsumer consumer = raw("unburied")) {
            assertThat(ShareRequests.value(consumer.client, "unburied", "share.delivery.count.limit"))
                    .isEqualTo("5");
            IntStream.range(0, 5).forEach(attempt -> consumer.acknowledge(consumer.take(1), RELEASE));
            assertThat(progress("unburied").share()).hasValue(new GroupPartition.Share(0, 0, 1, 0, 1));

            configureGroup("unburied", "errors.deadletterqueue.topic.name=");

            assertThat(consumer.take(1)).isEqualTo("0-0#6");
            assertThat(consumer.acknowledge(0, 0, ACCEPT)).isEqualTo("NONE");
        }
        awaitFinished("unburied", new GroupPartition.Share(0, 0, 0, 0, 0));
    }

    @Test
    void recordsThatCanGetNoDeadLetterAreRetried() {
        create("own", Map.of(), "errors.deadletterqueue.topic.name=own");
        configureGroup("patient", "errors.deadletterqueue.topic.name=missing", "share.delivery.count.limit=2147483647");
        write("own", 0, 0, 1);
        for (String group : List.of("own", "patient")) {
            try (RawShareConsumer consumer = new RawShareConsumer(new RawClient(port), group, "own")) {
                consumer.join();
                IntStream.range(0, 5).forEach(attempt -> consumer.acknowledge(consumer.take(1), RELEASE));
                assertThat(progress(group).share()).hasValue(new GroupPartition.Share(0, 0, 0, 0, 0));
                assertThat(consumer.take(1)).isEqualTo("0-0#6");
            }
        }
    }

    @Test
    void aRecordWhoseConsumerAlwaysClosesIsDiscarded() {
        create("restarts", Map.of(), "share.delivery.count.limit=3");
        write("restarts", 0, 0, 1);
        for (int attempt = 1; attempt <= 3; attempt++) {
            try (var consumer = consumer("restarts", EXPLICIT)) {
                assertThat(poll(consumer, 1).get(0).deliveryCount()).hasValue((short) attempt);
            }
        }
        awaitFinished("restarts", new GroupPartition.Share(0, 0, 1, 0, 0));
    }

    /** See https://github.com/confluentinc/librdkafka/pull/5414. */
    @Test
    void trimmedRecordsCanBeAcceptedButOneForeignOffsetRejectsAll() {
        create("trimmed", Map.of());
        write("trimmed", 0, 0, 20);
        try (RawShareConsumer consumer = raw("trimmed")) {
            assertThat(consumer.take(10)).isEqualTo("0-9#1");
            assertThat(consumer.send(consumer.acknowledgment(range(0, 4, REJECT), range(10, 10, ACCEPT))))
                    .isEqualTo("INVALID_RECORD_STATE");
            consumer.client.send(Requests.deleteRecords("trimmed", 0, 15), 2);

            assertThat(consumer.take(10)).isEqualTo("15-19#1");
            assertThat(consumer.send(consumer.acknowledgment(range(0, 9, ACCEPT), range(15, 19, ACCEPT))))
                    .isEqualTo("NONE");
        }
        awaitFinished("trimmed", new GroupPartition.Share(0, 0, 0, 5, 0));
    }

    /** See https://github.com/confluentinc/librdkafka/pull/5393. */
    @Test
    void aLockTimesOutAndWakesAWaitingFetch() {
        create("late", Map.of(), "share.record.lock.duration.ms=1000");
        write("late", 0, 0, 1);
        try (RawShareConsumer slow = raw("late");
                RawShareConsumer other = raw("late")) {
            assertThat(slow.take(1)).isEqualTo("0-0#1");
            assertThat(other.send(other.fetch(1).setMaxWaitMs(30_000))).isEqualTo("0-0#2");
            assertThat(slow.acknowledge(0, 0, ACCEPT)).isEqualTo("INVALID_RECORD_STATE");
        }
    }

    @Test
    void aBusyPartitionDoesNotHideAQuietOne() {
        cluster.streams().create("fair", 2);
        configureGroup("fair");
        write("fair", 0, 0, 100);
        write("fair", 1, 0, 1);
        try (RawShareConsumer consumer = raw("fair")) {
            assertThat(List.of(consumer.take(1), consumer.take(1))).containsExactly("0-0#1", "1:0-0#1");
        }
    }

    /** See https://github.com/confluentinc/librdkafka/pull/5498. */
    @Test
    void locksSurviveReauthenticationButNoFetchEscapesAQuotaOrADeny() {
        create("guarded", Map.of());
        write("guarded", 0, 0, 500);
        NewAccessKey key = cluster.key("worker", "Consumer");
        try (RawShareConsumer consumer = new RawShareConsumer(
                        RawClient.authenticated(port, key.key().id(), key.secret()), "guarded", "guarded");
                RawClient operator = new RawClient(port)) {
            consumer.join();
            assertThat(consumer.take(1)).isEqualTo("0-0#1");
            consumer.client.authenticate(key.key().id(), key.secret());
            assertThat(consumer.acknowledge(0, 0, ACCEPT)).isEqualTo("NONE");

            operator.send(QuotaRequests.alter("user", "worker", "consumer_byte_rate", 20_000.0), 1);
            Await.until(
                    "the quota",
                    () -> consumer.client
                                    .call(consumer.fetch(1).setShareSessionEpoch(0), 2, ShareFetchResponseData.class)
                                    .throttleTimeMs()
                            > 0);
            operator.send(AclRequests.create("DENY User:worker READ TOPIC guarded"), 3);
            Await.until(
                    "the Deny",
                    () -> consumer.send(consumer.fetch(1).setShareSessionEpoch(0))
                            .equals("TOPIC_AUTHORIZATION_FAILED"));
            assertThat(consumer.acknowledge(1, 1, ACCEPT)).isEqualTo("TOPIC_AUTHORIZATION_FAILED");
        }
    }

    @Test
    void deadLettersWaitForTheirTopicAndStayEncrypted() {
        create("secret", Map.of(), "errors.deadletterqueue.topic.name=failed", "share.delivery.count.limit=2");
        cluster.kinesis().startEncryption("secret", "key");
        cluster.streams().put("secret", "key", "MARKER rejected", "fine", "x".repeat(5000), "MARKER exhausted");
        try (RawShareConsumer consumer = raw("secret")) {
            assertThat(consumer.take(10)).isEqualTo("0-3#1");
            assertThat(consumer.acknowledge(0, 3, REJECT, ACCEPT, REJECT, RELEASE))
                    .isEqualTo("NONE");
            consumer.acknowledge(consumer.take(10), RELEASE);
        }
        Await.until("the reason", () -> problems().contains("Topic failed does not exist"));
        assertThat(progress("secret").share()).hasValue(new GroupPartition.Share(0, 2, 1, 0, 3));
        create("failed", Map.of("errors.deadletterqueue.group.enable", "true", "max.message.bytes", "2000"));

        try (var consumer = consumer("failed", Map.of())) {
            assertThat(poll(consumer, 3))
                    .map(letter -> letter.value()
                            + Stream.of(letter.headers().toArray())
                                    .map(header -> new String(header.value(), UTF_8))
                                    .toList())
                    .containsExactly(
                            "MARKER rejected[secret, 0, 0, secret, 1, A consumer has rejected the record.]",
                            "null[secret, 0, 2, secret, 1, A consumer has rejected the record. The record is too large for this topic, and was not copied.]",
                            "MARKER exhausted[secret, 0, 3, secret, 2, The record has reached the delivery limit.]");
        }
        awaitFinished("secret", new GroupPartition.Share(0, 2, 1, 0, 0));
        assertThat(FileSearch.filesWith(directory, "MARKER")).isEmpty();
        Await.until(
                "the metric of the alert",
                () -> cluster.metrics(0)
                        .lines()
                        .anyMatch(line -> line.matches("millrace_consumer_group_exhausted_records.*\"secret\".* 1.0")));
    }

    /** A backup that has copied the dead-letter topic must not find the records finished. */
    @Test
    void noRecordIsFinishedAsADeadLetterWhileABackupRuns() throws Exception {
        create("saved-dlq", Map.of("errors.deadletterqueue.group.enable", "true"));
        create(
                "saved",
                Map.of(),
                "errors.deadletterqueue.topic.name=saved-dlq",
                "share.partition.max.record.locks=100");
        write("saved", 0, 0, 100);
        Narrator rejecting = new Narrator() {
            @Override
            public Environment environment() {
                return cluster.environment();
            }

            @Override
            public void say(String line) {
                if (line.startsWith("group 1:")) {
                    try (RawShareConsumer consumer = raw("saved")) {
                        consumer.acknowledge(consumer.take(100), REJECT);
                    }
                    Await.until(
                            "the letters wait or are written",
                            () -> problems().contains("wait for a running backup")
                                    || !cluster.streams().read("saved-dlq").isEmpty());
                    assertThat(cluster.streams().read("saved-dlq")).isEmpty();
                    assertThat(progress("saved").committedOffset()).hasValue(0);
                }
            }

            @Override
            public void result(String line) {}

            @Override
            public ProgressDisplay bytes(String label) {
                return ProgressDisplay.NONE;
            }
        };
        try (ExecutorService callbacks = Executors.newCachedThreadPool();
                ServerChannels channels =
                        ServerChannels.ofCommand(cluster.config(0), cluster.environment(), callbacks);
                BackupPlace place =
                        new PlaceOptions().open(directory.resolve("backups").toString())) {
            var source = new GrpcBackupSource(cluster.config(0), channels, rejecting);
            var unused = new BackupJob("test", source, place, Optional.empty(), rejecting).run();
        }

        awaitFinished("saved", new GroupPartition.Share(0, 100, 0, 0, 0));
        assertThat(cluster.streams().read("saved-dlq")).hasSize(100);
    }

    /** See https://github.com/apache/kafka/pull/21265. */
    @Test
    void aRunningConsumerContinuesInAnUndeletedTopicAndStartsAgainInANewOne() throws Exception {
        create("undone", Map.of(), "share.heartbeat.interval.ms=200");
        write("undone", 0, 0, 3);
        try (var consumer = consumer("undone", Map.of("allow.auto.create.topics", false));
                var admin = cluster.kafka().admin(Map.of())) {
            poll(consumer, 3);
            assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
            admin.deleteTopics(List.of("undone")).all().get();
            assertThat(consumer.poll(Duration.ofMillis(500))).isEmpty();
            assertThat(Commands.millrace(cluster, "stream", "undelete", "undone"))
                    .startsWith("0:");
            write("undone", 0, 0, 1);
            assertThat(poll(consumer, 1)).extracting(ConsumerRecord::offset).containsExactly(3L);

            admin.deleteTopics(List.of("undone")).all().get();
            assertThat(consumer.commitSync().values()).singleElement().matches(Optional::isPresent);
            create("undone", Map.of());
            write("undone", 0, 0, 2);
            assertThat(poll(consumer, 2)).extracting(ConsumerRecord::offset).containsExactly(0L, 1L);
        }
    }

    @Test
    void aWaitingFetchFollowsAChangeOfTheIsolationLevel() throws Exception {
        create("changed", Map.of(), "share.isolation.level=read_uncommitted");

        try (var producer = cluster.kafka().producer(Map.of("transactional.id", "changed"));
                RawShareConsumer consumer = raw("changed")) {
            write("changed", 0, 0, 1);
            consumer.acknowledge(consumer.take(10), ACCEPT);
            CompletableFuture<String> fetch = CompletableFuture.supplyAsync(
                    () -> consumer.take(() -> consumer.fetch(10).setMaxWaitMs(30_000)));
            configureGroup("changed", "share.isolation.level=read_committed");

            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("changed", "aborted")).get();
            producer.abortTransaction();
            write("changed", 0, 2, 1);

            assertThat(fetch.get()).isEqualTo("2-2#1");
        }
    }

    @Test
    void aSessionThatIsOpenedAgainOnAnotherConnectionGivesUpItsLocks() {
        create("reopened", Map.of());
        write("reopened", 0, 0, 1);
        try (RawShareConsumer consumer = raw("reopened");
                RawClient second = new RawClient(port)) {
            assertThat(consumer.take(1)).isEqualTo("0-0#1");
            assertThat(consumer.on(second, () -> consumer.send(consumer.fetch(0).setShareSessionEpoch(0))))
                    .isEmpty();
            assertThat(consumer.on(second, () -> consumer.take(1))).isEqualTo("0-0#2");
        }
    }

    @Test
    void anotherCallerCannotUseASession() {
        create("private", Map.of());
        write("private", 0, 0, 1);
        try (RawShareConsumer consumer = raw("private");
                RawClient other = RawClient.authenticated(port, TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET)) {
            assertThat(consumer.take(1)).isEqualTo("0-0#1");
            assertThat(consumer.on(other, () -> consumer.acknowledge(0, 0, ACCEPT)))
                    .isEqualTo("request SHARE_SESSION_NOT_FOUND");
            assertThat(consumer.acknowledge(0, 0, ACCEPT)).isEqualTo("NONE");
        }
    }

    private void create(String name, Map<String, String> topicConfigs, String... groupConfigs) {
        cluster.client().topics().create(name, 1, topicConfigs);
        cluster.client().admin().awaitActive(name, Await.LIMIT);
        configureGroup(name, groupConfigs);
    }

    private void configureGroup(String name, String... configs) {
        ShareRequests.setConfigs(
                port, name, "share.auto.offset.reset=earliest", "share.record.lock.duration.ms=600000");
        ShareRequests.setConfigs(port, name, configs);
    }

    /** Writes one batch, with timestamps in 1970. */
    private void write(String topic, int partition, int firstKey, int count) {
        SimpleRecord[] records = IntStream.range(firstKey, firstKey + count)
                .mapToObj(key -> Requests.record(1, "k" + key, "v"))
                .toArray(SimpleRecord[]::new);
        try (RawClient client = new RawClient(port)) {
            Await.until(
                    "a leader",
                    () -> ResponseText.of(client.send(Requests.produce(topic, partition, Requests.batch(records)), 9)
                                    .orElseThrow())
                            .contains("NONE"));
        }
    }

    private RawShareConsumer raw(String name) {
        RawShareConsumer consumer = new RawShareConsumer(new RawClient(port), name, name);
        consumer.join();
        return consumer;
    }

    private KafkaShareConsumer<String, String> consumer(String name, Map<String, ?> settings) {
        return cluster.kafka().shareConsumer(name, List.of(name), settings);
    }

    static List<ConsumerRecord<String, String>> poll(KafkaShareConsumer<String, String> consumer, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        Await.until(
                count + " records",
                () -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                    return records.size() >= count;
                },
                records::toString);
        return records;
    }

    private String problems() {
        return cluster.client().admin().clusterStatus().problems().toString();
    }

    private GroupPartition progress(String group) {
        return cluster.client().groups().groupPartitions(group).get(0);
    }

    private void awaitFinished(String group, GroupPartition.Share counts) {
        Await.until(
                "no lag",
                () -> progress(group).lag().filter(lag -> lag.records() == 0).isPresent(),
                () -> progress(group).toString());
        assertThat(progress(group).share()).hasValue(counts);
    }
}
