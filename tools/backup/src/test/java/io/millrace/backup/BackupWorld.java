package io.millrace.backup;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.MemoryPlace;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.GatedBucket;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.explore.Actor;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Real drafts, journals and pruners in one bucket. The cluster is a version that grows with each copy. It has two packs or two tiered
 * objects, of which the previous version had one.
 */
final class BackupWorld {
    private final Run run;
    private final BackupWorlds variant;
    private final int keep;
    private final BackupPlace place;
    private final KeptBackups verdict;
    private final ModelTier tier;
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private int level;
    private boolean isIncremental;
    private int version;
    private int commands;
    private boolean stalls;
    private Optional<Actor> stalled = Optional.empty();

    BackupWorld(Run run, BackupWorlds variant) throws IOException {
        this.run = run;
        this.variant = variant;
        keep = variant == BackupWorlds.TIERED ? 2 : 1;
        level = isNumbered() ? FeatureLevels.KNOWN : FeatureLevels.NUMBERED_BACKUPS - 1;
        isIncremental = variant != BackupWorlds.TIERED;
        Path scratch = MemoryScratch.of(run);
        NavigableMap<String, byte[]> objects = new TreeMap<>();
        verdict = new KeptBackups(run, objects, keep, scratch);
        place = new MemoryPlace(new GatedBucket(run, objects, verdict::changed), scratch) {
            @Override
            public void write(String file, Content contents) {
                if (stalls && file.endsWith(BackupPlace.MANIFEST)) {
                    stalls = false;
                    run.pause();
                }
                super.write(file, contents);
            }
        };
        tier = new ModelTier(run);
    }

    void play() throws IOException {
        run.calmly(this::backUp);
        if (variant == BackupWorlds.JUMPS) {
            run.calmly(this::stallAndJumpTwice);
        } else {
            offerEvents();
            backUp();
            backUp();
        }
        prune();
        run.point("idle");
        stalled.ifPresent(run::proceed);
        run.endFaults();
        if (isNumbered()) {
            verdict.checkLatest();
        }
        recover();
    }

    private void stallAndJumpTwice() {
        run.assume(Event.CLOCK_AHEAD);
        stalls = true;
        Actor slow = run.spawn("stalled", reporting(this::takeBackup));
        stalled = Optional.of(slow);
        run.offer(Event.RESUME, "manifest", 1, () -> true, () -> run.proceed(slow));
        backUp();
        for (int jump = 0; jump < 2; jump++) {
            prune();
            now = now.plus(Duration.ofDays(2));
            backUp();
        }
    }

    private void offerEvents() {
        run.offer(Event.BACKUP, 2, () -> true, this::backUp);
        run.offer(Event.SECOND_RUN, "pruner", 2, () -> true, this::prune);
        run.offer(Event.BACKUP, "and-prune", 2, () -> true, () -> {
            backUp();
            prune();
        });
        if (variant == BackupWorlds.TIERED) {
            run.offer(Event.UPDATE, "incremental", 2, () -> true, () -> isIncremental = !isIncremental);
            run.offer(Event.EXPIRE, 1, () -> true, () -> tier.lose(version + 1));
        } else if (variant == BackupWorlds.UPGRADE) {
            run.offer(Event.UPDATE, "finalize", 1, () -> true, () -> level = FeatureLevels.KNOWN);
            run.offer(Event.CLOCK_AHEAD, 1, () -> true, () -> now = now.plus(Duration.ofDays(400)));
        }
    }

    private boolean isNumbered() {
        return variant == BackupWorlds.SERIES || variant == BackupWorlds.TIERED;
    }

    /** Without numbers, a backup that was killed just before its manifest stays for two days. */
    private void recover() throws IOException {
        for (int day = 0; day < 3; day++) {
            now = now.plus(Duration.ofDays(1));
            tier.repair();
            takeBackup();
            PruneJob.Result result = new PruneJob(place, false, line -> {}).run(keep, true, Optional.empty());
            if (result.unfinished().isEmpty()) {
                verdict.checkLatest();
                verdict.checkNothingElseIsLeft();
                return;
            } else if (level >= FeatureLevels.NUMBERED_BACKUPS) {
                break;
            }
        }
        run.violate(Violation.STUCK, "pruning leaves unfinished backups among " + place.folders());
    }

    private void backUp() {
        command("backup", this::takeBackup);
    }

    private void takeBackup() throws IOException {
        now = now.plusSeconds(1);
        if (isNumbered()) {
            now = now.minusSeconds(run.flips(Event.CLOCK_BACK, "one second") ? 1 : 0);
            now = now.minusSeconds(run.flips(Event.CLOCK_BACK, "two seconds") ? 2 : 0);
        }
        int acknowledged = version + 1;
        version = acknowledged;
        Narrator narrator = new SilentNarrator(new SimulatedEnvironment(++commands));
        NextBackup next = new NextBackup(place, new BackupJob.Options(false, isIncremental), true, narrator);
        Instant began = now;
        int knownLevel = level;
        long knownVersion = run.flips(Event.LATE_METADATA, "version") ? 0 : version;
        Backup made = next.add(
                next.name(began, knownLevel, knownVersion), (draft, before, reusable) -> copy(draft, narrator));
        verdict.reported(made, acknowledged);
    }

    private void copy(BackupDraft draft, Narrator narrator) throws IOException {
        int copied = version;
        Journal journal = new Journal(draft, "", true);
        List<StoredFile> files;
        if (variant == BackupWorlds.TIERED) {
            files = tier.copy(List.of(copied, copied + 1), draft, journal, narrator);
        } else {
            if (run.flips(Event.LEADER_CHANGE, "replica")) {
                // Another replica has other contents under the same name.
                TestBackups.fetch(draft, journal, copied + 1, 0);
                journal.discard(TestBackups.PART);
            }
            files = List.of(TestBackups.add(draft, journal, copied), TestBackups.add(draft, journal, copied + 1));
        }
        TestBackups.finish(draft, files, copied);
    }

    private void prune() {
        command(
                "pruner",
                () -> new PruneJob(place, false, line -> {})
                        .run(keep, variant != BackupWorlds.TIERED, Optional.empty()));
    }

    private void command(String role, Actor.Body command) {
        run.start(role, reporting(command));
    }

    private Actor.Body reporting(Actor.Body command) {
        return () -> {
            try {
                command.run();
            } catch (CommandFailure | ObjectStoreException e) {
                run.note("fails: " + e.getMessage());
            }
        };
    }
}
