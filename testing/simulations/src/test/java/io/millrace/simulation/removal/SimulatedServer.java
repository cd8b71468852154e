package io.millrace.simulation.removal;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerStreamTracer;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.OutputErasure;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.ShardCapacity;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.node.job.JobKind;
import io.millrace.node.job.JobRunner;
import io.millrace.node.job.audit.AuditApi;
import io.millrace.node.job.audit.AuditSettings;
import io.millrace.node.job.audit.Auditor;
import io.millrace.node.job.clean.AncestorLeaders;
import io.millrace.node.job.clean.Cleaner;
import io.millrace.node.job.clean.CleanerSettings;
import io.millrace.node.job.clean.SweepApi;
import io.millrace.node.job.erase.ErasureApi;
import io.millrace.node.job.erase.ErasureParts;
import io.millrace.node.job.erase.ErasureSteps;
import io.millrace.node.job.erase.PendingErasures;
import io.millrace.node.job.erase.PurgeApi;
import io.millrace.node.job.erase.ReplicaPurger;
import io.millrace.node.job.hold.HoldExpiry;
import io.millrace.node.job.move.MoveApi;
import io.millrace.node.job.move.MoveSteps;
import io.millrace.node.job.retention.HoldSource;
import io.millrace.node.job.retention.ReaderHolds;
import io.millrace.node.job.retention.RetentionTask;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.Tier;
import io.millrace.node.job.tier.TierThreads;
import io.millrace.node.load.LoadMeters;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.peer.Peers;
import io.millrace.node.peer.Tips;
import io.millrace.node.reader.FrozenPeers;
import io.millrace.node.reader.FrozenReads;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.PackingReplica;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.node.throttle.ReplicaDisk;
import io.millrace.node.throttle.Throttles;
import io.millrace.node.tier.TierPlace;
import io.millrace.node.tier.TierSettings;
import io.millrace.proto.internal.v1.ErasureState;
import io.millrace.proto.internal.v1.PurgeReplicaRequest;
import io.millrace.proto.internal.v1.PurgeReplicaResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.Nothing;
import io.millrace.server.tier.GuardedStore;
import io.millrace.server.tier.TierOwnership;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** One process of a node, with its real jobs and services. A crash ends its timers and loses all that it has in memory. */
final class SimulatedServer implements ClusterView, MetadataFreshness, Environment, Timers {
    private static final Duration INTERVAL = Duration.ofSeconds(3);
    private static final CleanerSettings CLEANER = new CleanerSettings(4000, 1 << 16, INTERVAL);

    final CollectorRegistry registry = new CollectorRegistry();
    final ShardReader reader;
    final ErasureApi erasures;
    final MoveSteps moves;
    final ManagedChannel channel;

    private final NodeId id;
    private final SimulatedCluster cluster;
    private final JobRunner jobs = new JobRunner(this).register(registry);
    private final Tier tier;
    private final Cleaner cleaner;
    private final PurgeApi purges;
    private final Server server;
    private boolean stopped;

    SimulatedServer(NodeId id, SimulatedCluster cluster) throws IOException {
        this.id = id;
        this.cluster = cluster;
        Executor now = Runnable::run;
        Executor soon = task -> after(Duration.ofMillis(1), task);
        Peers peers = new Peers(endpoint -> cluster.server(new NodeId(endpoint)).channel, Duration.ofMinutes(5));
        ServingContext context = new ServingContext(
                this,
                this,
                new StreamCatalog(this),
                peers,
                new Tips(this, peers, this, now),
                new IteratorTokens(() -> new byte[1], time()),
                new Throttles(() -> Limits.UNLIMITED, this),
                new TrafficMetrics(registry),
                new LoadMeters(() -> ShardCapacity.of(Limits.UNLIMITED), this));
        DataKeys keys =
                new DataKeys(this::image, MasterKeys.ofKeyring(List::of, cluster.random), time(), cluster.random);
        TierOwnership ownership = new TierOwnership(
                cluster.bucket, () -> image().cluster(), id, cluster.directory(id), time(), cluster.random);
        tier = new Tier(
                new TierPlace(
                        Optional.of(new GuardedStore(cluster.bucket, () -> image().cluster(), ownership)),
                        () -> new TierSettings(64 << 20, 0, 1500),
                        ownership::standing),
                new Tier.Node(
                        this,
                        this,
                        keys,
                        () -> DiskWatermarks.DEFAULTS,
                        RemoteBlocks.NONE,
                        new Pressures(time()),
                        (node, request) -> peers.verifyObject(node.value(), request)),
                new TierThreads(now, soon, now, now),
                jobs,
                registry);
        reader = new ShardReader(context, keys, tier.blocks(), now);
        ShardRewriter rewriter = new ShardRewriter(keys);
        Auditor auditor = new Auditor(
                this, this, peers, () -> new AuditSettings(1 << 20, Duration.ofSeconds(30)), soon, soon, registry);
        cleaner = new Cleaner(
                this,
                this,
                this,
                rewriter,
                AncestorLeaders.of(this, peers),
                () -> CLEANER,
                auditor::isComparing,
                (image, stream, shard) -> List.of(),
                jobs,
                registry);
        moves = new MoveSteps(new FrozenPeers(this, peers), group -> true, time(), now);
        purges = new PurgeApi(this, keys, Envelopes.NONE, time());
        ErasureParts parts = new ErasureParts(
                command ->
                        CompletableFuture.completedFuture(cluster.commit(ErasureCommands.entry(command.toBuilder()))),
                Envelopes.NONE,
                OutputErasure.NONE);
        erasures = new ErasureApi(
                context,
                new ErasureSteps(context, this, rewriter, this::purge, tier, parts, () -> CLEANER, registry),
                soon);

        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(tier.service(now))
                .addService(new MoveApi(this, moves, new FrozenReads(tier.blocks()), time(), now))
                .addService(new AuditApi(this, context.catalog(), auditor, tier))
                .addService(new SweepApi(this, time(), rewriter, auditor::isComparing, now))
                .addService(erasures)
                .addStreamTracerFactory(new ServerStreamTracer.Factory() {
                    @Override
                    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                        cluster.calls.add(MethodDescriptor.extractBareMethodName(method));
                        return new ServerStreamTracer() {};
                    }
                })
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
        jobs.every(JobKind.TIER, now, TierOwnership.INTERVAL, ownership::refresh);
        jobs.every(JobKind.TIER, now, INTERVAL, tier::run);
        jobs.every(
                JobKind.RETENTION,
                now,
                INTERVAL,
                new RetentionTask(
                        context,
                        reader.positions(),
                        this,
                        report -> {},
                        new ReaderHolds(
                                self(),
                                Duration.ofSeconds(5),
                                HoldSource.NONE,
                                reader.positions(),
                                new DiskGuard(
                                        () -> DiskWatermarks.DEFAULTS,
                                        this::disks,
                                        context.env().random("disk-guard")),
                                new CollectorRegistry()),
                        jobs)::run);
        jobs.every(
                JobKind.HOLDS,
                now,
                INTERVAL,
                new HoldExpiry(this, this, time(), () -> DiskWatermarks.DEFAULTS, jobs, registry)::run);
        jobs.repeat(
                JobKind.ERASURES,
                now,
                INTERVAL,
                new PendingErasures(this, erasures, cluster.random::nextLong, jobs.failures(JobKind.ERASURES))::step);
        jobs.repeat(JobKind.CLEANER, soon, INTERVAL, cleaner::step);
    }

    /** The simulated log has no terms that close its files, so this cuts it directly. */
    private ReplicaPurger.Step purge(GroupReplica replica, List<ByteString> keys, ErasureState state) {
        if (!cluster.purgesFiles) {
            return new ReplicaPurger.Step(state, "");
        }
        SimulatedGroup group = cluster.group(replica.group());
        if (state.getThroughIndex() == 0) {
            GroupCommand nothing = GroupCommand.newBuilder()
                    .setNothing(Nothing.getDefaultInstance())
                    .build();
            long index = group.commit(nothing).position().index();
            group.commit(nothing);
            group.stores().forEach(PackingReplica::cutLog);
            return new ReplicaPurger.Step(
                    state.toBuilder().setThroughIndex(index).build(), "The logs are cut.");
        }
        PurgeReplicaRequest request = PurgeReplicaRequest.newBuilder()
                .setGroup(group.id.value())
                .setStreamUid(state.getStreamUid())
                .setThroughIndex(state.getThroughIndex())
                .setStart(true)
                .addAllKeys(keys)
                .build();
        StringBuilder activities = new StringBuilder();
        for (NodeId node : SimulatedCluster.NODES) {
            CompletableFuture<PurgeReplicaResponse> response =
                    Reply.to(observer -> cluster.server(node).purges.purgeReplica(request, observer));
            activities.append(response.join().getActivity());
            group.store(node).finishRound();
        }
        return new ReplicaPurger.Step(state, activities.toString());
    }

    List<String> problems() {
        return Stream.of(jobs.stalls(), tier.problems(), cleaner.stalls().values())
                .flatMap(Collection::stream)
                .toList();
    }

    /** Returns the names of the metrics that are not zero. */
    List<String> activeMetrics() {
        return Collections.list(registry.metricFamilySamples()).stream()
                .flatMap(family -> family.samples.stream())
                .filter(sample -> sample.value > 0 && !sample.name.endsWith("_created"))
                .map(sample -> sample.name)
                .toList();
    }

    void stop() {
        stopped = true;
        channel.shutdownNow();
        server.shutdownNow();
    }

    @Override
    public NodeId self() {
        return id;
    }

    @Override
    public MetadataImage image() {
        return cluster.image();
    }

    @Override
    public Optional<NodeId> leader(GroupId group) {
        return Optional.of(cluster.group(group).leader());
    }

    @Override
    public Optional<GroupReplica> replica(GroupId group) {
        return Optional.of(cluster.group(group).replica(id));
    }

    @Override
    public List<ReplicaDisk> disks(GroupId group) {
        return List.of(new ReplicaDisk(self(), cluster.diskFill, 0));
    }

    @Override
    public AutoCloseable onChange(Runnable listener) {
        return () -> {};
    }

    @Override
    public long version() {
        return image().version();
    }

    @Override
    public CompletableFuture<Boolean> confirm() {
        return CompletableFuture.completedFuture(cluster.controllersRespond);
    }

    @Override
    public TimeSource time() {
        return cluster.env.time();
    }

    @Override
    public Timers timers() {
        return this;
    }

    @Override
    public RandomSource random(String component) {
        return cluster.random;
    }

    @Override
    public Timers.Timer after(Duration delay, Runnable task) {
        return cluster.env.timers().after(delay, whileRunning(task));
    }

    @Override
    public Timers.Timer every(Duration pause, Runnable task) {
        return cluster.env.timers().every(pause, whileRunning(task));
    }

    private Runnable whileRunning(Runnable task) {
        return () -> {
            if (!stopped) {
                task.run();
            }
        };
    }
}
