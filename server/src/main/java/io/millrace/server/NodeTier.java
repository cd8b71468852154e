package io.millrace.server;

import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.TierPolicy;
import io.millrace.node.cluster.NodeCluster;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TierPlace;
import io.millrace.node.tier.TierSettings;
import io.millrace.node.tier.TierStanding;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.internal.v1.DescribeTierResponse;
import io.millrace.proto.internal.v1.NodeTierReport;
import io.millrace.proto.internal.v1.ShardTier;
import io.millrace.proto.internal.v1.TieredStreamReport;
import io.millrace.server.config.DataSize;
import io.millrace.server.config.TierConfig;
import io.millrace.server.live.LiveSettings;
import io.millrace.server.tier.GuardedStore;
import io.millrace.server.tier.MissingObjects;
import io.millrace.server.tier.PlaceProbe;
import io.millrace.server.tier.TierConnection;
import io.millrace.server.tier.TierOwnership;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a node its tier, probes the place, and gathers what heartbeats report about it. Thread-safe. */
final class NodeTier implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeTier.class);
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final long TICKS_PER_PROBE = TierOwnership.INTERVAL.dividedBy(TICK);
    private static final int TICKS_PER_MEASUREMENT = 3;
    private static final Duration MAX_MEASURING = Duration.ofSeconds(2);

    /** The client of the store retries for minutes before it reports a failure. */
    private static final long MAX_PROBE_TICKS = 10;

    private static final String HANGING = "The store of tier.place has not responded for " + MAX_PROBE_TICKS
            + " s, so tiered records cannot be read and the disks fill. Check the store and the network.";

    private final LiveSettings live;
    private final MissingObjects missing;
    private final NodeCluster cluster;
    private final Environment environment;
    private final Optional<TierConnection> connection;
    private final Optional<PlaceProbe> probe;
    private final Optional<TierOwnership> ownership;
    private final ExecutorService threads = NamedThreads.pool("millrace-tier-probe", 2, 2);
    private final AtomicBoolean probing = new AtomicBoolean();
    private final AtomicBoolean measuring = new AtomicBoolean();
    private final AtomicLong ticks = new AtomicLong();
    private volatile long idleTick;
    private volatile Timers.Timer timer = () -> {};
    private volatile PlaceProbe.Finding finding = PlaceProbe.Finding.NONE;
    private volatile TierOwners.@Nullable Tenure probed;
    private volatile List<TieredStreamReport> streams = List.of();

    NodeTier(LiveSettings live, NodeCluster cluster, Path dataDirectory, Environment environment) {
        this.live = live;
        missing = new MissingObjects(dataDirectory);
        this.cluster = cluster;
        this.environment = environment;
        connection = live.tier().place().map(place -> new TierConnection(place, environment.random("tier-files")));
        probe = connection.map(it -> new PlaceProbe(it.store(), environment.random("tier-marker")));
        ownership = connection.map(it -> new TierOwnership(
                it.store(),
                () -> cluster.image().cluster(),
                cluster.self(),
                dataDirectory,
                environment.time(),
                environment.random("tier-tokens")));
    }

    /** Starts the probes and measurements. */
    void start(Function<GroupReplica, DescribeTierResponse> describe) {
        timer = environment.timers().every(TICK, () -> tick(describe));
    }

    TierPlace place() {
        return new TierPlace(
                connection.map(
                        it -> new GuardedStore(it.store(), () -> cluster.image().cluster(), ownership.orElseThrow())),
                this::settings,
                this::standing);
    }

    private TierStanding standing() {
        return ownership.map(TierOwnership::standing).orElse(TierStanding.UNCONFIRMED);
    }

    private TierSettings settings() {
        TierConfig config = live.tier();
        return new TierSettings(
                Math.min(config.memory().bytes(), Runtime.getRuntime().maxMemory() / 4),
                config.uploadRate().map(DataSize::bytes).orElse(0L),
                Math.toIntExact(config.objectSize().bytes()));
    }

    /** Returns the report for a heartbeat, given the problems of uploads and reads. */
    NodeTierReport report(List<String> problems) {
        TierConfig config = live.tier();
        PlaceProbe.Finding found = finding;
        NodeTierReport.Builder report = NodeTierReport.newBuilder()
                .setPlace(config.place().map(Object::toString).orElse(""))
                .setMarker(found.marker())
                .setLocalRetentionMillis(config.localRetention().toMillis())
                .setDeleteAfterMillis(config.deleteAfter().toMillis())
                .addAllProblems(found.problem().isEmpty() ? problems : List.of(found.problem()))
                .addAllStreams(streams);
        if (probing.get() && ticks.get() - idleTick > MAX_PROBE_TICKS) {
            report.addProblems(HANGING);
        }
        if (report.getProblemsCount() == 0) {
            missing.problem(cluster.image()).ifPresent(report::addProblems);
        }
        found.otherClusters().ifPresent(others -> report.getOthersBuilder().addAllClusterIds(others));
        TierStanding standing = standing();
        standing.problem().ifPresent(problem -> report.getOthersBuilder().addClusterIds(standing.rival()));
        return report.build();
    }

    private void tick(Function<GroupReplica, DescribeTierResponse> describe) {
        ClusterInfo info = cluster.image().cluster();
        if (info.clusterId().isEmpty() || info.restore().isPending()) {
            return;
        }
        long tick = ticks.getAndIncrement();
        if (!probing.get()) {
            idleTick = tick;
        } else if (tick - idleTick == MAX_PROBE_TICKS) {
            LOG.warn(HANGING);
        }
        // An adoption protects the objects only once the tier knows of it.
        boolean urgent = info.tier().exists() ? !TierOwners.Tenure.of(info).equals(probed) : tick < TICKS_PER_PROBE;
        if (probe.isPresent() && (tick % TICKS_PER_PROBE == 0 || urgent)) {
            runAlone(probing, () -> found(probe(info)));
        }
        if (info.tier().exists() && tick % TICKS_PER_MEASUREMENT == 0) {
            runAlone(measuring, () -> measure(describe));
        }
    }

    private PlaceProbe.Finding probe(ClusterInfo info) {
        PlaceProbe.Finding found =
                probe.orElseThrow().probe(info, environment.time().wallMillis());
        if (!info.tier().exists()) {
            return found;
        }
        probed = TierOwners.Tenure.of(info);
        try {
            var unused = ownership.orElseThrow().refresh();
            missing.check(cluster, connection.orElseThrow().store());
            return found;
        } catch (ObjectStoreException e) {
            return PlaceProbe.Finding.of(e);
        }
    }

    private void runAlone(AtomicBoolean running, Runnable task) {
        if (running.compareAndSet(false, true)) {
            threads.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    LOG.info("A check of the tier failed and will be repeated: {}", e.toString());
                } finally {
                    running.set(false);
                }
            });
        }
    }

    private void found(PlaceProbe.Finding now) {
        if (!now.problem().isEmpty() && finding.problem().isEmpty()) {
            LOG.warn("{}", SafeText.of(now.problem()));
        }
        finding = now;
    }

    private void measure(Function<GroupReplica, DescribeTierResponse> describe) {
        MetadataImage image = cluster.image();
        List<GroupReplica> led = cluster.replicas().stream()
                .filter(replica -> replica.log().leadership().ready())
                .toList();
        List<TieredStreamReport> reports = new ArrayList<>();
        for (GroupReplica replica : led) {
            // A row without a stream tells a group that has no objects from one that has not been measured.
            reports.add(TieredStreamReport.newBuilder()
                    .setGroup(replica.group().value())
                    .build());
            Map<Long, TieredStreamReport.Builder> byStream = new TreeMap<>();
            for (ShardTier shard : describe.apply(replica).getShardsList()) {
                TieredStreamReport.Builder stream = byStream.computeIfAbsent(
                        shard.getStreamUid(),
                        uid -> TieredStreamReport.newBuilder()
                                .setGroup(replica.group().value())
                                .setStreamUid(uid));
                stream.setTieredBytes(stream.getTieredBytes() + shard.getBytes())
                        .setLocalBytes(stream.getLocalBytes() + shard.getLocalBytes());
            }
            byStream.values().stream()
                    .filter(it -> it.getTieredBytes() > 0
                            || image.stream(it.getStreamUid())
                                    .filter(stream ->
                                            TierPolicy.of(image, stream).uploads())
                                    .isPresent())
                    .forEach(it -> reports.add(it.build()));
        }
        streams = List.copyOf(reports);
    }

    @Override
    public void close() {
        timer.cancel();
        threads.shutdown();
        try {
            // A measurement must not outlive the replicas that it reads.
            boolean unused = threads.awaitTermination(MAX_MEASURING.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Closes the client of the store, after the node has stopped using it. */
    void disconnect() {
        connection.ifPresent(TierConnection::close);
    }
}
