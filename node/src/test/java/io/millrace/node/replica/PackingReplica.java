package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.SpaceBudget;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.rig.CrashState;
import io.millrace.node.rig.SimulatedDisk;
import io.millrace.node.rig.StorageEvent;
import io.millrace.node.rig.Survival;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.files.StoreFaults;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.node.store.reclaim.plan.PackRules;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The rig of all storage simulations: a real replica with the layout of a server, on a {@link SimulatedDisk}. Its blocks lie in a {@link
 * SegmentLog}, and then in packs. Its background work happens one step at a time, when the test says so, and in simulated time, so a
 * seed repeats its run.
 *
 * <p>After a crash it has only what the disk has kept. It must then reach the last entry that it has acknowledged from its own log. It
 * fails on a violated invariant and, unless {@link #damageIsInjected}, on any corruption and on a crash that has changed its shards.
 */
public final class PackingReplica implements AutoCloseable {

    static final Duration DELAY = Duration.ofHours(1);

    /** What has happened in all runs of this replica. */
    public final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final PackRules rules;
    private final RemovalRules removals;
    private final GroupId group;
    private final Path store;
    private final Random random;

    /** The terms by their first indexes. The log's files do not have them. */
    private final NavigableMap<Long, Long> terms = new TreeMap<>(Map.of(-1L, 1L));

    /** The directory that the disk holds. */
    final Path base;

    SimulatedEnvironment environment;
    SimulatedDisk disk;
    SegmentLog log;

    /** The running process, which a crash replaces. */
    public ReplicaRig rig;

    /** Whether the test corrupts files, and so judges the reports of corruption itself. */
    public boolean damageIsInjected = true;

    /** Hears of each call to the disk. */
    Consumer<SimulatedDisk.Moment> observer = moment -> {};

    boolean allowed = true;
    long downloadedBytes;

    /** Creates a replica for a test that decides about every step, and may corrupt files. */
    PackingReplica(Path base, long seed, long packBytes, LongFunction<Duration> lifetimes) {
        this(base, base.resolve("store"), ReplicaRig.GROUP, RemovalRules.STANDARD, seed, packBytes, lifetimes);
    }

    private PackingReplica(
            Path base,
            Path store,
            GroupId group,
            RemovalRules removals,
            long seed,
            long packBytes,
            LongFunction<Duration> lifetimes) {
        this.base = base;
        this.store = store;
        this.group = group;
        this.removals = removals;
        random = new Random(seed);
        rules = new PackRules(packBytes, DELAY, () -> allowed, lifetimes);
        powerOn();
    }

    /** Opens the store in a directory, which may have been restored, with tiny packs. */
    public static PackingReplica simulated(Path store, GroupId group, RemovalRules removals, long seed) {
        PackingReplica replica =
                new PackingReplica(store, store, group, removals, seed, 16 << 10, stream -> Duration.ofDays(1000));
        replica.damageIsInjected = false;
        return replica;
    }

    /** Opens shards. Each belongs to the stream whose UID is its own, divided by a million. */
    static GroupCommand open(long... uids) {
        GroupCommand.Builder command = Commands.open(uids).toBuilder();
        command.getOpenShardsBuilder()
                .getShardsBuilderList()
                .forEach(shard -> shard.setStreamUid(shard.getShardUid() / 1_000_000));
        return command.build();
    }

    static long uid(long stream, int shard) {
        return stream * 1_000_000 + shard;
    }

    private void powerOn() {
        disk = RigLog.run(() -> new SimulatedDisk(base, moment -> {
            StorageEvent.at(moment).ifPresent(events::add);
            observer.accept(moment);
        }));
        start();
    }

    /** Starts a process on the files as they are, and brings it to the end of its log. */
    private void start() {
        tasks.clear();
        environment = new SimulatedEnvironment(random.nextLong());
        StoreConfig config = new StoreConfig(8 << 20, 128 << 20, 32 << 20, 0, 256, 1, 0, 4096, DELAY.dividedBy(2));
        log = new SegmentLog(base.resolve("log"), ownFiles());
        rig = new ReplicaRig(
                store,
                group,
                removals,
                system -> new RocksShared(config, disk, environment),
                (it, space) -> new Reclaiming(rules, space, tasks::add),
                log);
        if (log.open(rig.replica, rig.index())) {
            events.add(StorageEvent.APPLIED_PART_OF_A_FILE_OFFERED);
        }
        if (rig.index() < log.lastIndex()) {
            if (!damageIsInjected) {
                // The replay may delete records whose loss a reader would have met before.
                var unused = rig.digests();
            }
            replay();
        }
    }

    private void replay() {
        events.add(StorageEvent.CRASH_THAT_REPLAYED_ENTRIES);
        // The background work of a server does not wait for the replay.
        long interrupted = rig.index() + 1 + random.nextInt(3 * (int) (log.lastIndex() - rig.index()));
        for (long index = rig.index() + 1; index <= log.lastIndex(); index++) {
            if (index == interrupted) {
                finishRound();
            }
            ByteBuffer command = log.command(index);
            assertThat(command)
                    .as("entry %d, which the store has lost after the log was purged", index)
                    .isNotNull();
            rig.applyFromLog(new LogPosition(terms.floorEntry(index).getValue(), index), command);
        }
        log.give(rig.replica);
    }

    /** Returns the operations for the files that Raft owns on a server. */
    StoreDisk ownFiles() {
        return new StoreDisk(disk, new StoreFaults(base, environment.time()));
    }

    /** Syncs the next entry, and applies it. */
    public GroupResult apply(long term, GroupCommand command) {
        long index = rig.index() + 1;
        if (terms.lastEntry().getValue() != term) {
            terms.put(index, term);
        }
        return rig.applyInOpenFile(new LogPosition(term, index), command);
    }

    /** Does a random bit of what Raft and the reclaiming thread do in the background. */
    public void work() {
        if (random.nextInt(2) == 0) {
            log.roll(rig.replica);
        }
        if (random.nextInt(4) == 0) {
            log.purge(rig.replica);
        }
        for (int steps = random.nextInt(8); steps > 0; steps--) {
            step();
        }
    }

    /** Cuts the power now or at a random moment of the background work, and starts again. */
    public void crash() {
        // The work soon flushes, and would leave few crashes with anything to replay.
        crashDuring(random.nextInt(3) == 0 ? () -> {} : this::work);
    }

    /** Cuts the power now, starts again, and then gets from the leader's log what the own one lacks. */
    void crash(List<GroupCommand> leader) {
        crashDuring(() -> {});
        catchUp(leader);
    }

    /** Applies the rest of a log that begins at index 0. */
    void catchUp(List<GroupCommand> leader) {
        while (rig.index() + 1 < leader.size()) {
            apply(1, leader.get((int) rig.index() + 1));
        }
    }

    /** Cuts the power before or after any one call that some work makes to the disk, or at its end, and starts again. */
    void crashDuring(Runnable work) {
        long index = rig.index();
        Map<Long, String> before = damageIsInjected ? Map.of() : rig.digests();
        RandomCut cut = new RandomCut(random.nextLong(), () -> disk.cut(), () -> log.acknowledged());
        Consumer<SimulatedDisk.Moment> usual = observer;
        observer = usual.andThen(cut::offer);
        work.run();
        observer = usual;
        RandomCut.Choice chosen = cut.choose();

        CrashState left = chosen.cut().leave(Survival.random(random.nextLong()));
        if (chosen.isWithinTheWork()) {
            events.add(StorageEvent.CRASH_WITHIN_A_STEP);
        }
        if (!left.sizes().equals(chosen.cut().leave(Survival.EVERYTHING).sizes())) {
            events.add(StorageEvent.CRASH_THAT_LOST_UNSYNCED_DATA);
        }
        restartFrom(left);
        assertThat(rig.index())
                .as("the last entry after a power failure %s", chosen.when())
                .isGreaterThanOrEqualTo(chosen.acknowledged());
        if (!damageIsInjected && rig.index() == index) {
            assertThat(rig.digests())
                    .as("the shards after a power failure %s", chosen.when())
                    .isEqualTo(before);
        }
    }

    /** Discards the running process with all that it has written, and starts another on what a crash has left. */
    void restartFrom(CrashState left) {
        close();
        RigLog.io(() -> left.writeTo(base));
        powerOn();
    }

    /** Starts another process without a power failure, so what the last one has not synced is visible, but still not durable. */
    void restart() {
        close();
        start();
    }

    /** Does one step. If there is none, half of the delay passes first. */
    void step() {
        if (tasks.isEmpty()) {
            environment.runFor(DELAY.dividedBy(2));
        }
        Optional.ofNullable(tasks.poll()).ifPresent(Runnable::run);
        if (!events.contains(StorageEvent.LOG_FILE_FINAL) && tasks.isEmpty() && metric("adopted_files_total") > 0) {
            events.add(StorageEvent.LOG_FILE_FINAL);
        }
    }

    /** Deletes the whole log, as an erasure does before the replica rewrites its files. */
    public void cutLog() {
        log.roll(rig.replica);
        log.cut(rig.replica);
    }

    /** Returns the first index in the log, or a larger one than any if it is empty. */
    public long firstLogIndex() {
        return log.firstIndex();
    }

    /** Does the background work that is due. */
    public void finishRound() {
        step();
        for (int steps = 0; !tasks.isEmpty(); steps++) {
            assertThat(steps).as("the steps of one round").isLessThan(10_000);
            step();
        }
    }

    /** Closes the log's file, and lets everything become due. */
    void settle() {
        rig.log.close(rig.replica);
        for (int i = 0; i < 6; i++) {
            finishRound();
        }
    }

    PurgedStore purge(long streamUid, Predicate<ByteBuffer> unwanted) {
        rig.log.close(rig.replica);
        CompletableFuture<PurgedStore> purge =
                rig.replica.maintenance().space().purge(streamUid, unwanted, activity -> {});
        // RocksDB's own compactions can be in the way for a moment.
        Await.until("the purge ends", () -> {
            finishRound();
            return purge.isDone();
        });
        return purge.join();
    }

    long metric(String name) {
        return rig.registry
                .getSampleValue(
                        "millrace_store_" + name, new String[] {"group"}, new String[] {Integer.toString(group.value())
                        })
                .longValue();
    }

    List<Path> files(String directory) {
        return filesIn(rig.directory.resolve("db").resolve(directory).toFile())
                .sorted()
                .toList();
    }

    /** RocksDB may delete files meanwhile. */
    private static Stream<Path> filesIn(File file) {
        return file.isFile()
                ? Stream.of(file.toPath())
                : Stream.ofNullable(file.listFiles()).flatMap(Arrays::stream).flatMap(PackingReplica::filesIn);
    }

    /** Does what a transfer does. It breaks off after a number of downloads from packs, and returns whether it came to its end. */
    boolean copyFrom(PackingReplica sender, int maxCalls, Consumer<Path> beforePacks)
            throws IOException, SpaceBudget.NoSpaceException {
        Transfer transfer = new Transfer(sender, this);
        transfer.maxCalls = maxCalls;
        transfer.beforePacks = beforePacks;
        return transfer.attempt();
    }

    /** Verifies what the replica asks for, and repairs it with another's blocks. Returns how many those were. */
    int repairFrom(ReplicaRig other) {
        ReplicaIntegrity integrity = rig.replica.maintenance().integrity().orElseThrow();
        int repaired = 0;
        while (integrity.verifySome()
                || integrity.problem().filter(it -> !it.contains("rewriting")).isPresent()) {
            List<CorruptBlocks.Id> due = integrity.corrupt().due(1, 1000);
            for (CorruptBlocks.Id id : due) {
                if (integrity.extentIfCorrupt(id).isPresent()) {
                    StoredRun copy = other.replica
                            .records()
                            .peek(
                                    id.shardUid(),
                                    Math.max(
                                            id.offset(),
                                            other.replica
                                                    .shard(id.shardUid())
                                                    .orElseThrow()
                                                    .offsets()
                                                    .local()));
                    StoredBlock block = copy.first().orElseThrow();
                    assertThat(rig.replica
                                    .maintenance()
                                    .repair(id.shardUid(), copy.generation(), block.baseOffset(), block.bytes()))
                            .as("the repair of %s", id)
                            .isTrue();
                    assertThat(++repaired).isLessThan(100_000);
                }
            }
            if (!due.isEmpty()) {
                rig.replica.maintenance().ranges().sync();
                due.forEach(integrity.corrupt()::resolved);
            }
        }
        rig.damaged.clear();
        return repaired;
    }

    @Override
    public void close() {
        boolean intact =
                rig.replica.maintenance().integrity().orElseThrow().corrupt().pending() == 0;
        rig.close();
        if (!damageIsInjected) {
            assertThat(rig.damaged).as("corrupt blocks that were not injected").isEmpty();
            assertThat(intact && rig.beyondRepair.isEmpty() && Files.notExists(store.resolve("damaged")))
                    .as("nothing is corrupt")
                    .isTrue();
        }
    }
}
