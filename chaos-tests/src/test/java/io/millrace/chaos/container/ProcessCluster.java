package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.millrace.chaos.check.StorageEvent;
import io.millrace.chaos.history.Header;
import io.millrace.chaos.history.Op;
import io.millrace.chaos.history.Outcome;
import io.millrace.chaos.report.Summary;
import io.millrace.cli.Commands;
import io.millrace.local.LocalCluster;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.GroupStatus;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.cluster.DiskThrottle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Three server processes for histories on machines without Docker. Servers can be killed, isolated from each other and
 * switched to another version. Their disks cannot lose power. For one thread.
 */
public final class ProcessCluster implements HistoryCluster, AutoCloseable {
    public static final String THIS_VERSION = System.getProperty("java.class.path");

    private static final Duration TIMEOUT = Duration.ofSeconds(120);

    private final String name;
    private final Path directory;
    private final List<ProcessServer> servers;
    private final Map<List<ProcessServer>, List<LinkProxy>> links = new HashMap<>();
    private final List<LinkProxy> abandoned = new ArrayList<>();
    private final Set<ProcessServer> corrupted = new HashSet<>();
    private final List<Recorder> recorders = new ArrayList<>();
    private Set<StorageEvent> mustCover = Set.of();
    private boolean aged = true;

    /** Prepares servers whose logs and histories go to the {@linkplain HistoryDirectory directory} with this name. */
    public ProcessCluster(String name) {
        this.name = name;
        directory = HistoryDirectory.emptied(name);
        BackgroundFailures.watchLogs(directory);
        servers = IntStream.range(0, 3)
                .mapToObj(index -> new ProcessServer(index, directory))
                .toList();
        servers.forEach(this::openLinks);
    }

    private void openLinks(ProcessServer from) {
        servers.forEach(to -> links.computeIfAbsent(List.of(from, to), pair -> new ArrayList<>())
                .addAll(0, from.linksTo(to)));
    }

    /** Leaves out the past of its streams and the restore, which take longer than a short history. */
    void withoutPast() {
        aged = false;
    }

    /** Notes that the test corrupts the files of a server, which may therefore report corruption. */
    void corrupts(ProcessServer server) {
        corrupted.add(server);
    }

    /** Gives the servers small files before they start, and has each history fail unless it covers these events. */
    void mustCover(StorageEvent... events) {
        mustCover = Set.of(events);
        CoverageWatch.SERVER_SETTINGS.forEach(
                (name, value) -> servers.forEach(server -> server.configure(name + "=" + value)));
    }

    @Override
    public List<ProcessServer> nodes() {
        return servers;
    }

    @Override
    public List<String> endpoints() {
        return servers.stream().map(ProcessServer::endpoint).toList();
    }

    /** Starts servers that are down with the classes of a version, and waits until they are ready. */
    public void start(List<ProcessServer> some, String classPath) {
        some.forEach(server -> launch(server, classPath));
        some.forEach(ProcessServer::awaitReady);
    }

    /** Starts a server without waiting for it. */
    void launch(ProcessServer server, String classPath) {
        aged &= classPath.equals(THIS_VERSION);
        server.launch(classPath, controllers());
    }

    /** Starts a server with this version unless it runs, and does not wait. */
    void revive(ProcessServer server) {
        if (!server.isRunning()) {
            server.launch(THIS_VERSION, controllers());
        }
    }

    private String controllers() {
        return servers.stream().map(ProcessServer::asController).collect(Collectors.joining(","));
    }

    /** Returns the directory of the servers' logs. */
    public Path directory() {
        return directory;
    }

    @Override
    public boolean isAged() {
        return aged;
    }

    /** Replaces the cluster with one that is restored from a new backup, at the same addresses. */
    public void restore() {
        String backups = directory.resolve("backups").toString();
        command(servers.get(0), "backup", "--to", backups);
        servers.forEach(ProcessServer::kill);
        for (ProcessServer server : servers) {
            try {
                LocalCluster.deleteTree(server.dataDir());
            } catch (IOException e) {
                throw new UncheckedIOException("cannot delete " + server.dataDir(), e);
            }
            command(server, "restore", "--from", backups);
        }
        start(servers, THIS_VERSION);
    }

    /** Has the disks throttle a share of the writes, or none if that is 0. A server that starts again does not throttle. */
    public void throttle(double share) {
        Map<String, String> thresholds = share == 0 ? Map.of() : DiskThrottle.settings(directory, share);
        servers.forEach(server -> server.writeSettings(controllers(), thresholds));
        String config = servers.get(0).settingsFile().toString();
        Await.until(
                "all servers have reloaded their settings",
                TIMEOUT,
                HistoryCluster.POLL,
                () -> Commands.run("cluster", "reload", "--config", config).startsWith("0:"),
                () -> Commands.run("cluster", "reload", "--config", config));
    }

    private static void command(ProcessServer server, String... words) {
        List<String> arguments = new ArrayList<>(List.of("cluster"));
        arguments.addAll(List.of(words));
        arguments.addAll(List.of("--config", server.settingsFile().toString()));
        assertThat(Commands.run(arguments.toArray(String[]::new))).startsWith("0:");
    }

    /** Holds up the gRPC connections that some servers have opened to another one while something is done. Raft is not affected. */
    public void stalled(List<ProcessServer> callers, ProcessServer target, Runnable meanwhile) {
        cut(
                callers.stream()
                        .map(caller -> links.get(List.of(caller, target)).get(0))
                        .toList(),
                meanwhile);
    }

    /** Cuts a server off from the others while something is done. Clients still reach it. */
    void isolated(ProcessServer server, Runnable meanwhile) {
        cut(links((from, to) -> from.equals(server) || to.equals(server)), meanwhile);
    }

    /** Returns the links between different servers that match, by who opens their connections and who accepts them. */
    List<LinkProxy> links(BiPredicate<ProcessServer, ProcessServer> fromAndTo) {
        return links.entrySet().stream()
                .filter(link -> !link.getKey().get(0).equals(link.getKey().get(1))
                        && fromAndTo.test(link.getKey().get(0), link.getKey().get(1)))
                .flatMap(link -> link.getValue().stream())
                .toList();
    }

    static void cut(List<LinkProxy> links, Runnable meanwhile) {
        links.forEach(LinkProxy::cut);
        try {
            meanwhile.run();
        } finally {
            links.forEach(LinkProxy::heal);
        }
    }

    /**
     * Kills a server without a sign to the others, and gives its name a new address, as when the machine of a pod is lost. The old
     * address never responds again.
     */
    void vanish(ProcessServer server) {
        List<LinkProxy> old = links((from, to) -> to.equals(server));
        old.forEach(LinkProxy::cut);
        links((from, to) -> from.equals(server)).forEach(LinkProxy::forget);
        server.kill();
        abandoned.addAll(old);
        for (ProcessServer other : others(server)) {
            links.remove(List.of(other, server));
            other.renumberLinks();
            openLinks(other);
            other.writeHosts();
        }
    }

    List<ProcessServer> others(ProcessServer server) {
        return servers.stream().filter(other -> !other.equals(server)).toList();
    }

    /** Returns whether the cluster reports no problem. */
    boolean isHealthy() {
        return status().filter(status -> status.getProblemsCount() == 0).isPresent();
    }

    /** Returns the server that the function names in the cluster's status, as soon as it names one. */
    public ProcessServer find(Function<ClusterStatusResponse, String> role) {
        AtomicReference<ProcessServer> found = new AtomicReference<>();
        Await.until(
                "the role is filled",
                TIMEOUT,
                HistoryCluster.POLL,
                () -> status().map(role)
                        .flatMap(id -> servers.stream()
                                .filter(server -> server.id().equals(id))
                                .findFirst())
                        .map(server -> found.compareAndSet(null, server))
                        .orElse(false),
                () -> status().toString());
        return Objects.requireNonNull(found.get());
    }

    Optional<ClusterStatusResponse> status() {
        try {
            return Optional.of(servers.get(0).probe().status());
        } catch (StatusRuntimeException notNow) {
            return Optional.empty();
        }
    }

    /** Notes in all histories when a fault begins and ends. */
    void fault(String description, Runnable fault) {
        System.out.println(Instant.now() + " " + description);
        recorders.forEach(recorder -> recorder.nemesis(Op.FAULT, recorder.now(), description));
        fault.run();
        recorders.forEach(recorder -> recorder.nemesis(Op.HEAL, recorder.now(), description));
    }

    /** Runs the workloads during a course of faults, and returns the verdict on each history. */
    List<Summary> record(
            Map<String, BiFunction<HistoryCluster, Recorder, Workload>> kinds, Consumer<List<Workload>> course) {
        List<Workload> workloads = new ArrayList<>();
        try {
            new TreeMap<>(kinds).forEach((label, kind) -> {
                Recorder recorder = HistoryRun.recorder(
                        directory,
                        new Header(
                                name + "/" + label,
                                label,
                                name,
                                "processes",
                                0,
                                HistoryRun.commit(),
                                Instant.now().toString(),
                                0));
                recorders.add(recorder);
                workloads.add(kind.apply(this, recorder));
            });
            workloads.forEach(Workload::create);
            if (aged) {
                restore();
            }
            CoverageWatch coverage = new CoverageWatch(
                    () -> servers.stream()
                            .filter(server -> !corrupted.contains(server))
                            .flatMap(ProcessServer::logLines),
                    mustCover);
            workloads.forEach(Workload::prepare);
            long start = System.nanoTime();
            recorders.forEach(recorder -> recorder.begin(start));
            begin(workloads);
            course.accept(workloads);
            coverage.awaitWanted();
            workloads.forEach(Workload::stopWriting);
            Await.until(
                    "all replicas are level",
                    TIMEOUT,
                    HistoryCluster.POLL,
                    () -> status().filter(
                                    status -> status.getGroupsList().stream().allMatch(this::isLevel))
                            .isPresent(),
                    () -> status().toString());
            recorders.forEach(recorder -> recorder.settled(Outcome.OK, "all replicas are level"));
            workloads.forEach(workload -> workload.finish(TIMEOUT));
            coverage.record(recorders, false);
            return recorders.stream().map(HistoryRun::verdict).toList();
        } finally {
            workloads.forEach(Workload::close);
            recorders.clear();
        }
    }

    /** Only the first writes are throttled, because a nearly full disk also stops the moves and packs that a history must cover. */
    private void begin(List<Workload> workloads) {
        if (!aged) {
            workloads.forEach(Workload::start);
            return;
        }
        throttle(DiskThrottle.SLIGHT);
        workloads.forEach(Workload::start);
        Await.until(
                "the status reports throttled writes",
                TIMEOUT,
                HistoryCluster.POLL,
                () -> status().toString().contains("throttled"),
                () -> status().toString());
        workloads.forEach(Workload::awaitFirstWrites);
        throttle(0);
    }

    private boolean isLevel(GroupStatus group) {
        return !group.getLeader().isEmpty()
                && group.getAppliedIndexCount() == servers.size()
                && Set.copyOf(group.getAppliedIndexList()).size() == 1;
    }

    @Override
    public void close() {
        servers.forEach(ProcessServer::close);
        links.values().forEach(link -> link.forEach(LinkProxy::close));
        abandoned.forEach(LinkProxy::close);
    }
}
