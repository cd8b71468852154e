package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupJob;
import io.millrace.backup.PruneJob;
import io.millrace.backup.VerifyJob;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.place.StoredFile;
import io.millrace.backup.stream.StreamReading;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.id.NodeId;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.PackingReplica;
import io.millrace.server.data.DataDirectory;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of a simulated cluster whose files are corrupt on their way or in their place, or whose command is interrupted. */
class CorruptBackupsTest {
    private static final int BLOCKS = 200;
    private static final String MARKER = "<record ";

    @TempDir
    Path directory;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private SimulatedCluster cluster;
    private Ledger ledger;
    private SimulatedBackups backups;
    private BackupPlace place;

    /** No time passes for the records to be tiered or compacted, so they are in log files and packs. */
    @BeforeEach
    void start() throws IOException {
        cluster = new SimulatedCluster(env, RemovalRules.STANDARD, directory, directory.resolve("tier"));
        ledger = new Ledger(cluster);
        backups = new SimulatedBackups(cluster, ledger, directory);
        place = new PlaceOptions().open(directory.resolve("backups").toString());
        Ledger.Partition partition = ledger.partitions.get(2);
        SimulatedGroup group = cluster.group(ledger.shard(partition).group());
        for (int block = 0; block < BLOCKS; block++) {
            String padding = "-".repeat(200);
            ledger.write(
                    partition,
                    false,
                    IntStream.range(block * 10, block * 10 + 10)
                            .mapToObj(i -> MARKER + i + padding)
                            .toArray(String[]::new));
            if (block % 10 == 9) {
                group.stores().forEach(PackingReplica::cutLog);
                group.stores().forEach(PackingReplica::finishRound);
            }
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static boolean hasRecords(Path file) {
        return file.toString().matches(".*\\.(log|pack)")
                && !FileSearch.filesWith(file, MARKER).isEmpty();
    }

    private static void corrupt(Path file) {
        try {
            Files.writeString(
                    file,
                    Files.readString(file, StandardCharsets.ISO_8859_1).replaceFirst(MARKER, "<forged "),
                    StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private SimulatedBackups.Taken take() throws IOException {
        env.runFor(Duration.ofSeconds(1));
        return backups.take(false);
    }

    private void verify(Backup backup) throws IOException {
        new VerifyJob(Optional.empty(), false, true, backups).runOnNew(backup, new BackupJob.Inherited("", Set.of()));
    }

    private int readStream(Backup backup) throws IOException {
        return StreamReading.blocks(backup, Ledger.COMPACTED, directory.resolve("scratch"), backups);
    }

    private static Path recordFile(Backup backup) {
        return backup.files().stream()
                .map(file -> Path.of(backup.location(), file.name()))
                .filter(CorruptBackupsTest::hasRecords)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aFileThatArrivesCorruptIsRepairedOrFailsTheBackup() throws IOException {
        AtomicInteger repairs = new AtomicInteger();
        backups.onFetch =
                file -> Optional.of(file).filter(CorruptBackupsTest::hasRecords).ifPresent(CorruptBackupsTest::corrupt);
        backups.onRepair = repairs::incrementAndGet;
        assertThatThrownBy(this::take).hasMessageContaining("is still corrupt");
        assertThat(repairs).hasValue(1);
        assertThat(place.folders()).isEmpty();

        backups.onRepair = () -> backups.onFetch = file -> {};
        SimulatedBackups.Taken repaired = take();

        backups.rehearse(repaired, cluster.tier);
        assertThat(readStream(repaired.backup())).isEqualTo(BLOCKS);
    }

    @Test
    void aStoredFileThatIsCorruptIsNeitherRestoredNorCountedNorInherited() throws IOException {
        SimulatedBackups.Taken first = take();
        SimulatedBackups.Taken second = take();
        Path file = recordFile(second.backup());
        Path copy = Files.copy(file, directory.resolve("copy"));
        corrupt(copy);
        Files.move(copy, file, StandardCopyOption.REPLACE_EXISTING);
        SimulatedBackups.Taken heir = take();

        assertThatThrownBy(() -> backups.restore(heir, cluster.tier, false))
                .hasMessageContaining("the backup is corrupt");
        assertThat(directory.resolve("rehearsal/n1/restore-unfinished")).exists();
        assertThatThrownBy(() -> readStream(heir.backup())).hasMessageContaining("the backup is corrupt");
        assertThatThrownBy(() -> verify(heir.backup())).hasMessageContaining("fetches every file again");
        assertThat(new PruneJob(place, false, line -> {})
                        .run(1, true, Optional.empty())
                        .deleted())
                .isEmpty();
        backups.rehearse(first, cluster.tier);

        SimulatedBackups.Taken fresh = take();
        verify(fresh.backup());
        Path missing = recordFile(fresh.backup());
        Files.move(missing, copy);
        assertThatThrownBy(() -> new PruneJob(place, false, line -> {}).run(1, true, Optional.empty()))
                .hasMessageContaining("nothing was deleted");
        Files.move(copy, missing);
        assertThat(new PruneJob(place, false, line -> {})
                        .run(1, true, Optional.empty())
                        .deleted())
                .hasSize(3);
        backups.rehearse(fresh, cluster.tier);
    }

    /** Changes a manifest together with its hash. */
    private static void forge(Backup backup, String text, String pattern, String replacement) throws IOException {
        Path manifest = Path.of(backup.location(), BackupPlace.MANIFEST);
        assertThat(text).containsPattern(pattern);
        Files.writeString(manifest, text.replaceFirst(pattern, replacement));
        Files.writeString(
                manifest.resolveSibling(BackupPlace.MANIFEST_HASH),
                HexFormat.of().formatHex(MessageDigests.sha256().digest(Files.readAllBytes(manifest))) + " ");
    }

    @Test
    void aManifestThatDoesNotFitIsRejected() throws IOException {
        SimulatedBackups.Taken taken = take();
        String text = Files.readString(Path.of(taken.backup().location(), BackupPlace.MANIFEST));
        String hash = taken.backup().manifest().groups().get(0).shards().get(0).sha256();
        for (List<String> change : List.of(
                List.of(hash, "0".repeat(hash.length()), "do not have the hashes"),
                List.of("(\"featureLevel\" : )", "$19", "restore it with a newer version"),
                List.of("(\"group-\\d+/)", "$1../../", "is not a valid file name"),
                List.of("(\"group-[^}]*\"bytes\" : )\\d+", "$1" + (1L << 60), "are needed"),
                List.of("\\{", "", "cannot be read"))) {
            forge(taken.backup(), text, change.get(0), change.get(1));

            assertThatThrownBy(() -> backups.restore(
                            new SimulatedBackups.Taken(Backup.open(place), taken.cut()), cluster.tier, false))
                    .hasMessageContaining(change.get(2));
        }

        forge(taken.backup(), text, "(\"clusterId\" : \")", "$1other");
        assertThatThrownBy(this::take).hasMessageContaining("contains backups of another cluster");
    }

    @Test
    void aRestoreThatFailedIsResumedWithAnotherBackupButNotOverAServer() throws IOException {
        SimulatedBackups.Taken first = take();
        ledger.write(ledger.partitions.get(2), false, "later");
        SimulatedBackups.Taken second = take();
        List<StoredFile> files = second.backup().files();
        Files.delete(
                Path.of(second.backup().location(), files.get(files.size() - 2).name()));
        Path data = directory.resolve("rehearsal/n1");
        assertThatThrownBy(() -> backups.restore(second, cluster.tier, false)).hasMessageContaining("is missing");
        assertThat(FileSearch.filesWith(data, MARKER)).isNotEmpty();

        backups.restore(first, cluster.tier, false);

        try (SimulatedCluster restored =
                new SimulatedCluster(env, RemovalRules.STANDARD, data.getParent(), cluster.tier)) {
            ledger.check(restored, first.cut(), "a restore after a failed one");
        }
        try (DataDirectory used = DataDirectory.open(data, new NodeId("n1"))) {
            used.restoreBegins();
            used.joined("c1", new NodeId("n1"));
        }
        Path record = Files.createFile(data.resolve("groups/record"));
        assertThatThrownBy(() -> backups.restore(first, cluster.tier, false)).hasMessageContaining("so keep it");
        assertThat(record).exists();
    }

    @Test
    void anInterruptedBackupIsResumedAndThenDeleted() throws IOException {
        List<String> fetched = new ArrayList<>();
        AtomicInteger allowed = new AtomicInteger();
        backups.onFetch = file -> {
            if (hasRecords(file)) {
                if (allowed.getAndDecrement() == 0) {
                    throw new CancellationException();
                }
                fetched.add(file.getFileName().toString());
            }
        };
        for (int interruption = 0; interruption < 3; interruption++) {
            allowed.set(5);
            assertThatThrownBy(this::take).isInstanceOf(CancellationException.class);
        }
        assertThat(place.drafts()).hasSize(3);
        allowed.set(-1);

        SimulatedBackups.Taken taken = take();

        assertThat(fetched.size() - Set.copyOf(fetched).size())
                .as("files that were fetched again, of %s", fetched)
                .isLessThanOrEqualTo(3 * 2);
        assertThat(place.drafts()).isEmpty();
        backups.rehearse(taken, cluster.tier);
    }

    @Test
    void aRestoreThatWasKilledKeepsOnlyWhatIsIntact() throws IOException {
        SimulatedBackups.Taken taken = take();
        backups.restore(taken, cluster.tier, false);
        Path data = directory.resolve("rehearsal/n1");
        assertThatThrownBy(() -> backups.restore(taken, cluster.tier, false)).hasMessageContaining("is not empty");
        Files.createFile(data.resolve("restore-unfinished"));
        List<Path> files = FileSearch.filesWith(data, MARKER).stream()
                .filter(CorruptBackupsTest::hasRecords)
                .toList();
        corrupt(files.get(0));
        Path stray = Files.createFile(
                Files.createDirectories(data.resolve("groups/group-9")).resolve("stray"));
        // Only the restored copy of this file is left.
        Path name = files.get(1).getFileName();
        Files.delete(FileSearch.filesWith(Path.of(taken.backup().location()), MARKER).stream()
                .filter(file -> file.endsWith(name))
                .findFirst()
                .orElseThrow());

        backups.restore(taken, cluster.tier, false);

        assertThat(stray.getParent()).doesNotExist();
        try (SimulatedCluster restored =
                new SimulatedCluster(env, RemovalRules.STANDARD, data.getParent(), cluster.tier)) {
            ledger.check(restored, taken.cut(), "a resumed restore");
        }
    }

    @Test
    void aRunningClusterBelowTheFloorIsRefusedAndNoLongerHeld() throws IOException {
        backups.onMetadata = info -> info.withFeatureLevel(FeatureLevels.FLOOR - 1);
        assertThatThrownBy(this::take)
                .hasMessageContaining("has feature level " + (FeatureLevels.FLOOR - 1))
                .hasMessageContaining("take the backup with the version that the servers run");
        assertThat(cluster.image().cluster().backups().all()).isEmpty();

        backups.onMetadata = info -> info.withFeatureLevel(FeatureLevels.FLOOR);
        verify(take().backup());
    }
}
