package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.common.log.LogPosition;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.node.store.reclaim.plan.PackRules;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A real replica whose background work happens one step at a time, when the test says so, and in simulated time. */
final class PackingReplica implements AutoCloseable {

    static final Duration DELAY = Duration.ofHours(1);

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final PackRules rules;
    private final Path base;
    private final Random seeds;
    private int starts;

    SimulatedEnvironment environment;
    ReplicaRig rig;
    boolean allowed = true;
    long downloadedBytes;

    PackingReplica(Path base, long seed, long packBytes, LongFunction<Duration> lifetimes) {
        this.base = base;
        seeds = new Random(seed);
        rules = new PackRules(packBytes, DELAY, () -> allowed, lifetimes);
        start(base.resolve("store"));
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

    private void start(Path directory) {
        tasks.clear();
        environment = new SimulatedEnvironment(seeds.nextLong());
        StoreConfig config = new StoreConfig(8 << 20, 128 << 20, 32 << 20, 0, 256, 1, 0, DELAY.dividedBy(2));
        rig = new ReplicaRig(
                directory,
                system -> new RocksShared(config, Disk.SYSTEM, environment),
                (it, space) -> new Reclaiming(rules, space, tasks::add));
    }

    /** Loses what is not on disk, and applies the missing entries again. */
    void crash(List<GroupCommand> log) throws IOException {
        Path before = rig.directory;
        Path left = LiveCopy.of(before, base.resolve("start-" + starts++));
        if (Files.exists(before.resolve("unverified"))) {
            Files.copy(before.resolve("unverified"), left.resolve("unverified"));
        }
        rig.close();
        FileTree.delete(before);
        start(left);
        rig.offerUnappliedFile();
        for (int index = (int) rig.index() + 1; index < log.size(); index++) {
            rig.replica.apply(
                    new LogPosition(1, index), ByteBuffer.wrap(log.get(index).toByteArray()));
        }
    }

    /** Does one step. If there is none, half of the delay passes first. */
    void step() {
        if (tasks.isEmpty()) {
            environment.runFor(DELAY.dividedBy(2));
        }
        Optional.ofNullable(tasks.poll()).ifPresent(Runnable::run);
    }

    void finishRound() {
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
                .getSampleValue("millrace_store_" + name, new String[] {"group"}, new String[] {"3"})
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
        Path staging = Files.createDirectories(base.resolve("incoming"));
        try (Checkpoint offered = sender.rig.replica.checkpoint()) {
            FileReuse reuse = rig.replica.reuse();
            FileReuse.Plan plan = reuse.prepare(offered.files(), staging);
            for (Path file : FileTree.childrenFirst(staging)) {
                if (Files.isRegularFile(file)
                        && !plan.reused().contains(staging.relativize(file).toString())) {
                    Files.delete(file);
                }
            }
            for (Checkpoint.File file : plan.needed()) {
                try (InputStream in = offered.read(file.name(), 0)) {
                    Files.copy(in, staging.resolve(file.name()));
                }
            }
            beforePacks.accept(staging);
            reuse.complete(offered.files(), staging, new Link(sender, offered, maxCalls));
            FileTree.delete(rig.directory.resolve("log"));
            rig.replica.install(new DirectoryCheckpoint(staging, offered.position(), () -> {}));
            FileTree.delete(staging);
            return true;
        } catch (CancellationException brokenOff) {
            return false;
        }
    }

    /** Verifies what the replica asks for, and repairs it with another's blocks. Returns how many those were. */
    int repairFrom(ReplicaRig other) {
        ReplicaIntegrity integrity = rig.replica.maintenance().integrity().orElseThrow();
        int repaired = 0;
        while (integrity.verifySome() || integrity.problem().isPresent()) {
            for (CorruptBlocks.Id id : integrity.corrupt().due(1, 1000)) {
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
                integrity.corrupt().resolved(id);
            }
        }
        rig.replica.maintenance().ranges().sync();
        rig.damaged.clear();
        return repaired;
    }

    @Override
    public void close() {
        rig.close();
    }

    /** Both replicas go on packing during a download. */
    private final class Link implements FileReuse.Sender {
        private final PackingReplica sender;
        private final Checkpoint offered;
        private int callsLeft;

        Link(PackingReplica sender, Checkpoint offered, int maxCalls) {
            this.sender = sender;
            this.offered = offered;
            callsLeft = maxCalls;
        }

        @Override
        public byte[] read(String name, long offset, int length) {
            if (GroupStore.isPack(name)) {
                if (callsLeft-- == 0) {
                    throw new CancellationException();
                }
                sender.step();
                step();
                downloadedBytes += length;
            }
            try (InputStream in = offered.read(name, offset)) {
                return in.readNBytes(length);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void reserve(long bytes) {
            assertThat(bytes).isNotNegative();
        }

        @Override
        public void stored(long bytes) {}
    }
}
