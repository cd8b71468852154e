package io.millrace.raft;

import static io.millrace.raft.RaftCluster.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.LogPosition;
import io.millrace.raft.FaultyNetwork.Weather;
import io.millrace.raft.log.Commands;
import io.millrace.raft.log.LogFiles;
import io.millrace.raft.ratis.LogDisk.Step;
import io.millrace.testkit.Await;
import io.millrace.testkit.RecordingStateMachine.Applied;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;

/**
 * Writes to a group of three on four real hosts, under the faults that a seed chooses. Ratis has its own threads and clocks, so a seed
 * repeats the faults of each round, but not the order of messages.
 */
final class FaultyRun implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMillis(200);
    private static final RaftTuning TUNING = RaftCluster.TUNING
            .withTimeouts(new RaftTuning.Timeouts(
                    TIMEOUT, TIMEOUT.multipliedBy(2), TIMEOUT, TIMEOUT.multipliedBy(2), TIMEOUT, Await.LIMIT))
            .withFlush(new RaftTuning.FlushPolicy(1000, Duration.ofSeconds(5), 0, Duration.ofHours(1)));
    private static final int TICK_MILLIS = 25;
    private static final int MIN_ROUNDS = 40;
    private static final int MAX_ROUNDS = 400;

    private final Random random;
    private final Random stalls;
    private final RaftRules rules;
    private final FaultyNetwork network;
    private final FailingSends sends;
    private final RaftCluster cluster;
    private final Map<NodeId, FaultyDisk> disks = new ConcurrentHashMap<>();
    private final Set<NodeId> dead = ConcurrentHashMap.newKeySet();
    private final Set<Applied> acknowledged = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong ticks = new AtomicLong();

    /** The members that the group has, or is changing to. */
    private List<RaftMember> members;

    /** The fourth host, which is still leaving while {@link #changing}. */
    private RaftMember spare;

    /** The new member of a change that is taken back after it has succeeded. */
    private Optional<NodeId> toAbandon = Optional.empty();

    private boolean changing;
    private CompletableFuture<Boolean> change = CompletableFuture.completedFuture(false);
    private volatile double stallChance;
    private volatile double pauseChance;

    FaultyRun(Path directory, long seed) {
        random = new Random(seed);
        stalls = new Random(random.nextLong());
        rules = new RaftRules(disks::get, this::replica, () -> stall(pauseChance, "pauses"));
        network = new FaultyNetwork(new Random(random.nextLong()), rules);
        sends = new FailingSends(receiver -> failsToSend());
        cluster = RaftCluster.stopped(directory, TUNING, network::listenPort);
        members = List.copyOf(cluster.members());
        spare = cluster.addHost();
        for (NodeId node : cluster.nodes()) {
            disks.put(node, new FaultyDisk(cluster, node));
            disks.get(node).beforeEachStep((step, path) -> diskStep(node, step, path));
        }
        members.forEach(member -> cluster.restart(member.id()));
    }

    /** Runs rounds of about a second until all these events have happened, checks the records, and returns the counts of all events. */
    Map<String, Long> run(Set<String> events) throws IOException {
        writer.scheduleWithFixedDelay(this::write, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
        for (int round = 0;
                round < MIN_ROUNDS
                        || (round < MAX_ROUNDS && !rules.counts().keySet().containsAll(events));
                round++) {
            round();
        }
        network.set(Weather.CALM);
        stallChance = 0;
        pauseChance = 0;
        cluster.await("the change of members ends", this::continueChange);
        writer.shutdown();
        cluster.write(GROUP, "last");
        for (RaftMember member : members) {
            cluster.await(
                    member.id() + " has every acknowledged record",
                    () -> Set.copyOf(cluster.machine(member.id()).applied()).containsAll(acknowledged));
        }
        check();
        return rules.counts();
    }

    private void round() throws IOException {
        network.set(new Weather(
                oneOf(0.05, 0.3, 0.7), oneOf(0.02, 0.2), oneOf(0, 0, 0.03), (int) oneOf(100, 150, 200, 900)));
        stallChance = oneOf(0, 0.03, 0.15);
        pauseChance = 0.02;
        NodeId victim = members.get(random.nextInt(members.size())).id();
        switch (random.nextInt(16)) {
            case 0 -> crash(victim, FaultyDisk::afterKill);
            case 1 -> crash(leaders().findFirst().orElse(victim), FaultyDisk::afterPowerFailure);
            case 2, 3 -> leaders().forEach(network::cutOff);
            case 4 -> network.cutOff(victim);
            case 5, 6 -> leaders().forEach(leader -> cluster.host(leader).handOver(GROUP, victim));
            case 7 -> replace(victim);
            case 8 -> {}
            default -> {
                leaders().forEach(network::freeze);
                pauseChance = 0.7;
            }
        }
        continueChange();
        long end = ticks.get() + 15 + random.nextInt(40);
        cluster.await("the round's writes are sent", () -> ticks.get() >= end);
        cluster.nodes().forEach(network::reconnect);
        check();
    }

    private void check() {
        for (RaftMember member : members) {
            for (Applied entry : cluster.machine(member.id()).applied()) {
                isCommitted(entry);
                readBack(member.id(), entry.position());
            }
        }
        assertThat(rules.violations()).isEmpty();
    }

    /** An applied entry is read from its file, which a truncation may have renamed and shortened. */
    private void readBack(NodeId node, LogPosition position) {
        CommandLog<String> log = cluster.log(node);
        // During an installation, the state is ahead of a log that may have other entries.
        ByteBuffer command = position.index() <= log.status().commitIndex()
                ? log.reader().orElseThrow().command(position.index())
                : null;
        if (command != null) {
            isCommitted(new Applied(position, UTF_8.decode(command).toString()));
            rules.count("reads of the log");
        }
    }

    private void isCommitted(Applied entry) {
        rules.requireOne("the committed entry " + entry.position().index(), entry);
    }

    /** Writes to everyone who believes that it leads. */
    private void write() {
        long tick = ticks.incrementAndGet();
        for (NodeId node : cluster.nodes()) {
            CommandLog<String> log = cluster.logOrNull(node);
            String command = node + "-" + tick;
            if (log != null && log.leadership().ready()) {
                log.propose(UTF_8.encode(command)).thenAccept(committed -> {
                    if (!dead.contains(node)) {
                        Applied entry = new Applied(committed.position(), command);
                        isCommitted(entry);
                        acknowledged.add(entry);
                        rules.count("records");
                    }
                });
            }
        }
    }

    private void diskStep(NodeId node, Step step, Path path) {
        if (step == Step.TRUNCATE) {
            rules.count("truncations");
        } else if (step == Step.RENAME && path.endsWith("installation")) {
            rules.count("installations");
        }
        // The rare steps would otherwise hardly ever be slow.
        stall(step == Step.WRITE || step == Step.SYNC ? stallChance : 0.5, "stalls");
        if (step == Step.RENAME && LogFiles.isSegment(path)) {
            readBeforeRenaming(node);
        }
    }

    /** The log has already given a file its new name in memory, so a read of one of its entries must look for it. */
    private void readBeforeRenaming(NodeId node) {
        Division replica = replica(node);
        if (replica == null) {
            return;
        }
        try {
            RaftLog log = replica.getRaftLog();
            // The newest applied entry may still be in the cache.
            long index = Math.min(replica.getInfo().getLastAppliedIndex() - 1, log.getLastCommittedIndex());
            LogEntryProto entry = log.get(index);
            if (entry != null && entry.hasStateMachineLogEntry()) {
                isCommitted(new Applied(
                        new LogPosition(entry.getTerm(), entry.getIndex()),
                        UTF_8.decode(Commands.of(entry)).toString()));
                rules.count("reads during a renaming");
            }
        } catch (RaftLogIOException unreadable) {
            rules.require(false, unreadable.getMessage());
        } catch (IllegalStateException closing) {
            // A host that crashes or leaves closes its log before its worker ends.
        }
    }

    private boolean failsToSend() {
        boolean fails = stalls.nextDouble() < stallChance / 10;
        if (fails) {
            rules.count("failed sends");
        }
        return fails;
    }

    private void stall(double chance, String kind) {
        if (stalls.nextDouble() < chance) {
            rules.count(kind);
            new CompletableFuture<Void>()
                    .completeOnTimeout(null, stalls.nextInt(400), TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    /** Nobody hears the host between its image and its end. */
    private void crash(NodeId node, Function<FaultyDisk, FaultyDisk.Image> kind) throws IOException {
        dead.add(node);
        network.cutOff(node);
        cluster.stopServing(node);
        change = CompletableFuture.completedFuture(false);
        FaultyDisk.Image image = disks.get(node).crash(kind);
        cluster.crash(node);
        disks.get(node).restore(image);
        cluster.restart(node);
        assertThat(cluster.host(node).waitingGroups())
                .as("groups of %s that lost their log", node)
                .isEmpty();
        dead.remove(node);
        network.reconnect(node);
        rules.count("crashes");
    }

    private void replace(NodeId victim) {
        if (!changing) {
            cluster.join(spare.id(), members);
            toAbandon = random.nextInt(3) == 0 ? Optional.of(spare.id()) : Optional.empty();
            exchangeWithSpare(victim);
        }
    }

    private void exchangeWithSpare(NodeId victim) {
        RaftMember joining = spare;
        spare = members.stream()
                .filter(member -> member.id().equals(victim))
                .findFirst()
                .orElseThrow();
        members = members.stream()
                .map(member -> member.equals(spare) ? joining : member)
                .toList();
        change = CompletableFuture.completedFuture(false);
        changing = true;
    }

    /** Does what the controller would, and returns whether no change is left. */
    private boolean continueChange() {
        boolean hasChanged = changing && change.getNow(false);
        if (hasChanged && toAbandon.isPresent()) {
            exchangeWithSpare(toAbandon.get());
            toAbandon = Optional.empty();
            rules.count("abandoned changes");
        } else if (hasChanged) {
            members.forEach(member -> cluster.host(member.id()).membersAre(GROUP, members));
            network.cutOff(spare.id());
            cluster.leave(spare.id());
            rules.count("changes of members");
            changing = false;
        } else if (changing && change.isDone()) {
            leaders()
                    .findFirst()
                    .ifPresent(leader -> change =
                            cluster.host(leader).setMembers(GROUP, members).handle((done, failure) -> failure == null));
        }
        return !changing;
    }

    private Stream<NodeId> leaders() {
        return cluster.nodes().stream()
                .filter(node -> cluster.logOrNull(node) != null
                        && cluster.log(node).leadership().ready());
    }

    private Division replica(NodeId node) {
        return cluster.host(node).division(GROUP);
    }

    private double oneOf(double... values) {
        return values[random.nextInt(values.length)];
    }

    @Override
    public void close() {
        writer.shutdown();
        disks.values().forEach(FaultyDisk::close);
        cluster.close();
        network.close();
        sends.close();
        rules.close();
    }
}
