package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.ShardCapacity;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamCapacity;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.UserRecord;
import io.millrace.common.removal.RemovalRules;
import io.millrace.controller.cluster.TimeKeeper;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.log.command.CommandHandlers;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.node.job.JobRunner;
import io.millrace.node.job.retention.HoldSource;
import io.millrace.node.job.retention.ReaderHolds;
import io.millrace.node.job.retention.RetentionTask;
import io.millrace.node.load.LoadMeters;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.peer.Peers;
import io.millrace.node.peer.Tips;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.node.throttle.Throttles;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.OpenShards;
import io.millrace.proto.storage.v1.ShardOpening;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.pcollections.TreePMap;

/**
 * Three servers with clocks of their own, one shard with a retention of a day, and a record each minute, in virtual time. The rule of the time, the
 * controllers' part, the forgetting and the replica are the product's; messages and logs are calls here.
 *
 * <p>After each forgetting: no record was forgotten that is younger than the retention.
 */
final class ClockWorld implements AutoCloseable {

    static final Duration RETENTION = Duration.ofDays(1);

    private static final GroupId GROUP = new GroupId(1);
    private static final long SHARD = 10;
    private static final long STREAM = 1;
    private static final Duration BEAT = Duration.ofSeconds(2);
    private static final int BEATS_A_MINUTE = 30;

    private final SimulatedEnvironment env;
    private final WrongTime bug;
    private final NodeStorage storage;
    private final RocksGroupReplica replica;
    private final List<Server> servers;
    /** When each record was put, really. */
    private final List<Long> put = new ArrayList<>();

    private MetadataImage image = MetadataImage.EMPTY;
    private Server controller;
    private Server leader;
    private long beats;

    ClockWorld(long seed, Path directory, WrongTime bug) {
        env = new SimulatedEnvironment(seed);
        this.bug = bug;
        storage = new NodeStorage(
                new RocksShared(StoreConfig.SMALL, Disk.SYSTEM, env),
                Reclaiming.never(),
                RemovalRules.STANDARD,
                new CollectorRegistry());
        replica = storage.replica(GROUP, directory, new Undamaged());
        replica.attach(new OneLog(replica), () -> ClusterInfo.NONE);
        var unused = replica.open();
        servers = IntStream.rangeClosed(1, 3)
                .mapToObj(i -> new Server(new NodeId("n" + i)))
                .toList();
        controller = servers.get(0);
        leader = servers.get(1);
        makeStream();
    }

    /** One machine and the process on it. */
    final class Server implements ClusterView, MetadataFreshness {

        private final NodeId id;
        final MachineClock machine = new MachineClock(env.time());
        private ClusterClock clock = new ClusterClock(machine);
        private NodeLiveness liveness = new NodeLiveness(machine, Duration.ofSeconds(5), () -> 0.85);
        private TimeKeeper keeper = keeper();
        private RetentionTask retention;

        Server(NodeId id) {
            this.id = id;
            retention = retention();
        }

        /** A new process knows nothing. */
        void restart() {
            clock = new ClusterClock(machine);
            liveness = new NodeLiveness(machine, Duration.ofSeconds(5), () -> 0.85);
            keeper = keeper();
            retention = retention();
        }

        private TimeKeeper keeper() {
            return new TimeKeeper(clock, liveness, () -> image, LongStream::empty, PlacementSettings.DEFAULT);
        }

        private RetentionTask retention() {
            Environment seen = new Seen(bug.of(clock, machine), env);
            Peers nobody = new Peers(
                    endpoint -> {
                        throw new AssertionError("nobody is called");
                    },
                    Duration.ZERO);
            ServingContext context = new ServingContext(
                    seen,
                    this,
                    new StreamCatalog(this),
                    nobody,
                    new Tips(this, nobody, seen.timers(), Runnable::run),
                    new IteratorTokens(() -> new byte[1], seen.time()),
                    new Throttles(() -> Limits.UNLIMITED, seen),
                    new TrafficMetrics(new CollectorRegistry()),
                    new LoadMeters(() -> ShardCapacity.of(Limits.UNLIMITED), seen));
            return new RetentionTask(
                    context,
                    new ShardPositions(RemoteBlocks.NONE),
                    this,
                    report -> {},
                    new ReaderHolds(
                            self(),
                            Duration.ofSeconds(5),
                            HoldSource.NONE,
                            new ShardPositions(RemoteBlocks.NONE),
                            new DiskGuard(
                                    () -> DiskWatermarks.DEFAULTS,
                                    this::disks,
                                    context.env().random("disk-guard")),
                            new CollectorRegistry()),
                    new JobRunner(context.env()));
        }

        private TimeSource time() {
            return bug.of(clock, machine);
        }

        @Override
        public NodeId self() {
            return id;
        }

        @Override
        public MetadataImage image() {
            return image;
        }

        @Override
        public Optional<NodeId> leader(GroupId group) {
            return Optional.of(leader.id);
        }

        @Override
        public Optional<GroupReplica> replica(GroupId group) {
            return leader == this ? Optional.of(replica) : Optional.empty();
        }

        @Override
        public AutoCloseable onChange(Runnable listener) {
            return () -> {};
        }

        @Override
        public long version() {
            return image.version();
        }

        @Override
        public CompletableFuture<Boolean> confirm() {
            return CompletableFuture.completedFuture(true);
        }
    }

    Server server(int number) {
        return servers.get(number);
    }

    List<Server> servers() {
        return servers;
    }

    /** Another server's controller leads. */
    void leadControllers(int number) {
        controller = servers.get(number);
        controller.liveness.restart();
    }

    /** Another server leads the shard's group. */
    void leadShard(int number) {
        leader = servers.get(number);
    }

    /** Heartbeats go on, a record is put and old ones are forgotten each minute. */
    void pass(Duration time) {
        for (long left = time.dividedBy(BEAT); left > 0; left--) {
            env.runFor(BEAT);
            servers.forEach(this::beat);
            controller.keeper.due().ifPresent(due -> decide(MetadataCommands.keepTime(due)));
            if (++beats % BEATS_A_MINUTE == 0) {
                putRecord();
                try {
                    leader.retention.run();
                } catch (MillraceException unconfirmed) {
                    assertThat(unconfirmed).hasMessageContaining("No controller");
                }
                checkNothingWasForgottenEarly();
            }
        }
    }

    /** All servers are off for so long, and start again. */
    void beOff(Duration time) {
        env.runFor(time);
        servers.forEach(Server::restart);
        controller.liveness.restart();
    }

    private void beat(Server server) {
        controller.liveness.heard(new NodeReport(
                server.id,
                1,
                List.of(),
                0,
                0,
                1,
                0,
                FeatureLevels.KNOWN,
                NodeReport.Intent.GOES_ON,
                Optional.of(server.clock.reading())));
        ClusterTime told = controller.keeper.look();
        if (told.isKnown()) {
            server.clock.told(told, 0);
        }
    }

    /** Appends as a server of a low feature level did, with a clock that was ahead. */
    void putAhead(Duration ahead) {
        append(env.time().wallMillis() + ahead.toMillis());
    }

    private void putRecord() {
        ClusterTime now = leader.time().clusterTime();
        if (now.isKnown()) {
            append(now.millis());
        }
    }

    private void append(long stamp) {
        BlockEncoder encoder = new BlockEncoder(64);
        encoder.add(new UserRecord("k", null, new byte[] {1}));
        propose(GroupCommand.newBuilder()
                .setAppend(Append.newBuilder()
                        .setArrivalMillis(stamp)
                        .addBlocks(BlockAppend.newBuilder()
                                .setShardUid(SHARD)
                                .setBlock(ByteString.copyFrom(encoder.encode(stamp))))));
        put.add(env.time().wallMillis());
    }

    private void propose(GroupCommand.Builder command) {
        var unused = replica.log()
                .propose(ByteBuffer.wrap(
                        command.setFeatureLevel(FeatureLevels.KNOWN).build().toByteArray()));
    }

    private void checkNothingWasForgottenEarly() {
        int kept = (int) firstOffset();
        if (kept > 0) {
            assertThat(Duration.ofMillis(env.time().wallMillis() - put.get(kept - 1)))
                    .as("age of a record that was forgotten; seed %s", env.seed())
                    .isGreaterThanOrEqualTo(RETENTION.minus(ClockRule.TOLERANCE));
        }
    }

    long firstOffset() {
        return view().offsets().first();
    }

    long nextOffset() {
        return view().offsets().end();
    }

    private ShardView view() {
        return replica.shard(SHARD).orElseThrow();
    }

    /** What a reader is told of the time of the last record, less when it was put. */
    Duration errorOfLastTime() {
        long stamped = replica.records()
                .peek(SHARD, nextOffset() - 1)
                .first()
                .orElseThrow()
                .header()
                .arrivalMillis();
        return Duration.ofMillis(stamped - put.get(put.size() - 1)).abs();
    }

    /** Age of the oldest record that is kept. */
    Duration oldest() {
        return Duration.ofMillis(env.time().wallMillis() - put.get((int) firstOffset()));
    }

    private void makeStream() {
        ShardInfo shard = new ShardInfo(SHARD, new ShardId(0), HashKeyRange.ALL, GROUP, 1, List.of(), 0, -1);
        List<MetadataRecord> records = new ArrayList<>();
        records.add(MetadataRecords.cluster(new ClusterInfo("c", "00", 100, FeatureLevels.KNOWN)));
        servers.forEach(
                server -> records.add(MetadataRecords.node(new NodeInfo(server.id, "z-" + server.id, "", "", 1, ""))));
        records.add(
                MetadataRecords.group(GROUP, servers.stream().map(Server::self).toList()));
        records.add(MetadataRecords.stream(new StreamInfo(
                STREAM,
                "s",
                StreamStatus.ACTIVE,
                RETENTION,
                0,
                1024,
                NumberedMap.empty(),
                TreePMap.empty(),
                1,
                TreePMap.empty(),
                TreePMap.from(Map.of()),
                StreamCapacity.in(StreamMode.PROVISIONED),
                StreamOptions.NONE)));
        records.add(MetadataRecords.shard(STREAM, shard));
        image = MetadataDelta.next(image, 1, records);
        propose(GroupCommand.newBuilder()
                .setOpenShards(OpenShards.newBuilder()
                        .addShards(ShardOpening.newBuilder()
                                .setShardUid(SHARD)
                                .setStreamUid(STREAM)
                                .setEpochSeconds(1)
                                .setStartingHashKey(ByteString.copyFrom(
                                        shard.range().start().toBytes()))
                                .setEndingHashKey(
                                        ByteString.copyFrom(shard.range().end().toBytes())))));
    }

    private void decide(MetadataEntry command) {
        Stamp stamp = new Stamp(controller.clock.wallMillis(), Quotas.of(Limits.UNLIMITED), Optional.empty());
        if (CommandHandlers.decide(image, stamp, command) instanceof Outcome.Accepted accepted) {
            image = MetadataDelta.next(image, image.version() + 1, accepted.records());
        }
    }

    @Override
    public void close() {
        replica.close();
        storage.close();
    }

    /** A server's environment with the time that its part sees. No timers: what measures and limits is not looked at. */
    private record Seen(TimeSource time, Environment machine) implements Environment {

        @Override
        public Timers timers() {
            return new Timers() {
                @Override
                public Timer after(Duration delay, Runnable task) {
                    return () -> {};
                }

                @Override
                public Timer every(Duration pause, Runnable task) {
                    return () -> {};
                }
            };
        }

        @Override
        public RandomSource random(String component) {
            return machine.random(component);
        }
    }

    private static final class Undamaged implements DamageListener {

        @Override
        public void blockDamaged(GroupId group, long shardUid, long baseOffset) {
            throw new AssertionError("block " + baseOffset + " is damaged");
        }

        @Override
        public void storeDamaged(GroupId group, StorageFailedException failure) {
            throw new AssertionError(failure);
        }
    }
}
