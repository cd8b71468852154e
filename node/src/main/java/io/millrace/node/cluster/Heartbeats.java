package io.millrace.node.cluster;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.clock.codec.ClockMessages;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogStatus;
import io.millrace.common.metadata.Growth;
import io.millrace.node.load.LoadSnapshot;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.throttle.ReplicaDisk;
import io.millrace.proto.internal.v1.CertificateReport;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.HeartbeatRequest;
import io.millrace.proto.internal.v1.HeartbeatResponse;
import io.millrace.proto.internal.v1.LeaderTransfer;
import io.millrace.proto.internal.v1.MissingKeysReport;
import io.millrace.proto.internal.v1.NodeTierReport;
import io.millrace.proto.internal.v1.RegisterNodeRequest;
import io.millrace.proto.internal.v1.RegisterNodeResponse;
import io.millrace.proto.internal.v1.ReplicaReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the leading controller every second that this node lives and what its replicas do; registers first, and again
 * when told. Hands leaders over when the answer asks for it. Says once that the process is about to end. Runs on the timer
 * thread and on gRPC threads; one call at a time, but for that one.
 */
public final class Heartbeats implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    /** Until the cluster has taken the node in, its start waits for us. So does a topic that gets partitions. */
    private static final Duration EAGER_INTERVAL = Duration.ofMillis(50);

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);

    private final Membership self;
    private final ClusterIdentity identity;
    private final NodeCluster cluster;
    private final ReplicaHost replicas;
    private final ControllerCalls controllers;
    private final Environment env;
    private final ClusterClock clock;
    private final Supplier<DiskSpace> disk;
    private final Supplier<LoadSnapshot> load;
    private final Supplier<MissingKeys> keys;
    private final Supplier<Map<Long, String>> cleanerStalls;
    private final Supplier<Set<Long>> drainedGrowths;
    private final Supplier<List<String>> jobStalls;
    private final Supplier<NodeTierReport> tier;
    private final Supplier<CertificateReport> certificates;
    private final Supplier<Optional<String>> heapWarning;
    private final Pressures pressures;
    private final AtomicBoolean underWay = new AtomicBoolean();
    private final Set<GroupId> transferring = ConcurrentHashMap.newKeySet();
    private long loadReported;
    private volatile long answeredNanos;
    private volatile boolean registered;
    private volatile boolean closed;
    private volatile boolean stopping;
    private volatile Set<Long> withoutKeysAnywhere = Set.of();
    private volatile Timers.Timer next = () -> {};

    public Heartbeats(
            Membership self,
            ClusterIdentity identity,
            NodeCluster cluster,
            ReplicaHost replicas,
            ControllerCalls controllers,
            Supplier<DiskSpace> disk,
            Supplier<LoadSnapshot> load,
            Supplier<MissingKeys> keys,
            Supplier<Map<Long, String>> cleanerStalls,
            Supplier<Set<Long>> drainedGrowths,
            Supplier<List<String>> jobStalls,
            Supplier<NodeTierReport> tier,
            Supplier<CertificateReport> certificates,
            Supplier<Optional<String>> heapWarning,
            Pressures pressures,
            ClusterEnvironment env) {
        this.self = self;
        this.identity = identity;
        this.cluster = cluster;
        this.replicas = replicas;
        this.controllers = controllers;
        this.disk = disk;
        this.load = load;
        this.keys = keys;
        this.cleanerStalls = cleanerStalls;
        this.drainedGrowths = drainedGrowths;
        this.jobStalls = jobStalls;
        this.tier = tier;
        this.certificates = certificates;
        this.heapWarning = heapWarning;
        this.pressures = pressures;
        this.env = env;
        clock = env.time();
        answeredNanos = clock.monotonicNanos();
    }

    /** Begins. */
    public void start() {
        beat();
    }

    /** True when the controllers have taken this process in. */
    public boolean isRegistered() {
        return registered;
    }

    /** Returns the time since the leading controller last answered a heartbeat, or since this process began. */
    public Duration silence() {
        return Duration.ofNanos(clock.monotonicNanos() - answeredNanos);
    }

    /** Returns the UIDs of the streams for which no live node has all data keys, as of the last response. */
    public Set<Long> streamsWithoutKeysAnywhere() {
        return withoutKeysAnywhere;
    }

    /**
     * Says that this process is about to end in order, so that nobody waits for it, hands leaders to it or takes it for lost.
     * What leads the controllers may itself be about to end: repeat it when leaders were handed over.
     *
     * @return completes when a leading controller has heard it, or exceptionally after a second or two
     */
    public CompletableFuture<Void> announceStop() {
        stopping = true;
        return registered
                ? send(report().build(), STOP_TIMEOUT).thenApply(answer -> null)
                : CompletableFuture.completedFuture(null);
    }

    @Override
    public void close() {
        closed = true;
        next.cancel();
    }

    private void beat() {
        if (closed || !underWay.compareAndSet(false, true)) {
            return;
        }
        if (registered) {
            sendHeartbeat();
        } else {
            register();
        }
    }

    private void ended(Duration pause) {
        underWay.set(false);
        if (!closed) {
            next = env.timers().after(pause, this::beat);
        }
    }

    private void register() {
        RegisterNodeRequest request = RegisterNodeRequest.newBuilder()
                .setNodeId(self.id().value())
                .setZone(self.zone())
                .setEndpoint(self.endpoint())
                .setRaftEndpoint(self.raftEndpoint())
                .setIncarnation(self.incarnation())
                .setClusterId(identity.clusterId())
                .setVersion(self.version())
                .setCores(self.cores())
                .setFeatureLevel(FeatureLevels.KNOWN)
                .build();
        var unused = controllers
                .<RegisterNodeResponse>call(
                        (channel, observer) -> ControllerServiceGrpc.newStub(channel)
                                .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                                .registerNode(request, observer),
                        TIMEOUT)
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        takenIn(response);
                    } else {
                        notTakenIn(GrpcErrors.fromStatus(failure));
                    }
                });
    }

    private void takenIn(RegisterNodeResponse response) {
        identity.joined(response.getClusterId());
        registered = true;
        LOG.debug("Registered with cluster {}", response.getClusterId());
        ended(Duration.ZERO);
    }

    private void notTakenIn(MillraceException failure) {
        if (failure.code().retry() == Retry.NEVER) {
            identity.refused(String.valueOf(failure.getMessage()));
        }
        LOG.debug("Not registered yet: {}", failure.getMessage());
        ended(EAGER_INTERVAL);
    }

    private void sendHeartbeat() {
        HeartbeatRequest.Builder request = report();
        addLoad(request);
        long sentNanos = clock.monotonicNanos();
        var unused = send(request.build(), TIMEOUT).whenComplete((response, failure) -> {
            if (failure == null) {
                answeredNanos = clock.monotonicNanos();
                takeTime(response, clock.monotonicNanos() - sentNanos);
                heard(response);
            } else {
                LOG.debug("No response to the heartbeat: {}", failure.getMessage());
            }
            boolean awaited = !clock.clusterTime().isKnown()
                    || !Growth.waiting(cluster.image()).isEmpty();
            ended(awaited ? EAGER_INTERVAL : INTERVAL);
        });
    }

    private CompletableFuture<HeartbeatResponse> send(HeartbeatRequest request, Duration timeout) {
        return controllers.call(
                (channel, observer) -> ControllerServiceGrpc.newStub(channel)
                        .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                        .heartbeat(request, observer),
                timeout);
    }

    private HeartbeatRequest.Builder report() {
        DiskSpace space = disk.get();
        HeartbeatRequest.Builder request = HeartbeatRequest.newBuilder()
                .setNodeId(self.id().value())
                .setIncarnation(self.incarnation())
                .setDiskUsedBytes(space.usedBytes())
                .setDiskFreeBytes(space.freeBytes())
                .setDiskFill(space.fill())
                .setMetadataVersion(cluster.image().version())
                .setFeatureLevel(FeatureLevels.KNOWN)
                .setStopping(stopping)
                .setClock(ClockMessages.write(clock.reading()))
                .addAllRoles(self.roles())
                .putAllCleanerStalls(cleanerStalls.get())
                .addAllDrainedGrowths(drainedGrowths.get())
                .addAllJobStalls(jobStalls.get())
                .setTier(tier.get())
                .setCertificates(certificates.get())
                .setHeapWarning(heapWarning.get().orElse(""))
                .addAllPressures(pressures.warnings())
                .setCores(self.cores())
                .putAllKafkaAddresses(self.kafkaAddresses());
        cluster.replicas().forEach(replica -> request.addReplicas(report(replica)));
        // This is read after the metadata version, so it covers all keys of that version.
        MissingKeys missing = keys.get();
        request.setMissingKeys(MissingKeysReport.newBuilder()
                .addAllStreamUids(missing.streams())
                .setUnwrapping(missing.unwrapping())
                .setReason(missing.reason())
                .addAllPassphrases(missing.passphrases()));
        return request;
    }

    private void addLoad(HeartbeatRequest.Builder request) {
        LoadSnapshot measured = load.get();
        // Read and written by one call at a time. What gets lost with a heartbeat is old by the next one anyway.
        if (measured.number() != loadReported) {
            loadReported = measured.number();
            request.setLoad(LoadReports.of(measured, cluster.replicas()));
        }
    }

    private static ReplicaReport report(GroupReplica replica) {
        Leadership leadership = replica.log().leadership();
        LogStatus status = replica.log().status();
        Map<Long, Long> lost = new TreeMap<>();
        for (CorruptBlocks.Extent block :
                replica.maintenance().integrity().map(it -> it.corrupt().lost()).orElse(List.of())) {
            replica.shard(block.shardUid())
                    .ifPresent(shard -> lost.merge(shard.streamUid(), block.to() - block.from(), Long::sum));
        }
        Optional<ReplicaIntegrity> integrity = replica.maintenance().integrity();
        boolean failing = integrity.filter(ReplicaIntegrity::isOnFailingDisk).isPresent();
        return ReplicaReport.newBuilder()
                .setFailingDisk(failing)
                .setProblem(replica.log()
                        .problem()
                        .or(() -> integrity.flatMap(ReplicaIntegrity::problem))
                        .or(() -> Optional.of("is on a disk whose read errors recur")
                                .filter(reason -> failing))
                        .orElse(""))
                .putAllLostRecords(lost)
                .setGroup(replica.group().value())
                .setLeader(leadership.ready())
                .setTerm(leadership.term())
                .setAppliedIndex(Math.max(0, status.appliedIndex()))
                .setCommitIndex(Math.max(0, status.commitIndex()))
                .build();
    }

    private void takeTime(HeartbeatResponse response, long tookNanos) {
        if (response.hasClock()) {
            ClusterTime told = ClockMessages.read(response.getClock());
            if (told.isKnown()) {
                clock.told(told, tookNanos);
            }
        }
    }

    private void heard(HeartbeatResponse response) {
        if (response.getRegisterAgain()) {
            registered = false;
        }
        Map<GroupId, Map.Entry<NodeId, Long>> leaders = new TreeMap<>();
        response.getLeadersList()
                .forEach(leader -> leaders.put(
                        new GroupId(leader.getGroup()), Map.entry(new NodeId(leader.getNodeId()), leader.getTerm())));
        cluster.leadersHeard(leaders);
        cluster.disksHeard(response.getDisksList().stream()
                .map(disk -> new ReplicaDisk(new NodeId(disk.getNodeId()), disk.getFill(), disk.getExcess()))
                .collect(Collectors.toMap(ReplicaDisk::node, disk -> disk)));
        withoutKeysAnywhere = Set.copyOf(response.getStreamsWithoutKeysAnywhereList());
        response.getTransfersList().forEach(this::transfer);
    }

    private void transfer(LeaderTransfer order) {
        GroupId group = new GroupId(order.getGroup());
        NodeId target = new NodeId(order.getToNode());
        if (!transferring.add(group)) {
            return;
        }
        var unused = replicas.handOver(group, target).whenComplete((done, failure) -> {
            transferring.remove(group);
            LOG.debug("Leadership of {} to {}: {}", group, target, failure == null ? "moved" : failure);
        });
    }
}
