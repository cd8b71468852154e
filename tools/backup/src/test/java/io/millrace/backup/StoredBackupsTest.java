package io.millrace.backup;

import static io.millrace.backup.TestBackups.PART;
import static io.millrace.backup.TestBackups.verifyAll;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupName;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.MemoryPlace;
import io.millrace.backup.place.OldVersions;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.place.Scratch;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.env.Environment;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.StrictStore;
import io.millrace.testkit.StrictStore.Vendor;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Backups under each vendor's rules for versions and locks. */
class StoredBackupsTest implements Narrator {
    private static final String BUCKET = "backups";
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    Path directory;

    private final List<BackupPlace> opened = new ArrayList<>();
    private StrictStore store;
    private BackupPlace place;

    private void start(Vendor vendor, boolean hasVersioning, int lockedDays) throws IOException {
        store = new StrictStore(vendor, directory, BUCKET);
        if (hasVersioning) {
            store.keepVersions(BUCKET);
        }
        if (lockedDays > 0) {
            store.retain(BUCKET, Duration.ofDays(lockedDays));
        }
        place = open(store.address(BUCKET + "/prod"));
    }

    private BackupPlace open(String address) {
        PlaceOptions options = new PlaceOptions();
        new CommandLine(CommandSpec.create().addMixin("places", CommandSpec.forAnnotatedObject(options)))
                .parseArgs(store.options().toArray(String[]::new));
        opened.add(options.open(address, Scratch.chosen(directory)));
        return opened.get(opened.size() - 1);
    }

    @AfterEach
    void stop() {
        opened.forEach(BackupPlace::close);
        if (store != null) {
            store.close();
        }
    }

    private String nextNight() {
        store.advance(DAY);
        return BackupName.of(store.now());
    }

    private String backUp(Integer... packs) throws IOException {
        String folder = nextNight();
        TestBackups.backUp(place, folder, true, List.of(packs));
        return folder;
    }

    /** A pruner tells the time by the last write. */
    private void passGrace() {
        store.advance(OldVersions.GRACE);
        place.mark("time-" + store.now().getEpochSecond(), "");
    }

    private PruneJob.Result prune(int keep) throws IOException {
        return new PruneJob(place, false, line -> {}).run(keep, true, Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({"AMAZON, true", "GOOGLE, true", "GOOGLE, false", "AZURE, true", "AZURE, false"})
    void whatIsLockedIsLeftAndLaterFreed(Vendor vendor, boolean hasVersioning) throws IOException {
        start(vendor, hasVersioning, 10);
        String first = backUp(1, 7);
        backUp(2, 7);

        PruneJob.Result early = prune(1);

        assertThat(early.summary(false))
                .contains(hasVersioning ? "stay recoverable" : "a retention policy keeps " + first);
        assertThat(verifyAll(place)).hasSize(hasVersioning ? 1 : 2);
        long lockedBytes = 0;
        for (int step = 0; step < 6; step++) {
            store.advance(DAY.multipliedBy(step == 0 ? 6 : 3));
            backUp(3, 7);
            PruneJob.Result later = prune(1);
            assertThat(later.unfinished()).isEmpty();
            lockedBytes += later.versions().lockedBytes();
            verifyAll(place);
        }
        assertThat(lockedBytes > 0).isEqualTo(hasVersioning);
        assertThat(store.allVersions(BUCKET))
                .filteredOn(key -> key.contains(first))
                .allMatch(key -> key.endsWith("pack-7") && vendor != Vendor.AZURE);
    }

    @ParameterizedTest
    @CsvSource({
        "GOVERNANCE, COMPLIANCE, 10, false",
        "COMPLIANCE, GOVERNANCE, 10, false",
        "GOVERNANCE, COMPLIANCE, 3, false",
        "COMPLIANCE, GOVERNANCE, 10, true"
    })
    void afterAChangeOfTheLockModeAFileIsStoredOnceMore(String before, String after, int days, boolean copiesKeepLocks)
            throws IOException {
        start(Vendor.AMAZON, true, 10);
        if (copiesKeepLocks) {
            store.letCopiesKeepLocks();
        }
        store.lockIn(BUCKET, before);
        backUp(7);
        store.lockIn(BUCKET, after);
        store.retain(BUCKET, Duration.ofDays(days));

        String changed = backUp(7);
        backUp(7);

        KeptFiles kept = Backup.open(place).kept();
        String key = "prod/" + kept.locate(kept.files().get(0));
        assertThat(key).contains(changed);
        assertThat(store.lockModeOf(BUCKET, key)).isEqualTo(after);
        assertThat(store.lockOf(BUCKET, key)).isEqualTo(store.now().plus(Duration.ofDays(days)));
        assertThat(verifyAll(place)).hasSize(3);
    }

    @Test
    void aBackupThatIsStillLockedKeepsItsUnlockedSharedFiles() throws IOException {
        start(Vendor.GOOGLE, false, 2);
        backUp(1);
        String locked = backUp(1);
        String newest = backUp(2);

        assertThat(prune(1).locked()).containsExactly(locked);

        assertThat(verifyAll(place)).containsExactly(locked, newest);
    }

    @ParameterizedTest
    @CsvSource({"AMAZON, true, 2", "GOOGLE, false, 2"})
    void aPrunerMayCrashAtEachStep(Vendor vendor, boolean hasVersioning, int lockedDays) throws IOException {
        start(vendor, hasVersioning, lockedDays);
        AtomicInteger allowed = new AtomicInteger(-1);
        int step = 0;
        for (; allowed.get() < 0; step++) {
            String prefix = "step-" + step + "/";
            place = open(store.address(BUCKET + "/" + prefix));
            String first = backUp(1, 7);
            backUp(2, 7);
            String kept = backUp(7);
            allowed.set(step);
            store.deny(line -> (line.startsWith("PUT") || line.startsWith("DELETE")) && allowed.getAndDecrement() <= 0);
            try {
                prune(1);
                passGrace();
                prune(1);
            } catch (CommandFailure crash) {
                assertThat(allowed).hasValueLessThan(0);
            }
            store.deny(line -> false);

            assertThat(verifyAll(place)).contains(kept);
            for (int run = 0; run < 3; run++) {
                passGrace();
                prune(1);
            }
            assertThat(verifyAll(place)).containsExactly(kept);
            assertThat(store.allVersions(BUCKET))
                    .filteredOn(key -> key.startsWith(prefix) && !key.contains(kept) && key.contains("Z/"))
                    .as("after a crash at step %d", step)
                    .containsExactly(prefix + BackupPlace.SHARED + first + "/group-1/pack-7");
        }
        assertThat(step).isGreaterThan(8);
    }

    @ParameterizedTest
    @EnumSource(Vendor.class)
    void deletedAndForgedBackupsAreReadAsOfAnEarlierTimeAndSurvivePruning(Vendor vendor) throws IOException {
        start(vendor, true, 0);
        backUp(1, 7);
        String wanted = backUp(2, 7);
        String asOf =
                (vendor == Vendor.AZURE ? "&" : "?") + "as-of=" + store.now().plusSeconds(60);
        store.advance(Duration.ofHours(1));
        for (String file : place.files("").keySet()) {
            place.write(file, Content.of(new byte[] {9}));
            place.delete(file);
        }
        assertThatThrownBy(() -> Backup.open(place)).hasMessageContaining("no complete backup");
        backUp(3);
        prune(2);

        BackupPlace past = open(store.address(BUCKET + "/prod") + asOf);

        assertThat(verifyAll(past)).hasSize(2);
        assertThat(Backup.open(past).folder()).isEqualTo(wanted);
        Backup named = Backup.open(open(Backup.open(past).location()));
        assertThat(named.bytes(named.files().get(1))).containsExactly(7);
        assertThatThrownBy(() -> new PruneJob(past, false, line -> {}).run(1, true, Optional.empty()))
                .hasMessageContaining("can only be read");
    }

    @ParameterizedTest
    @CsvSource({"AMAZON, true", "GOOGLE, true", "AZURE, true", "GOOGLE, false"})
    void aMistakenPruningAndAMaliciousDeletionCanBeUndoneForAWeek(Vendor vendor, boolean isMistake) throws IOException {
        start(vendor, true, 0);
        List<String> all = List.of(backUp(1, 7), backUp(2, 7));
        String past = store.address(BUCKET + "/prod") + (vendor == Vendor.AZURE ? "&" : "?") + "as-of="
                + store.now().plusSeconds(60);
        store.advance(DAY.multipliedBy(30));
        if (!isMistake) {
            place.files("").keySet().forEach(place::delete);
        }
        for (int night = 0; night < 7; night++) {
            backUp(3);
            assertThat(prune(1).versions().freedBytes()).isZero();
        }
        assertThat(verifyAll(open(past))).isEqualTo(all);

        backUp(3);
        assertThat(prune(1).versions().freedBytes()).isPositive();
        assertThat(open(past).folders()).isEmpty();
        for (int run = 0; run < 2; run++) {
            passGrace();
            prune(1);
        }
        assertThat(store.allVersions(BUCKET)).noneMatch(key -> key.contains("deleted-files"));
    }

    @Test
    void theOldVersionsOfWhatAKeptBackupNeedsStay() throws IOException {
        start(Vendor.AMAZON, true, 0);
        backUp(1, 7);
        backUp(7);
        Instant before = store.now();
        store.advance(Duration.ofHours(1));
        KeptFiles kept = Backup.open(place).kept();
        place.write(kept.locate(kept.files().get(0)), Content.of(new byte[] {9}));
        String hidden = backUp(2);
        place.deleteFolder(hidden);

        prune(1);
        passGrace();
        assertThat(prune(1).versions().freedBytes()).isPositive();

        assertThat(verifyAll(open("s3://backups/prod?as-of=" + before))).containsExactly(kept.folder());
        assertThat(store.allVersions(BUCKET)).contains("prod/" + hidden + "/manifest.json");
    }

    @ParameterizedTest
    @EnumSource(names = {"AMAZON", "AZURE"})
    void whatTheStoreHasArchivedIsSentAgain(Vendor vendor) throws IOException {
        start(vendor, false, 0);
        String first = backUp(1);
        KeptFiles kept = Backup.open(place).kept();
        store.archive(first);
        assertThat(place.isArchived(first + "/manifest.json")).isTrue();
        assertThatThrownBy(() -> Backup.open(place))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("archived")
                .hasMessageNotContaining("credentials");

        try (BackupDraft draft = place.begin(nextNight(), kept)) {
            TestBackups.finish(draft, List.of(TestBackups.add(draft, new Journal(draft, "", true), 1)));
        }

        Backup second = Backup.open(place);
        assertThat(second.bytes(second.files().get(0))).containsExactly(1);
    }

    @Test
    void pruningWithoutThePermissionForVersionsSaysSo() throws IOException {
        start(Vendor.AMAZON, true, 0);
        backUp(1);
        backUp(2);
        store.deny(line -> line.contains("versionId="));

        assertThat(prune(1).deleted()).hasSize(1);
        passGrace();
        assertThat(prune(1).summary(false)).contains("s3:DeleteObjectVersion");
        store.deny(line -> line.contains("versions"));
        backUp(3);
        assertThat(prune(1).summary(false)).contains("deleted 1 backup", "s3:ListBucketVersions");
    }

    @ParameterizedTest
    @CsvSource({"AZURE, 3, false", "GOOGLE, 3, true", "AMAZON, 0, false", "AMAZON, 0, true"})
    void aSecondCopyOfAGroupReplacesNothingThatAJournalDescribes(Vendor vendor, int lockedDays, boolean series)
            throws IOException {
        start(vendor, false, lockedDays);
        String folder = nextNight();
        try (BackupDraft draft = series
                ? place.beginInSeries(folder, KeptFiles.NONE, line -> {})
                : place.begin(folder, KeptFiles.NONE)) {
            Journal journal = new Journal(draft, "", true);
            TestBackups.fetch(draft, journal, 1, 1);
            TestBackups.fetch(draft, journal, 2, 2);
            KeptFiles stale = Reusable.find(place, Optional.empty(), false).files();
            journal.discard(PART);
            List<StoredFile> files =
                    List.of(TestBackups.fetch(draft, journal, 1, 9), TestBackups.fetch(draft, journal, 2, 2));
            try (BackupDraft next = place.begin(nextNight(), stale)) {
                TestBackups.finish(next, List.of(TestBackups.add(next, new Journal(next, "", true), 1)));
            }
            TestBackups.finish(draft, files);
        }

        assertThat(verifyAll(place)).hasSize(2);
        assertThat(prune(2).unfinished()).isEmpty();
    }

    @Test
    void aDirectoryResumesOnlyTheFilesThatAreAsItsJournalSays() throws IOException {
        place = new PlaceOptions().open(directory.toString());
        try (BackupDraft draft = place.begin("20260101T000000Z", KeptFiles.NONE)) {
            Journal journal = new Journal(draft, "", true);
            for (int pack = 1; pack <= 3; pack++) {
                TestBackups.fetch(draft, journal, pack, pack);
            }
            draft.write("index", new byte[1]);
        }
        Path unfinished = directory.resolve("20260101T000000Z.partial");
        assertThat(unfinished.resolve("index")).doesNotExist();
        Files.write(unfinished.resolve(PART + "/pack-2"), new byte[] {9});
        Files.writeString(
                directory.resolve(new TreeSet<>(
                                place.files("20260101T000000Z.partial/journal/").keySet())
                        .last()),
                "{");

        assertThat(TestBackups.backUp(place, "20260102T000000Z", false, List.of(1, 2, 3))
                        .files())
                .containsExactly(PART + "/pack-1");

        new PruneJob(place, false, line -> {}).deleteInterrupted("20260102T000000Z");
        assertThat(directory.toFile().list()).isEqualTo(verifyAll(place).toArray());
    }

    @Test
    void aDryRunChangesNothingInABucket() throws IOException {
        start(Vendor.AMAZON, true, 0);
        backUp(1);
        place.mark(nextNight() + "/" + BackupPlace.STARTED, "");
        place.mark(nextNight() + "/" + BackupPlace.PRUNED, "");
        backUp(2);
        store.deny(line -> line.startsWith("PUT") || line.startsWith("DELETE"));

        assertThat(new PruneJob(place, true, line -> {})
                        .run(1, true, Optional.empty())
                        .summary(true))
                .startsWith("would delete 1 backup, 1 unfinished backup and 1 shared file");
    }

    @Test
    void aDraftThatMayStillRunIsDeletedOnlyOnRequest() throws IOException {
        place = new PlaceOptions().open(directory.toString());
        String complete = "20260102T000000Z";
        List<String> drafts = List.of("20260101T000000Z.partial", "20260103T000000Z.partial");
        TestBackups.backUp(place, complete, false, List.of(1));
        drafts.forEach(draft -> place.mark(draft + "/" + BackupPlace.STARTED, ""));
        place.mark(drafts.get(1) + "/" + BackupPlace.INTERRUPTED, "");
        place.mark(complete + "/" + BackupPlace.INTERRUPTED, "");
        PruneJob job = new PruneJob(place, false, line -> {});

        job.deleteInterrupted("20260102T000001Z");
        job.run(1, false, Optional.empty());
        new PruneJob(place, true, line -> {}).run(1, true, Optional.empty());
        assertThat(place.drafts()).isEqualTo(drafts);

        assertThat(prune(1).unfinished()).containsExactly(drafts.get(1));
        assertThat(verifyAll(place)).containsExactly(complete);
    }

    @Test
    void aBackupDatedInTheFutureDisplacesNoLaterOne() throws IOException {
        place = new PlaceOptions().open(directory.toString());
        List<String> made = List.of("20260101T000000Z", "20990101T000000Z", "20260103T000000Z", "20260104T000000Z");
        for (String folder : made) {
            try (BackupDraft draft = place.begin(folder, KeptFiles.NONE)) {
                TestBackups.finish(draft, List.of(), made.indexOf(folder));
            }
        }

        for (int keep : List.of(1, 2)) {
            assertThatThrownBy(() -> prune(keep)).hasMessageContainingAll("check the clocks", made.get(1));
        }
        assertThat(verifyAll(place)).hasSize(4);

        Files.writeString(directory.resolve(made.get(0)).resolve(BackupManifest.FILE), "corrupt");
        assertThat(prune(3).deleted()).containsExactly(made.get(0));
    }

    @Test
    void aBackupDatedInTheFutureHidesNoLaterOneFromARestore() throws IOException {
        start(Vendor.AMAZON, false, 0);
        List<String> made = List.of(
                "20260101T000000Z", "20990101T000000Z", "20990102T000000Z", "20260104T000000Z", "20260105T000000Z");
        for (String folder : made) {
            try (BackupDraft draft = place.begin(folder, KeptFiles.NONE)) {
                TestBackups.finish(draft, List.of(), made.indexOf(folder));
            }
        }
        store.archive(made.get(0));

        assertThatThrownBy(() -> Backup.open(place))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContainingAll("check the clocks", made.get(2), place.locate(made.get(4)));
        assertThat(Backup.open(open(place.locate(made.get(4)))).manifest().metadataVersion())
                .isEqualTo(4);

        place.deleteFolder(made.get(1));
        place.deleteFolder(made.get(2));
        place.delete(made.get(3) + "/" + BackupManifest.HASH_FILE);
        assertThat(Backup.open(place).folder()).isEqualTo(made.get(4));
    }

    @Test
    void aStoreThatFailsHidesNoLaterBackup() throws IOException {
        String later = "20260101T000000Z";
        NavigableMap<String, byte[]> objects = new TreeMap<>();
        place = new MemoryPlace(objects, () -> {}, directory) {
            @Override
            public Optional<InputStream> read(String file) throws IOException {
                if (file.startsWith(later)) {
                    throw CommandFailure.refused("busy", new ObjectStoreException(Problem.BUSY, "busy", null));
                }
                return super.read(file);
            }
        };
        List<String> made = List.of("20990101T000000Z", later);
        for (String folder : made) {
            try (BackupDraft draft = place.begin(folder, KeptFiles.NONE)) {
                TestBackups.finish(draft, List.of(), made.indexOf(folder));
            }
        }

        assertThatThrownBy(() -> prune(1)).hasMessage("busy");
        assertThatThrownBy(() -> Backup.open(place)).hasMessage("busy");
        assertThat(place.folders()).hasSize(2);
    }

    @Test
    void twoBackupsOfTheSameSecondDoNotShareAFolder() throws IOException {
        start(Vendor.AMAZON, false, 0);
        String folder = backUp(1);

        assertThatThrownBy(() -> place.begin(folder, KeptFiles.NONE).close()).hasMessageContaining("is not empty");

        assertThat(verifyAll(place)).containsExactly(folder);
    }

    @Test
    void aJournalOfAnotherClusterOrOfALesserReplicaIsNotUsed() throws IOException {
        place = new PlaceOptions().open(directory.toString());
        try (BackupDraft draft = place.begin("20260101T000000Z", KeptFiles.NONE)) {
            Journal silent = new Journal(draft, "one", false);
            List<StoredFile> files =
                    List.of(TestBackups.fetch(draft, silent, 1, 1), TestBackups.fetch(draft, silent, 2, 2));
            Journal journal = new Journal(draft, "one", true);
            journal.fetched(1, new BackupManifest.Origin("n1", Map.of("pack-1", 5L, "pack-2", 6L)), files);
            journal.fetched(1, new BackupManifest.Origin("n2", Map.of("pack-1", 7L)), files.subList(0, 1));
        }

        Reusable reusable = Reusable.find(place, Optional.empty(), false);

        assertThat(reusable.origin("one", 1))
                .isEqualTo(new BackupManifest.Origin("n1", Map.of("pack-1", 5L, "pack-2", 6L)));
        assertThat(reusable.origin("two", 1)).isEqualTo(BackupManifest.Origin.NONE);
    }

    @Test
    void eachInheritedFileIsReadOnceInAllRoundsAndEachNewOneAtOnce() throws IOException {
        NavigableMap<String, byte[]> objects = new TreeMap<>();
        List<String> reads = new ArrayList<>();
        place = new MemoryPlace(objects, () -> {}, directory) {
            @Override
            public Optional<InputStream> read(String file) throws IOException {
                reads.add(file.substring(file.lastIndexOf('/') + 1));
                return super.read(file);
            }
        };
        List<Integer> old = IntStream.range(50, 70).boxed().toList();
        VerifyJob job = new VerifyJob(Optional.empty(), false, true, this);
        TestBackups.backUp(place, "20260101T000000Z", true, old);
        for (int night = 0; night <= VerifyJob.ROUNDS; night++) {
            String folder = BackupName.of(Instant.parse("2026-02-01T00:00:00Z").plus(DAY.multipliedBy(night)));
            BackupJob.Inherited inherited = TestBackups.backUp(
                    place,
                    folder,
                    true,
                    Stream.concat(old.stream(), Stream.of(10 + night)).toList());
            job.runOnNew(Backup.open(place, folder), inherited);
            assertThat(reads).contains("pack-" + (10 + night));
            if (night == 0) {
                assertThat(reads)
                        .as("after a backup that was not verified")
                        .filteredOn(name -> name.startsWith("pack-"))
                        .hasSize(21);
                reads.clear();
            }
        }

        assertThat(reads)
                .filteredOn(name -> name.matches("pack-[56]\\d"))
                .hasSameSizeAs(old)
                .doesNotHaveDuplicates();
    }

    @Override
    public Environment environment() {
        return new SimulatedEnvironment(1);
    }

    @Override
    public void say(String line) {}

    @Override
    public void result(String line) {}

    @Override
    public ProgressDisplay bytes(String label) {
        return ProgressDisplay.NONE;
    }
}
