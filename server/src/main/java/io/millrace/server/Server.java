package io.millrace.server;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.access.service.PublicServices;
import io.millrace.common.env.Timers;
import io.millrace.common.error.SafeText;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.grpc.SlowServer;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.tls.TlsFiles;
import io.millrace.node.cluster.ControllerCalls;
import io.millrace.node.cluster.NodeCluster;
import io.millrace.raft.RaftHost;
import io.millrace.server.config.ControllerAddress;
import io.millrace.server.config.Role;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectory;
import io.millrace.server.data.DataDisk;
import io.millrace.server.encryption.KeyServices;
import io.millrace.server.erasure.OutputErasureApi;
import io.millrace.server.grpc.GrpcEndpoint;
import io.millrace.server.grpc.GrpcExecutor;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.server.grpc.StandardServices;
import io.millrace.server.health.AdminHttp;
import io.millrace.server.health.DiagnosticsApi;
import io.millrace.server.health.HeapWatch;
import io.millrace.server.health.PressureMetrics;
import io.millrace.server.health.Readiness;
import io.millrace.server.health.StartProgress;
import io.millrace.server.identity.CallCheck;
import io.millrace.server.identity.IdentityApi;
import io.millrace.server.identity.IdentityMetrics;
import io.millrace.server.identity.IdentityWatch;
import io.millrace.server.identity.RaftCheck;
import io.millrace.server.identity.ServerIdentity;
import io.millrace.server.live.LiveSettings;
import io.millrace.server.live.SettingsApi;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server. It creates its components, starts them in order and stops them in reverse order, but makes no decisions
 * itself. A JVM may run several servers.
 */
public final class Server implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    private final ServerConfig config;
    private final ServerContext context;
    private final LiveSettings live;
    private final StartProgress progress = new StartProgress();
    private final HeapWatch heap = new HeapWatch();
    /** The shutdown actions, in reverse order of creation. */
    private final Deque<Runnable> closing = new ArrayDeque<>();

    private volatile Roles running = new Roles(Optional.empty(), Optional.empty());
    private volatile State state = State.STARTING;
    private volatile Optional<String> held = Optional.empty();
    private volatile Supplier<Optional<String>> obstacle = Optional::empty;

    private enum State {
        STARTING,
        STARTED,
        STOPPING
    }

    /** Creates a server with fixed settings. Nothing is opened until {@link #start} is called. */
    public Server(ServerConfig config, ServerContext context) {
        this(config, context, () -> config);
    }

    /**
     * Creates a server. Nothing is opened until {@link #start} is called.
     *
     * @param source reloads the settings
     */
    public Server(ServerConfig config, ServerContext context, Supplier<ServerConfig> source) {
        this.config = config;
        this.context = context;
        live = new LiveSettings(config, source);
    }

    /**
     * Opens all resources and joins the cluster. This method returns before the server is ready.
     *
     * @throws StartException if a port or the data directory cannot be opened, after closing everything that was opened
     */
    public synchronized void start() {
        Timers.Timer reports = progress.report(context.environment(), LOG::info);
        try {
            open();
            state = State.STARTED;
        } catch (IOException e) {
            close();
            throw new StartException(String.valueOf(e.getMessage()), e);
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        } finally {
            reports.cancel();
        }
    }

    /** Makes the health checks report a reason for not being ready, until this is called with none. Thread-safe. */
    public void holdReadiness(Optional<String> reason) {
        held = reason;
    }

    /** Returns the server's settings. */
    public ServerConfig config() {
        return config;
    }

    /** Returns whether the server can currently perform its roles. Thread-safe. */
    public Readiness readiness() {
        if (state != State.STARTED) {
            return state == State.STARTING ? progress.readiness() : Readiness.not("the server is stopping");
        }
        return obstacle.get().map(Readiness::not).orElseGet(running::readiness);
    }

    /**
     * Announces the shutdown, transfers leaderships while still serving, and then closes all resources. Further calls
     * have no effect.
     */
    @Override
    public synchronized void close() {
        state = State.STOPPING;
        while (!closing.isEmpty()) {
            Runnable step = closing.pop();
            try {
                step.run();
            } catch (RuntimeException | LinkageError e) {
                LOG.warn("A component failed to close", e);
            }
        }
    }

    private void open() throws IOException {
        config.warnings().forEach(warning -> LOG.warn("{}", SafeText.of(warning)));
        context.metrics().register(new ClockMetrics(context.environment().time()));
        context.metrics().register(heap);
        context.metrics().register(new PressureMetrics(context.pressures()));
        closing.push(context.environment().timers().every(HeapWatch.PERIOD, heap::sample)::cancel);
        DataDirectory directory =
                DataDirectory.open(config.data().dir(), config.node().id());
        closing.push(directory::close);
        ExecutorService executor = GrpcExecutor.create(() -> context.pressures().note(Pressure.CALL_THREADS));
        closing.push(executor::shutdownNow);
        ServerCertificates certificates =
                new ServerCertificates(config, context.environment().machine(), executor);
        closing.push(certificates::close);
        context.metrics().register(certificates);
        NodeCluster cluster = new NodeCluster(config.node().id());
        ServerIdentity identity = new ServerIdentity(
                config,
                directory,
                context.environment().random("process"),
                () -> running.image(cluster).get(),
                () -> running.controller().filter(ControllerRole::leads).isPresent());
        CallCheck calls = new CallCheck(identity);
        ServerChannels channels =
                new ServerChannels(config, certificates.ofServers(), executor, List.of(calls.stamping()));
        closing.push(channels::close);
        progress.begin("asking the controllers for their feature level");
        UpgradeCheck.run(config, channels);
        ClientPorts ports = new ClientPorts(context.fatal());
        DataDisk disk = new DataDisk(
                () -> SpaceBudget.Disk.of(directory.path()), config.data().sharedDisk());
        RaftHost raft = new RaftHost(
                new ComponentSettings(config).raftHost(directory.path().resolve("raft"), certificates.ofServers()),
                context.environment(),
                channels,
                cluster::endpoint,
                context.metrics(),
                new SpaceBudget(disk, () -> live.watermarks().slowAt()),
                ports);
        raft.useAddresses(ControllerRole.members(config));
        raft.checkPeers(new RaftCheck(identity, context.environment().time()));
        IdentityWatch watch = new IdentityWatch(
                config, identity, channels, context.environment().timers(), executor, context.fatal());
        context.metrics().register(new IdentityMetrics(watch));
        obstacle = watch::obstacle;
        ControllerCalls controllers = new ControllerCalls(controllerEndpoints(), channels, context.environment());
        progress.begin("opening its stores");
        Roles roles = roles(directory, disk, raft, channels, cluster, controllers, watch, certificates);
        AdminHttp admin = new AdminHttp(
                config.listen(), context.metrics(), config.metrics().maxSeries(), this::reportedReadiness);
        closing.push(ports.add(admin::close));
        List<ServerServiceDefinition> internal = new ArrayList<>(roles.internalServices());
        raft.checkpointService().limitRate(live::copyRate);
        internal.add(raft.checkpointService().bindService());
        internal.add(new SettingsApi(live, certificates::reload, executor).bindService());
        internal.add(
                new DiagnosticsApi(Version.current(), live, this::readiness, context.metrics(), roles.image(cluster))
                        .bindService());
        internal.add(new IdentityApi(identity).bindService());
        OutputErasureApi outputs = new OutputErasureApi(config.has(Role.DELIVERY));
        internal.add(outputs.bindService());
        RetryRunnerApi retries = new RetryRunnerApi();
        internal.add(retries.bindService());
        internal.replaceAll(service -> ServerInterceptors.intercept(service, calls));
        roles.node().ifPresent(role -> closing.push(role::close));
        List<ServerServiceDefinition> open = roles.openServices(controllers, channels);
        if (config.has(Role.GATEWAY)) {
            ApplicationMetrics applications =
                    new ApplicationMetrics(context.environment().time());
            context.metrics().register(applications.gauges());
            open.add(applications.bindService());
        }
        DeliveryErrorsApi deliveryErrors = new DeliveryErrorsApi();
        open.add(deliveryErrors.bindService());
        PublicServices.verify(open, this::serves);
        CallerGuard guard = new CallerGuard(config, context, live, roles.usableImage(cluster));
        closing.push(guard::close);
        roles.controller().ifPresent(role -> role.useSubjectAccess(guard.subjectAccess(), context.pressures()));
        roles.controller()
                .ifPresent(role -> role.useDenials(
                        guard.readDenials(), context.environment().timers()));
        roles.node().ifPresent(role -> role.useDenials(guard.readDenials()));
        List<ServerInterceptor> interceptors = new ArrayList<>(guard.ofNetwork());
        interceptors.add(calls);
        interceptors.add(new SlowServer(raft::isSlow));
        StandardServices standard = new StandardServices(
                open, () -> reportedReadiness().isReady(), context.environment().timers());
        // This covers a port that fails to open. Otherwise, the services must close before the port does.
        closing.push(standard::close);
        GrpcEndpoint frontEnd = new GrpcEndpoint(
                config,
                certificates.ofServers(),
                open,
                interceptors,
                standard.behind(guard.ofStandardServices()),
                internal,
                executor,
                context.newStallWatch());
        closing.push(ports.add(frontEnd::close));
        closing.push(ports.add(standard::close));
        roles.node().ifPresent(role -> closing.push(role::endServices));
        closing.push(raft::stop);
        roles.controller().ifPresent(role -> closing.push(role::close));
        roles.node().ifPresent(role -> closing.push(role::withdraw));
        raft.admit(() -> roles.image(cluster).get().nodes().values().stream()
                .collect(Collectors.toMap(NodeInfo::id, NodeInfo::raftEndpoint)));
        closing.push(watch::close);
        progress.begin("asking the controllers which cluster they belong to");
        watch.check();
        progress.begin("checking and opening its Raft logs");
        raft.start();
        roles.node().ifPresent(NodeRole::start);
        watch.start(() -> roles.node().ifPresent(NodeRole::join));
        progress.begin("opening its client endpoints");
        if (config.has(Role.GATEWAY)) {
            GatewayRole gateway = new GatewayRole(
                    config,
                    certificates.ofGateway(),
                    context,
                    live,
                    open,
                    guard,
                    roles.usableImage(cluster),
                    this::readiness,
                    executor);
            closing.push(ports.add(gateway::close));
        }
        if (config.registry().isEnabled()) {
            closing.push(
                    ports.add(new RegistryRole(
                            config,
                            certificates.ofServers(),
                            context,
                            open,
                            guard,
                            roles.usableImage(cluster),
                            executor)::close));
        }
        if (config.console().isEnabled()) {
            Optional<TlsFiles> tls = config.tls().isEnabled() ? certificates.ofGateway() : Optional.empty();
            closing.push(ports.add(new ConsoleRole(config, tls, context, open, channels, guard, executor)::close));
        }
        if (config.kafka().isEnabled()) {
            KafkaNode node = roles.node().orElseThrow().forKafka();
            closing.push(ports.add(
                    new KafkaRole(config, certificates, context, open, guard, cluster::image, node, executor)::close));
        }
        if (config.has(Role.DELIVERY)) {
            DeliveryRole deliveries = new DeliveryRole(
                    config, context, channels, live::sealing, roles.usableImage(cluster), guard::mayRetryErrors);
            closing.push(deliveries::close);
            deliveryErrors.begin(deliveries);
            retries.begin(deliveries);
            outputs.begin(deliveries.outputs());
        }
        closing.push(() -> leave(raft, roles));
        closing.push(standard::publishHealth);
    }

    /** Returns what the health checks of HTTP and gRPC report. */
    private Readiness reportedReadiness() {
        return held.map(Readiness::not).orElseGet(this::readiness);
    }

    /** Every server serves the controllers' services, if only as a proxy. */
    private boolean serves(Handler handler) {
        return switch (handler) {
            case CONTROLLER, EVERY_SERVER -> true;
            case NODE -> config.has(Role.NODE);
            case GATEWAY -> config.has(Role.GATEWAY);
        };
    }

    private static void leave(RaftHost raft, Roles roles) {
        roles.node().ifPresent(NodeRole::announceStop);
        raft.handOver();
        // The leading controller may have changed since the first announcement.
        roles.node().ifPresent(NodeRole::announceStop);
    }

    private Roles roles(
            DataDirectory directory,
            DataDisk disk,
            RaftHost raft,
            ServerChannels channels,
            NodeCluster cluster,
            ControllerCalls controllers,
            IdentityWatch watch,
            ServerCertificates certificates)
            throws IOException {
        KeyServices keys = new KeyServices(
                config.encryption(),
                live::keyring,
                context.passphraseIterations(),
                context.environment(),
                context.metrics());
        closing.push(keys::close);
        Optional<ControllerRole> controllerRole = config.has(Role.CONTROLLER)
                ? Optional.of(new ControllerRole(config, context, live, keys.masterKeys(), directory, raft, channels))
                : Optional.empty();
        Optional<NodeRole> nodeRole = config.has(Role.NODE)
                ? Optional.of(new NodeRole(
                        config,
                        context,
                        live,
                        keys.masterKeys(),
                        directory,
                        disk,
                        raft,
                        channels,
                        cluster,
                        controllers,
                        watch,
                        certificates,
                        heap))
                : Optional.empty();
        running = new Roles(controllerRole, nodeRole);
        return running;
    }

    private List<String> controllerEndpoints() {
        return config.cluster().controllers().stream()
                .map(ControllerAddress::grpcEndpoint)
                .toList();
    }
}
