package io.millrace.raft.monitor;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.FatalHandler;
import io.millrace.raft.RaftHostConfig;
import io.millrace.raft.RaftMember;
import io.millrace.raft.member.GracefulStop;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.transport.PeerProbe;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures this server's disk and its round trips to other members, and gives its leaderships away while it is an
 * {@linkplain Slowness outlier}. Ratis never does that, because heartbeats need no disk. The disk is measured with a file
 * of its own, so an idle server knows its state too. One thread calls {@link #run}; the other methods are thread-safe.
 *
 * <p>Ratis commits only what the leader has synced, so a leader with a sick disk delays every write. If one of an
 * outlier's syncs hangs for another 20 seconds, the server exits. Timing the log's own syncs would make an idle server
 * look healthy, and give it its leaderships back. The price is that an idle server syncs once a second, and that a fault
 * which affects only the log's files is not seen. Such a leader reports after 10 s that it cannot commit, and exits after
 * a minute.
 */
public final class HostHealth {
    private static final Logger LOG = LoggerFactory.getLogger(HostHealth.class);

    /** The threshold is this part of the election timeout, which operators raise on slow networks. */
    private static final int THRESHOLD_DIVISOR = 4;

    /** A delay of this length is reported even if all servers have it. */
    private static final Duration ALWAYS_REPORTED = Duration.ofSeconds(2);

    private static final int MAX_HUNG_SECONDS = 20;

    /** Rounds that were delayed run in a burst, and would count one pause several times. */
    private static final Duration MIN_ROUND = Duration.ofMillis(500);

    /** Each peer calls once a second, and gives up a call after three. */
    private static final int MAX_UNCALLED_ROUNDS = 6;

    /** What other threads may read. */
    public record Reading(Slowness.Sample median, Duration worst, Optional<String> problem) {}

    private final NodeId self;
    private final Path file;
    private final Supplier<Collection<HostedGroup<?>>> groups;
    private final PeerProbe probe;
    private final BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints;
    private final GracefulStop leadership;
    private final TimeSource time;
    private final Executor syncing;
    private final FatalHandler fatal;
    private final Slowness slowness;
    private final Stopwatch<Void> disk;
    private final Map<NodeId, Stopwatch<Duration>> peers = new HashMap<>();
    private final Set<GroupId> handingOver = ConcurrentHashMap.newKeySet();
    private final AtomicInteger uncalledRounds = new AtomicInteger();
    private volatile boolean reachesPeer;
    private long roundNanos;
    private int hungSeconds;
    private volatile Reading reading;

    /** @param syncing a thread that may hang with the disk */
    public HostHealth(
            RaftHostConfig config,
            Supplier<Collection<HostedGroup<?>>> groups,
            PeerProbe probe,
            BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints,
            TimeSource time,
            Executor syncing,
            FatalHandler fatal) {
        self = config.self();
        file = config.storageDir().resolve("sync-probe");
        this.groups = groups;
        this.probe = probe;
        this.endpoints = endpoints;
        this.time = time;
        this.syncing = syncing;
        this.fatal = fatal;
        leadership = new GracefulStop(self, probe, endpoints);
        slowness = new Slowness(config.tuning().timeouts().electionMin().dividedBy(THRESHOLD_DIVISOR));
        disk = new Stopwatch<>(time);
        roundNanos = time.monotonicNanos();
        reading = new Reading(slowness.median(), Duration.ZERO, Optional.empty());
    }

    public Reading reading() {
        return reading;
    }

    /** Notes that a peer measures its round trip to this server. */
    void called() {
        uncalledRounds.set(0);
    }

    /** Returns whether no peer has reached this server for some seconds, although it reaches one of them. */
    boolean isUncalled() {
        return uncalledRounds.get() >= MAX_UNCALLED_ROUNDS;
    }

    /** Returns whether calls between this server and its peers work in both directions. */
    boolean isConnected() {
        return reachesPeer && uncalledRounds.get() < MAX_UNCALLED_ROUNDS / 2;
    }

    /** Returns a sentence if this server is very slow and its replicas do not say so, because it is no outlier. */
    public Optional<String> stall() {
        Reading now = reading;
        return now.problem().isEmpty() && now.median().delay().compareTo(ALWAYS_REPORTED) >= 0
                ? Optional.of("The server is slow: " + now.median().describe() + ".")
                : Optional.empty();
    }

    /** Takes a sample and acts on it, once a second. */
    public void run() {
        long now = time.monotonicNanos();
        if (now - roundNanos < MIN_ROUND.toNanos()) {
            return;
        }
        roundNanos = now;
        Map<NodeId, Duration> delays = new HashMap<>();
        peers.forEach((id, peer) -> peer.result().ifPresent(delay -> delays.put(id, delay)));
        reachesPeer = !delays.isEmpty();
        // Peers that have just returned need some rounds to call again.
        uncalledRounds.updateAndGet(rounds -> reachesPeer ? Math.min(rounds + 1, MAX_UNCALLED_ROUNDS) : 0);
        slowness.observe(new Slowness.Sample(disk.duration(), nearestPeer()), delays.values());
        publish();
        hungSeconds = slowness.isOutlier() && disk.isRunning() ? hungSeconds + 1 : 0;
        if (hungSeconds == MAX_HUNG_SECONDS) {
            fatal.hung(
                    "the disk of " + file.getParent() + " has not finished a sync for "
                            + disk.duration().toSeconds()
                            + " s, so this server stops, and clients turn to the others; repair the disk, and start the server again");
        }
        if (slowness.isOutlier()) {
            delays.values().removeIf(delay -> !slowness.isMuchFaster(delay));
            groups.get().forEach(group -> handOver(group, delays.keySet()));
        }
        measure();
    }

    /** With a single peer, nothing tells which of the two is slow. */
    private Duration nearestPeer() {
        List<Duration> roundTrips = peers.values().stream()
                .filter(peer -> peer.result().isPresent())
                .map(Stopwatch::duration)
                .toList();
        return roundTrips.size() < 2 ? Duration.ZERO : Collections.min(roundTrips);
    }

    private void publish() {
        Optional<String> problem = slowness.problem();
        if (problem.isPresent() && reading.problem().isEmpty()) {
            LOG.warn("This server is much slower than the others, and gives up its leaderships: {}", problem.get());
        } else if (problem.isEmpty() && reading.problem().isPresent()) {
            LOG.info("This server is no longer slow");
        }
        reading = new Reading(slowness.median(), slowness.worst(), problem);
        groups.get().forEach(group -> group.lag().serverIsSlow(problem));
    }

    private void handOver(HostedGroup<?> group, Set<NodeId> fast) {
        Set<NodeId> lagging = group.lag().laggingMembers().keySet();
        List<RaftMember> heirs = group.members().stream()
                .filter(member -> fast.contains(member.id()) && !lagging.contains(member.id()))
                .toList();
        // An election that needs this server's vote would wait for its disk, and might never end.
        if (2 * heirs.size() > group.members().size()
                && group.leadership().current().ready()
                && handingOver.add(group.group())) {
            var unused = leadership
                    .handOver(group, heirs)
                    .whenComplete((done, failure) -> handingOver.remove(group.group()));
        }
    }

    private void measure() {
        disk.repeat(() -> CompletableFuture.runAsync(this::sync, syncing));
        Map<NodeId, Optional<String>> others = new HashMap<>();
        for (HostedGroup<?> group : groups.get()) {
            group.members().forEach(member -> others.put(member.id(), endpoints.apply(member.id(), group.members())));
        }
        others.remove(self);
        peers.keySet().retainAll(others.keySet());
        others.forEach((id, endpoint) ->
                peers.computeIfAbsent(id, absent -> new Stopwatch<>(time)).repeat(() -> probe.delay(endpoint)));
    }

    private void sync() {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(1));
            channel.force(false);
        } catch (IOException e) {
            // The log reports a disk that fails.
            LOG.debug("{} was not synced", file, e);
        }
    }
}
