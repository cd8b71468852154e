package io.millrace.controller;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.env.Timers;
import io.millrace.common.feature.ServerLevels;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Pressure;
import io.millrace.common.log.CommandLog;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.access.AccessApi;
import io.millrace.controller.access.AccessKeySealer;
import io.millrace.controller.access.AccountApi;
import io.millrace.controller.access.QuotaMetrics;
import io.millrace.controller.balance.Balancer;
import io.millrace.controller.balance.Balancing;
import io.millrace.controller.balance.LoadStamps;
import io.millrace.controller.balance.MovePorts;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.calls.CommandShares;
import io.millrace.controller.calls.Forwarding;
import io.millrace.controller.calls.GroupEndpoints;
import io.millrace.controller.calls.ReadTurns;
import io.millrace.controller.cluster.ClusterReport;
import io.millrace.controller.cluster.ControllerApi;
import io.millrace.controller.cluster.ControllerBackend;
import io.millrace.controller.cluster.ControllerQuorum;
import io.millrace.controller.cluster.FloorRaiser;
import io.millrace.controller.cluster.OperationsApi;
import io.millrace.controller.cluster.TimeKeeper;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.job.Coordination;
import io.millrace.controller.delivery.DeliveryApi;
import io.millrace.controller.delivery.FunctionApi;
import io.millrace.controller.encryption.DataKeyKeeper;
import io.millrace.controller.encryption.EncryptingProposer;
import io.millrace.controller.encryption.EncryptionApi;
import io.millrace.controller.encryption.EncryptionSettings;
import io.millrace.controller.erasure.ErasureLedgerApi;
import io.millrace.controller.group.CheckpointImports;
import io.millrace.controller.group.GroupApi;
import io.millrace.controller.group.command.GroupStartTimes;
import io.millrace.controller.hold.RetentionHolds;
import io.millrace.controller.kafkagroup.KafkaGroupApi;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.log.LatestOffsets;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.controller.log.MetadataResult;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.memory.MetadataBudget;
import io.millrace.controller.mirror.MirrorMetrics;
import io.millrace.controller.mirror.MirrorReports;
import io.millrace.controller.mirror.MirrorStreamApi;
import io.millrace.controller.origin.MirroredOrigins;
import io.millrace.controller.origin.OriginApi;
import io.millrace.controller.position.GrpcOffsetSearch;
import io.millrace.controller.position.GrpcShardMeter;
import io.millrace.controller.process.GroupCommander;
import io.millrace.controller.process.GrpcGroupCommander;
import io.millrace.controller.process.GrpcShardEnds;
import io.millrace.controller.process.ProcessRunner;
import io.millrace.controller.process.ShardEnds;
import io.millrace.controller.publish.ImagePublisher;
import io.millrace.controller.queue.QueueAdminApi;
import io.millrace.controller.registry.RegistryApi;
import io.millrace.controller.registry.RegistryHost;
import io.millrace.controller.registry.SchemaApi;
import io.millrace.controller.sharegroup.ShareGroupApi;
import io.millrace.controller.status.Finding;
import io.millrace.controller.status.OverdueBackup;
import io.millrace.controller.stream.AdminApi;
import io.millrace.controller.stream.Autoscaler;
import io.millrace.controller.stream.GraceFindings;
import io.millrace.controller.stream.command.GraceCommands;
import io.millrace.controller.table.TableApi;
import io.millrace.controller.table.state.ItemExpiry;
import io.millrace.controller.topic.PartitionNumbering;
import io.millrace.controller.topic.TopicApi;
import io.millrace.controller.transaction.NodeTransactionCalls;
import io.millrace.controller.transaction.TransactionApi;
import io.millrace.controller.undelete.StreamPurger;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.prometheus.client.Collector;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles one controller. Every controller is a member of the metadata group; only the leader makes decisions and
 * acts on them.
 *
 * <p>To start a controller, create it, pass {@link #stateMachine} to the Raft host, call {@link #start} with the log
 * that the host returns, and serve {@link #services}. The host may start before or after {@code start}. The thread
 * {@code millrace-controller} runs processes and the leader's duties, {@code millrace-image} sends metadata to
 * followers and estimates its size, {@code millrace-groups} coordinates consumer groups, and the log's thread applies entries.
 */
public final class Controller implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Controller.class);

    private final ControllerConfig config;
    private final ClusterEnvironment env;
    private final Channels channels;
    private final CollectorRegistry registry;
    private final ControllerThreads threads;
    private final NodeLiveness liveness;
    private final ImagePublisher publisher;
    private final MetadataStateMachine stateMachine;
    private final MetadataBudget budget;
    private final ClusterReport report;
    private final MirrorReports mirrors;
    private final StreamPurger purger;
    private final RetentionHolds holds;
    private final AtomicBoolean tickQueued = new AtomicBoolean();
    private volatile Optional<Running> running = Optional.empty();
    /** Only the state machine's listener uses this. */
    private volatile boolean wasBelowFloor;

    private volatile RegistryHost registryHost = RegistryHost.NONE;

    /** The components that exist once the log is available. */
    private record Running(
            ControllerBackend face,
            MetadataProposer proposer,
            LeaderGate gate,
            LeaderDuties duties,
            TimeKeeper time,
            Autoscaler autoscaler,
            Balancer balancer,
            DataKeyKeeper keys,
            PartitionNumbering numbering,
            ProcessRunner runner,
            Coordination coordination,
            Services services,
            List<Timers.Timer> ticks,
            List<Collector> metrics) {}

    /** Creates a controller that is idle until {@link #start} is called. */
    public Controller(ControllerConfig config, ClusterEnvironment env, Channels channels, CollectorRegistry registry) {
        this(config, env, channels, registry, ControllerThreads.real(config.self()));
    }

    Controller(
            ControllerConfig config,
            ClusterEnvironment env,
            Channels channels,
            CollectorRegistry registry,
            ControllerThreads threads) {
        this.config = config;
        this.env = env;
        this.channels = channels;
        this.registry = registry;
        this.threads = threads;
        liveness = new NodeLiveness(
                env.time(),
                ControllerSettings.NODE_TIMEOUT,
                config.settings().purges().slowAt());
        publisher = new ImagePublisher(threads.publisher(), ControllerSettings.HISTORY_RECORDS);
        stateMachine = new MetadataStateMachine(config.directory(), this::imageChanged);
        budget = new MetadataBudget(stateMachine::snapshot, config.settings().memory());
        report = new ClusterReport(
                config.self(), config.members().keySet(), config.settings().placement());
        mirrors = new MirrorReports(env.time(), config.noting(Pressure.MIRROR_REPORTS));
        holds = new RetentionHolds(
                stateMachine::coordination,
                node -> liveness.view().isAlive(node, env.time().monotonicNanos()),
                env.time());
        purger = new StreamPurger(
                config.settings().purges(),
                config.members().keySet(),
                command -> running().proposer().propose(command),
                groups -> running().balancer().measure(groups),
                env.time());
    }

    /** Returns the state machine of the metadata group, for the Raft host. */
    public MetadataStateMachine stateMachine() {
        return stateMachine;
    }

    /**
     * Starts the controller and subscribes to leadership changes.
     *
     * @param log this replica's log of the metadata group
     */
    public void start(CommandLog<MetadataResult> log) {
        start(
                log,
                new GrpcGroupCommander(channels, this::image, this::groupLeader),
                GrpcShardEnds.ofSealed(channels, new GroupEndpoints(this::image, this::groupLeader)));
    }

    /** Connects the registry to its server. Until then, no user may get a schema by its ID. Thread-safe. */
    public void useRegistryHost(RegistryHost host) {
        registryHost = host;
    }

    private Quotas quotas() {
        return Quotas.of(config.limits().get());
    }

    private Optional<NodeId> groupLeader(GroupId group) {
        return liveness.view().leader(group).map(Liveness.LeaderClaim::node);
    }

    void start(CommandLog<MetadataResult> log, GroupCommander groups, ShardEnds ends) {
        MetadataProposer proposer = new MetadataProposer(
                log,
                config.members(),
                () -> image().cluster(),
                this::nowMillis,
                this::quotas,
                new LoadStamps(this::image, liveness, env.time())::of,
                new LatestOffsets(
                        this::image,
                        GrpcShardEnds.ofOpen(channels, new GroupEndpoints(this::image, this::groupLeader))::of));
        TimeKeeper time = new TimeKeeper(
                env.time(),
                liveness,
                this::image,
                () -> GroupStartTimes.withDefinitions(stateMachine.coordination(), image()),
                config.settings().placement());
        LeaderDuties duties = new LeaderDuties(
                this::image,
                liveness,
                proposer,
                time,
                new AccessKeySealer(config.sealing(), env.random("access-key-seals")),
                new Balancing(config.settings().placement(), env.time().monotonicNanos()),
                env.time(),
                env.random("controller"),
                () -> RestoredPlace.read(config.directory()));
        Autoscaler autoscaler = new Autoscaler(
                this::image,
                liveness,
                proposer,
                config.limits(),
                config.settings().autoscale(),
                env.time());
        ProcessRunner runner = new ProcessRunner(
                threads.processes(), env, liveness::view, this::image, groups, ends, proposer::propose);
        PartitionNumbering numbering = new PartitionNumbering(this::image, ends, proposer, env.time());
        EncryptionSettings encryption = config.encryption()
                .orElseGet(() ->
                        new EncryptionSettings(MasterKeys.ofKeyring(List::of, env.random("data-keys")), () -> false))
                .checkedAgainst(this::image, liveness::view);
        DataKeyKeeper keys = new DataKeyKeeper(this::image, proposer::propose, encryption.masterKeys(), env.time());
        EncryptingProposer commands =
                new EncryptingProposer(this::image, proposer::propose, this::nodesHave, encryption, env.timers());
        Balancer balancer = new Balancer(
                new MovePorts(
                        env,
                        threads.processes(),
                        this::image,
                        proposer::leads,
                        new GrpcGroupCommander(channels, this::image, this::groupLeader)::move,
                        proposer::propose,
                        this::nodesHave),
                liveness::view,
                config.settings().placement());
        CommandShares shares = new CommandShares(config.noting(Pressure.CONTROLLER_WRITES));
        ControllerFace face =
                new ControllerFace(this, proposer, commands, duties, balancer, time, threads.processes(), shares);
        LeaderTurns turns = new LeaderTurns(config.self(), runner, liveness);
        Coordination coordination = new Coordination(
                stateMachine,
                proposer,
                threads.groups(),
                env.time(),
                new Coordination.Settings(
                        config.settings().kafkaSessions(),
                        this::quotas,
                        () -> config.limits().get().workersPerGroup(),
                        new GrpcShardMeter(channels, this::image, this::groupLeader),
                        env.timers(),
                        groups,
                        config.settings().idleGroupRetention(),
                        budget,
                        config.noting(Pressure.CONTROLLER_WRITES)));
        List<Timers.Timer> ticks = List.of(
                env.timers().every(ControllerSettings.TICK, this::tickSoon),
                env.timers()
                        .every(
                                MetadataBudget.INTERVAL,
                                () -> threads.publisher().execute(budget::measure)),
                env.timers().every(Coordination.TICK, coordination::lookSoon),
                env.timers().every(ItemExpiry.INTERVAL, coordination::expireItemsSoon),
                env.timers().every(Coordination.MEASURE, coordination::measureSoon));
        List<Collector> metrics = List.of(
                new ControllerMetrics(this),
                new MirrorMetrics(() -> leads() ? mirrors.list(image()) : List.of()),
                coordination.metrics(),
                coordination.limitMetrics(),
                coordination.transactionMetrics(),
                coordination.orderMetrics(),
                new QuotaMetrics(stateMachine, coordination::leads));
        FloorRaiser raiser = new FloorRaiser(
                config.members(),
                new ServerLevels(channels),
                proposer::proposeBelowFloor,
                duties::finishRestore,
                env.time());
        LeaderGate gate = new LeaderGate(proposer, raiser, leadership -> {
            threads.processes().execute(() -> turns.changed(leadership));
            tickSoon();
            coordination.turn(leadership);
        });
        running = Optional.of(new Running(
                face,
                proposer,
                gate,
                duties,
                time,
                autoscaler,
                balancer,
                keys,
                numbering,
                runner,
                coordination,
                services(face, coordination, encryption, keys, commands),
                ticks,
                metrics));
        metrics.forEach(registry::register);
        log.onLeadershipChange(gate::logChanged);
        gate.logChanged(log.leadership());
        LOG.info(
                "Controller {} of {} has started",
                config.self(),
                new TreeSet<>(config.members().keySet()));
    }

    /** Falls back to the last persisted time between a restart of all servers and their first heartbeats. */
    long nowMillis() {
        ClusterTime kept = image().cluster().time();
        return env.time().clusterTime().isKnown() || !kept.isKnown()
                ? env.time().wallMillis()
                : kept.millis();
    }

    private Services services(
            ControllerFace face,
            Coordination coordination,
            EncryptionSettings encryption,
            DataKeyKeeper keys,
            EncryptingProposer commands) {
        AdminCalls calls = callsOn(threads.processes(), face);
        AdminCalls groupCalls = callsOn(threads.groups(), face);
        MirroredOrigins origins = new MirroredOrigins(config.arns());
        Stream<BindableService> handlers = Stream.of(
                new AdminApi(
                        face,
                        calls,
                        env,
                        config.limits(),
                        report,
                        holds,
                        config.settings().purges()),
                new AccessApi(face, calls, config.sealing(), env.random("identities")),
                new AccountApi(face, calls, env, config.sealing()),
                new DeliveryApi(
                        face,
                        calls,
                        stateMachine::coordination,
                        coordination.stalls(),
                        coordination.undelivered(),
                        channels,
                        env,
                        config.sealing()),
                new SchemaApi(face, calls, stateMachine::registry),
                new RegistryApi(
                        face, calls, stateMachine::registry, () -> registryHost, threads.registry(), env.time()),
                new EncryptionApi(face, calls, encryption, keys, commands),
                new FunctionApi(
                        face,
                        calls,
                        stateMachine::coordination,
                        coordination,
                        coordination.stalls(),
                        env,
                        config.sealing()),
                new QueueAdminApi(face, calls, env),
                new TopicApi(face, calls, config.self(), env.time(), config.topicDefaults()),
                new ErasureLedgerApi(face, calls),
                new MirrorStreamApi(
                        face,
                        calls,
                        this::quotas,
                        mirrors,
                        new CheckpointImports(coordination, this::quotas, env.time()),
                        origins),
                new OriginApi(face, calls, origins),
                new OperationsApi(
                        face,
                        calls,
                        env.time(),
                        config.settings().placement(),
                        new ControllerQuorum(config.members(), channels),
                        face.balancer(),
                        config.settings().purges()),
                new GroupApi(
                        coordination,
                        groupCalls,
                        new GrpcOffsetSearch(channels, new GroupEndpoints(this::image, this::groupLeader)),
                        env.time()),
                new KafkaGroupApi(
                        coordination,
                        groupCalls,
                        env.random("kafka-members"),
                        env.timers(),
                        config.settings().kafkaSessions().consumer()),
                new TransactionApi(
                        coordination,
                        groupCalls,
                        new GrpcShardMeter(channels, this::image, this::groupLeader),
                        env.time(),
                        config.settings().maxTransactionTimeout()),
                new TableApi(coordination, groupCalls, env.timers()));
        return new Services(
                handlers.map(handler -> ServerInterceptors.intercept(handler, Forwarding.interceptor()))
                        .toList(),
                List.of(
                        new ControllerApi(
                                        face,
                                        new NodeTransactionCalls(coordination),
                                        holds,
                                        config.members().keySet(),
                                        env.time())
                                .bindService(),
                        new ShareGroupApi(coordination, groupCalls).bindService()));
    }

    private AdminCalls callsOn(Executor thread, ControllerFace face) {
        ReadTurns reads =
                new ReadTurns(face.proposer()::upToDate, thread, env.time(), config.noting(Pressure.CONTROLLER_READS));
        return new AdminCalls(face, new Forwarding(channels), reads, config.noting(Pressure.CONTROLLER_WRITES));
    }

    /**
     * The gRPC services of a controller.
     *
     * @param open the public services that controllers implement
     * @param internal ControllerService, for servers of the cluster
     */
    public record Services(List<ServerServiceDefinition> open, List<ServerServiceDefinition> internal) {}

    /**
     * Returns the services that the server must offer.
     *
     * @throws IllegalStateException if called before {@link #start}
     */
    public Services services() {
        return running().services();
    }

    /** Returns the latest metadata that this controller has applied. Thread-safe. */
    public MetadataImage image() {
        return stateMachine.image();
    }

    /** Returns whether this controller is the leader and may make decisions. Thread-safe. */
    public boolean leads() {
        return running.map(parts -> parts.proposer().leads()).orElse(false);
    }

    /** Returns the leading controller, if known. Thread-safe. */
    public Optional<NodeId> leader() {
        return running.flatMap(parts -> parts.proposer().leader());
    }

    /** Returns the view of the controller that its services use. */
    public ControllerBackend backend() {
        return running().face();
    }

    /** Returns what the cluster's status says; meaningful on the leader. Thread-safe. */
    List<Finding> findings() {
        return report.findings(backend(), env.time());
    }

    /** Returns the findings about memory and idle groups. */
    List<Finding> agingFindings() {
        return Stream.concat(budget.finding().stream(), running().coordination().findings().stream())
                .toList();
    }

    Duration retentionGrace() {
        return config.settings().retentionGrace();
    }

    List<Finding> retentionFindings() {
        return Stream.concat(
                        holds.findings(image()).stream(),
                        GraceFindings.of(image(), GraceCommands.time(image(), nowMillis())).stream())
                .toList();
    }

    /** Returns why there is no memory for a caller's command, or empty if there is. */
    Optional<String> lackOfMemory(MetadataEntry command) {
        return budget.rejection(command, () -> new Stamp(nowMillis(), quotas(), Optional.empty()));
    }

    Optional<Finding> overdueBackup() {
        return config.settings()
                .maxBackupAge()
                .get()
                .flatMap(age -> OverdueBackup.of(image().cluster().backupHistory(), age, nowMillis()));
    }

    int stalledMoves() {
        return running().balancer().report().stalls().size();
    }

    private boolean nodesHave(long metadataVersion) {
        return liveness.allHave(image(), metadataVersion);
    }

    StreamPurger purger() {
        return purger;
    }

    MirrorReports mirrors() {
        return mirrors;
    }

    NodeLiveness liveness() {
        return liveness;
    }

    ImagePublisher publisher() {
        return publisher;
    }

    private void imageChanged(List<MetadataRecord> records, MetadataImage image) {
        boolean isRaise = wasBelowFloor;
        wasBelowFloor = image.cluster().isBelowFloor();
        if (wasBelowFloor) {
            return;
        }
        publisher.imageChanged(records, image);
        running.ifPresent(parts -> {
            if (isRaise) {
                parts.gate().raised();
            }
            parts.runner().imageChanged();
            parts.coordination().lookSoon();
            tickSoon();
        });
    }

    /** Schedules the leader's periodic duties. Requests that arrive while a run is queued share that run. */
    private void tickSoon() {
        if (tickQueued.compareAndSet(false, true)) {
            threads.processes().execute(() -> {
                tickQueued.set(false);
                running.ifPresent(parts -> parts.gate().tick(image()));
                running.filter(parts -> parts.proposer().leads()).ifPresent(parts -> {
                    parts.time().look();
                    parts.duties().tick(config.settings().maxBackupAge().get());
                    parts.autoscaler().tick();
                    parts.balancer().tick();
                    parts.keys().tick();
                    parts.numbering().tick();
                    purger.tick(image(), liveness.view(), quotas().shardsPerCluster());
                });
            });
        }
    }

    private Running running() {
        return running.orElseThrow(() -> new IllegalStateException("the controller was not started"));
    }

    /** Stops the controller. The log is stopped by its owner. */
    @Override
    public void close() {
        running.ifPresent(parts -> {
            parts.ticks().forEach(Timers.Timer::cancel);
            parts.runner().stopLeading();
            parts.metrics().forEach(registry::unregister);
        });
        threads.close();
    }
}
