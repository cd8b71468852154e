package io.millrace.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.Backup;
import io.millrace.backup.TierComparison;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.cli.Commands;
import io.millrace.cli.MillraceCommand;
import io.millrace.client.MillraceClient;
import io.millrace.common.file.FileTree;
import io.millrace.node.tier.TierOwners;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.server.tier.TierConnection;
import io.millrace.testkit.Await;
import io.millrace.testkit.Azurite;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.Needs;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster moves records to a directory. It is backed up, and restored beside itself and into an empty tier. */
class TierRestoreIT {
    private static final String STREAM = "orders";
    private static final TopicPartition PARTITION = new TopicPartition(STREAM, 0);
    private static final List<String> RECORDS = IntStream.range(0, 20)
            .mapToObj(i -> "confidential-" + i + "-".repeat(10_000))
            .toList();

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private ObjectStore store;
    private boolean encrypts = true;

    private record Running(TestCluster cluster, MillraceClient client, String settings) {}

    @AfterEach
    void stop() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    @Test
    void aRehearsedRestoreReadsTheObjectsAndLeavesThemAlone() throws Exception {
        rehearse(
                Files.createDirectory(directory.resolve("tier")).toString(),
                Files.createDirectory(directory.resolve("empty")).toString());
    }

    @Test
    @Tag("long")
    @Needs(Tool.NODE)
    void theSameHoldsInAzure() throws Exception {
        Azurite azurite = Azurite.start(directory, "tier", "empty");
        open.push(azurite);
        rehearse(azurite.place("tier"), azurite.place("empty"));
    }

    @Test
    void defaultBackupsAreRestoredAfterTheTierIsGone() throws Exception {
        Path tier = Files.createDirectory(directory.resolve("tier"));
        String backups = directory.resolve("backups").toString();
        encrypts = false;
        Running lost = start("lost", tier.toString(), "");
        lost.cluster().streams().create(STREAM, 1);
        RECORDS.forEach(record -> lost.client().put(STREAM, "key", record.getBytes(StandardCharsets.UTF_8)));
        awaitEviction(lost.client());
        // These settings have no tier.place, like those of a dedicated controller.
        String controller = lost.cluster().serverSettings(directory.resolve("controller.yaml"), 1, directory);
        assertThat(run("cluster", "backup", "--config", controller, "--to", backups))
                .isZero();
        stop();
        String[] salvage = {
            "cluster",
            "backup",
            "--config",
            lost.settings(),
            "--from-data-dir=" + lost.cluster().config(0).data().dir()
        };
        String fromDisk = directory.resolve("from-disk").toString();
        assertThat(attempt(salvage, "--to", fromDisk)).startsWith("0: ");

        FileTree.delete(tier);

        String withBase = directory.resolve("with-base").toString();
        String partial = directory.resolve("partial").toString();
        assertThat(attempt(salvage, "--to", withBase))
                .startsWith("1: ")
                .contains("cannot be copied", tier + " does not exist", "--without-tier");
        assertThat(attempt(salvage, "--to", withBase, "--base", backups)).startsWith("0: ");
        assertThat(attempt(salvage, "--to", partial, "--accept-missing-records"))
                .startsWith("0: ")
                .contains("lacks tiered records");
        assertThat(run("cluster", "verify-backup", "--from", partial)).isOne();
        assertThat(run("cluster", "verify-backup", "--from", fromDisk)).isZero();
        for (String backup : List.of(backups, withBase)) {
            assertThat(run("cluster", "verify-backup", "--from", backup)).isZero();
            String name = "restored-" + Path.of(backup).getFileName();
            Running restored = start(
                    name,
                    Files.createDirectory(directory.resolve(name + "-tier")).toString(),
                    backup);
            assertThat(read(restored)).isEqualTo(RECORDS);
            assertThat(Commands.millrace(
                            restored.cluster(), "stream", "restore", STREAM, "--from", backup, "--as", "again"))
                    .startsWith("0: ");
            assertThat(restored.cluster().streams().texts("again")).isEqualTo(RECORDS);
            stop();
        }
    }

    @Test
    void keptBackupsOutlastTheTiersObjectsOrPruningFails() throws Exception {
        Path tier = Files.createDirectory(directory.resolve("tier"));
        String whole = directory.resolve("whole").toString();
        String named = directory.resolve("named").toString();
        encrypts = false;
        Running running = start("running", tier.toString(), "");
        running.cluster().streams().create(STREAM, 1);
        RECORDS.forEach(record -> running.client().put(STREAM, "key", record.getBytes(StandardCharsets.UTF_8)));
        awaitEviction(running.client());
        String[] nightly = {"cluster", "backup", "--config", running.settings(), "--keep", "14"};
        assertThat(attempt(nightly, "--to", whole)).startsWith("0: ");
        String oldest = Backup.open(new PlaceOptions().open(whole)).location();
        assertThat(attempt(nightly, "--to", named, "--without-tier")).startsWith("0: ");

        assertThat(attempt(nightly, "--to", named, "--without-tier"))
                .as("before any object is deleted")
                .startsWith("1: ")
                .contains("tier.delete-after", "Keep at most 1 backup");

        running.client().admin().deleteStream(STREAM);
        if (!running.client().operations().deletedStreams().isEmpty()) {
            assertThat(Commands.millrace(running.cluster(), "stream", "purge", STREAM, "--yes"))
                    .startsWith("0: ");
        }
        Await.until(
                "the tier has deleted the objects",
                Duration.ofMinutes(4),
                () -> FileSearch.filesWith(tier, "confidential").isEmpty(),
                () -> running.client().operations().tier().toString());

        assertThat(attempt(nightly, "--to", whole)).startsWith("0: ");
        assertThat(attempt(nightly, "--to", named))
                .as("a schedule that copies the tier again")
                .startsWith("0: ")
                .contains("warning: the tier may have deleted objects");
        String[] prune = {"cluster", "prune-backups", "--from", named, "--keep"};
        assertThat(attempt(prune, "1")).startsWith("0: ").contains("deleted 2 backups");
        stop();
        assertThat(read(start(
                        "restored",
                        Files.createDirectory(directory.resolve("empty")).toString(),
                        oldest)))
                .isEqualTo(RECORDS);
    }

    private static String attempt(String[] command, String... options) {
        return Commands.run(
                Stream.concat(Stream.of(command), Stream.of(options)).toArray(String[]::new));
    }

    private static void awaitEviction(MillraceClient client) {
        Await.until(
                "all records have left the disk",
                Duration.ofMinutes(4),
                () -> client.operations().tier().streams().stream()
                        .anyMatch(it -> it.tieredBytes() > 0 && it.localBytes() == 0),
                () -> client.operations().tier().toString());
    }

    private void rehearse(String tier, String empty) throws Exception {
        TierConnection connection = new TierConnection(Place.parse(tier), new SimulatedEnvironment(1).random("tier"));
        open.push(connection);
        store = connection.store();
        String named = directory.resolve("named").toString();
        String copied = directory.resolve("copied").toString();
        Running production = start("production", tier, "");
        MillraceClient client = production.client();
        client.admin().createStream(STREAM, 1);
        client.admin().awaitActive(STREAM, Await.LIMIT);
        client.put(STREAM, "erased", new byte[1]);
        RECORDS.forEach(record -> client.put(STREAM, "key", record.getBytes(StandardCharsets.UTF_8)));
        awaitEviction(client);
        String own = client.admin().clusterStatus().clusterId();
        assertThat(objects(own))
                .isNotEmpty()
                .allSatisfy((file, text) -> assertThat(text).doesNotContain("confidential"));
        assertThat(run("cluster", "backup", "--config", production.settings(), "--to", named, "--without-tier"))
                .isZero();
        assertThat(run("cluster", "backup", "--config", production.settings(), "--to", copied, "--with-tier"))
                .isZero();
        assertThat(Commands.run("cluster", "verify-backup", "--from", named))
                .startsWith("1: ")
                .contains("not whole", tier, "--without-tier");
        assertThat(Commands.run("cluster", "verify-backup", "--from", named, "--without-tier"))
                .startsWith("0: ")
                .contains("cannot be restored without them");
        client.erasure()
                .erase(
                        STREAM,
                        List.of("erased".getBytes(StandardCharsets.UTF_8)),
                        Set.of(),
                        progress -> progress.unsavedPlaces()
                                .forEach(place -> assertThat(Commands.millrace(
                                                production.cluster(), "erasure", "save", "--to", place))
                                        .startsWith("0: ")));
        Map<String, String> before = objects(own);
        assertThat(run("cluster", "verify-backup", "--from", named, "--read-tier"))
                .isZero();

        assertThat(faultsWithoutKeys(named, own)).singleElement().asString().contains("a data key that is newer");
        assertThat(read(start("earlier", tier, named))).isEqualTo(RECORDS);
        open.pop().close();
        open.pop().close();

        named = directory.resolve("later").toString();
        assertThat(run("cluster", "backup", "--config", production.settings(), "--to", named, "--without-tier"))
                .isZero();
        Running rehearsal = start("rehearsal", tier, named);
        assertThat(read(rehearsal)).isEqualTo(RECORDS);
        assertThatThrownBy(() -> rehearsal.client().operations().adoptTier(false))
                .hasMessageContaining("the tier");
        rehearsal.client().admin().deleteStream(STREAM);
        Await.until(
                "the rehearsal has deleted the stream",
                () -> rehearsal.client().admin().clusterStatus().streams() == 0);
        assertThat(read(start("elsewhere", empty, copied))).isEqualTo(RECORDS);
        assertThat(objects(own)).isEqualTo(before);
        assertThat(read(production)).isEqualTo(RECORDS);
        assertThat(run("tier", "check", "--read", "--config", production.settings()))
                .isZero();

        rehearsal.client().operations().adoptTier(true);
        Await.until(
                "the adopted objects are deleted",
                Duration.ofMinutes(4),
                () -> before.keySet().stream().noneMatch(store::exists),
                () -> rehearsal.client().operations().tier().toString());
        Await.until(
                "the original cluster has lost the tier",
                () -> client.admin().clusterStatus().problems().toString().contains("has adopted the tier"));
        assertThatThrownBy(() -> client.operations().adoptTier(false)).hasMessageContaining("--force");
        assertThat(run("tier", "check", "--config", production.settings())).isOne();
        assertThat(run("cluster", "verify-backup", "--from", named, "--without-tier"))
                .isOne();
        assertThat(run("cluster", "verify-backup", "--from", copied)).isZero();
    }

    /** Compares the tier with a backup as if that lacked the key of the object that an erasure has written. */
    private List<String> faultsWithoutKeys(String place, String clusterId) throws IOException {
        try (InputStream rows = Files.newInputStream(
                Path.of(Backup.open(new PlaceOptions().open(place)).location(), "tier-objects"))) {
            List<ObjectRow> first = List.of(ObjectRow.parseDelimitedFrom(rows));
            return TierComparison.of(
                            store,
                            TierOwners.usedBy(store, clusterId),
                            clusterId,
                            () -> first,
                            row -> true,
                            stream -> Optional.of(0),
                            false)
                    .faults();
        }
    }

    private Running start(String name, String tier, String backup) throws IOException {
        TestCluster cluster = TestCluster.builder(directory.resolve(name))
                .setting("tier.place", tier)
                .setting("tier.local-retention", "1s")
                .setting("tier.delete-after", "0s")
                .setting("retention.interval", "1s")
                .setting("encryption.keyring", "a passphrase for this test")
                .setting("encryption.encrypt-new-streams", String.valueOf(encrypts))
                .prepare();
        String settings = Files.writeString(
                        directory.resolve(name + ".yaml"),
                        "{node: {id: dev-1}, data: {shared-disk: true, dir: %s}, tier: {place: '%s'}, cluster: {name: dev, replication-factor: 1, controllers: [%s]}}"
                                .formatted(
                                        cluster.config(0).data().dir(),
                                        tier,
                                        cluster.config(0)
                                                .cluster()
                                                .controllers()
                                                .get(0)))
                .toString();
        if (!backup.isEmpty()) {
            assertThat(run("cluster", "restore", "--config", settings, "--from", backup))
                    .isZero();
        }
        open.push(cluster);
        cluster.start();
        MillraceClient client =
                MillraceClient.builder().endpoints(cluster.endpoints()).build();
        open.push(client);
        return new Running(cluster, client, settings);
    }

    private static List<String> read(Running running) {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        "127.0.0.1:" + running.cluster().config(0).kafka().port(),
                        "auto.offset.reset",
                        "none"),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            Await.until("the tiered records are read", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.contains(RECORDS.get(RECORDS.size() - 1));
            });
        }
        return values;
    }

    private Map<String, String> objects(String clusterId) {
        Map<String, String> objects = new TreeMap<>();
        for (String key : store.list(clusterId + "/", "", ObjectStore.UNLIMITED)) {
            if (Path.of(key).getNameCount() == 4 && !key.startsWith(clusterId + "/catalog/")) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                store.readTo(key, bytes);
                objects.put(key, bytes.toString(StandardCharsets.ISO_8859_1));
            }
        }
        return objects;
    }

    private static int run(String... arguments) {
        return MillraceCommand.commandLine(arguments).execute(arguments);
    }
}
