package io.millrace.bench.storage;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.client.MillraceClient;
import io.millrace.local.LocalCluster;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAccumulator;

/** Runs the jobs of a store one at a time, on an otherwise idle cluster, and counts what each costs. For one thread. */
final class StorageJobs {
    private static final Duration PACK_DELAY = Duration.ofSeconds(10);

    /** The log is as short as it can be, and what would take an hour takes seconds. */
    static final Map<String, String> SETTINGS = Map.of(
            "raft.keep-log",
            "1MiB",
            "raft.catch-up-log",
            "1MiB",
            "raft.flush-interval",
            "5s",
            "storage.pack-delay",
            PACK_DELAY.toSeconds() + "s",
            "retention.reclaim-interval",
            "2s",
            "retention.deleted-streams",
            "0s",
            "retention.grace-period",
            "0s",
            "cleaner.interval",
            "2s",
            "audit.period",
            "0s");

    private static final double MB = 1e6;
    private static final double NO_LIMIT = Double.POSITIVE_INFINITY;
    private static final String ALL = "all";
    private static final String RECEIVED = "millrace_checkpoint_received_bytes_total";
    private static final String LOG_BYTES = "millrace_raft_log_bytes";
    private static final String APPLIED = "millrace_raft_applied_index";

    /** A little more than two files of the log. */
    private static final long LOG_TAIL = 36_000_000;

    private static final int COLD_PARTITIONS = 15;
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration FAST_POLL = Duration.ofMillis(25);

    private final List<StoreProbe> probes;
    private final List<StorageTopics> kinds;
    private final StorageProgress progress;
    private final StorageResults results;

    private record ColdRead(long bytes, IoCounts io) {}

    private interface Reading<T> {
        T of(StoreProbe probe) throws IOException, InterruptedException;
    }

    StorageJobs(
            LocalCluster cluster,
            MillraceClient client,
            Set<StorageTopics.Kind> kinds,
            StorageProgress progress,
            StorageResults results) {
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        this.probes = cluster.servers().stream()
                .map(server -> new StoreProbe(server, http))
                .toList();
        this.kinds = kinds.stream()
                .map(kind -> new StorageTopics(client, kind, progress))
                .toList();
        this.progress = progress;
        this.results = results;
    }

    /** The backup follows the first deletion, so that it needs no disk space of its own. */
    void run(long size, BackupProgram backups) throws IOException, InterruptedException {
        // The change is the same from 1.5 GB on, so that the counts of different sizes can be compared.
        long change = Math.min(150_000_000, size / 10);
        kinds.forEach(StorageTopics::create);
        for (StorageTopics topics : kinds) {
            writeAndPack(topics, size / kinds.size());
            if (topics.isCompacted()) {
                compact(topics);
            }
        }
        coolDown();
        for (StorageTopics topics : kinds) {
            readCold(topics);
        }
        for (StorageTopics topics : kinds) {
            leaveAndReturn(topics, change);
        }
        kinds.forEach(StorageTopics::delete);
        measureDisk("30% deleted", ALL);
        progress.say("making the first backup");
        backups.run();
        for (StorageTopics topics : kinds) {
            backUpAgain(topics, change, backups);
        }
        kinds.forEach(StorageTopics::expire);
        measureDisk("70% deleted or expired", ALL);
        for (StorageTopics topics : kinds) {
            verify(topics);
            topics.halve();
        }
        kinds.forEach(StorageTopics::recount);
        measureDisk("half of the rest expired", ALL);
    }

    private void writeAndPack(StorageTopics topics, long bytes) throws IOException, InterruptedException {
        progress.say("writing " + topics.label() + " topics");
        List<IoCounts> before = each(StoreProbe::io);
        long cpuMillis = sum(probe -> probe.cpu().toMillis());
        topics.write(bytes);
        awaitPacks();
        long stored =
                max(probe -> probe.io().minus(before.get(probes.indexOf(probe))).stored());
        count("write and pack: MB written", topics.label(), bytes, stored / MB, 2.3 * bytes / MB);
        count(
                "write and pack: CPU s of all servers",
                topics.label(),
                bytes,
                (sum(probe -> probe.cpu().toMillis()) - cpuMillis) / 1e3,
                NO_LIMIT);
    }

    private void compact(StorageTopics topics) throws IOException, InterruptedException {
        long superseded = topics.startCleaner();
        progress.await(
                "compaction",
                Duration.ZERO,
                POLL,
                () -> StorageTopics.RECORD_BYTES
                        * (superseded - sum(probe -> probe.metric("millrace_cleaner_removed_records_total"))));
        topics.pauseCleaner();
        awaitPacks();
        measureDisk("compaction", topics.label());
    }

    /** Pushes the last records out of the open file of the log, and out of the servers' memory. */
    private void coolDown() throws IOException, InterruptedException {
        kinds.get(0).write(LOG_TAIL, List.of(StorageTopics.Fate.DELETED));
        awaitPacks();
        measureDisk("all packed", ALL);
        progress.say("restarting the servers");
        probes.forEach(probe -> probe.server().kill());
        probes.forEach(probe -> probe.server().launch());
        probes.forEach(probe -> probe.server().awaitReady());
        count("start: MB read", ALL, 0, max(probe -> probe.io().read()) / MB, NO_LIMIT);
        awaitPacks();
    }

    /** Counts the median partition, because a server that has just started also reads classes and other files now and then. */
    private void readCold(StorageTopics topics) throws IOException, InterruptedException {
        List<ColdRead> reads = new ArrayList<>();
        for (int partition = 0; partition < COLD_PARTITIONS; partition++) {
            IoCounts before = total(StoreProbe::io);
            long bytes = topics.read(partition, partition + 1);
            reads.add(new ColdRead(bytes, total(StoreProbe::io).minus(before)));
        }
        reads.sort(Comparator.comparingDouble(read -> (double) read.io().readCalls() / (double) read.bytes()));
        ColdRead median = reads.get(COLD_PARTITIONS / 2);
        long bytes = median.bytes();
        count("cold read: MB read", topics.label(), bytes, median.io().read() / MB, 1.2 * bytes / MB);
        count("cold read: calls", topics.label(), bytes, (double) median.io().readCalls(), 4.0 * bytes / (1 << 20));
    }

    /** A killed server takes its counter along, so what it received after the last poll is not counted. */
    private void leaveAndReturn(StorageTopics topics, long missed) throws IOException, InterruptedException {
        StoreProbe follower =
                probes.get(each(probe -> probe.metric("millrace_raft_leader")).lastIndexOf(0L));
        progress.say(follower.server().id() + " misses " + topics.label() + " records");
        follower.server().kill();
        long diskBefore = follower.diskBytes();
        topics.write(missed);
        LongAccumulator applied = new LongAccumulator(Math::max, 0);
        for (StoreProbe other : probes) {
            if (!other.equals(follower)) {
                progress.await("shortening the log", Duration.ZERO, POLL, () -> other.metric(LOG_BYTES) - LOG_TAIL);
                applied.accumulate(other.metric(APPLIED));
            }
        }
        LongAccumulator peak = new LongAccumulator(Math::max, diskBefore);
        long received = 0;
        int interruptions = 0;
        for (int start = 1; start <= 3; start++) {
            long killAt = start < 3 ? missed / 4 : Long.MAX_VALUE;
            follower.server().launch();
            progress.await(
                    "the start", Duration.ZERO, Duration.ofMillis(100), () -> follower.isListening() ? 0 : missed);
            progress.await("the return", Duration.ZERO, FAST_POLL, () -> {
                peak.accumulate(follower.diskBytes());
                long copied = follower.metricOrZero(RECEIVED);
                return copied >= killAt || follower.metricOrZero(APPLIED) >= applied.get()
                        ? 0
                        : Math.max(1, Math.abs(missed - copied));
            });
            long copied = follower.metric(RECEIVED);
            received += copied;
            if (copied < killAt) {
                break;
            }
            follower.server().kill();
            interruptions++;
        }
        follower.server().awaitReady();
        count(
                "return after " + Human.count(interruptions, "kill") + ": MB received",
                topics.label(),
                missed,
                received / MB,
                limitFor(missed));
        // If the store takes 80% of a disk, a quarter of its size is free.
        count(
                "return: peak MB of extra disk",
                topics.label(),
                missed,
                (peak.get() - diskBefore) / MB,
                diskBefore / MB / 4);
        awaitPacks();
    }

    private void backUpAgain(StorageTopics topics, long change, BackupProgram backups)
            throws IOException, InterruptedException {
        progress.say("backing up new " + topics.label() + " records");
        topics.write(change, List.of(StorageTopics.Fate.EXPIRING, StorageTopics.Fate.KEPT));
        awaitPacks();
        IoCounts before = total(StoreProbe::io);
        IoCounts command = backups.run();
        IoCounts servers = total(StoreProbe::io).minus(before);
        count("next backup: MB read by servers", topics.label(), change, servers.read() / MB, limitFor(change));
        count("next backup: MB sent by servers", topics.label(), change, servers.written() / MB, limitFor(change));
        count("next backup: MB read by the command", topics.label(), change, command.read() / MB, limitFor(change));
        count(
                "next backup: MB written by the command",
                topics.label(),
                change,
                command.stored() / MB,
                limitFor(change));
    }

    private void measureDisk(String after, String kind) throws IOException, InterruptedException {
        long live = liveBytes();
        long limit = (long) (1.35 * live);
        Reading<Long> disk = probe -> probe.diskBytes() - probe.metric(LOG_BYTES);
        var unused = progress.settle("freeing space", Duration.ofSeconds(6), POLL, () -> max(disk) - limit);
        count(after + ": MB on disk", kind, live, max(disk) / MB, limit / MB);
    }

    private void verify(StorageTopics topics) {
        progress.say("checking the remaining " + topics.label() + " records");
        long found = topics.read(0, StorageTopics.PARTITIONS);
        long expected = topics.liveBytes(StorageTopics.Fate.KEPT);
        if (found != expected) {
            throw CommandFailure.refused(
                    "the remaining " + topics.label() + " topic has " + found + " bytes instead of " + expected);
        }
    }

    private void awaitPacks() throws IOException, InterruptedException {
        progress.await(
                "packing",
                Duration.ofSeconds(6),
                POLL,
                () -> max(probe -> probe.metric("millrace_store_unpacked_bytes")) - 1_000_000);
    }

    private static double limitFor(long changedBytes) {
        return 1.2 * changedBytes / MB + 64;
    }

    private long liveBytes() {
        return kinds.stream().mapToLong(StorageTopics::liveBytes).sum();
    }

    private void count(String job, String kind, long jobBytes, double measured, double limit) {
        StorageResults.Count count = new StorageResults.Count(job, kind, liveBytes(), jobBytes / MB, measured, limit);
        results.add(count);
        progress.say(count.summary());
    }

    private <T> List<T> each(Reading<T> reading) throws IOException, InterruptedException {
        List<T> values = new ArrayList<>();
        for (StoreProbe probe : probes) {
            probe.requireAlive();
            values.add(reading.of(probe));
        }
        return values;
    }

    private long max(Reading<Long> reading) throws IOException, InterruptedException {
        return Collections.max(each(reading));
    }

    private long sum(Reading<Long> reading) throws IOException, InterruptedException {
        return each(reading).stream().mapToLong(Long::longValue).sum();
    }

    private IoCounts total(Reading<IoCounts> reading) throws IOException, InterruptedException {
        return each(reading).stream().reduce(IoCounts.ZERO, IoCounts::plus);
    }
}
