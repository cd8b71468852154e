package io.millrace.simulation.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.balance.MovePorts;
import io.millrace.controller.balance.MoveRunner;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.log.MetadataResult;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.log.SnapshotStore;
import io.millrace.controller.process.GroupCommandCodec;
import io.millrace.controller.process.PhaseWork;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.node.job.move.MoveSteps;
import io.millrace.node.reader.FrozenReads;
import io.millrace.node.reader.FrozenShards;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.SimulatedReads;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.DecidedTransactions;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.ShardCorrections;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.rig.StorageEvent;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.internal.v1.MoveStepResponse;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MoveShards.Step;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One shard moves between three groups all the time. The metadata, the runner, the leaders' steps, the replicas and the reads are
 * real. Messages are delayed, repeated and lost, groups fall silent and lose power, deposed controllers keep working for a while, and
 * halfway through, the cluster is restored from a backup.
 */
final class MoveWorld implements AutoCloseable, SnapshotStore {
    private static final int GROUPS = 3;
    private static final Duration TICK = Duration.ofMillis(50);

    /** What has happened, so that a test can tell that the world is not idle. */
    final Set<String> seen = new TreeSet<>();

    private final Set<StorageEvent> earlierEvents = EnumSet.noneOf(StorageEvent.class);
    private final MoveBug bug;
    private final Path directory;
    private final SimulatedEnvironment env;

    private final RandomSource random;
    private final RandomSource disks;
    private final NodeStorage storage;
    private final List<DiskGroup> groups = new ArrayList<>();
    private final List<Throwable> violations = new ArrayList<>();
    private final long[] silentUntil = new long[GROUPS + 1];
    private final MetadataStateMachine metadata;
    private final ShardUsers users;
    private final SimulatedReads reads;
    private final MoveSteps steps;
    private final GroupCommand opening;
    private final long uid;
    private Optional<byte[]> snapshot = Optional.empty();
    private MoveRunner runner;
    private long index;
    private int controllers;
    private int restores;
    private int leaderEpoch;
    private boolean calm;
    private boolean full;

    MoveWorld(long seed, MoveBug bug, Path directory) throws IOException {
        this.bug = bug;
        this.directory = directory;
        env = new SimulatedEnvironment(seed);
        random = env.random("world");
        disks = env.random("disks");
        storage = NodeStorage.forTool(env);
        metadata = new MetadataStateMachine(this, MetadataStateMachine.Rules.REAL, (records, image) -> {});
        NodeId node = new NodeId("n1");
        commit(MetadataCommands.createCluster("cluster", "00".repeat(32), FeatureLevels.KNOWN));
        commit(MetadataCommands.registerNode(new NodeInfo(node, "a", "", "", 1, "")));
        for (int number = 1; number <= GROUPS; number++) {
            commit(MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(number), List.of(node), 0))));
            groups.add(new DiskGroup(new GroupId(number), directory.resolve("group-" + number), disks.nextLong()));
        }
        commit(MetadataCommands.createStream(
                "s", 1, Duration.ofDays(1), 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
        PhaseWork creation =
                ProcessSteps.step(metadata.image().processes().firstEntry().getValue(), metadata.image());
        opening = GroupCommand.parseFrom(GroupCommandCodec.encode(
                creation.calls().get(0).command(), metadata.image().cluster()));
        group(1).apply(opening.toBuilder());
        commit(creation.whenDone());
        uid = stream().shards().get(0).uid();
        users = new ShardUsers(uid, env);
        FrozenReads frozen = new FrozenReads(users);
        FrozenShards sources = request -> send(
                request.getGroup(),
                () -> frozen.read(group(request.getGroup()).replica(), request)
                        .thenApply(real ->
                                bug.change(real, group(request.getGroup()).replica())));
        reads = new SimulatedReads(users, sources);
        steps = new MoveSteps(sources, group -> !full, env.time(), Runnable::run);
        electController();
    }

    void run() {
        run(600 + random.nextInt(200));
        backUpAndRestore();
        run(400);
        calm = true;
        users.endTransaction();
        // The last move must end although no block can be copied.
        full = true;
        env.runUntil("all moves end", () -> {
            if (view().move().needsSource()) {
                users.tier(group(view().move().sourceGroup()));
                seen.add("a move ends on full disks");
            }
            runner.tick();
            return metadata.image().balance().moves().isEmpty();
        });
        env.runFor(Duration.ofMinutes(1));
        check();
        for (long position = users.trimmed(); position < users.end(); ) {
            Page page = reads.read(owner().replica(), uid, position, 100).join();
            users.check(position, page);
            assertThat(page.next()).isGreaterThan(position);
            position = page.next();
        }
    }

    private void run(int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            act();
            // The reclaiming must never delete a copied block.
            if (disks.nextInt(12) == 0) {
                group(1 + disks.nextInt(GROUPS)).store.work();
            }
            runner.tick();
            env.runFor(TICK);
            check();
        }
    }

    /** A user with stale metadata may ask any group. */
    private void act() {
        DiskGroup any = group(1 + random.nextInt(GROUPS));
        users.write(any);
        readSomewhere();
        int choice = random.nextInt(500);
        if (choice < 60) {
            commit(BalanceCommands.move(stream().uid(), 0, any.group().value()));
        } else if (choice < 90) {
            users.endTransaction();
        } else if (choice < 130) {
            users.tier(any);
        } else if (choice < 140) {
            users.trim(any);
        } else if (choice < 145) {
            electController();
        } else if (choice < 150) {
            group(1).apply(opening.toBuilder());
        } else if (choice == 150) {
            silentUntil[any.group().value()] = env.time().wallMillis() + random.nextInt(15_000);
        } else if (choice == 151) {
            any.crash();
        } else if (choice > 480) {
            metadata.image()
                    .balance()
                    .moves()
                    .keySet()
                    .forEach(id -> commit(BalanceCommands.cancel(id, "A controller gave up.")));
        }
    }

    private void readSomewhere() {
        ShardView shard = view();
        if (shard.offsets().retained() == 0) {
            return;
        }
        int retained = (int) shard.offsets().retained();
        long position =
                shard.offsets().end() - 1 - random.nextInt(random.nextInt(2) == 0 ? retained : Math.min(retained, 5));
        verify(reads.read(owner().replica(), uid, position, 8), page -> users.check(position, page));
        verify(
                reads.seek(owner().replica(), uid, users.arrivalOf(position)),
                found -> assertThat(found)
                        .as("the offset at a time")
                        .isEqualTo(Math.min(position, shard.offsets().stable())));
    }

    private <T> void verify(CompletableFuture<T> call, Consumer<T> check) {
        call.thenAccept(check).whenComplete((done, failure) -> {
            if (failure != null && !(GrpcErrors.unwrap(failure) instanceof MillraceException)) {
                violations.add(GrpcErrors.unwrap(failure));
            }
        });
    }

    private void check() {
        if (!violations.isEmpty()) {
            throw new AssertionError(violations.get(0).getMessage(), violations.get(0));
        }
        MetadataImage image = metadata.image();
        image.balance()
                .moves()
                .values()
                .forEach(move -> seen.add(move.getPhase().name()));
        boolean moving = !image.balance().moves().isEmpty();
        for (DiskGroup group : groups) {
            if (group != owner()) {
                assertThat(group.replica()
                                .shard(uid)
                                .filter(copy -> !copy.move().isFrozen()))
                        .as("another group accepts records")
                        .isEmpty();
                assertThat(moving
                                || (group.replica().shards().isEmpty()
                                        && group.replica().tier().shards().isEmpty()))
                        .as("the former group is empty")
                        .isTrue();
            }
        }
        ShardView shard = view();
        DiskGroup holder = shard.move().needsSource() ? group(shard.move().sourceGroup()) : owner();
        long local = holder.replica()
                .shard(uid)
                .orElseThrow(() -> new AssertionError("The old records are gone."))
                .offsets()
                .local();
        assertThat(moving || !shard.move().isMoving())
                .as("the owner has finished the move")
                .isTrue();
        assertThat(shard.offsets().first()).as("the first offset").isEqualTo(users.trimmed());
        if (users.trimmed() < local) {
            assertThat(holder.replica().tier().objectAt(uid, users.trimmed()))
                    .as("the object of the oldest record")
                    .isPresent();
            seen.add(shard.move().needsSource() ? "a tiered shard moves" : "a shard is tiered");
        }
        for (DiskGroup group : groups) {
            if (restores == 0 && group != holder) {
                assertThat(group.replica().tier().shard(uid).getTieredBelow())
                        .as("the end of the objects that were left behind")
                        .isLessThanOrEqualTo(holder.replica().tier().shard(uid).getTieredBelow());
            }
        }
        if (shard.move().isHeld()) {
            seen.add("a transaction is open in the source");
        }
        int epoch = image.leaderEpoch(stream().uid(), 0, owner().leadership().term());
        assertThat(epoch).as("the leader epoch").isGreaterThanOrEqualTo(leaderEpoch);
        leaderEpoch = epoch;
    }

    private void backUpAndRestore() {
        if (bug != MoveBug.BACKS_UP_WITHOUT_A_HOLD) {
            commit(BackupCommands.announce(BackupAnnouncement.newBuilder()
                    .setId(1)
                    .setPhase(BackupPhase.BACKUP_PHASE_BEGINNING)
                    .build()));
        }
        metadata.flush();
        byte[] cut = snapshot.orElseThrow();
        long acknowledged = users.end();
        DecidedTransactions decided = users.decided();
        for (DiskGroup group : groups) {
            run(random.nextInt(60));
            group.copyTo(new OfflineReplica(group.group(), restoredDirectory(group), storage));
        }
        metadata.flush();
        RestoredMetadata backup = RestoredMetadata.read(cut, snapshot.orElseThrow());
        assertThat(backup.keptMovedRecords()).as("the backup is complete").isTrue();
        RestoredMetadata.Restored restored =
                backup.as("restoring-1", Map.of(), env.time().wallMillis(), Map.of());
        groups.replaceAll(lost -> {
            lost.store.close();
            earlierEvents.addAll(lost.store.events);
            OfflineReplica files = new OfflineReplica(lost.group(), restoredDirectory(lost), storage);
            if (bug != MoveBug.RESTORES_FROZEN_SHARDS) {
                files.settleHolds(restored.image());
            }
            files.correct(ShardCorrections.between(restored.image(), lost.group(), files.shards()));
            files.settleTransactions(decided);
            return new DiskGroup(lost.group(), restoredDirectory(lost), disks.nextLong());
        });
        restores++;
        write(MetadataSnapshot.decode(restored.file()));
        metadata.open();
        commit(MetadataCommands.finishRestore("restored", env.time().wallMillis()));
        assertThat(view().offsets().end()).as("the end of the restored shard").isGreaterThanOrEqualTo(acknowledged);
        users.restored(view(), decided.nextNumber());
        electController();
        check();
    }

    private Path restoredDirectory(DiskGroup group) {
        return directory.resolve("restored-" + group.group().value());
    }

    /** A controller notices that it was deposed only when its successor is deposed too. */
    private void electController() {
        int number = ++controllers;
        int cluster = restores;
        runner = new MoveRunner(new MovePorts(
                env,
                Runnable::run,
                metadata::image,
                () -> cluster == restores && controllers <= number + 1,
                request -> send(request.getGroup(), () -> step(request)),
                command -> send(0, () -> CompletableFuture.completedFuture(commit(command))),
                version -> true));
    }

    /** The parts are tiny, so that a copy takes many of them. */
    private CompletableFuture<MoveStepResponse> step(MoveStepRequest request) {
        GroupReplica replica = group(request.getGroup()).replica();
        MoveStepRequest.Builder small =
                request.toBuilder().setMaxBytes(Math.min(request.getMaxBytes(), 1 + random.nextInt(4000)));
        CompletableFuture<MoveStepResponse> response = steps.run(replica, small.build());
        if (bug == MoveBug.ACTIVATES_BEFORE_THE_SWITCH && request.getCommand().getStep() == Step.ADOPT) {
            small.getCommandBuilder().setStep(Step.ACTIVATE);
            steps.run(replica, small.build());
        }
        return response.thenApply(real -> bug.change(request, real));
    }

    /** Makes a call to a group, or to the metadata as group 0. Nothing of a lost cluster reaches the restored one. */
    private <T> CompletableFuture<T> send(int group, Supplier<CompletableFuture<T>> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable delivery = () -> {
            if (calm || env.time().wallMillis() >= silentUntil[group]) {
                call.get().thenAccept(response -> later(delay(), () -> result.complete(response)));
            }
        };
        later(delay(), delivery);
        if (!calm && random.nextInt(3) == 0) {
            later(random.nextInt(20_000), delivery);
        }
        later(
                300,
                () -> result.completeExceptionally(
                        new MillraceException(ErrorCode.UNAVAILABLE, "There was no response.")));
        return result;
    }

    private int delay() {
        return random.nextInt(!calm && random.nextInt(20) == 0 ? 5000 : 40);
    }

    private void later(int millis, Runnable task) {
        int cluster = restores;
        env.timers().after(Duration.ofMillis(millis), () -> {
            if (cluster == restores) {
                task.run();
            }
        });
    }

    private MetadataResult commit(MetadataEntry command) {
        Stamp stamp = new Stamp(env.time().wallMillis(), Quotas.of(Limits.UNLIMITED), Optional.empty());
        return metadata.apply(new LogPosition(1, ++index), MetadataEntryCodec.encode(stamp, command));
    }

    /** Returns what has happened to the stores. */
    Set<StorageEvent> events() {
        Set<StorageEvent> events = EnumSet.copyOf(earlierEvents);
        groups.forEach(group -> events.addAll(group.store.events));
        return events;
    }

    private StreamInfo stream() {
        return metadata.image().stream("s").orElseThrow();
    }

    private DiskGroup owner() {
        return group(stream().shards().get(0).group().value());
    }

    private ShardView view() {
        return owner().replica().shard(uid).orElseThrow(() -> new AssertionError("The owner lacks the shard."));
    }

    private DiskGroup group(int number) {
        return groups.get(number - 1);
    }

    @Override
    public Optional<MetadataSnapshot> read() {
        return snapshot.map(MetadataSnapshot::decode);
    }

    @Override
    public void write(MetadataSnapshot state) {
        snapshot = Optional.of(state.encode());
    }

    @Override
    public void close() {
        groups.forEach(group -> group.store.close());
        storage.close();
    }
}
