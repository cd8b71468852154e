package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Committed;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.removal.RemovalRules;
import io.millrace.controller.balance.MovePorts;
import io.millrace.controller.balance.MoveRunner;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.internal.v1.MoveStepResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Runs retention, the cleaner, erasures, the tier, moves, audits and backups together, with transactions and DeleteRecords. Nodes crash,
 * leaders change, disks fill, and the commands of jobs are lost or arrive late. A careless job proposes removals without asking about any
 * hold. At random moments, any backup that is within its promised life is restored.
 */
final class RemovalWorld implements AutoCloseable {
    private static final Duration LENGTH = Duration.ofMinutes(15);
    private static final int LIVE_KEYS = 5;

    /** What has happened, so that a test can tell that the world is not idle. */
    final Set<String> seen = new TreeSet<>();

    private final Path directory;
    private final SimulatedEnvironment env;
    private final RandomSource random;
    final SimulatedCluster cluster;
    final Ledger ledger;
    final SimulatedBackups backups;
    private final MoveRunner moves;
    private final List<SimulatedBackups.Taken> taken = new ArrayList<>();
    private final List<String> erasedFromTier = new ArrayList<>();
    private Erasure erasure;
    private int erasures;
    private boolean calm;

    RemovalWorld(long seed, RemovalRules rules, Path directory) throws IOException {
        this.directory = directory;
        env = new SimulatedEnvironment(seed);
        random = env.random("world");
        cluster = new SimulatedCluster(env, rules, directory, directory.resolve("tier"));
        cluster.faults = this::commit;
        ledger = new Ledger(cluster);
        backups = new SimulatedBackups(cluster, ledger, directory);
        backups.meanwhile = () -> IntStream.rangeClosed(0, random.nextInt(10)).forEach(second -> tick());
        moves = new MoveRunner(new MovePorts(
                env,
                Runnable::run,
                cluster::image,
                () -> true,
                this::moveStep,
                command -> CompletableFuture.completedFuture(cluster.commit(command)),
                version -> true));
    }

    void run() throws IOException {
        for (long end = cluster.now() + LENGTH.toMillis(); cluster.now() < end; ) {
            tick();
            int choice = random.nextInt(100);
            taken.removeIf(backup -> !backup.isPromisedAt(cluster.now()));
            if (choice == 0) {
                backUp();
            } else if (choice == 1 && !taken.isEmpty()) {
                restore(any(taken));
            }
        }
        for (SimulatedBackups.Taken backup : taken) {
            if (backup.isPromisedAt(cluster.now())) {
                restore(backup);
            }
        }
        calmDown();
    }

    /** No hold lasts, and nothing is left behind. */
    private void calmDown() {
        calm = true;
        cluster.diskFill = 0;
        ledger.endTransaction(true);
        env.runUntil("the moves and the erasure end", () -> {
            drive();
            return erasure == null && cluster.image().balance().moves().isEmpty();
        });
        ledger.settle();
        for (GroupId group : SimulatedCluster.GROUPS) {
            assertThat(cluster.group(group).replica().holds().backups()).isEmpty();
        }
        ledger.check(cluster, ledger.now(), "the cluster");
        env.runFor(Ledger.RETENTION.plus(SimulatedCluster.DELETE_AFTER).plusMinutes(2));
        assertThat(cluster.objectsWith("MRT1")).as("expired objects").isEmpty();
        for (NodeId node : SimulatedCluster.NODES) {
            assertThat(cluster.server(node).problems()).isEmpty();
            seen.addAll(cluster.server(node).activeMetrics());
        }
        assertThat(seen)
                .as("what audits have found")
                .noneMatch(name -> name.matches("millrace_audit_(divergent|damaged|undecided)_.*(total|ranges)"));
    }

    void tick() {
        Ledger.Partition partition = any(ledger.partitions);
        ledger.write(
                partition,
                random.nextInt(3) == 0,
                key(erasures + random.nextInt(LIVE_KEYS)),
                key(erasures + random.nextInt(LIVE_KEYS)));
        SimulatedGroup group = cluster.group(any(SimulatedCluster.GROUPS));
        int choice = random.nextInt(200);
        if (choice < 30) {
            ledger.endTransaction(random.nextInt(3) > 0);
        } else if (choice < 80) {
            removeCarelessly(partition, group);
        } else if (choice < 110 && partition.topic().equals(Ledger.TIERED)) {
            ledger.deleteRecords(
                    partition,
                    group,
                    Math.min(
                            partition.records().size(),
                            ledger.view(partition).offsets().first()
                                    + random.nextInt(random.nextInt(20) == 0 ? 200 : 8)));
        } else if (choice >= 110) {
            disturb(choice - 110, partition, group);
        }
        if (cluster.disks.nextInt(3) == 0) {
            cluster.workOnAStore();
        }
        for (int part = 0; part < 4; part++) {
            drive();
            env.runFor(Duration.ofMillis(250));
        }
        if (random.nextInt(4) == 0) {
            ledger.check(cluster, ledger.now(), "the cluster");
        }
    }

    private void disturb(int choice, Ledger.Partition partition, SimulatedGroup group) {
        if (choice < 8) {
            cluster.commit(
                    BalanceCommands.move(ledger.view(partition).streamUid(), partition.number(), group.id.value()));
        } else if (choice < 12 && erasure == null) {
            String key = key(erasures++);
            erasure = new Erasure(cluster, ledger, partition.topic(), key);
            if (partition.topic().equals(Ledger.TIERED)) {
                erasedFromTier.add(key);
            }
        } else if (choice < 16) {
            group.elect(any(SimulatedCluster.NODES));
        } else if (choice < 22) {
            cluster.diskFill = any(List.of(0.0, 0.0, 0.0, 0.0, 0.0, 0.72, 0.75, 0.78, 0.82, 0.9));
        } else if (choice == 22) {
            crash(any(SimulatedCluster.NODES));
        }
    }

    void drive() {
        moves.tick();
        if (cluster.calls.contains("ReadRange")) {
            seen.add("replicas are compared");
        }
        cluster.image()
                .balance()
                .moves()
                .values()
                .forEach(move -> seen.add(move.getPhase().name()));
        if (erasure != null && erasure.poll()) {
            erasure = null;
            erasedFromTier.forEach(key -> assertThat(cluster.objectsWith(key))
                    .as("objects with the erased key %s", key)
                    .isEmpty());
            if (cluster.objectsWith("MRT1").stream().anyMatch(key -> key.contains("."))) {
                seen.add("an erasure has revised an expired object");
            }
        }
    }

    /** Evicts up to the end of any local block, replaces that block with itself, or removes its records. */
    private void removeCarelessly(Ledger.Partition partition, SimulatedGroup group) {
        ShardView shard = group.replica().shard(ledger.shard(partition).uid()).orElse(null);
        if (shard == null || shard.offsets().local() == shard.offsets().end()) {
            return;
        }
        long offset = shard.offsets().end()
                - 1
                - random.nextInt((int) (shard.offsets().end() - shard.offsets().local()));
        StoredBlock block =
                group.replica().maintenance().storedBlock(shard.uid(), offset).orElseThrow();
        int choice = random.nextInt(4);
        if (choice == 0) {
            GroupCommand.Builder command = GroupCommand.newBuilder();
            command.getEvictShardsBuilder()
                    .addEvictionsBuilder()
                    .setShardUid(shard.uid())
                    .setLocalOffset(block.endOffset())
                    .setTiered(true);
            group.commit(command.build());
            return;
        }
        StoredBlock other = choice == 1
                ? block
                : StoredBlock.verified(
                        block.baseOffset(),
                        BlockHeader.gap(block.header().span(), block.header().arrivalMillis()));
        GroupResult result = group.commit(new Replacement(shard.uid(), shard.generation(), List.of(other)).command())
                .result();
        if (choice > 1 && result instanceof GroupResult.Done) {
            ledger.removed(partition, block.baseOffset(), block.endOffset(), true);
        }
    }

    private void backUp() throws IOException {
        try {
            taken.add(backups.take(random.nextInt(4) == 0));
        } catch (CommandFailure failure) {
            assertThat(failure).hasMessageContaining("data.slow-at-percent");
        }
    }

    /** A backup with copies goes to a new tier, because it would put expired objects back into the cluster's. */
    private void restore(SimulatedBackups.Taken backup) throws IOException {
        Path empty = Files.createDirectories(directory.resolve("new-tier"));
        backups.rehearse(backup, backup.backup().manifest().tier().copied() ? empty : cluster.tier);
        FileTree.delete(empty);
        seen.add("a backup is restored");
    }

    void crash(NodeId node) {
        seen.addAll(cluster.server(node).activeMetrics());
        seen.add("a node crashes");
        try {
            cluster.start(node);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Committed<GroupResult> commit(Supplier<Committed<GroupResult>> commit) {
        int choice = calm ? -1 : random.nextInt(30);
        Runnable unanswered = () -> {
            var unused = commit.get();
        };
        switch (choice) {
            case 0 -> unanswered.run();
            case 1 -> env.timers().after(Duration.ofMillis(random.nextInt(20_000)), unanswered);
            case 2 -> {}
            default -> {
                return commit.get();
            }
        }
        throw new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "The response was lost.");
    }

    /** The parts are small and slow, so that a move meets the other jobs. */
    private CompletableFuture<MoveStepResponse> moveStep(MoveStepRequest request) {
        CompletableFuture<SimulatedGroup> arrived = new CompletableFuture<>();
        env.timers()
                .after(
                        Duration.ofMillis(random.nextInt(2500)),
                        () -> arrived.complete(cluster.group(new GroupId(request.getGroup()))));
        return arrived.thenCompose(group -> cluster.server(group.leader())
                .moves
                .run(
                        group.replica(),
                        request.toBuilder()
                                .setMaxBytes(Math.min(request.getMaxBytes(), 600))
                                .build()));
    }

    private static String key(int number) {
        return "<key " + number + ">";
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public void close() {
        cluster.close();
    }
}
