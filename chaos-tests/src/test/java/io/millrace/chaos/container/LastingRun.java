package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.Corruption;
import io.millrace.chaos.FileKind;
import io.millrace.chaos.SlowSyncs;
import io.millrace.proto.api.v1.GroupStatus;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Inflicts faults that leave a majority, and checks the cluster <em>while they last</em>: {@link Newcomers} succeed again and again, and
 * no server exits for the fault of another. The history's checkers judge the records afterward. For one thread.
 */
final class LastingRun {
    /** The loss of a log file leaves thousands of blocks to repair, which takes minutes under load. */
    private static final Duration RECOVERY = Duration.ofMinutes(10);

    private static final Duration BETWEEN_VISITS = Duration.ofSeconds(5);

    private final ProcessCluster cluster;
    private final SlowSyncs syncs;
    private final Duration length;
    private final Random random;
    private final Newcomers newcomers;

    /** @param length how long each fault lasts at least; it always lasts until new clients have succeeded once */
    LastingRun(ProcessCluster cluster, SlowSyncs syncs, Duration length, long seed) {
        this.cluster = cluster;
        this.syncs = syncs;
        this.length = length;
        random = new Random(seed);
        newcomers = new Newcomers(cluster);
        // The first clients load their classes.
        newcomers.visit(cluster.nodes().get(0));
    }

    ProcessCluster cluster() {
        return cluster;
    }

    /** Inflicts a fault on the leading controller or on the leader of a replica group. */
    void inflict(LastingFault fault) {
        int role = random.nextInt(2);
        ProcessServer victim = cluster.find(status ->
                role == 0 ? status.getControllerLeader() : status.getGroups(0).getLeader());
        cluster.fault(fault + " on " + victim.id(), () -> fault.inflict(this, victim));
        Await.until(
                "the cluster reports no problem",
                RECOVERY,
                HistoryCluster.POLL,
                () -> isHealthy(List.of()),
                () -> cluster.status().toString());
    }

    /**
     * Corrupts one file of a server while another one is cut off and has fallen behind, and lets that one return. Records and indexes
     * change under the running server, which may lead and be asked for a copy. The other files are read only at a start.
     *
     * @param fallBehind waits until the others have stored more
     */
    void corrupt(ProcessServer victim, FileKind kind, Corruption corruption, Runnable fallBehind) {
        ProcessServer behind = cluster.others(victim).get(random.nextInt(2));
        cluster.corrupts(victim);
        cluster.fault(
                corruption + " in " + kind + " on " + victim.id() + " while " + behind.id() + " is behind", () -> {
                    AtomicReference<Path> file = new AtomicReference<>();
                    Runnable corrupt = () -> file.set(apply(corruption, kind.any(victim.dataDir(), random)));
                    cluster.isolated(behind, () -> {
                        fallBehind.run();
                        Await.until(
                                victim.id() + " has a file of the kind " + kind,
                                () -> !kind.all(victim.dataDir()).isEmpty());
                        if (kind == FileKind.TABLE || kind == FileKind.PACK) {
                            victim.frozen(corrupt);
                        } else {
                            victim.kill();
                            corrupt.run();
                            cluster.revive(victim);
                        }
                    });
                    Await.until(
                            "the cluster has repaired " + victim.id(),
                            RECOVERY,
                            BETWEEN_VISITS,
                            () -> {
                                visit(victim);
                                if (kind == FileKind.METADATA_SNAPSHOT) {
                                    followAdvice(victim, Objects.requireNonNull(file.get()));
                                }
                                excuse(victim);
                                return isHealthy(List.of(victim));
                            },
                            () -> cluster.status().toString());
                });
    }

    /** A controller never gives up its snapshot by itself. It exits, and asks the operator to move the file. */
    private void followAdvice(ProcessServer server, Path snapshot) {
        if (!server.isRunning() && server.logLines().anyMatch(line -> line.contains("move that file elsewhere"))) {
            apply(Corruption.MISSING_FILE, snapshot);
        }
    }

    private Path apply(Corruption corruption, Path file) {
        try {
            corruption.apply(file, random);
            return file;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends new clients for as long as a fault lasts. The first ones begin at the victim, and later ones at each server in turn. */
    void last(ProcessServer victim) {
        long end = System.nanoTime() + length.toNanos();
        AtomicInteger turn = new AtomicInteger(cluster.nodes().indexOf(victim));
        Await.until(
                "the fault has lasted",
                length.plus(RECOVERY),
                BETWEEN_VISITS,
                () -> {
                    visit(cluster.nodes()
                            .get(turn.getAndIncrement() % cluster.nodes().size()));
                    return System.nanoTime() - end >= 0;
                },
                () -> "");
    }

    private void visit(ProcessServer first) {
        Map<String, Long> millis = newcomers.visit(first);
        System.out.println(Instant.now() + "   milliseconds of new clients at " + first.id() + ": " + millis);
    }

    /** Cuts links for the length of a fault. */
    void cut(BiPredicate<ProcessServer, ProcessServer> fromAndTo, ProcessServer victim) {
        List<LinkProxy> links = cluster.links(fromAndTo);
        withholding(links, () -> ProcessCluster.cut(links, () -> last(victim)));
    }

    /** Fails unless the links have withheld data while something was done. */
    static void withholding(List<LinkProxy> links, Runnable fault) {
        long before = links.stream().mapToLong(LinkProxy::withheld).sum();
        fault.run();
        assertThat(links.stream().mapToLong(LinkProxy::withheld).sum()).isGreaterThan(before);
    }

    /** Keeps a server down for the length of a fault. */
    void without(ProcessServer server) {
        server.kill();
        last(server);
        cluster.revive(server);
    }

    /** Does something once the server has noticed that its syncs are slow. */
    void slowSyncs(ProcessServer server, int millis, Runnable meanwhile) {
        try {
            syncs.delay(server.dataDir(), millis);
            Await.until(server.id() + " has a slow disk", () -> server.metric("millrace_server_delay_seconds") >= 0.5);
            meanwhile.run();
            syncs.delay(server.dataDir(), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns another server, preferably one that leads something. */
    ProcessServer otherLeader(ProcessServer server) {
        Set<String> leaders = cluster.status().stream()
                .flatMap(status -> Stream.concat(
                        Stream.of(status.getControllerLeader()),
                        status.getGroupsList().stream().map(GroupStatus::getLeader)))
                .collect(Collectors.toSet());
        List<ProcessServer> others = cluster.others(server);
        return others.stream()
                .filter(other -> leaders.contains(other.id()))
                .findFirst()
                .orElse(others.get(0));
    }

    /** Accepts that a server has exited for a fault of its own, and starts it again, as its supervisor would. */
    void excuse(ProcessServer server) {
        BackgroundFailures.claim(message -> message.contains("/" + server.id() + "-"))
                .forEach(message -> {
                    System.out.println(message);
                    server.kill();
                });
        cluster.revive(server);
    }

    private boolean isHealthy(List<ProcessServer> mayExit) {
        assertThat(cluster.nodes())
                .filteredOn(server -> !mayExit.contains(server))
                .allMatch(ProcessServer::isRunning, "runs");
        return cluster.nodes().stream().allMatch(ProcessServer::isReady) && cluster.isHealthy();
    }
}
