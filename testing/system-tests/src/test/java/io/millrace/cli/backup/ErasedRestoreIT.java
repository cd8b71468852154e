package io.millrace.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupJob;
import io.millrace.backup.GrpcBackupSource;
import io.millrace.backup.Narrator;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.cli.Commands;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.env.Environment;
import io.millrace.common.file.FileTree;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys are erased after a backup, and no kind of restore brings their records back. */
class ErasedRestoreIT {
    private static final String STREAM = "orders";
    private static final String MARKER = "Zq7#vK2!mW9@xT4";

    @TempDir
    Path directory;

    private final List<Site> sites = new ArrayList<>();

    /** A cluster, with the settings file of each server. */
    private record Site(TestCluster cluster, Path data, List<String> settings) {
        String run(String... words) {
            return Commands.millrace(cluster, words);
        }

        void put(String stream, String key, String... values) {
            cluster.streams().put(stream, key, values);
        }

        List<String> texts(String stream) {
            return cluster.streams().texts(stream);
        }

        String problems() {
            return cluster.client().admin().clusterStatus().problems().toString();
        }

        void erase(String stream, String key) {
            cluster.client()
                    .erasure()
                    .erase(
                            stream,
                            List.of(key.getBytes(UTF_8)),
                            Set.of(),
                            progress -> progress.unsavedPlaces()
                                    .forEach(place -> succeeds(run("erasure", "save", "--to", place))));
        }

        void purge(String stream) {
            cluster.streams().delete(stream);
            assertThat(cluster.client().operations().deletedStreams()).isEmpty();
        }

        void awaitActive(String stream) {
            Await.until(
                    "the stream is active",
                    () -> run("stream", "describe", stream).contains("ACTIVE"));
        }

        void awaitReadable() {
            Await.until(
                    "the erasures are applied",
                    Duration.ofMinutes(2),
                    () -> !problems().contains("cannot be read"),
                    this::problems);
        }
    }

    @AfterEach
    void stop() {
        sites.forEach(site -> site.cluster().close());
        sites.clear();
    }

    @Test
    void aLostClusterIsRestoredWithoutTheErasedRecordsAndWithTheLaterOnes() throws IOException {
        Site lost = start("lost", 3, "");
        lost.cluster().streams().create(STREAM, 2);
        lost.put(STREAM, "returns", "before");
        lost.erase(STREAM, "returns");
        lost.put(STREAM, "returns", "after");
        lost.put(STREAM, "leaves", MARKER);
        Path backups = backUp(lost, "backups");
        lost.put(STREAM, "leaves", "not in the backup");
        assertThatThrownBy(() -> lost.cluster()
                        .client()
                        .erasure()
                        .erase(STREAM, List.of("leaves".getBytes(UTF_8)), Set.of(), progress -> {}))
                .hasMessageContaining("backups in " + backups + " would");
        lost.erase(STREAM, "leaves");
        stop();
        assertThat(FileSearch.filesWith(backups, MARKER)).isNotEmpty();

        Site restored = restore("restored", 3, "", newest(backups));
        restored.put(STREAM, "leaves", "new");
        restored.awaitReadable();

        assertThat(restored.texts(STREAM)).containsExactlyInAnyOrder("after", "new");
        assertThat(FileSearch.filesWith(restored.data(), MARKER)).isEmpty();

        restored.erase(STREAM, "returns");
        stop();
        Site again = restore("again", 3, "", backups);
        again.awaitReadable();
        assertThat(again.texts(STREAM)).isEmpty();
    }

    @Test
    void theShardsThatOpenedDuringABackupLoseTheErasedRecordsAndKeepTheLaterOnes() throws IOException {
        Site lost = start("lost", 1, "");
        Path backups = directory.toRealPath().resolve("backups");
        List<String> topics = new ArrayList<>();
        Await.until("a backup has begun while its topic grew", () -> {
            topics.add(STREAM + topics.size());
            return backUpGrowth(lost, topics.getLast(), backups);
        });
        String topic = topics.getLast();
        // The erasure covers closed shards to their ends.
        lost.cluster().client().topics().grow(topic, 8);
        lost.awaitActive(topic);
        lost.erase(topic, "leaves");
        stop();

        Site restored = restore("restored", 1, "", backups);
        restored.awaitActive(topic);
        restored.put(topic, "leaves", "new");
        restored.awaitReadable();

        assertThat(restored.texts(topic)).containsExactlyInAnyOrder("first", "kept", "new");
    }

    /** Writes to a topic's new shards before they are copied, and returns whether the backup's first metadata only plans those. */
    private static boolean backUpGrowth(Site site, String topic, Path backups) {
        TestCluster cluster = site.cluster();
        Narrator writing = new Narrator() {
            @Override
            public Environment environment() {
                return cluster.environment();
            }

            @Override
            public void say(String line) {
                if (line.startsWith("metadata:")) {
                    site.awaitActive(topic);
                    site.put(topic, "leaves", MARKER);
                    site.put(topic, "stays", "kept");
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
                BackupPlace place = new PlaceOptions().open(backups.toString())) {
            var source = new GrpcBackupSource(cluster.config(0), channels, writing);
            cluster.streams().createTopic(topic, 2);
            // Otherwise the first write after the restore closes the shards with a barrier.
            site.put(topic, "stays", "first");
            cluster.client().topics().grow(topic, 4);
            Backup made = new BackupJob("test", source, place, Optional.empty(), writing).run();
            return made.metadata().cut().stream(topic).orElseThrow().shards().size() == 2;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aRestoredStreamCannotBeReadAndIsNotHealthyUntilItsErasuresAreApplied() throws IOException {
        Site lost = start("lost", 1, "");
        lost.cluster().streams().create(STREAM);
        lost.put(STREAM, "leaves", MARKER);
        lost.put(STREAM, "stays", "kept");
        Path backups = backUp(lost, "backups");
        lost.erase(STREAM, "leaves");
        stop();
        Site restored = prepare("restored", 1, "");
        succeeds(Commands.run(
                "cluster", "restore", "--config", restored.settings().getFirst(), "--from=" + backups));
        // An erasure waits for the directory of a former replica.
        Path obstacle = Files.createDirectories(restored.data().resolve("dev-1/groups/group-99"));
        restored.cluster().start();

        assertThat(restored.problems()).contains("Stream orders cannot be read");
        assertThatThrownBy(() -> restored.cluster().kinesis().get(STREAM)).hasMessageContaining("cannot be read");

        Files.delete(obstacle);
        restored.awaitReadable();
        assertThat(restored.cluster().kinesis().get(STREAM)).containsExactly("kept");
    }

    @Test
    void streamsThatWerePurgedBeforeTheErasureComeBackWithoutItsRecords() throws IOException {
        Site lost = start("lost", 1, "");
        for (String stream : List.of(STREAM, "other")) {
            lost.cluster().streams().create(stream);
            lost.put(stream, "leaves", stream.equals(STREAM) ? MARKER : "unrelated");
            lost.put(stream, "stays", "kept");
        }
        Path backups = backUp(lost, "backups");
        succeeds(lost.run("stream", "restore", STREAM, "--from", backups.toString(), "--as", "copy"));
        lost.put("copy", "leaves", "its own");
        backUp(lost, "backups");
        lost.purge("copy");
        lost.purge(STREAM);
        lost.cluster().streams().create(STREAM);
        lost.erase(STREAM, "leaves");
        stop();

        // A backup that was moved makes its new place a follower.
        Path moved = Files.move(backups, backups.resolveSibling("moved"));
        Site restored = restore("restored", 1, "", moved);
        restored.awaitReadable();

        assertThat(restored.texts(STREAM)).containsExactly("kept");
        assertThat(restored.texts("copy")).containsExactly("kept", "its own");
        assertThat(restored.texts("other")).containsExactly("unrelated", "kept");
        assertThat(FileSearch.filesWith(restored.data(), MARKER)).isEmpty();
        assertThat(restored.run("erasure", "list")).contains(moved.toString());
    }

    @Test
    void aStreamIsRestoredByTheLedgerOfItsPlaceOrOfItsCluster() throws IOException {
        Site original = start("original", 1, "");
        original.cluster().streams().create(STREAM);
        original.put(STREAM, "returns", "before");
        original.erase(STREAM, "returns");
        original.put(STREAM, "returns", "after");
        original.put(STREAM, "leaves", MARKER);
        original.put(STREAM, "stays", "kept");
        Path backups = backUp(original, "backups");
        original.erase(STREAM, "leaves");
        Site other = start("other", 1, "");

        succeeds(other.run("stream", "restore", STREAM, "--from", backups.toString()));
        assertThat(other.texts(STREAM)).containsExactly("after", "kept");
        assertThat(FileSearch.filesWith(other.data(), MARKER)).isEmpty();

        other.erase(STREAM, "stays");
        succeeds(other.run("stream", "restore", STREAM, "--from", backups.toString(), "--as", "again"));
        assertThat(other.texts("again")).containsExactly("after");

        Path alone = Files.move(newest(backups), directory.resolve("alone"));
        succeeds(original.run("stream", "restore", STREAM, "--from", alone.toString(), "--as", "copy"));
        assertThat(original.texts("copy")).containsExactly("after", "kept");
        assertThat(FileSearch.filesWith(original.data(), MARKER)).isEmpty();
    }

    @Test
    void serversThatSawOtherErasuresOrACorruptLedgerFormNoCluster() throws IOException {
        Site original = start("original", 1, "");
        original.cluster().streams().create(STREAM);
        original.put(STREAM, "leaves", MARKER);
        Path backups = backUp(original, "backups");
        String before = provisionalId("before", backups);
        assertThat(provisionalId("same", newest(backups))).isEqualTo(before);
        original.erase(STREAM, "leaves");
        assertThat(provisionalId("after", backups)).isNotEqualTo(before);

        try (Stream<Path> files = Files.list(backups.resolve("erasures"))) {
            Files.write(files.findFirst().orElseThrow(), new byte[1], StandardOpenOption.APPEND);
        }
        String from = "--from=" + backups;
        assertThat(List.of(
                        Commands.run("cluster", "verify-backup", from),
                        Commands.run(
                                "cluster",
                                "restore",
                                "--config",
                                prepare("corrupt", 1, "").settings().getFirst(),
                                from),
                        original.run("stream", "restore", STREAM, from, "--as", "copy")))
                .allSatisfy(result -> assertThat(result).startsWith("1: ").contains("ledger of erasures is corrupt"));
        succeeds(original.run("erasure", "save", "--to", backups.toString()));
        succeeds(Commands.run("cluster", "verify-backup", from));
    }

    @Test
    void tieredRecordsStayErasedInEveryTierAndInABackupOfTheRemains() throws IOException {
        String tier = Files.createDirectory(directory.resolve("tier")).toString();
        Site original = start("original", 1, tier);
        original.cluster().streams().create(STREAM);
        original.put(STREAM, "leaves", MARKER);
        original.put(STREAM, "stays", "kept");
        Await.until(
                "all records have left the disk",
                Duration.ofMinutes(2),
                () -> original.cluster().client().operations().tier().streams().stream()
                        .anyMatch(it -> it.tieredBytes() > 0 && it.localBytes() == 0),
                original::problems);
        original.cluster().streams().create("local");
        original.put("local", "leaves", MARKER + " on disk");
        original.put("local", "stays", "kept");
        Path backups = backUp(original, "backups");
        assertThat(FileSearch.filesWith(Path.of(tier), MARKER)).isNotEmpty();
        original.erase(STREAM, "leaves");
        original.erase("local", "leaves");

        requireErased(restore("rehearsal", 1, tier, backups));
        assertThat(original.texts(STREAM)).containsExactly("kept");
        stop();

        String empty = Files.createDirectory(directory.resolve("empty")).toString();
        Site elsewhere = restore("elsewhere", 1, empty, backups);
        requireErased(elsewhere);
        adopt(elsewhere, empty);
        stop();

        Path rescue = directory.resolve("rescue");
        succeeds(Commands.run(
                "cluster",
                "backup",
                "--config",
                original.settings().getFirst(),
                "--from-tier",
                "--base=" + backups,
                "--to=" + rescue));
        Site successor = restore("successor", 1, tier, backups);
        requireErased(successor);
        adopt(successor, tier);
        stop();

        FileTree.delete(backups);
        requireErased(restore(
                "rescued", 1, Files.createDirectory(directory.resolve("third")).toString(), rescue));
    }

    @Test
    void anErasureIsCompleteOnlyWhenTheBackupsOfAMirrorHaveIt() throws IOException {
        Site source = start("source", 1, "");
        Site standby = start("standby", 1, "");
        String[] mirror = {
            "mirror", "run", "dr", "--once", "--from", source.cluster().endpoint()
        };
        String[] erase = {"stream", "erase", STREAM, "--key", "leaves"};
        source.cluster().streams().create(STREAM);
        source.put(STREAM, "leaves", MARKER);
        source.put(STREAM, "stays", "kept");
        succeeds(standby.run(mirror));
        Path backups = backUp(standby, "backups");
        Path away = Files.move(backups, directory.resolve("away"));
        assertThat(source.run(erase)).startsWith("1: ");

        String unsaved = standby.run(mirror);
        assertThat(source.run(erase)).startsWith("1: ").contains("'millrace erasure save' there");
        assertThat(unsaved).contains("The erasure was not saved in " + backups);

        Files.move(away, backups);
        succeeds(standby.run(mirror));
        succeeds(source.run(erase));
        stop();
        Site restored = restore("restored", 1, "", backups);
        restored.awaitReadable();
        assertThat(restored.texts(STREAM)).containsExactly("kept");
    }

    private static void requireErased(Site site) {
        site.awaitReadable();
        assertThat(site.texts(STREAM)).containsExactly("kept");
        assertThat(site.texts("local")).containsExactly("kept");
        assertThat(FileSearch.filesWith(site.data(), MARKER)).isEmpty();
    }

    private static void adopt(Site site, String tier) {
        site.cluster().client().operations().adoptTier(true);
        Await.until(
                "the objects are erased",
                Duration.ofMinutes(2),
                () -> FileSearch.filesWith(Path.of(tier), MARKER).isEmpty()
                        && site.problems().equals("[]"),
                site::problems);
    }

    private String provisionalId(String name, Path from) throws IOException {
        Site site = prepare(name, 1, "");
        succeeds(Commands.run("cluster", "restore", "--config", site.settings().getFirst(), "--from=" + from));
        return Files.readString(FileSearch.filesWith(site.data(), "restoring-").stream()
                        .filter(file -> site.data().resolve("dev-1").equals(file.getParent()))
                        .findFirst()
                        .orElseThrow())
                .replaceFirst("(?s).*(restoring-\\w+).*", "$1");
    }

    private static void succeeds(String result) {
        assertThat(result).startsWith("0: ");
    }

    private Path backUp(Site site, String name) throws IOException {
        Path place = directory.toRealPath().resolve(name);
        succeeds(Commands.run("cluster", "backup", "--config", site.settings().getFirst(), "--to=" + place));
        return place;
    }

    private static Path newest(Path place) throws IOException {
        try (Stream<Path> folders = Files.list(place)) {
            return folders.filter(folder -> !folder.endsWith("erasures"))
                    .sorted()
                    .toList()
                    .getLast();
        }
    }

    private Site start(String name, int servers, String tier) throws IOException {
        Site site = prepare(name, servers, tier);
        site.cluster().start();
        return site;
    }

    private Site restore(String name, int servers, String tier, Path from) throws IOException {
        Site site = prepare(name, servers, tier);
        site.settings()
                .forEach(file -> succeeds(Commands.run("cluster", "restore", "--config", file, "--from=" + from)));
        site.cluster().start();
        return site;
    }

    private Site prepare(String name, int servers, String tier) throws IOException {
        Path data = directory.resolve(name);
        TestClusterBuilder builder =
                TestCluster.builder(data).servers(servers).setting("cluster.secret", TestCluster.SECRET);
        if (!tier.isEmpty()) {
            builder.setting("tier.place", tier)
                    .setting("tier.local-retention", "1s")
                    .setting("retention.interval", "1s");
        }
        TestCluster cluster = builder.prepare();
        List<String> settings = new ArrayList<>();
        for (int server = 1; server <= servers; server++) {
            Path file = directory.resolve(name + server + ".yaml");
            settings.add(cluster.serverSettings(file, server, data));
            if (!tier.isEmpty()) {
                Files.writeString(file, "tier: {place: '" + tier + "'}\n", StandardOpenOption.APPEND);
            }
        }
        sites.add(new Site(cluster, data, settings));
        return sites.getLast();
    }
}
