package io.millrace.server;

import io.grpc.ServerServiceDefinition;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.env.Timers;
import io.millrace.common.removal.RemovalRules;
import io.millrace.functions.call.FailureEnvelopes;
import io.millrace.node.DataPlane;
import io.millrace.node.api.MembershipApi;
import io.millrace.node.cluster.AssignmentReconciler;
import io.millrace.node.cluster.ControllerCalls;
import io.millrace.node.cluster.ControllerFreshness;
import io.millrace.node.cluster.ControllerTransactions;
import io.millrace.node.cluster.Heartbeats;
import io.millrace.node.cluster.ImageFollower;
import io.millrace.node.cluster.Membership;
import io.millrace.node.cluster.NodeCluster;
import io.millrace.node.cluster.PlacementClaims;
import io.millrace.node.cluster.RaftReplicaHost;
import io.millrace.node.cluster.ShareCoordinator;
import io.millrace.node.job.erase.ErasureParts;
import io.millrace.node.job.retention.DrainedShards;
import io.millrace.node.job.retention.HoldSource;
import io.millrace.node.load.HotSpotMetrics;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.share.ReadDenials;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.raft.RaftHost;
import io.millrace.server.config.ControllerAddress;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectory;
import io.millrace.server.data.DataDisk;
import io.millrace.server.data.DiskMetrics;
import io.millrace.server.data.DiskSampler;
import io.millrace.server.erasure.OutputErasures;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.server.health.HeapWatch;
import io.millrace.server.health.NodeReadiness;
import io.millrace.server.health.Readiness;
import io.millrace.server.identity.IdentityWatch;
import io.millrace.server.live.LiveSettings;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parts of a server that hold and serve replicas of data groups, wired. */
final class NodeRole implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeRole.class);
    private static final Duration DISK_SAMPLING = Duration.ofSeconds(10);
    private static final Duration DISK_WATCHING = Duration.ofMillis(100);
    private static final int QUEUED_JOBS = 64;

    private final ClusterEnvironment environment;
    private final NodeStorage storage;
    private final RaftReplicaHost replicas;
    private final long incarnation;
    private final AssignmentReconciler reconciler;
    private final MembershipApi membership;
    private final ImageFollower follower;
    private final Heartbeats heartbeats;
    private final NodeTier tier;
    private final DataPlane dataPlane;
    private final NodeReadiness readiness;
    private final DiskSampler disk;
    private final KafkaNode forKafka;
    private final ExecutorService jobs = NamedThreads.pool("millrace-assignments", 1, QUEUED_JOBS);
    private final Timers.Timer sampling;
    private final Timers.Timer watching;

    NodeRole(
            ServerConfig config,
            ServerContext context,
            LiveSettings live,
            MasterKeys masterKeys,
            DataDirectory directory,
            DataDisk dataDisk,
            RaftHost raft,
            ServerChannels channels,
            NodeCluster cluster,
            ControllerCalls controllers,
            IdentityWatch identity,
            ServerCertificates certificates,
            HeapWatch heap) {
        environment = context.environment();
        ComponentSettings settings = new ComponentSettings(config);
        storage = new NodeStorage(
                new RocksShared(settings.store(), Disk.SYSTEM, environment),
                Reclaiming.inBackground(settings.packs(cluster::image), raft.space()),
                RemovalRules.STANDARD,
                context.metrics());
        replicas = new RaftReplicaHost(
                raft,
                storage,
                directory.path().resolve("groups"),
                cluster,
                new DamageReports(context.fatal(), environment.time()));
        ControllerFreshness freshness = new ControllerFreshness(controllers, cluster, environment.timers());
        membership = new MembershipApi(cluster, freshness, replicas);
        incarnation = environment.random("incarnation").nextLong();
        reconciler = new AssignmentReconciler(cluster, freshness, replicas, incarnation, jobs, environment);
        follower = new ImageFollower(config.node().id(), controllers.controllers(), channels, environment, image -> {
            // Only a controller of an older version sends such an image.
            if (!image.cluster().isBelowFloor()) {
                cluster.imageChanged(image);
            }
        });
        controllers.onLeader(follower::prefer);
        disk = new DiskSampler(directory.path(), dataDisk, storage::recordFileBytes);
        context.metrics().register(new DiskMetrics(disk));
        tier = new NodeTier(live, cluster, directory.path(), environment);
        dataPlane = new DataPlane(
                settings.dataPlane(live),
                live::limits,
                environment,
                cluster,
                channels,
                freshness,
                new DrainedShards(config.node().id(), controllers),
                HoldSource.of(controllers),
                new ControllerTransactions(controllers),
                ShareCoordinator.of(controllers),
                PlacementClaims.of(controllers),
                masterKeys,
                context.remoteBlocks(),
                tier.place(),
                new ErasureParts(
                        ErasureParts.Ledger.of(controllers),
                        new FailureEnvelopes(),
                        new OutputErasures(
                                cluster::image,
                                config.cluster().controllers().stream()
                                        .collect(Collectors.toMap(
                                                it -> it.id().value(), ControllerAddress::grpcEndpoint)),
                                config.advertisedEndpoint(),
                                channels,
                                environment.time())),
                context.pressures(),
                context.metrics());
        context.metrics()
                .register(
                        config.security().partitionKeysInMetrics()
                                ? HotSpotMetrics.withPlainKeys(dataPlane::load)
                                : HotSpotMetrics.withHashedKeys(
                                        dataPlane::load,
                                        () -> cluster.image().cluster().tokenKey()));
        forKafka = new KafkaNode(
                cluster,
                dataPlane.reader(),
                freshness,
                directory.path(),
                disk,
                dataPlane.measurements(),
                environment.time());
        heartbeats = new Heartbeats(
                membership(config),
                new DirectoryIdentity(directory, config.node().id(), context.fatal()),
                cluster,
                replicas,
                controllers,
                disk,
                dataPlane::load,
                dataPlane::missingKeys,
                dataPlane::cleanerStalls,
                forKafka::drainedGrowths,
                () -> Stream.of(
                                live.watermarks().problem(disk.get().fill(), storage::reclaimableBytes).stream()
                                        .flatMap(full -> Stream.concat(Stream.of(full), storage.stalls().stream())),
                                storage.problems().stream(),
                                identity.problem().stream(),
                                raft.stalls().stream(),
                                dataPlane.jobStalls().stream())
                        .flatMap(sentences -> sentences)
                        .toList(),
                () -> tier.report(dataPlane.tierProblems()),
                certificates::report,
                heap::warning,
                context.pressures(),
                environment);
        raft.watchController(heartbeats::silence);
        readiness = new NodeReadiness(
                cluster,
                () -> heartbeats.isRegistered()
                        && environment.time().clusterTime().isKnown(),
                dataPlane::missingKeys,
                heartbeats::streamsWithoutKeysAnywhere);
        cluster.onChange(reconciler::changed);
        sampling = environment.timers().every(DISK_SAMPLING, () -> jobs.execute(disk::sample));
        watching = environment.timers().every(DISK_WATCHING, () -> {
            disk.sampleFileSystem();
            cluster.diskMeasured(disk.get());
        });
        replicas.registerStored();
    }

    void useDenials(ReadDenials denials) {
        dataPlane.useDenials(denials);
    }

    /** Serves the stored replicas; the Raft host and the gRPC port are open. */
    void start() {
        replicas.publishStored();
        jobs.execute(disk::sample);
        tier.start(dataPlane::describeTier);
    }

    /** Follows the metadata and registers, which binds an empty data directory to the cluster that responds. */
    void join() {
        follower.start();
        heartbeats.start();
    }

    List<ServerServiceDefinition> openServices() {
        return List.of(
                dataPlane.streamService().bindService(),
                dataPlane.importService().bindService(),
                dataPlane.queueService().bindService(),
                dataPlane.erasureService().bindService(),
                dataPlane.partitionService().bindService());
    }

    List<ServerServiceDefinition> internalServices() {
        return List.of(
                dataPlane.nodeService().bindService(),
                dataPlane.auditService().bindService(),
                dataPlane.purgeService().bindService(),
                dataPlane.sweepService().bindService(),
                dataPlane.moveService().bindService(),
                dataPlane.tierService().bindService(),
                dataPlane.queueTransferService().bindService(),
                membership.bindService());
    }

    KafkaNode forKafka() {
        return forKafka;
    }

    Readiness readiness() {
        return UpgradeCheck.obstacle(follower.image().cluster())
                .map(Readiness::not)
                .orElseGet(readiness::get);
    }

    /** Tells the controllers that this server stops. Blocks until they have heard it, for two seconds at most. */
    void announceStop() {
        try {
            heartbeats.announceStop().join();
        } catch (CompletionException e) {
            LOG.info("The controllers could not be notified of the shutdown: {}", e.getMessage());
        }
    }

    /** Takes no new work: the cluster's metadata and assignments no longer matter to this node. */
    void withdraw() {
        sampling.cancel();
        watching.cancel();

        reconciler.close();
        tier.close();
        heartbeats.close();
        follower.close();
        jobs.shutdown();
    }

    /** Refuses writes that still wait; the Raft host has handed its leaders over. */
    void endServices() {
        dataPlane.close();
    }

    /** After the Raft host has closed the replicas. */
    @Override
    public void close() {
        storage.close();
        tier.disconnect();
    }

    private Membership membership(ServerConfig config) {
        return new Membership(
                config.node().id(),
                config.node().zone(),
                config.advertisedEndpoint(),
                config.advertisedRaftAddress(),
                incarnation,
                Version.current(),
                config.roles().stream()
                        .map(role -> role.name().toLowerCase(Locale.ROOT))
                        .toList(),
                config.kafka().advertised(config.listen()),
                Runtime.getRuntime().availableProcessors());
    }
}
