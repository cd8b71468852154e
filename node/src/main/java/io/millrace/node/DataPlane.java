package io.millrace.node;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.millrace.common.concurrent.Coalesced;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.ShardCapacity;
import io.millrace.node.api.ImportApi;
import io.millrace.node.api.NodeApi;
import io.millrace.node.api.QueueApi;
import io.millrace.node.api.StreamApi;
import io.millrace.node.api.UsageReport;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.Listening;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.cluster.PlacementClaims;
import io.millrace.node.cluster.ShareCoordinator;
import io.millrace.node.cluster.TransactionCoordinator;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.encryption.EncryptionMetrics;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.node.job.JobKind;
import io.millrace.node.job.JobRunner;
import io.millrace.node.job.audit.AuditApi;
import io.millrace.node.job.audit.Auditor;
import io.millrace.node.job.audit.Scrubber;
import io.millrace.node.job.clean.AncestorLeaders;
import io.millrace.node.job.clean.Cleaner;
import io.millrace.node.job.clean.SweepApi;
import io.millrace.node.job.erase.ErasureApi;
import io.millrace.node.job.erase.ErasureParts;
import io.millrace.node.job.erase.ErasureSteps;
import io.millrace.node.job.erase.GroupPurger;
import io.millrace.node.job.erase.PendingErasures;
import io.millrace.node.job.erase.PurgeApi;
import io.millrace.node.job.hold.HoldExpiry;
import io.millrace.node.job.move.MoveApi;
import io.millrace.node.job.move.MoveSteps;
import io.millrace.node.job.retention.HoldSource;
import io.millrace.node.job.retention.OldTransactions;
import io.millrace.node.job.retention.ReaderHolds;
import io.millrace.node.job.retention.RetentionTask;
import io.millrace.node.job.retention.ShardReporter;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.Tier;
import io.millrace.node.job.tier.TierThreads;
import io.millrace.node.load.LoadMeters;
import io.millrace.node.load.LoadSnapshot;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.partition.PartitionApi;
import io.millrace.node.peer.OriginInterceptor;
import io.millrace.node.peer.Peers;
import io.millrace.node.peer.Tips;
import io.millrace.node.queue.QueuePlane;
import io.millrace.node.read.PositionResolver;
import io.millrace.node.read.RecordPoller;
import io.millrace.node.read.ShardEnd;
import io.millrace.node.reader.FrozenPeers;
import io.millrace.node.reader.FrozenReads;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.node.share.ReadDenials;
import io.millrace.node.share.SharePlane;
import io.millrace.node.subscribe.SubscriptionEngine;
import io.millrace.node.subscribe.SubscriptionMetrics;
import io.millrace.node.subscribe.SubscriptionSettings;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.node.throttle.Throttles;
import io.millrace.node.tier.TierPlace;
import io.millrace.node.write.ImportWriter;
import io.millrace.node.write.InheritedRecords;
import io.millrace.node.write.WritePath;
import io.millrace.proto.internal.v1.DescribeTierResponse;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Assembles the data plane of a node: writes, polls, subscriptions, retention, and their gRPC services. It requires a
 * view of the cluster and channels to other servers.
 */
public final class DataPlane implements AutoCloseable {

    private final ServingContext context;
    private final ServingThreads threads;
    private final WritePath writes;
    private final StreamApi streams;
    private final NodeApi nodes;
    private final QueuePlane queues;
    private final ShardReader reader;
    private final QueueApi queueApi;
    private final PartitionApi partitions;
    private final SharePlane shares;
    private final SubscriptionEngine subscriptions;
    private final JobRunner jobs;
    private final Timer transactionTimer;
    private final Tier tier;

    private final DataKeys keys;
    private final Timer keyTimer;
    private final Coalesced keyRefreshes;
    private final Auditor auditor;
    private final Scrubber scrubber;
    private final Cleaner cleaner;
    private final SweepApi sweeps;

    private final PurgeApi purges;
    private final MoveApi moves;
    private final ErasureApi erasures;
    private final ImportApi imports;
    private final AutoCloseable watching;

    /**
     * Creates and starts all components.
     *
     * @param limits supplies the current limits; called repeatedly
     * @param view this node's view of the cluster; groups may be added and removed later
     * @param channels the channels to other servers, authenticated with the cluster secret
     * @param freshness refreshes the view when a lookup fails and before records are trimmed
     * @param reporter reports expired shards to the controller
     * @param holdSource knows where deliveries and functions stand
     * @param coordinator confirms transactions, and hears of those that stay open
     * @param shareCoordinator knows the configs of share groups, and where they start
     * @param placements decides whether a write agrees with the placement of keys
     * @param remote has the records that are neither on the replicas' disks nor in objects
     * @param place the bucket of tiered storage
     * @param pressures is told when clients fill a queue or a budget
     * @param registry this server's metrics registry
     */
    public DataPlane(
            DataPlaneSettings settings,
            Supplier<Limits> limits,
            Environment env,
            ClusterView view,
            Channels channels,
            MetadataFreshness freshness,
            ShardReporter reporter,
            HoldSource holdSource,
            TransactionCoordinator coordinator,
            ShareCoordinator shareCoordinator,
            PlacementClaims placements,
            MasterKeys masterKeys,
            RemoteBlocks remote,
            TierPlace place,
            ErasureParts erasureParts,
            Pressures pressures,
            CollectorRegistry registry) {
        threads = new ServingThreads(settings.queues(), env.time(), pressures, registry);
        Peers peers = new Peers(channels, settings.peerTimeout());
        context = new ServingContext(
                env,
                view,
                new StreamCatalog(view),
                peers,
                new Tips(view, peers, env.timers(), threads.notifications()),
                new IteratorTokens(() -> view.image().cluster().tokenKey(), env.time()),
                new Throttles(limits, env),
                new TrafficMetrics(registry),
                new LoadMeters(() -> ShardCapacity.of(limits.get()), env));

        keys = new DataKeys(view::image, masterKeys, env.time(), env.random("block-nonces"));
        registry.register(new EncryptionMetrics(view::image, keys));
        keyRefreshes = new Coalesced(threads.notifications(), keys::refresh);
        keyTimer = env.timers().every(DataKeys.RETRY_INTERVAL, keyRefreshes::request);
        DiskGuard disks = new DiskGuard(settings.watermarks(), view::disks, env.random("disk-guard"));
        writes = new WritePath(
                context,
                keys,
                coordinator,
                new InheritedRecords(placements, view, this::reader, threads.readersBehind()),
                disks,
                settings.batcher(),
                settings.linger(),
                threads.responses(),
                threads.retries(),
                pressures);
        jobs = new JobRunner(env).register(registry);
        TierThreads tierThreads = TierThreads.start();
        tier = new Tier(
                place,
                new Tier.Node(
                        env,
                        view,
                        keys,
                        settings.watermarks(),
                        remote,
                        pressures,
                        (node, request) -> view.endpoint(node)
                                .map(endpoint -> peers.verifyObject(endpoint, request))
                                .orElseGet(() -> CompletableFuture.failedFuture(
                                        new MillraceException(ErrorCode.UNAVAILABLE, "It has no known address.")))),
                tierThreads,
                jobs,
                registry);
        reader = new ShardReader(context, keys, tier.blocks(), threads.repairs());
        ShardEnd ends = new ShardEnd(context.catalog(), env.time());
        RecordPoller poller = new RecordPoller(
                context,
                reader,
                ends,
                writes::completeBeforeMillis,
                threads.readersAtTip(),
                new WaitingCalls(settings.waitingPolls(), pressures));
        subscriptions = new SubscriptionEngine(
                context,
                reader,
                ends,
                new SubscriptionSettings(
                        settings.eventBytes(), limits.get().getRecordsCount(), SubscriptionSettings.HEARTBEAT),
                new SubscriptionMetrics(registry),
                threads.notifications(),
                threads.readersAtTip(),
                threads.readersBehind());
        streams = new StreamApi(
                context,
                limits,
                writes.router(),
                new PositionResolver(context, reader),
                poller,
                subscriptions,
                freshness,
                threads.readersAtTip());
        PartitionApi.Threads partitionThreads = new PartitionApi.Threads(
                threads.retries(), threads.readersAtTip(), threads.searches(), threads.trims());
        shares = new SharePlane(
                context,
                freshness,
                shareCoordinator,
                reader,
                partitionThreads,
                threads.queues(),
                new WaitingCalls(settings.waitingPolls(), pressures));
        shares.start(jobs, threads.shares(), channels);
        partitions = new PartitionApi(
                context,
                freshness,
                writes.batches(),
                reader,
                shares::serve,
                partitionThreads,
                new WaitingCalls(settings.waitingPolls(), pressures));
        queues = new QueuePlane(
                context,
                keys,
                writes,
                reader,
                channels,
                freshness,
                threads.queues(),
                new WaitingCalls(settings.waitingPolls(), pressures),
                registry);
        imports = new ImportApi(
                context, freshness, new ImportWriter(env.time(), keys, disks, pressures), threads.retries());
        queueApi = new QueueApi(queues.router(), freshness);
        nodes = new NodeApi(
                view, env, reader, shares, new UsageReport(view, context.metrics(), env), threads.measurements());
        auditor = new Auditor(env, view, peers, settings.audits(), threads.audit(), threads.auditRequests(), registry);
        scrubber = new Scrubber(env.timers(), view, peers, threads.audit());
        ShardRewriter rewriter = new ShardRewriter(keys);
        ReaderHolds readers = new ReaderHolds(
                view.self(), settings.retentionInterval(), holdSource, reader.positions(), disks, registry);
        cleaner = new Cleaner(
                env,
                view,
                freshness,
                rewriter,
                AncestorLeaders.of(view, peers),
                settings.cleaner(),
                auditor::isComparing,
                readers::lastKnown,
                jobs,
                registry);
        jobs.repeat(JobKind.CLEANER, threads.cleaner(), settings.cleaner().get().interval(), cleaner::step);
        sweeps = new SweepApi(view, env.time(), rewriter, auditor::isComparing, threads.sweeps());
        purges = new PurgeApi(view, keys, erasureParts.envelopes(), env.time());
        moves = new MoveApi(
                view,
                new MoveSteps(new FrozenPeers(view, peers), disks::hasSpareSpace, env.time(), threads.retries()),
                new FrozenReads(tier.blocks()),
                env.time(),
                threads.frozenReads());
        erasures = new ErasureApi(
                context,
                new ErasureSteps(
                        context,
                        freshness,
                        rewriter,
                        new GroupPurger(view, peers, purges),
                        tier,
                        erasureParts,
                        settings.cleaner(),
                        registry),
                threads.erasures());

        RetentionTask retention = new RetentionTask(context, reader.positions(), freshness, reporter, readers, jobs);
        HoldExpiry holds = new HoldExpiry(view, freshness, env.time(), settings.watermarks(), jobs, registry);
        jobs.every(JobKind.RETENTION, threads.retention(), settings.retentionInterval(), retention::run);
        jobs.every(JobKind.HOLDS, threads.retention(), settings.retentionInterval(), holds::run);
        PendingErasures pending = new PendingErasures(
                view, erasures, env.random("pending-erasures")::nextLong, jobs.failures(JobKind.ERASURES));
        jobs.repeat(JobKind.ERASURES, threads.retention(), Duration.ofSeconds(1), pending::step);
        jobs.every(JobKind.TIER, tierThreads.task(), settings.retentionInterval(), tier::run);
        Coalesced reports =
                new Coalesced(threads.notifications(), new OldTransactions(view, env.time(), coordinator)::report);
        transactionTimer = env.timers().every(OldTransactions.INTERVAL, reports::request);
        watching = view.onChange(new Coalesced(threads.notifications(), this::clusterChanged)::request);
    }

    /** Creates and starts the data plane of a server that has no {@code tier.place}, share groups, deliveries or functions. */
    public DataPlane(
            DataPlaneSettings settings,
            Supplier<Limits> limits,
            Environment env,
            ClusterView view,
            Channels channels,
            MetadataFreshness freshness,
            ShardReporter reporter,
            TransactionCoordinator coordinator,
            PlacementClaims placements,
            MasterKeys masterKeys,
            RemoteBlocks remote,
            Pressures pressures,
            CollectorRegistry registry) {
        this(
                settings,
                limits,
                env,
                view,
                channels,
                freshness,
                reporter,
                HoldSource.NONE,
                coordinator,
                ShareCoordinator.NONE,
                placements,
                masterKeys,
                remote,
                TierPlace.NONE,
                ErasureParts.NONE,
                pressures,
                registry);
    }

    /** Returns the public StreamService. */
    public BindableService streamService() {
        return () -> ServerInterceptors.intercept(streams, new OriginInterceptor());
    }

    /** Returns the public PartitionService. */
    public BindableService partitionService() {
        return partitions;
    }

    /** Returns the public QueueService. */
    public BindableService queueService() {
        return () -> ServerInterceptors.intercept(queueApi, new OriginInterceptor());
    }

    /** Returns the public ImportService. */
    public BindableService importService() {
        return () -> ServerInterceptors.intercept(imports, new OriginInterceptor());
    }

    /** Returns the public ErasureService. */
    public BindableService erasureService() {
        return () -> ServerInterceptors.intercept(erasures, new OriginInterceptor());
    }

    /** Returns PurgeService, which only servers of the cluster may call. */
    public BindableService purgeService() {
        return purges;
    }

    /** Returns SweepService, which only servers of the cluster may call. */
    public BindableService sweepService() {
        return sweeps;
    }

    /** Returns MoveService, which only servers of the cluster may call. */
    public BindableService moveService() {
        return moves;
    }

    /** Returns why the cleaner keeps failing, by the UID of the stream. */
    public Map<Long, String> cleanerStalls() {
        return cleaner.stalls();
    }

    /** Returns a few sentences about other background jobs that make no progress, or none. */
    public List<String> jobStalls() {
        return jobs.stalls();
    }

    /** Returns TierService, which only servers of the cluster may call. */
    public BindableService tierService() {
        return tier.service(threads.measurements());
    }

    /** Says how much of each shard of a replica is in the bucket. Reads from disk. */
    public DescribeTierResponse describeTier(GroupReplica replica) {
        return Tier.describe(replica);
    }

    /** Returns a few sentences about what does not work in tiered storage, or none. */
    public List<String> tierProblems() {
        return tier.problems();
    }

    /** Returns QueueTransferService, which only servers of the cluster may call. */
    public BindableService queueTransferService() {
        return queues.transferService();
    }

    /** Returns the subscription engine, for the Kinesis protocol. */
    public SubscriptionEngine subscriptions() {
        return subscriptions;
    }

    /** Returns the load of the shards that this node leads, as of the last interval. */
    public LoadSnapshot load() {
        return context.loads().latest();
    }

    /** Returns the data keys that this node needs and does not have. */
    public MissingKeys missingKeys() {
        return keys.missing();
    }

    /** Returns NodeService, which only servers of the cluster may call. */
    public BindableService nodeService() {
        return nodes;
    }

    /** Returns AuditService, which only servers of the cluster may call. */
    public BindableService auditService() {
        return new AuditApi(context.view(), context.catalog(), auditor, tier);
    }

    /**
     * Rejects new work and stops the threads. Writes that are already in a log get a response if they complete soon.
     */
    @Override
    public void close() {
        Listening.stop(watching);
        jobs.close();
        transactionTimer.cancel();

        tier.close();
        keyTimer.cancel();

        auditor.close();
        scrubber.close();
        subscriptions.close();
        queues.close();
        shares.close();
        writes.close();
        context.throttles().close();
        context.loads().close();
        threads.close();
    }

    private void clusterChanged() {
        keyRefreshes.request();
        writes.leadersChanged();
        queues.clusterChanged();
        streams.clusterChanged();
        subscriptions.imageChanged();
    }

    /** Returns the executor for measurements that read from disk. It may throw OVERLOADED. */
    public Executor measurements() {
        return threads.measurements();
    }

    public ShardReader reader() {
        return reader;
    }

    /** See {@link SharePlane#useDenials}. */
    public void useDenials(ReadDenials denials) {
        shares.useDenials(denials);
    }
}
