package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeDuty;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ProcessInfo.MovePhase;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.autoscale.ShardLoad;
import io.millrace.controller.balance.BalanceRounds;
import io.millrace.controller.balance.Balancing;
import io.millrace.controller.balance.LoadStamps;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.log.MetadataResult;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.log.SnapshotStore;
import io.millrace.controller.placement.LeaderBalancer;
import io.millrace.controller.placement.Loads;
import io.millrace.controller.placement.MoveObstacles;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PartitionMove;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * The real planners, log entries and metadata state machine, with models of servers and replica groups. Each step checks
 * the rules of placement.
 *
 * <p>Load belongs to shards, and {@link #sumRates} takes each shard's group from the metadata.
 */
final class PlacementWorld {

    private static final Duration STEP = Duration.ofSeconds(10);
    private static final Duration RETENTION = Duration.ofHours(1);
    private static final double COPY_BYTES_PER_SECOND = 100e6;
    private static final PlacementSettings SETTINGS = new PlacementSettings(
            3, 1, PlacementSettings.ZoneRule.ONE_REPLICA_PER_ZONE, true, Duration.ofMinutes(30), false);

    /** Faults that the checks must find. */
    enum Bug {
        NONE,
        /** The planners may put two replicas of a group in one zone. */
        SHARES_ZONES,
        /** The planners take all disks to be large. */
        IGNORES_DISK_SIZES,
        /** New streams are placed by the number of shards alone. */
        FILLS_EMPTIEST_GROUPS,
        /** Dead servers are not replaced. */
        NEVER_REPLACES,
        /** Leaders stay where they were elected. */
        KEEPS_LEADERS,
        /** Partitions stay in their groups. */
        KEEPS_PARTITIONS
    }

    final Map<NodeId, ServerModel> servers = new TreeMap<>();
    int moves;
    int transfers;
    int partitionMoves;

    /** The sum of the rates of the partitions that have moved. */
    double movedRate;

    int mostParallelMoves;
    double copiedBytes;

    private final Map<GroupId, GroupModel> groups = new TreeMap<>();
    private final Map<Long, Double> shardRates = new HashMap<>();
    private final Bug bug;
    private final SplittableRandom random;
    private final SimulatedEnvironment env;
    private final NodeLiveness liveness;
    private final MetadataStateMachine stateMachine;
    private final Balancing balancing;
    private final LoadStamps stamps;
    private final BalanceRounds rounds;
    private long index;
    private boolean shardsChanged;

    PlacementWorld(long seed, Bug bug) {
        this.bug = bug;
        random = new SplittableRandom(seed);
        env = new SimulatedEnvironment(seed);
        liveness = new NodeLiveness(env.time(), ControllerSettings.NODE_TIMEOUT, () -> 0.85);
        stateMachine =
                new MetadataStateMachine(new NoSnapshots(), MetadataStateMachine.Rules.REAL, (records, image) -> {});
        PlacementSettings settings = new PlacementSettings(
                SETTINGS.replicas(),
                SETTINGS.groupsPerReplicaSet(),
                bug == Bug.SHARES_ZONES ? PlacementSettings.ZoneRule.SHARED_ZONES : SETTINGS.zones(),
                SETTINGS.groupPerLargeNode(),
                bug == Bug.NEVER_REPLACES ? Duration.ZERO : SETTINGS.replaceAfter(),
                false);
        balancing = new Balancing(settings, now());
        rounds = new BalanceRounds(settings, () -> CompletableFuture.completedFuture(this::shardBytes), now());
        stamps = new LoadStamps(this::image, liveness, env.time());
        commit(MetadataCommands.createCluster("cluster", "00".repeat(32), FeatureLevels.KNOWN));
    }

    MetadataImage image() {
        return stateMachine.image();
    }

    ServerModel addServer(String zone, long diskBytes) {
        ServerModel server = new ServerModel(new NodeId("n" + (servers.size() + 1)), zone, diskBytes);
        servers.put(server.id, server);
        commit(MetadataCommands.registerNode(new NodeInfo(server.id, zone, "", "", 1, "")));
        return server;
    }

    void pauseBalancer(boolean paused) {
        commit(BalanceCommands.pause(paused));
    }

    List<PartitionMove> plannedMoves() {
        return rounds.plan().moves();
    }

    void drain(ServerModel server) {
        commit(MetadataCommands.assignNode(server.id, NodeDuty.DRAINING));
    }

    /** Creates a stream with one shard for each rate, in bytes per second, and returns the groups that it uses. */
    Set<GroupId> createStream(double[] rates) {
        String name = "stream-" + index;
        commit(MetadataCommands.createStream(
                name, rates.length, Duration.ofDays(1), 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
        long uid = image().stream(name).orElseThrow().uid();
        Set<GroupId> used = new HashSet<>();
        for (ProcessInfo process : image().processes().values()) {
            if (process instanceof ProcessInfo.Creating creating && creating.streamUid() == uid) {
                creating.shards()
                        .forEach(shard ->
                                shardRates.put(shard.uid(), rates[shard.id().number()]));
                creating.shards().forEach(shard -> used.add(shard.group()));
            }
        }
        return used;
    }

    void run(Duration time) {
        for (long step = 0; step < time.dividedBy(STEP); step++) {
            step();
        }
    }

    /** Runs until nothing has moved for ten minutes. */
    void settle() {
        for (int round = 0; round < 50; round++) {
            int before = moves + transfers + partitionMoves;
            run(Duration.ofMinutes(10));
            if (moves + transfers + partitionMoves == before
                    && image().processes().isEmpty()) {
                return;
            }
        }
        throw new AssertionError("the cluster does not settle");
    }

    List<String> imbalances() {
        return balancing.imbalances(image(), liveness.view(), now());
    }

    /** Returns the bytes per second that a server accepts as a leader. */
    double ledRate(ServerModel server) {
        return groups.values().stream()
                .filter(group -> server.id.equals(group.leader))
                .mapToDouble(group -> group.rate)
                .sum();
    }

    double fill(ServerModel server) {
        return (double) server.usedBytes(this::group) / server.diskBytes;
    }

    double storedBytes(ServerModel server) {
        return server.usedBytes(this::group);
    }

    long replicasOn(ServerModel server) {
        return image().groups().values().stream()
                .filter(group -> group.replicas().contains(server.id))
                .count();
    }

    private void step() {
        env.runFor(STEP);
        image().processes().values().forEach(this::advance);
        image().balance().moves().values().forEach(this::advance);
        sumRates();
        servers.values().stream().filter(server -> server.running).forEach(this::followImage);
        image().groups().values().forEach(this::runGroup);
        for (ServerModel server : servers.values()) {
            if (server.running) {
                long disk = bug == Bug.IGNORES_DISK_SIZES ? 1L << 42 : server.diskBytes;
                liveness.heard(server.heartbeat(this::group, disk));
                liveness.loaded(server.id, server.load(this::group, random));
            }
        }
        plan();
        check();
    }

    /** In this model, a shard's share of its group's bytes is its share of the writes. */
    private OptionalLong shardBytes(GroupId id, long shardUid) {
        GroupModel group = group(id);
        return OptionalLong.of((long) (group.bytes * shardRates.getOrDefault(shardUid, 0.0) / Math.max(1, group.rate)));
    }

    private void plan() {
        balancing.observe(image(), liveness.view(), now());
        balancing.newGroups(image(), liveness.view(), now()).ifPresent(this::commit);
        Optional<MetadataEntry> move = balancing.nextMove(image(), liveness.view(), now());
        while (move.isPresent()) {
            commit(move.get());
            moves++;
            move = balancing.nextMove(image(), liveness.view(), now());
        }
        if (bug != Bug.KEEPS_PARTITIONS) {
            rounds.next(image(), liveness.view(), now(), env.time().wallMillis())
                    .ifPresent(this::commit);
        }
        for (GroupId group : image().groups().keySet()) {
            if (image().balance().isRetiring(group) && MoveObstacles.isUnused(image(), group)) {
                commit(BalanceCommands.deleteGroup(group));
            }
        }
        for (LeaderBalancer.Transfer transfer : balancing.transfers()) {
            GroupModel group = group(transfer.group());
            if (bug != Bug.KEEPS_LEADERS
                    && transfer.from().equals(group.leader)
                    && server(transfer.to()).serves(transfer.group())) {
                group.elect(transfer.to());
                transfers++;
            }
        }
    }

    private void advance(ProcessInfo process) {
        if (process instanceof ProcessInfo.Creating) {
            commit(MetadataCommands.streamOpened(process.id()));
            shardsChanged = true;
        } else if (process instanceof ProcessInfo.Relocating move) {
            copy(move);
        } else {
            throw new AssertionError("there is no model of " + process);
        }
    }

    /** Each phase takes one step. */
    private void advance(PartitionMove move) {
        switch (move.getPhase()) {
            case HANDING_OVER -> {
                commit(BalanceCommands.switchGroup(move.getId(), 1, 1));
                partitionMoves++;
                movedRate += shardRates.get(move.getShardUids(0));
                shardsChanged = true;
            }
            case COPYING -> commit(BalanceCommands.copied(move.getId()));
            default -> commit(BalanceCommands.end(move.getId()));
        }
    }

    private void copy(ProcessInfo.Relocating move) {
        GroupModel group = group(move.group());
        ServerModel target = server(move.to());
        if (group.leader == null) {
            return;
        }
        if (move.phase() == MovePhase.ABANDONED || target.serves(move.group())) {
            commit(MetadataCommands.endMove(move.id(), move.phase()));
        } else if (target.running) {
            double before = target.replicas.getOrDefault(move.group(), 0.0);
            double after = Math.min(1, before + COPY_BYTES_PER_SECOND * STEP.toSeconds() / Math.max(1, group.bytes));
            target.replicas.put(move.group(), after);
            copiedBytes += (after - before) * group.bytes;
        }
    }

    private void sumRates() {
        if (!shardsChanged) {
            return;
        }
        shardsChanged = false;
        groups.values().forEach(group -> group.rate = 0);
        Map<GroupId, Map<Long, ShardLoad>> loads = new HashMap<>();
        for (StreamInfo stream : image().streams().values()) {
            for (ShardInfo shard : stream.allShards()) {
                double rate = shardRates.getOrDefault(shard.uid(), 0.0);
                group(shard.group()).rate += rate;
                loads.computeIfAbsent(shard.group(), any -> new HashMap<>())
                        .put(shard.uid(), new ShardLoad(rate, 0, 0, 0, Optional.empty(), List.of()));
            }
        }
        groups.forEach((id, group) -> group.shards = Map.copyOf(loads.getOrDefault(id, Map.of())));
    }

    private void followImage(ServerModel server) {
        Set<GroupId> wanted = image().relocations()
                .filter(move -> move.to().equals(server.id))
                .map(ProcessInfo.Relocating::group)
                .collect(Collectors.toCollection(HashSet::new));
        for (GroupInfo group : image().groups().values()) {
            if (group.replicas().contains(server.id)) {
                wanted.add(group.id());
                server.replicas.putIfAbsent(group.id(), 1.0);
            }
        }
        server.replicas.keySet().retainAll(wanted);
    }

    private void runGroup(GroupInfo info) {
        GroupModel group = group(info.id());
        List<NodeId> up = info.replicas().stream()
                .filter(node -> server(node).serves(info.id()))
                .toList();
        if (2 * up.size() <= info.replicas().size()) {
            group.elect(null);
            return;
        }
        if (group.leader == null || !up.contains(group.leader)) {
            group.elect(up.get(random.nextInt(up.size())));
        }
        group.bytes = Math.min(group.rate * RETENTION.toSeconds(), group.bytes + group.rate * STEP.toSeconds());
    }

    private void check() {
        for (GroupInfo group : image().groups().values()) {
            if (group.replicas().stream()
                            .map(node -> server(node).zone)
                            .distinct()
                            .count()
                    != SETTINGS.replicas()) {
                throw new AssertionError("two replicas share a zone: " + group);
            }
        }
        List<NodeId> targets =
                image().relocations().map(ProcessInfo.Relocating::to).toList();
        assertThat(targets).as("servers that receive a copy").doesNotHaveDuplicates();
        mostParallelMoves = Math.max(mostParallelMoves, targets.size());
        for (ServerModel server : servers.values()) {
            if (server.running && fill(server) > 0.85) {
                throw new AssertionError("the disk of " + server.id + " slows down writers");
            }
        }
    }

    private void commit(MetadataEntry command) {
        Optional<Loads> loads = bug == Bug.FILLS_EMPTIEST_GROUPS ? Optional.empty() : stamps.of(command);
        Stamp stamp = new Stamp(env.time().wallMillis(), Quotas.of(Limits.UNLIMITED), loads);
        MetadataResult result =
                stateMachine.apply(new LogPosition(1, ++index), MetadataEntryCodec.encode(stamp, command));
        assertThat(result.outcome()).as("%s", command).isInstanceOf(Outcome.Accepted.class);
    }

    private GroupModel group(GroupId id) {
        return groups.computeIfAbsent(id, absent -> new GroupModel());
    }

    private ServerModel server(NodeId id) {
        return Objects.requireNonNull(servers.get(id));
    }

    private long now() {
        return env.time().monotonicNanos();
    }

    private static final class NoSnapshots implements SnapshotStore {

        @Override
        public Optional<MetadataSnapshot> read() {
            return Optional.empty();
        }

        @Override
        public void write(MetadataSnapshot snapshot) {}
    }
}
