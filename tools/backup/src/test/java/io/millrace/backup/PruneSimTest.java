package io.millrace.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.MemoryPlace;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs backups and pruners against one bucket. Only one of them runs at a time, and a seed decides after which request another
 * continues or one is killed. At every switch, there must be a backup, and each manifest must have all its files.
 */
class PruneSimTest {

    private enum PlantedBug {
        NONE,
        UNFINISHED_BACKUPS_ARE_OVERLOOKED,
        THE_HASH_IS_OVERLOOKED
    }

    private static final int SECONDS_PER_DAY = 86_400;

    @TempDir
    Path scratch;

    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final Semaphore paused = new Semaphore(0);
    private PlantedBug bug = PlantedBug.NONE;
    private int backups;
    private boolean deletesUnfinished;

    @Test
    void everyBackupStaysRestorableAndNothingElseIsLeft() throws Exception {
        for (int seed = 0; seed < Seeds.count("prune.seeds", 30, 200); seed++) {
            simulate(Seeds.shifted(seed));
        }
    }

    @Test
    void deletingUnfinishedBackupsMakesThemFailAndNeedsNoHelp() throws Exception {
        deletesUnfinished = true;
        for (int seed = 0; seed < Seeds.count("prune.seeds", 30, 200); seed++) {
            simulate(Seeds.shifted(seed));
        }
    }

    @Test
    void anOvertakenBackupThatStillRunsCannotFinish() throws IOException {
        deletesUnfinished = true;
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        try (BackupDraft slow = place.begin("20251231T235959Z", KeptFiles.NONE)) {
            backUp(place, true, List.of(1));
            assertThat(prune(place, 1).deletedUnfinished()).isEqualTo(1);

            TestBackups.add(slow, new Journal(slow, "", true), 2);
            assertThatThrownBy(() -> slow.finish(BackupManifest.FILE, new byte[0]))
                    .hasMessageContaining("--keep");
        }
    }

    @Test
    @Tag("planted-bugs")
    void aPrunerThatDeletesABackupAfterItsLastCheckIsCaught() {
        deletesUnfinished = true;
        bug = PlantedBug.THE_HASH_IS_OVERLOOKED;
        assertThatThrownBy(() -> {
                    for (int seed = 0; seed < 1000; seed++) {
                        simulate(seed);
                    }
                })
                .hasMessageContaining("20260101T");
    }

    /** The pruner runs between any two requests of the backup, and may delete the unfinished one whose journal that has read. */
    @Test
    void aBackupThatResumesAnotherNamesNoFileThatAPrunerDeletes() throws IOException {
        deletesUnfinished = true;
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        int resumed = 0;
        for (int step = 0, calls = 1; step < calls; step++) {
            objects.clear();
            backUp(place, true, List.of(1));
            String unfinished = "20300101T000000Z";
            try (BackupDraft draft = place.beginInSeries(unfinished, KeptFiles.NONE, line -> {})) {
                TestBackups.add(draft, new Journal(draft, "", true), 2);
            }
            AtomicInteger call = new AtomicInteger();
            int chosen = step;
            List<String> doomed = new ArrayList<>();
            BackupPlace watched = new MemoryPlace(
                    objects,
                    () -> {
                        if (call.getAndIncrement() == chosen) {
                            // A pruner has marked the folder, and has found no other. It deletes the files later.
                            objects.put(unfinished + "/" + BackupPlace.PRUNED, new byte[0]);
                            if (place.files("20300102T000000Z/").isEmpty()) {
                                doomed.addAll(place.files(BackupPlace.SHARED + unfinished)
                                        .keySet());
                            }
                        }
                    },
                    scratch);
            resumed += TestBackups.backUp(watched, "20300102T000000Z", true, List.of(2))
                    .files()
                    .size();
            doomed.forEach(objects::remove);
            check(place, step);
            calls = call.get();
        }
        assertThat(resumed).isPositive();
    }

    @Test
    void aPrunerThatFreezesDeletesNoFileOfALaterBackup() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        for (int step = 0, calls = 1; step < calls; step++) {
            objects.clear();
            backUp(place, true, List.of(1));
            AtomicInteger call = new AtomicInteger();
            int chosen = step;
            Runnable overtake = () -> {
                try {
                    if (call.getAndIncrement() == chosen) {
                        backUp(place, true, List.of(1));
                        assertThat(prune(place, 1).deleted()).hasSize(1);
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            };
            try {
                prune(new MemoryPlace(objects, overtake, scratch), 1);
            } catch (CommandFailure gaveUp) {
                assertThat(call.get()).isGreaterThan(chosen);
            }
            check(place, step);
            calls = Math.max(calls, call.get());
        }
    }

    /** Another backup of that name runs between any two requests of the first, which then fails or has other contents. */
    @Test
    void ofTwoBackupsOfTheSameSecondNeitherDamagesTheOther() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        String folder = "20260101T000000Z";
        int overtaken = 0;
        for (boolean finishes : List.of(false, true)) {
            for (int step = 0, calls = 1; step < calls; step++) {
                objects.clear();
                AtomicInteger call = new AtomicInteger();
                int chosen = step;
                List<String> reported = new ArrayList<>();
                Runnable other = () -> {
                    if (call.getAndIncrement() == chosen && attempt(place, folder, 1, true)) {
                        reported.add(folder);
                    }
                };
                boolean succeeded = attempt(new MemoryPlace(objects, other, scratch), folder, 2, finishes);
                overtaken += reported.size();
                if (succeeded) {
                    reported.add(folder);
                }
                assertThat(TestBackups.verifyAll(place)).as("step %d", step).isEqualTo(reported);
                calls = Math.max(calls, call.get() + 1);
            }
        }
        assertThat(overtaken).isGreaterThan(2);
    }

    /** The pruner runs between any two requests of the backup, whose name is much older than the last one. */
    @Test
    void aBackupThatMayStillFinishGetsItsDayWhateverTheNamesSay() throws IOException {
        deletesUnfinished = true;
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        String folder = "20260101T000000Z";
        int spared = 0;
        for (int step = 0, calls = 1; step < calls; step++) {
            objects.clear();
            TestBackups.backUp(place, "20990101T000000Z", true, List.of(1));
            AtomicInteger call = new AtomicInteger();
            int chosen = step;
            List<String> unfinished = new ArrayList<>();
            Runnable pruner = () -> {
                try {
                    if (call.getAndIncrement() == chosen) {
                        prune(place, 2);
                        unfinished.addAll(prune(place, 2).unfinished());
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            };
            boolean succeeded = attempt(new MemoryPlace(objects, pruner, scratch), folder, 2, true);
            assertThat(TestBackups.verifyAll(place).contains(folder))
                    .as("step %d", step)
                    .isEqualTo(succeeded);
            spared += succeeded ? unfinished.size() : 0;
            calls = Math.max(calls, call.get());
        }
        assertThat(spared).isPositive();
    }

    /** The backup stalls before any one of its requests. A clock jumps ahead between two prunings, and stays wrong. */
    @Test
    void aJumpOfAClockDoesNotEndTheWaitForAManifest() throws IOException {
        deletesUnfinished = true;
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        String folder = "20260101T000000Z";
        int spared = 0;
        for (int step = 0, calls = 1; step < calls; step++) {
            objects.clear();
            AtomicInteger call = new AtomicInteger();
            int chosen = step;
            List<String> unfinished = new ArrayList<>();
            Runnable others = () -> {
                try {
                    if (call.getAndIncrement() == chosen) {
                        for (String later : List.of("20260101T000100Z", "20990101T000000Z", "20990101T000100Z")) {
                            TestBackups.backUp(place, later, true, List.of(1));
                            prune(place, 4);
                        }
                        unfinished.addAll(prune(place, 4).unfinished());
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            };
            boolean succeeded = attempt(new MemoryPlace(objects, others, scratch), folder, 2, true);
            assertThat(TestBackups.verifyAll(place).contains(folder))
                    .as("step %d", step)
                    .isEqualTo(succeeded);
            spared += succeeded ? unfinished.size() : 0;
            calls = Math.max(calls, call.get());
        }
        assertThat(spared).isPositive();
    }

    @Test
    void aBackupThatWasKilledBeforeItsManifestIsDeletedOnceTheWrongNameIsGone() throws IOException {
        deletesUnfinished = true;
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        place.mark("20200101T000000Z/" + BackupManifest.HASH_FILE, "");
        TestBackups.backUp(place, "20990101T000000Z", true, List.of(1));
        assertThat(prune(place, 1).deletedUnfinished()).isZero();
        place.deleteFolder("20990101T000000Z");

        for (int day = 0; day < 2; day++) {
            backUp(place, true, List.of(1));
            assertThat(prune(place, 1).deletedUnfinished()).isZero();
            backups += SECONDS_PER_DAY;
        }
        backUp(place, true, List.of(1));
        assertThat(prune(place, 1).deletedUnfinished()).isEqualTo(1);
    }

    /** Returns whether a backup of one file has succeeded. */
    private static boolean attempt(BackupPlace place, String folder, int content, boolean finishes) {
        try (BackupDraft draft = place.beginInSeries(folder, KeptFiles.NONE, line -> {})) {
            StoredFile file = TestBackups.fetch(draft, new Journal(draft, "", false), 1, content);
            if (finishes) {
                TestBackups.finish(draft, List.of(file));
            }
            return finishes;
        } catch (CommandFailure refused) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A clock that was wrong can show a time again. */
    @Test
    void aBackupWithTheNameOfAPrunedOneLeavesItsSharedFilesAlone() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        backUp(place, true, List.of(1));
        backUp(place, true, List.of(1));
        String pruned = prune(place, 1).deleted().get(0);

        attempt(place, pruned, 2, false);

        assertThat(TestBackups.verifyAll(place)).hasSize(1);
    }

    @Test
    void aFolderThatIsOnlyListedKeepsNoSharedFile() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch) {
            @Override
            public List<String> folders() throws IOException {
                return Stream.concat(Stream.of("20200101T000000Z"), super.folders().stream())
                        .toList();
            }
        };
        backUp(place, true, List.of(1));
        backUp(place, true, List.of(2));

        PruneJob.Result result = prune(place, 1);

        assertThat(result.unfinished()).isEmpty();
        assertThat(result.sharedFiles()).isEqualTo(1);
    }

    @Test
    void theVerifiedBackupIsNotDeletedForOneFromTheFuture() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        backUp(place, true, List.of(1));
        backUp(place, true, List.of(2));
        Set<String> before = new HashSet<>(objects.keySet());

        assertThatThrownBy(() -> new PruneJob(place, false, line -> {})
                        .run(1, true, Optional.of(place.folders().get(0))))
                .hasMessageContaining("check the clocks");
        assertThat(objects.keySet()).isEqualTo(before);
    }

    @Test
    @Tag("planted-bugs")
    void aPrunerThatOverlooksRunningBackupsIsCaught() {
        bug = PlantedBug.UNFINISHED_BACKUPS_ARE_OVERLOOKED;
        assertThatThrownBy(() -> {
                    for (int seed = 0; seed < 200; seed++) {
                        simulate(seed);
                    }
                })
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(BackupPlace.SHARED);
    }

    @Test
    void nothingIsDeletedInADryRunOrForABackupThatLacksAFile() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        backUp(place, true, List.of(1, 2));
        backUp(place, true, List.of(2, 3));
        Set<String> before = new HashSet<>(objects.keySet());
        assertThat(new PruneJob(place, true, line -> {})
                        .run(1, true, Optional.empty())
                        .sharedFiles())
                .isEqualTo(1);
        String lost = objects.pollLastEntry().getKey();
        before.remove(lost);
        assertThatThrownBy(() -> prune(place, 1)).hasMessageContaining(lost);
        assertThatThrownBy(() -> prune(place, 0)).hasMessageContaining("at least 1");
        assertThat(objects.keySet()).isEqualTo(before);
    }

    @Test
    void aPackOfTheWrongSizeIsNotReused() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        for (boolean series : List.of(false, true)) {
            backUp(place, series, List.of(1));
            objects.replaceAll((key, bytes) -> key.endsWith("pack-1") ? new byte[0] : bytes);
            backUp(place, series, List.of(1));
            Backup backup = Backup.open(place);
            assertThat(backup.bytes(backup.files().get(0))).containsExactly(1);
        }
    }

    private void simulate(int seed) throws Exception {
        Random random = new Random(seed);
        objects.clear();
        backups = 0;
        BackupPlace place = new MemoryPlace(objects, () -> {}, scratch);
        backUp(place, true, List.of(0, 1));
        List<Actor> running = new ArrayList<>();
        try {
            for (int step = 0; step < 40 || !running.isEmpty(); step++) {
                if (step < 40 && (running.isEmpty() || (running.size() < 3 && random.nextBoolean()))) {
                    running.add(new Actor(new Random(random.nextLong())));
                }
                Actor actor = running.get(random.nextInt(running.size()));
                actor.killed = random.nextInt(60) == 0;
                actor.resume(1 + random.nextInt(random.nextBoolean() ? 6 : 40));
                if (actor.ended) {
                    running.remove(actor);
                    assertThat(actor.failure).as("seed %d", seed).isNull();
                }
                check(place, seed);
            }
        } finally {
            for (Actor actor : running) {
                actor.killed = true;
                actor.resume(1);
            }
        }
        if (deletesUnfinished) {
            for (int day = 0; day < 2; day++) {
                backUp(place, true, List.of(1));
                prune(place, 1);
                backups += SECONDS_PER_DAY;
            }
            backUp(place, true, List.of(1));
            assertThat(prune(place, 1).unfinished()).isEmpty();
        }
        for (String folder : prune(place, 1).unfinished()) {
            place.deleteFolder(folder);
        }
        prune(place, 1);
        check(place, seed);
        assertThat(place.files(BackupPlace.SHARED).keySet())
                .containsExactlyInAnyOrderElementsOf(
                        Backup.open(place).manifest().shared().values());
    }

    private void check(BackupPlace place, int seed) throws IOException {
        assertThat(Backup.newest(place)).as("seed %d", seed).isPresent();
        for (String folder : place.folders()) {
            KeptFiles kept = Backup.read(place, folder).map(Backup::kept).orElse(KeptFiles.NONE);
            assertThat(kept.files().stream().map(kept::locate))
                    .as("seed %d", seed)
                    .allMatch(objects::containsKey);
        }
    }

    private PruneJob.Result prune(BackupPlace place, int keep) throws IOException {
        return new PruneJob(place, false, line -> {}).run(keep, deletesUnfinished, Optional.empty());
    }

    private void backUp(BackupPlace place, boolean series, List<Integer> packs) throws IOException {
        String folder =
                BackupJob.NAME.format(Instant.parse("2026-01-01T00:00:00Z").plusSeconds(backups++));
        TestBackups.backUp(place, folder, series, packs);
    }

    /** A command on a thread of its own. The semaphores order all access to its fields. */
    private final class Actor {
        private final Semaphore turn = new Semaphore(0);
        private int calls;
        boolean killed;
        boolean ended;
        Throwable failure;

        Actor(Random random) {
            new Thread(() -> run(random), "simulated-command").start();
        }

        void resume(int allowedCalls) {
            calls = allowedCalls;
            turn.release();
            paused.acquireUninterruptibly();
        }

        private void beforeCall() {
            if (!killed && calls-- == 0) {
                paused.release();
                turn.acquireUninterruptibly();
            }
            if (killed) {
                throw new CancellationException();
            }
        }

        private void run(Random random) {
            turn.acquireUninterruptibly();
            BackupPlace place = new MemoryPlace(objects, this::beforeCall, scratch) {
                @Override
                public List<String> folders() throws IOException {
                    return super.folders().stream()
                            .filter(folder -> bug != PlantedBug.UNFINISHED_BACKUPS_ARE_OVERLOOKED
                                    || objects.containsKey(folder + "/" + MANIFEST))
                            .toList();
                }

                @Override
                public boolean exists(String file) {
                    return super.exists(file)
                            && !(bug == PlantedBug.THE_HASH_IS_OVERLOOKED && file.endsWith(BackupManifest.HASH_FILE));
                }
            };
            boolean prunes = random.nextBoolean();
            try {
                if (prunes) {
                    prune(place, 1);
                } else {
                    backUp(
                            place,
                            random.nextInt(5) > 0,
                            random.ints(2, 0, 5).distinct().boxed().toList());
                }
            } catch (IOException | RuntimeException e) {
                // A pruner gives up if another one deletes a backup that it meant to keep. A backup fails only if it is
                // deleted.
                boolean isAbandoned = deletesUnfinished
                        && String.valueOf(e.getMessage()).matches(".*(cannot be finished|is not empty).*");
                failure = killed || isAbandoned || (prunes && e instanceof CommandFailure) ? null : e;
            } finally {
                ended = true;
                paused.release();
            }
        }
    }
}
