package io.millrace.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.millrace.backup.Backup;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.stream.StreamRestore;
import io.millrace.backup.stream.TargetStream;
import io.millrace.cli.Commands;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.StartPosition;
import io.millrace.client.kpl.KplAggregator;
import io.millrace.client.registry.RegistryMode;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.UserRecord;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteTableRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.PutResourcePolicyRequest;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.FakeVault;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.S3Server;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.ProductJvm;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Single streams come back from backups into the running cluster. All streams share one replica group. */
class StreamRestoreIT {

    private static final Map<String, String> TIERED = Map.of("local.retention.ms", "1000");

    @TempDir
    static Path directory;

    private static FakeVault vault;
    private static TestCluster cluster;
    private static MillraceClient client;
    private static Path tier;
    private static String settings;
    private static long lastBackupSecond;

    @BeforeAll
    static void start() throws IOException {
        vault = new FakeVault("millrace");
        tier = Files.createDirectory(directory.resolve("tier"));
        Map<String, String> shared = new TreeMap<>(vault.settings(directory.resolve("token")));
        shared.put("tier.place", tier.toString());
        cluster = TestCluster.builder(directory.resolve("cluster"))
                .unlimited()
                .settings(shared)
                .setting("cluster.secret", TestCluster.SECRET)
                .setting("cluster.groups-per-three-nodes", "1")
                .setting("raft.segment-size", "1MiB")
                .setting("raft.keep-log", "1MiB")
                .setting("raft.flush-interval", "1s")
                .setting("storage.pack-size", "2MiB")
                .setting("storage.pack-delay", "100ms")
                .setting("retention.reclaim-interval", "200ms")
                .setting("retention.interval", "200ms")
                .start();
        client = cluster.client();
        settings = cluster.serverSettings(directory.resolve("millrace.yaml"), 1, directory.resolve("cluster"));
        Files.write(
                Path.of(settings),
                shared.entrySet().stream()
                        .map(setting -> setting.getKey() + ": " + setting.getValue())
                        .toList(),
                StandardOpenOption.APPEND);
    }

    @AfterAll
    static void stop() {
        cluster.close();
        vault.close();
    }

    @Test
    @Needs(Tool.NODE)
    void aTieredEncryptedTopicReturnsAfterAWrongRetentionAndAKill() throws Exception {
        createTopic("orders", 3, Map.of("local.retention.ms", "1000", "max.message.bytes", "500000"));
        client.encryption().start("orders", "millrace");
        client.admin().tagStream("orders", Map.of("team", "shop"));
        createTopic("clicks", 1, Map.of());
        System.setProperty("aws.accessKeyId", S3Server.CREDENTIALS.get("AWS_ACCESS_KEY_ID"));
        System.setProperty("aws.secretAccessKey", S3Server.CREDENTIALS.get("AWS_SECRET_ACCESS_KEY"));
        try (S3Server s3 = S3Server.start(Files.createDirectories(directory.resolve("s3")));
                CountingRelay relay = new CountingRelay(s3.url());
                KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of("transactional.id", "shop"))) {
            producer.initTransactions();
            IntStream.range(0, 6).forEach(round -> transact(producer, round));
            awaitEviction("orders");
            client.topics().configure("orders", Map.of("remote.log.copy.disable", "true"), List.of());
            for (int round = 6; round < 24; round++) {
                transact(producer, round);
                String key = "click after round " + round;
                IntStream.range(0, 40).forEach(i -> client.put("clicks", key, new byte[50_000]));
            }
            awaitPackedUpTo("click after round 23");
            List<String> committed = read("orders", 3, 144);
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("orders", 0, "key", "open at the backup"))
                    .get();
            String place = "s3://" + S3Server.BUCKET + "/prod";
            backUp(place, "--incremental", "--with-tier", "--s3-endpoint", s3.url(), "--s3-region", "us-east-1");
            producer.commitTransaction();
            Map<String, String> configs = client.topics().describe("orders").configs();
            client.topics().configure("orders", Map.of("retention.ms", "1000"), List.of());
            Await.until(
                    "the topic is empty",
                    () -> shards("orders").allMatch(it -> it.getFirstOffset() == it.getEndOffset()));
            Path bucket = s3.fileOf("prod/x").getParent();
            Map<Path, Integer> before = contents(bucket);
            String[] options = {"--as", "orders-back", "--s3-endpoint", relay.url(), "--s3-region", "us-east-1"};

            AtomicBoolean restored = new AtomicBoolean();
            CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
                for (int i = 0; i < 100_000 && !restored.get(); i++) {
                    client.put("clicks", "key", new byte[100]);
                }
            });
            long read;
            try {
                killAtTheFirstPack(relay, arguments("orders", place, options));
                assertThat(shards("orders-back")).allMatch(shard -> shard.getEndOffset() > 0);
                assertUnfinished("orders-back");
                assertThat(restore("orders", place, options)).startsWith("0: ").contains("Continuing", "were deleted");
                read = relay.responseBytes.get();
            } finally {
                restored.set(true);
            }
            load.get();

            assertThat(read("orders-back", 3, 144)).isEqualTo(committed);
            assertThat(client.topics().describe("orders-back").configs()).containsAllEntriesOf(configs);
            assertThat(client.admin().describeStream("orders-back").retention()).isEqualTo(Duration.ofDays(7));
            assertThat(client.admin().listTags("orders-back")).containsEntry("team", "shop");
            assertThat(client.encryption().keyId("orders-back")).contains("millrace");
            assertThat(FileSearch.filesWith(directory, "confidential")).isEmpty();
            assertThat(cluster.streams().texts("orders-back")).hasSize(144);
            assertThat(client.admin().clusterStatus().imbalances().toString()).doesNotContain("orders-back");
            assertThat(contents(bucket)).isEqualTo(before);
            long own = 24 * 9 * 20_000;
            assertThat(bytes(bucket, "")).isGreaterThan(8 * own);
            assertThat(read).isBetween(own, 2 * own);
        } finally {
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
    }

    /** Writes three records to each partition. Every third transaction is aborted. */
    private static void transact(KafkaProducer<String, String> producer, int round) {
        producer.beginTransaction();
        for (int i = 0; i < 9; i++) {
            String value = "confidential " + round + "/" + i + "-".repeat(20_000);
            ProducerRecord<String, String> record =
                    new ProducerRecord<>("orders", i % 3, 1000L * round + i, "key", value);
            record.headers().add("round", new byte[] {(byte) round});
            var unused = producer.send(record);
        }
        producer.flush();
        if (round % 3 == 1) {
            producer.abortTransaction();
        } else {
            producer.commitTransaction();
        }
    }

    private static void killAtTheFirstPack(CountingRelay relay, List<String> arguments) {
        List<String> command = ProductJvm.command(
                "-Daws.accessKeyId=" + System.getProperty("aws.accessKeyId"),
                "-Daws.secretAccessKey=" + System.getProperty("aws.secretAccessKey"),
                ProductJvm.MAIN_CLASS);
        command.addAll(arguments);
        relay.withheld = ".pack";
        try (Program restore = Program.start(directory.resolve("restore.log"), directory, command)) {
            Await.until("the restore needs a pack", () -> relay.hasWithheld || !restore.isAlive(), restore::logTail);
            assertThat(restore.isAlive()).as(restore.output()).isTrue();
            restore.kill();
        }
        relay.withheld = "";
    }

    @Test
    void aReshardedStreamSurvivesACrashAfterEveryCall() throws Exception {
        cluster.streams().create("trades", 2);
        putEverywhere("trades");
        client.admin().splitShard("trades", "shardId-000000000000", HashKey.of(BigInteger.ONE.shiftLeft(126)));
        putEverywhere("trades");
        client.admin().mergeShards("trades", "shardId-000000000003", "shardId-000000000001");
        putEverywhere("trades");
        String place = backUp(directory.resolve("trades").toString());
        List<String> records = sequenced("trades");
        putEverywhere("trades");
        List<String> all = sequenced("trades");
        client.admin().deleteStream("trades");
        client.admin().awaitDeleted("trades", Await.LIMIT);

        Set<Object> changes = new HashSet<>();
        int crashes = 0;
        while (!restoreWithCrash("trades", place, changes)) {
            assertThat(++crashes).isLessThan(100);
        }

        assertThat(crashes).isGreaterThan(8);
        assertThat(sequenced("trades")).isEqualTo(records);
        assertThat(client.admin().listShards("trades")).hasSize(5);
        assertThat(client.admin().describeStream("trades").retention()).isEqualTo(Duration.ofHours(25));
        assertThat(restore("trades", place)).startsWith("0: ").contains("already been restored");
        putEverywhere("trades");
        assertThat(sequenced("trades").stream().filter(record -> !records.contains(record)))
                .hasSize(20)
                .noneMatch(record -> all.stream().anyMatch(old -> old.startsWith(record.split(" ", -1)[0])));
    }

    @Test
    void anErasureDuringOrBetweenTheRunsOfARestoreReachesTheImportedRecords() throws IOException {
        cluster.streams().create("visits");
        List.of("during", "between", "stays").forEach(key -> cluster.streams().put("visits", key, key));
        String place = backUp(directory.resolve("visits").toString());
        Consumer<String> erase =
                key -> assertThatThrownBy(() -> erase("visits", key)).hasMessageContaining("is being restored");

        restoreObserved("visits", "visits-1", place, atChange(2, () -> erase.accept("during")), request -> {});
        assertThat(cluster.streams().texts("visits-1")).containsExactly("between", "stays");

        Consumer<Object> crash = atChange(1, () -> {
            throw new Crash();
        });
        try (TestCluster other =
                TestCluster.builder(directory.resolve("visited")).start()) {
            assertThatThrownBy(() ->
                            restoreObserved(other.client(), "visits", "visits", place, request -> {}, request -> {
                                if (request instanceof ImportBlocksRequest) {
                                    crash.accept(request);
                                }
                            }))
                    .isInstanceOf(Crash.class);
            assertThat(other.streams().texts("visits")).contains("between");
            erase("visits", "between");
            assertThat(Commands.millrace(other, "stream", "restore", "visits", "--from", place))
                    .startsWith("0: ");
            assertThat(other.streams().texts("visits")).containsExactly("stays");
        }
    }

    /** Other tests have left places, some of which are gone. */
    private static void erase(String stream, String key) {
        client.erasure().erase(stream, List.of(key.getBytes(UTF_8)), Set.of(), progress -> {
            for (String place : progress.unsavedPlaces()) {
                assertThat(
                                place.endsWith("/" + stream)
                                        ? Commands.millrace(cluster, "erasure", "save", "--to", place)
                                        : Commands.millrace(cluster, "erasure", "forget", place, "--yes"))
                        .startsWith("0: ");
            }
        });
    }

    private static final class Crash extends Error {
        private static final long serialVersionUID = 1;
    }

    /** Crashes after the first change that no earlier run has made. Returns true if there is none. */
    private static boolean restoreWithCrash(String stream, String from, Set<Object> changes) throws IOException {
        try {
            restoreObserved(stream, stream, from, request -> {}, request -> {
                if (changes.add(request)) {
                    throw new Crash();
                }
            });
            return true;
        } catch (Crash crash) {
            return false;
        }
    }

    /** Restores a plain stream, and passes on each request for a change before it is sent and after it has succeeded. */
    private static void restoreObserved(
            String stream, String name, String from, Consumer<Object> before, Consumer<Object> after)
            throws IOException {
        restoreObserved(client, stream, name, from, before, after);
    }

    private static void restoreObserved(
            MillraceClient into,
            String stream,
            String name,
            String from,
            Consumer<Object> before,
            Consumer<Object> after)
            throws IOException {
        ClusterCalls real = ClusterCalls.of(into);
        ClusterCalls observed = new ClusterCalls(new ClusterCalls.Transport() {
            @Override
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                if (method.getFullMethodName().matches(".*/(Describe|List).*")) {
                    return real.call(method, request);
                }
                before.accept(request);
                A response = real.call(method, request);
                after.accept(request);
                return response;
            }

            @Override
            public void pause(Duration time) {
                real.pause(time);
            }
        });
        StreamRestore restore = new StreamRestore(
                new StreamRestore.Request(stream, 0, "", Optional.empty(), 0, Set.of(), Set.of()),
                new TargetStream(
                        observed, name, Await.LIMIT, cluster.environment().time(), notice -> {}),
                new StreamRestore.Context(
                        new TerminalNarrator(CommandContext.system(cluster.environment()), Verbosity.QUIET),
                        warning -> {},
                        () -> {
                            throw new AssertionError("A plain stream needs no keys.");
                        },
                        Runnable::run,
                        directory.resolve("scratch"),
                        Envelopes.NONE));
        try (BackupPlace place = new PlaceOptions().open(from)) {
            restore.run(place);
        }
    }

    /** Returns an observer that acts at one change, of which the first has the number 1. */
    private static Consumer<Object> atChange(int number, Runnable action) {
        AtomicInteger seen = new AtomicInteger();
        return request -> {
            if (seen.incrementAndGet() == number) {
                action.run();
            }
        };
    }

    /** Returns the backup of a new stream with one record. */
    private static String backUpOneRecord(String stream) throws IOException {
        cluster.streams().create(stream);
        cluster.streams().put(stream, "key", "entry");
        return backUp(directory.resolve(stream).toString());
    }

    @Test
    void overlappingRunsReportWhatBecameOfTheStream() throws Exception {
        String place = backUpOneRecord("twice");

        // The changes are the creation, the records, the gap, the settings and the promotion.
        for (int change = 5; change >= 1; change--) {
            String name = "twice-" + change;
            Consumer<Object> overtake = atChange(
                    change,
                    () -> assertThat(restore("twice", place, "--as", name)).startsWith("0: "));
            if (change == 1) {
                assertThatThrownBy(() -> restoreObserved("twice", name, place, overtake, request -> {}))
                        .hasMessageContaining("--as");
            } else {
                restoreObserved("twice", name, place, overtake, request -> {});
            }
            assertThat(cluster.streams().texts(name)).containsExactly("entry");
        }
    }

    @Test
    void aRestoreSkipsOnlyWhatTheOriginalHasUsedAndBringsItsOffsets() throws Exception {
        createTopic("bills", 1, Map.of());
        cluster.streams().put("bills", "key", "a", "b", "c");
        String[] reset = {"group", "reset", "payers", "--topic", "bills", "--to", "earliest"};
        assertThat(Commands.millrace(cluster, reset)).startsWith("1: ").contains("--create");
        assertThat(Commands.millrace(
                        cluster,
                        Stream.concat(Stream.of(reset), Stream.of("--create")).toArray(String[]::new)))
                .startsWith("0: ");
        client.groups().commitOffset("payers", "bills", 0, 2);
        try (ConsumerGroup unused = client.consumerGroup("clerks").stream("bills", StartPosition.trimHorizon())
                .start(record -> {})) {
            Await.until(
                    "the checkpoint is stored",
                    () -> client.groups().listGroups().toString().contains("clerks")
                            && client.groups().groupLag("clerks").records() == 0);
        }
        String place = backUp(directory.resolve("bills").toString());
        cluster.streams().put("bills", "key", "d", "e", "f", "g");

        assertThat(restore("bills", place, "--as", "bills-chosen", "--gap", "2"))
                .contains("add --with-offsets", "skip 2 offsets");
        assertThat(restore("bills", place, "--as", "bills-back", "--with-offsets"))
                .startsWith("0: ")
                .contains("skip 4 offsets");

        assertThat(Commands.millrace(cluster, "get", "bills-back", "--offset", "-2", "-o", "raw"))
                .containsPattern("\\bb\\Rc\\R");
        assertThat(Commands.millrace(
                        cluster, "group", "reset", "payers", "--topic", "bills-back", "--to", "latest", "--dry-run"))
                .containsPattern("bills-back +0 +2 +7 ");
        assertThat(client.groups().describeGroup("clerks").streams()).containsKey("bills-back");
        assertThat(client.groups().groupLag("clerks").records())
                .as("the records after the backup")
                .isEqualTo(4);
        cluster.streams().put("bills-back", "key", "h");
        assertThat(restore("bills", place, "--as", "bills-again")).contains("skip 5 offsets");

        client.topics().grow("bills", 2);
        client.admin().awaitActive("bills", Await.LIMIT);
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            IntStream.range(0, 9).forEach(i -> {
                var unused = producer.send(new ProducerRecord<>("bills", 1, "key", "new"));
            });
        }
        assertThat(restore("bills", place, "--as", "bills-grown")).contains("skip 9 offsets");
        client.admin().deleteStream("bills");
        client.admin().awaitDeleted("bills", Await.LIMIT);
        assertThat(restore("bills", place, "--as", "bills-safe")).containsPattern("skip 1[0-9,]{9,} offsets");
    }

    @Test
    void aRestoreUnderTheOriginalNameNamesTheLeaseTablesThatAreAheadOfItsShards() throws Exception {
        String place = backUpOneRecord("leased");
        String parent =
                cluster.streams().read("leased").getFirst().sequenceNumber().toString();
        cluster.streams().create("lookalike");
        for (String stream : List.of("leased", "lookalike")) {
            client.admin().updateShardCount(stream, 2);
            client.admin().awaitActive(stream, Await.LIMIT);
        }
        cluster.streams().create("unrelated", 4);
        putEverywhere("unrelated");
        Map<String, String> unrelated = new TreeMap<>();
        cluster.streams()
                .read("unrelated")
                .forEach(record -> unrelated.put(
                        record.shardId().toString(), record.sequenceNumber().toString()));
        unrelated.remove("shardId-000000000000");
        Map<String, Map<String, String>> tables = Map.of(
                "finished", Map.of("shardId-000000000000", "SHARD_END"),
                "children", Map.of("shardId-000000000001", "TRIM_HORIZON", "shardId-000000000002", "TRIM_HORIZON"),
                "several", Map.of("1:leased:1:shardId-000000000001", "TRIM_HORIZON"),
                "behind", Map.of("shardId-000000000000", parent),
                "foreign", Map.of("1:unrelated:1:shardId-000000000001", "TRIM_HORIZON"),
                "elsewhere", unrelated);
        tables.forEach(StreamRestoreIT::storeLeases);
        try {
            client.admin().deleteStream("leased");
            client.admin().awaitDeleted("leased", Await.LIMIT);

            assertThat(restore("leased", place)).startsWith("1: ").contains(": children, finished, several. ");
            assertThat(exists("leased")).isFalse();
            assertThat(restore("leased", place, "--as", "leased-back")).startsWith("0: ");
            assertThat(restore("leased", place)).startsWith("1: ").contains(": children, finished, several. ");
            assertThat(restore("leased", place, "--keep-positions", "children,several"))
                    .startsWith("1: ")
                    .contains(": finished. ");
            assertThat(restore("leased", place, "--keep-positions", "children,finished,several"))
                    .startsWith("0: ");
        } finally {
            tables.keySet()
                    .forEach(table -> ClusterCalls.of(client)
                            .call(
                                    TableServiceGrpc.getDeleteTableMethod(),
                                    DeleteTableRequest.newBuilder()
                                            .setTableName(table)
                                            .build()));
        }
    }

    private static void storeLeases(String table, Map<String, String> checkpoints) {
        ClusterCalls calls = ClusterCalls.of(client);
        calls.call(
                TableServiceGrpc.getCreateTableMethod(),
                CreateTableRequest.newBuilder()
                        .setTableName(table)
                        .setKeyAttribute("leaseKey")
                        .build());
        WriteItemsRequest.Builder request = WriteItemsRequest.newBuilder().setTableName(table);
        checkpoints.forEach((key, checkpoint) -> request.addWritesBuilder()
                .getPutBuilder()
                .putValues("leaseKey", AttributeValue.newBuilder().setS(key).build())
                .putValues(
                        "checkpoint",
                        AttributeValue.newBuilder().setS(checkpoint).build()));
        calls.call(TableServiceGrpc.getWriteItemsMethod(), request.build());
    }

    @Test
    void anInterruptedRestoreKeepsTheGapThatItHasBegun() throws Exception {
        String place = backUpOneRecord("growing");
        cluster.streams().put("growing", "key", "a", "b");
        // The changes are the creation, the records and the gap.
        assertThatThrownBy(() -> restoreObserved("growing", "grown", place, request -> {}, atChange(3, () -> {
                    throw new Crash();
                })))
                .isInstanceOf(Crash.class);
        cluster.streams().put("growing", "key", "c");

        assertThat(restore("growing", place, "--as", "grown", "--gap", "9"))
                .startsWith("1: ")
                .contains("a gap of 2 offsets");
        assertThat(restore("growing", place, "--as", "grown")).startsWith("0: ").contains("skip 2 offsets");
    }

    @Test
    void overlappingDeletionIsNeverASuccess() throws Exception {
        String place = backUpOneRecord("dropped");
        String name = "dropped-back";
        Consumer<Object> delete = atChange(4, () -> {
            client.admin().deleteStream(name);
            client.admin().awaitDeleted(name, Await.LIMIT);
        });

        assertThatThrownBy(() -> restoreObserved("dropped", name, place, delete, request -> {}))
                .hasMessageContaining("was deleted");

        assertThat(restore("dropped", place, "--as", name)).startsWith("0: ");
        assertThat(cluster.streams().texts(name)).containsExactly("entry");
    }

    @Test
    void aLaterRunDoesNotIgnoreItsKey() throws Exception {
        String place = backUpOneRecord("plain");
        Consumer<Object> crash = request -> {
            throw new Crash();
        };
        assertThatThrownBy(() -> restoreObserved("plain", "plain-back", place, request -> {}, crash))
                .isInstanceOf(Crash.class);

        for (int run = 0; run < 2; run++) {
            assertThat(restore("plain", place, "--as", "plain-back", "--key", "millrace"))
                    .startsWith("1: ")
                    .contains("without encryption");
            assertThat(restore("plain", place, "--as", "plain-back")).startsWith("0: ");
            assertThat(restore("plain", place, "--as", "plain-keyed", "--key", "millrace"))
                    .startsWith("0: ");
        }
        assertThat(client.encryption().keyId("plain-keyed")).contains("millrace");
    }

    @Test
    void aLaterRunDoesNotVouchForAStreamThatWasCompactedSince() throws Exception {
        createTopic("stock", 1, Map.of("remote.storage.enable", "false"));
        cluster.streams().put("stock", "key", "entry");
        String place = backUp(directory.resolve("stock").toString());
        assertThat(restore("stock", place, "--as", "stock-back")).startsWith("0: ");
        client.topics().configure("stock-back", Map.of("cleanup.policy", "compact"), List.of());

        assertThat(restore("stock", place, "--as", "stock-back"))
                .startsWith("1: ")
                .contains("compacted", "--as");
    }

    @Test
    void aCorruptFileLeavesAnUnfinishedStreamThatOnlyTheSameBackupContinues() throws Exception {
        createTopic("prices", 1, Map.of("retention.ms", "3600000", "retention.bytes", "1000000"));
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of("linger.ms", "2000"));
                Admin admin = cluster.kafka().admin(Map.of())) {
            for (int i = 0; i < 10; i++) {
                var unused = producer.send(new ProducerRecord<>("prices", "key", "price " + i));
            }
            producer.flush();
            deleteRecords(admin, "prices", 4);
            List<String> records = read("prices", 1, 6);
            String place = directory.resolve("prices").toString();
            String first = backUp(place);
            deleteRecords(admin, "prices", 10);
            List<Path> files = FileSearch.filesWith(Path.of(first), "price 9");
            flipFirstBytes(files);

            assertThat(restore("prices", place, "--as", "prices-back", "--dry-run"))
                    .startsWith("1: ")
                    .contains("corrupt");
            assertThat(exists("prices-back")).isFalse();
            assertThat(restore("prices", place, "--as", "prices-back"))
                    .startsWith("1: ")
                    .contains("corrupt", "unfinished");
            assertUnfinished("prices-back");
            assertThat(client.admin().describeStream("prices-back").retention()).isGreaterThan(Duration.ofDays(3650));

            assertThat(restore("prices", place, "--as", "prices-cut")).startsWith("1: ");
            var unused = new Imports(ClusterCalls.of(client))
                    .append(ImportBlocksRequest.newBuilder()
                            .setStreamName("prices-cut")
                            .setFirstOffset(5)
                            .build());

            flipFirstBytes(files);
            String second = backUp(place);
            assertThat(restore("prices", second, "--as", "prices-back"))
                    .startsWith("1: ")
                    .contains("unfinished restore", Path.of(first).getFileName().toString());
            assertThat(restore("prices-back", second, "--as", "other"))
                    .startsWith("1: ")
                    .contains("is incomplete in");
            assertThat(restore("prices", place, "--as", "other"))
                    .startsWith("1: ")
                    .contains("no records", "--allow-empty");
            assertThat(restore("prices", place, "--as", "prices-empty", "--allow-empty"))
                    .startsWith("0: ");
            assertThat(shards("prices-empty")).allMatch(shard -> shard.getFirstOffset() == 10);
            assertThat(restore("prices", place, "--as", "prices-back"))
                    .startsWith("0: ")
                    .contains("instead of 1 h", "Continuing");

            assertThat(restore("prices", first, "--as", "prices-cut"))
                    .startsWith("1: ")
                    .contains("deleted during the restore");
            assertThat(read("prices-back", 1, 6)).isEqualTo(records);
            assertThat(client.topics().describe("prices-back").configs()).containsEntry("retention.bytes", "1000000");
            deleteRecords(admin, "prices-back", 5);
            assertThat(restore("prices", first, "--as", "prices-back"))
                    .startsWith("1: ")
                    .contains("has deleted records");
        }
    }

    @Test
    void tieredRecordsComeFromTheTierAndTheirLossIsNeverASuccess() throws Exception {
        createTopic("events", 1, TIERED);
        cluster.streams().put("events", "erased", "personal");
        cluster.streams().put("events", "key", "tiered event");
        awaitEviction("events");
        client.topics().configure("events", Map.of("remote.log.copy.disable", "true"), List.of());
        cluster.streams().put("events", "key", "local event");
        String place = backUp(directory.resolve("events").toString(), "--without-tier");
        erase("events", "erased");
        List<Path> objects = FileSearch.filesWith(tier, "tiered event");
        String empty = Files.createDirectory(directory.resolve("empty")).toString();

        assertThat(restore("events", place, "--as", "events-1", "--tier-place", empty))
                .startsWith("1: ")
                .contains("lacks", "--accept-missing-records");
        assertThat(exists("events-1")).isFalse();
        for (int run = 0; run < 2; run++) {
            assertThat(restore("events", place, "--as", "events-1", "--tier-place", empty, "--accept-missing-records"))
                    .startsWith("1: ")
                    .contains("accepts writes, but it lacks");
        }
        assertThat(cluster.streams().texts("events-1")).containsExactly("local event");

        flipFirstBytes(objects);
        assertThat(restore("events", place, "--as", "events-2"))
                .startsWith("1: ")
                .contains("corrupt", "unfinished");
        flipFirstBytes(objects);
        assertThat(restore("events", place, "--as", "events-2", "--dry-run"))
                .startsWith("0: ")
                .contains("intact");
        assertUnfinished("events-2");
        assertThat(restore("events", place, "--as", "events-2")).startsWith("0: ");
        assertThat(cluster.streams().texts("events-2")).containsExactly("tiered event", "local event");
    }

    @Test
    void encryptedRecordsAreNeverRestoredInPlainText() throws Exception {
        cluster.streams().create("wages");
        client.encryption().start("wages", "millrace");
        cluster.streams().put("wages", "key", "confidential wage");
        client.encryption().stop("wages");
        String place = backUp(directory.resolve("wages").toString());

        assertThat(Commands.millrace(cluster, "stream", "restore", "wages", "--from", place, "--as", "wages-back"))
                .startsWith("1: ")
                .contains("--config");
        vault.sealed = true;
        try {
            assertThat(restore("wages", place, "--as", "wages-back"))
                    .startsWith("1: ")
                    .contains("Vault is sealed");
        } finally {
            vault.sealed = false;
        }
        assertThat(exists("wages-back")).isFalse();
        assertThat(restore("wages", place, "--as", "wages-back", "--key", "absent"))
                .startsWith("1: ")
                .contains("keys/absent");
        Path group = Path.of(place, "group-1");
        for (String files : List.of("entries", "packs")) {
            rename(group.resolve(files), group.resolve(files + ".away"));
        }
        assertThat(restore("wages", place, "--as", "wages-back"))
                .startsWith("1: ")
                .contains("is missing", "unfinished");
        for (String files : List.of("entries", "packs")) {
            rename(group.resolve(files + ".away"), group.resolve(files));
        }
        client.encryption().stop("wages-back");
        assertThat(restore("wages", place, "--as", "wages-back"))
                .startsWith("1: ")
                .contains("stream encrypt wages-back");
        client.encryption().start("wages-back", "millrace");
        assertThat(restore("wages", place, "--as", "wages-back")).startsWith("0: ");
        assertThat(restore("wages", place, "--as", "wages-again")).startsWith("0: ");

        assertThat(cluster.streams().texts("wages-back")).containsExactly("confidential wage");
        assertThat(client.encryption().keyId("wages-again")).contains("millrace");
        assertThat(FileSearch.filesWith(directory, "confidential")).isEmpty();
    }

    @Test
    void namesPermissionsAndPoliciesAreCheckedBeforeAnythingIsCreated() throws Exception {
        cluster.streams().create("ledger");
        cluster.streams().put("ledger", "key", "entry");
        NewAccessKey key = cluster.key("clerk", "Producer", "Consumer");
        String arn = "arn:aws:kinesis:us-east-1:000000000000:stream/ledger";
        var unused = ClusterCalls.of(client)
                .call(
                        AdminServiceGrpc.getPutResourcePolicyMethod(),
                        PutResourcePolicyRequest.newBuilder()
                                .setResource(Resource.newBuilder().setStreamName("ledger"))
                                .setPolicy("""
                                {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "kinesis:GetRecords",
                                "Principal": {"AWS": "arn:aws:iam::000000000000:user/clerk"}, "Resource": "%s"}]}""".formatted(arn))
                                .build());
        String place = backUp(directory.resolve("ledger").toString());

        assertThat(restore("ledger", place, "--without-policy"))
                .startsWith("1: ")
                .contains("already exists", "--as");
        assertThat(restore("leger", place)).startsWith("1: ").contains("Did you mean 'ledger'?");
        assertThat(restore("ledger", place, "--as", "copy", "--uid", "999999"))
                .startsWith("1: ")
                .contains("Choose one");
        assertThat(restore(
                        "ledger",
                        place,
                        "--as",
                        "copy",
                        "--without-policy",
                        "--access-key",
                        key.key().id() + ":" + key.secret()))
                .startsWith("1: ")
                .contains("clerk");
        assertThat(restore("ledger", place, "--as", "copy", "--dry-run"))
                .startsWith("0: ")
                .contains("shardId-000000000000", "Nothing was changed", "Denies of reading 'ledger' apply too")
                .doesNotContain("does not protect");

        assertThat(exists("copy")).isFalse();
        assertThat(Commands.millrace(
                        cluster,
                        "topic",
                        "describe",
                        "ledger",
                        "--access-key",
                        key.key().id() + ":" + key.secret()))
                .as("a caller who may not ask about restores")
                .startsWith("0: ");
        assertThat(cluster.streams().texts("ledger")).containsExactly("entry");
    }

    @Test
    void recordsDoNotArriveWhereTheirSchemaIdsMeanSomethingElse() throws Exception {
        List<String> fields = List.of("net", "gross", "tax", "unused");
        IntStream.range(0, 4).forEach(i -> importSchema(client, fields.get(i), 701 + i));
        createTopic("quotes", 1, Map.of());
        client.put("quotes", "key", "plain".getBytes(UTF_8));
        client.put("quotes", "key", framed(701));
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            ProducerRecord<String, String> record = new ProducerRecord<>("quotes", "key", null);
            record.headers().add("__key_schema_id", framed(703));
            producer.send(record).get();
        }
        client.put("quotes", "key", framed(702));
        cluster.streams().create("unframed");
        client.put("unframed", "key", new byte[8]);
        String place = backUp(directory.resolve("quotes").toString());
        client.registry().delete("net", false);
        client.registry().delete("net", true);

        assertThat(restore("quotes", place, "--as", "quotes-back", "--access-key", keyWithoutSchemas(cluster)))
                .startsWith("0: ");
        try (TestCluster other = TestCluster.builder(directory.resolve("other"))
                .servers(1)
                .setting("cluster.secret", TestCluster.SECRET)
                .start()) {
            Function<String, String> restore = words -> Commands.run(("stream restore " + words + " --from " + place
                            + " --config " + settings + " --endpoint " + other.endpoint())
                    .split(" ", -1));
            importSchema(other.client(), "discount", 702);
            assertThat(restore.apply("quotes"))
                    .startsWith("1: ")
                    .contains("701 (missing), 702 (another schema), 703 (missing).", "--without-schemas");
            assertThat(ClusterCalls.of(other.client()).streams("quotes"::equals))
                    .isEmpty();
            String limited = " --access-key " + keyWithoutSchemas(other);
            assertThat(restore.apply("unframed" + limited)).startsWith("0: ");
            assertThat(restore.apply("quotes --as anyway --without-schemas")).startsWith("0: ");

            other.client().registry().delete("discount", false);
            other.client().registry().delete("discount", true);
            IntStream.range(0, 3).forEach(i -> importSchema(other.client(), fields.get(i), 701 + i));
            assertThat(restore.apply("quotes" + limited))
                    .startsWith("1: ")
                    .contains("701 (needs millrace:DescribeSchema");
            assertThat(restore.apply("quotes")).startsWith("0: ");
            assertThat(other.streams().texts("quotes")).hasSize(4);
        }
    }

    @Test
    void recordsDoNotArriveWhereTheirGlueIdsAreUnknown() throws Exception {
        GlueSample order = GlueSample.named("avro");
        SchemaSource source = new SchemaSource(SchemaFormat.AVRO, order.schema());
        KplAggregator aggregator = new KplAggregator();
        aggregator.add(new UserRecord("key", null, GlueSample.named("json").plain()));
        aggregator.add(new UserRecord("key", null, order.zlib()));
        try (TestCluster from = TestCluster.builder(directory.resolve("glue"))
                .servers(1)
                .setting("cluster.secret", TestCluster.SECRET)
                .start()) {
            int id = client.registry().register("glued", source).schema().id();
            from.client().registry().setMode("glued", RegistryMode.IMPORT, true);
            from.client().registry().importVersion("glued", source, id, 1);
            from.client().registry().importGuid("glued", source, order.versionId(), 1);
            from.streams().create("glued");
            from.client().put("glued", "key", aggregator.take().orElseThrow().data());
            String place = directory.resolve("glued").toString();
            String config = from.serverSettings(directory.resolve("glue.yaml"), 1, directory.resolve("glue"));
            assertThat(Commands.run("cluster", "backup", "--config", config, "--to", place))
                    .startsWith("0: ");

            assertThat(restore("glued", place)).startsWith("1: ").contains(": " + order.versionId() + " (missing).");
            client.registry().importGuid("glued", source, order.versionId(), 1);
            assertThat(restore("glued", place)).startsWith("0: ");
        }
    }

    private static String keyWithoutSchemas(TestCluster of) {
        of.client().access().putPolicy("NoSchemas", """
                {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "millrace:DescribeSchema", "Resource": "*"}]}""");
        NewAccessKey key = of.key("restorer", "Administrator", "NoSchemas");
        return key.key().id() + ":" + key.secret();
    }

    private static void importSchema(MillraceClient to, String field, int id) {
        to.registry().setMode(field, RegistryMode.IMPORT, true);
        String text = """
                {"type": "record", "name": "Price", "fields": [{"name": "%s", "type": "int"}]}""".formatted(field);
        to.registry().importVersion(field, new SchemaSource(SchemaFormat.AVRO, text), id, 1);
        to.registry().resetSettings(field);
    }

    private static byte[] framed(int id) {
        return ByteBuffer.allocate(6).putInt(1, id).array();
    }

    private static void assertUnfinished(String stream) {
        assertThatThrownBy(() -> client.put(stream, "key", new byte[1])).hasMessageContaining("being restored");
        assertThat(Commands.millrace(cluster, "stream", "describe", stream)).contains("is incomplete");
        assertThat(Commands.millrace(cluster, "topic", "describe", stream)).contains("is incomplete");
        assertThat(client.admin().clusterStatus().imbalances().toString()).contains(stream + " is incomplete");
    }

    private static String backUp(String place, String... options) throws IOException {
        Await.until("a new name for the backup", () -> Instant.now().getEpochSecond() > lastBackupSecond);
        assertThat(Commands.run(Stream.concat(
                                Stream.of("cluster", "backup", "--config", settings, "--to", place), Stream.of(options))
                        .toArray(String[]::new)))
                .startsWith("0: ");
        lastBackupSecond = Instant.now().getEpochSecond();
        return options.length > 0
                ? place
                : Backup.open(new PlaceOptions().open(place)).location();
    }

    private static String restore(String stream, String place, String... options) {
        return Commands.run(arguments(stream, place, options).toArray(String[]::new));
    }

    private static List<String> arguments(String stream, String place, String... options) {
        List<String> words =
                new ArrayList<>(List.of("stream", "restore", stream, "--from", place, "--config", settings));
        words.addAll(List.of(
                "--endpoint",
                cluster.endpoint(),
                "--scratch",
                directory.resolve("scratch").toString()));
        words.addAll(List.of(options));
        return words;
    }

    private static void createTopic(String name, int partitions, Map<String, String> configs) {
        client.topics().create(name, partitions, configs);
        client.admin().awaitActive(name, Await.LIMIT);
    }

    private static void awaitEviction(String stream) {
        Await.until(
                "all records have left the disk",
                Duration.ofMinutes(4),
                () -> client.operations().tier().streams().stream()
                        .anyMatch(it -> it.name().equals(stream) && it.tieredBytes() > 0 && it.localBytes() == 0),
                () -> client.operations().tier().toString());
    }

    /**
     * Waits until the log files are packed or final, up to the first with a text. The metric alone does not show that, because it counts
     * a closed file only when Raft has handed it to the store, which happens once a second and in order.
     */
    private static void awaitPackedUpTo(String text) {
        Path stores = cluster.config(0).data().dir().resolve("groups");
        Await.until(
                "the store has the log file",
                () -> !FileSearch.filesWith(stores, text).isEmpty());
        Await.until(
                "the records are packed",
                () -> cluster.metrics(0)
                        .lines()
                        .filter(line -> line.startsWith("millrace_store_unpacked_bytes"))
                        .allMatch(line -> line.endsWith(" 0.0")));
    }

    private static void deleteRecords(Admin admin, String topic, long before) throws Exception {
        admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(before)))
                .all()
                .get();
    }

    private static void putEverywhere(String stream) {
        client.admin().awaitActive(stream, Await.LIMIT);
        IntStream.range(0, 20).forEach(i -> cluster.streams().put(stream, "key " + i, "value " + i));
    }

    private static List<String> sequenced(String stream) {
        return cluster.streams().read(stream).stream()
                .map(record -> record.sequenceNumber() + " " + record.shardId() + " " + record.arrivalMillis() + " "
                        + record.partitionKey() + " " + new String(record.data(), UTF_8))
                .sorted()
                .toList();
    }

    /** Reads a number of committed records with Kafka's client, and then up to the ends of the partitions. */
    private static List<String> read(String topic, int partitions, int count) {
        List<TopicPartition> all = IntStream.range(0, partitions)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
        List<String> records = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer =
                cluster.kafka().consumer(Map.of("isolation.level", "read_committed"))) {
            consumer.assign(all);
            Map<TopicPartition, Long> ends = consumer.endOffsets(all);
            Predicate<TopicPartition> ended = partition -> consumer.position(partition) >= ends.get(partition);
            Await.until(
                    "the records are read",
                    () -> {
                        consumer.poll(Duration.ofMillis(100))
                                .forEach(record -> records.add(record.partition() + "@" + record.offset() + " "
                                        + record.timestampType() + " " + record.timestamp() + " " + record.key() + " "
                                        + Arrays.hashCode(record.headers().toArray()) + " "
                                        + record.value().hashCode()));
                        return records.size() >= count && all.stream().allMatch(ended);
                    },
                    records::toString);
        }
        assertThat(records).hasSize(count);
        return records.stream().sorted().toList();
    }

    private static Stream<ImportState> shards(String stream) {
        return new Imports(ClusterCalls.of(client)).describe(stream, 0).values().stream();
    }

    private static boolean exists(String stream) {
        return client.admin().listStreams().stream().anyMatch(it -> it.name().equals(stream));
    }

    private static void rename(Path from, Path to) throws IOException {
        if (Files.exists(from)) {
            Files.move(from, to);
        }
    }

    /** A second call undoes the first. */
    private static void flipFirstBytes(List<Path> files) throws IOException {
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            byte[] bytes = Files.readAllBytes(file);
            bytes[0] ^= 1;
            Files.write(file, bytes);
        }
    }

    private static Map<Path, Integer> contents(Path root) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return hashes;
    }

    /** Servers delete files meanwhile, which {@link Files#walk} does not tolerate. */
    private static long bytes(Path path, String suffix) {
        String[] names = path.toFile().list();
        if (names == null) {
            return path.toString().contains(suffix) ? path.toFile().length() : 0;
        }
        return Stream.of(names)
                .mapToLong(name -> bytes(path.resolve(name), suffix))
                .sum();
    }
}
