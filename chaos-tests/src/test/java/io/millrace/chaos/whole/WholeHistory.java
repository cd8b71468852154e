package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.accounting.LedgerChecker;
import io.millrace.chaos.check.Finding;
import io.millrace.chaos.check.StorageEvent;
import io.millrace.client.TierDescription;
import io.millrace.local.LocalCluster;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.KafkaClients;
import io.millrace.testkit.cluster.Past;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Pattern;

/** The course of one history: load and faults, a check, a restore, more load, and a second check. At full volume, a recovery from the bucket follows. For one thread. */
final class WholeHistory {
    /**
     * What a history does.
     *
     * @param rounds the rounds to play, of which none begins once {@code duration} has passed
     * @param release the class path of the release on which the cluster starts, if it is to be upgraded
     */
    record Plan(
            String name,
            long seed,
            Volume volume,
            Iterator<Round> rounds,
            Duration duration,
            Optional<String> release) {}

    private static final int ROUNDS_PER_REPLAY = 3;
    private static final Pattern AUDIT_FINDING =
            Pattern.compile("^millrace_audit_(damaged|divergent)_blocks_total\\S* [1-9]");
    private static final Pattern CLEANED = Pattern.compile("(?m)^millrace_cleaner_removed_records_total\\S* [1-9]");

    private final Plan plan;
    private final Path directory;
    private final Journal journal;
    private final Waits waits;
    private final SplittableRandom random;
    private final Cluster cluster;
    private final MirrorSite mirror;
    private final Destinations destinations;
    private final Deletions deletions;
    private final Optional<Disks> disks;
    private final Archive archive;
    private final Backups backups;
    private final Operations operations;
    private final Faults faults;

    private WholeHistory(Plan plan, Path directory, Journal journal, Loops owner) throws IOException {
        this.plan = plan;
        this.directory = directory;
        this.journal = journal;
        waits = new Waits(journal);
        random = new SplittableRandom(plan.seed());
        Services services = Services.start(directory, plan.volume(), owner);
        disks = services.disks();
        cluster = owner.own(new Cluster(services, plan.volume().replicaGroups, waits));
        mirror = owner.own(new MirrorSite(services, journal, waits));
        destinations = owner.own(new Destinations(services, cluster, journal, waits));
        deletions = new Deletions(cluster, journal);
        backups = new Backups(directory, cluster, journal);
        archive = new Archive(cluster, journal, waits);
        operations = new Operations(cluster, backups, archive, journal, waits);
        faults = new Faults(services, cluster, operations, journal, waits, random.split());
    }

    /** Returns the findings. A history that breaks off is still checked and summarized. */
    static List<Finding> run(Plan plan) throws IOException {
        String name = plan.name() + "-" + plan.seed();
        Path directory = Path.of(System.getProperty("chaos.histories", "target/histories"), name)
                .toAbsolutePath();
        LocalCluster.deleteTree(directory);
        BackgroundFailures.watchLogs(directory);
        Journal journal = new Journal(Files.createDirectories(directory));
        Verdict verdict = new Verdict(journal);
        Resources resources = new Resources(directory, journal);
        try (Loops owner = new Loops(journal)) {
            WholeHistory history = new WholeHistory(plan, directory, journal, owner);
            try {
                history.runOriginal(verdict, resources);
                history.runRestored(verdict);
                if (plan.volume() == Volume.FULL) {
                    history.runFromBucket(verdict);
                }
            } finally {
                verdict.check(history.cluster.coverage(), history.mustCover());
            }
        } catch (Exception | AssertionError e) {
            journal.fail("The history broke off", e);
            verdict.check("After the error");
        }
        String summary = verdict.summary(name) + resources.report();
        Files.writeString(directory.resolve("summary.txt"), summary);
        System.out.println(summary);
        return verdict.findings();
    }

    /** A light load may never fill a log file, but its compacted and moved blocks are packed. Only a long absence is certain to end in an installation. */
    private Set<StorageEvent> mustCover() {
        Set<StorageEvent> events = EnumSet.of(StorageEvent.PACK);
        if (plan.volume() == Volume.FULL) {
            events.add(StorageEvent.ROLL);
            events.add(StorageEvent.PURGE);
        }
        if (journal.events().containsKey(Round.Fault.LONG_ABSENCE.name())) {
            events.add(StorageEvent.INSTALLATION);
        }
        return events;
    }

    private void runOriginal(Verdict verdict, Resources resources) throws Exception {
        cluster.launch(plan.release());
        cluster.awaitHealthy();
        journal.note("The cluster has started.");
        disks.ifPresent(archive::fill);
        try (Past past = new Past(
                cluster.client(), new KafkaClients(cluster.controllers().get(0).broker()))) {
            Streams.create(cluster.client(), waits, plan.release().isPresent() ? Optional.empty() : Optional.of(past));
        }
        destinations.startFunctions();
        destinations.startPostgres();
        try (Readers readers = new Readers(cluster, journal)) {
            readers.consume(kafkaProtocol(), plan.volume());
            if (plan.release().isPresent()) {
                upgrade();
            }
            try (Load load = new Load(cluster, journal, deletions, plan.volume(), random)) {
                mirror.copyFrom(cluster);
                destinations.startIceberg();
                mirror.readCopies(readers);
                if (plan.volume() == Volume.FULL) {
                    readers.share();
                }
                waits.forWrites();
                playRounds(resources);
                awaitBackgroundWork();
                load.finish(waits);
            }
            readBack(readers);
        }
        verdict.check("Before the restore");
    }

    private void upgrade() throws IOException {
        try (Load load = new Load(cluster, journal, deletions, plan.volume(), random)) {
            waits.forWrites();
            operations.perform(Round.Operation.SPLIT, 0);
            for (Server server : cluster.controllers()) {
                awaitRecovery();
                journal.count("UPGRADE", server.id());
                cluster.upgrade(server);
            }
            waits.accepted(
                    "the upgrade is finalized",
                    () -> cluster.client().operations().finalizeUpgrade());
            awaitRecovery();
            load.finish(waits);
        }
    }

    private void playRounds(Resources resources) throws Exception {
        long start = journal.now();
        long end = start + plan.duration().toMillis();
        for (int number = 1; plan.rounds().hasNext() && journal.now() < end; number++) {
            Round round = plan.rounds().next();
            journal.note(number + ". " + round);
            try (Readers replay = new Readers(cluster, journal)) {
                if (number % ROUNDS_PER_REPLAY == 0) {
                    replay.replay("replay " + number, Streams.ALL.get(random.nextInt(Streams.ALL.size())));
                }
                faults.play(round);
                replay.cutOff(awaitRecovery());
            }
            for (Server server : cluster.members()) {
                resources.sample(server);
                assertThat(server.page("/metrics").lines())
                        .as("what the audits of %s have found", server.id())
                        .noneMatch(AUDIT_FINDING.asPredicate());
            }
            mirror.sample(resources);
        }
        journal.note(
                "During the rounds, " + 1000L * journal.acknowledgedSince(start).size() / (journal.now() - start)
                        + " records were acknowledged each second.");
        if (!journal.events().containsKey(Round.Operation.BACKUP.name())) {
            operations.perform(Round.Operation.BACKUP, 0);
        }
    }

    /** Without this wait, the next restart could revive an output that has stopped, and hide the stall. */
    private long awaitRecovery() {
        cluster.awaitHealthy();
        waits.forWrites();
        return waits.forOutputs();
    }

    /** The check would say nothing about the tier and the cleaner if they had not removed any records. */
    private void awaitBackgroundWork() {
        waits.until(
                "records have left the disks",
                () -> cluster.client().operations().tier().streams().stream()
                        .filter(stream -> stream.tieredBytes() > stream.localBytes())
                        .map(TierDescription.TieredStream::name)
                        .toList()
                        .containsAll(Streams.TIERED));
        waits.until(
                "the cleaner has removed records",
                () -> cluster.members().stream()
                        .anyMatch(server ->
                                CLEANED.matcher(server.page("/metrics")).find()));
        waits.untilNone(
                "the history has covered all that it must",
                () -> cluster.coverage().missing(mustCover()));
        waits.untilNone(
                "all moves have ended",
                () -> cluster.client().operations().balance().moves());
    }

    private void runRestored(Verdict verdict) throws Exception {
        assertThat(FileSearch.filesWith(directory.resolve("data"), Draft.MARKER))
                .as("plain text on disks, in the bucket or in backups")
                .isEmpty();
        backups.restore(random.nextInt(Integer.MAX_VALUE));
        waits.accepted(
                "the tier is adopted", () -> cluster.client().operations().adoptTier(true));
        try (Readers readers = new Readers(cluster, journal)) {
            readers.consume(kafkaProtocol(), plan.volume());
            try (Load load = new Load(cluster, journal, deletions, plan.volume(), random)) {
                mirror.startOver();
                mirror.readCopies(readers);
                if (plan.volume() == Volume.FULL) {
                    readers.share();
                }
                waits.forWrites();
                operations.perform(Round.Operation.SPLIT, random.nextInt(Integer.MAX_VALUE));
                operations.perform(Round.Operation.MOVE, random.nextInt(Integer.MAX_VALUE));
                load.finish(waits);
            }
            readBack(readers);
        }
        verdict.check("After the restore");
    }

    /** The writers have finished, so the bucket must have every record of the tiered streams once they have left the disks. */
    private void runFromBucket(Verdict verdict) throws IOException {
        waits.untilNone(
                "all records have left the disks",
                () -> cluster.client().operations().tier().streams().stream()
                        .filter(stream -> Streams.TIERED.contains(stream.name()) && stream.localBytes() > 0)
                        .toList());
        backups.restoreFromBucket();
        try (Readers readers = new Readers(cluster, journal)) {
            Streams.TIERED.forEach(stream -> readers.replay("read from the bucket", stream));
            awaitAllRecords();
        }
        verdict.check("After the recovery from the bucket");
    }

    private void readBack(Readers readers) {
        journal.note("The writers have finished.");
        readers.readBack();
        awaitAllRecords();
        destinations.scanIceberg();
        deletions.check(waits);
        if (plan.volume() == Volume.FULL) {
            archive.check();
        }
        cluster.awaitHealthy();
    }

    private void awaitAllRecords() {
        waits.forOutputs();
        // Only the checker knows which restored records, and which records with unknown outcomes, are still due.
        waits.untilNone(
                "no record is outstanding",
                () -> LedgerChecker.check(journal.ledger()).stream()
                        .filter(finding -> Set.of("lost", "phantom").contains(finding.kind()))
                        .toList());
    }

    private String kafkaProtocol() {
        return plan.seed() % 2 == 0 ? "consumer" : "classic";
    }
}
