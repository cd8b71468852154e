package io.millrace.raft;

import io.millrace.common.env.AwakeTime;
import io.millrace.common.env.TimeSource;
import io.millrace.common.id.NodeId;
import io.millrace.raft.checkpoint.CopyStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer.Division;

/**
 * Watches whether one replica keeps up with its leader and, while it leads, whether the other members do. A follower's
 * own commit index does not show this, because it stops advancing when appends fail. Thread-safe.
 */
final class LagMonitor {
    private static final Duration MAX_SAMPLE_GAP = Duration.ofSeconds(5);

    private final NodeId self;
    private final DivisionHandle handle;
    private final GroupProgress progress;
    private final TimeSource time;
    private final AtomicLong leaderCommit = new AtomicLong(-1);

    /**
     * The first commit index of a leader, which may be this replica, or -1 until one is known. A starting replica is not
     * ready until it has applied that entry. It follows the leader during a copy, which may take hours.
     */
    private final AtomicLong firstCommit = new AtomicLong(-1);

    private volatile Map<NodeId, String> lagging = Map.of();

    // Guarded by this.
    private final CatchUp own = new CatchUp();
    private Map<NodeId, CatchUp> followers = Map.of();

    LagMonitor(NodeId self, DivisionHandle handle, GroupProgress progress, TimeSource time) {
        this.progress = progress;
        this.self = self;
        this.handle = handle;
        this.time = new AwakeTime(time, MAX_SAMPLE_GAP);
    }

    /** Records the commit index that arrived with an append or a heartbeat. This does not block. */
    void leaderCommitted(long index) {
        firstCommit.compareAndSet(-1, index);
        leaderCommit.accumulateAndGet(index, Math::max);
    }

    /** Takes a sample. This is called once a second. */
    synchronized void sample(Division division) {
        long now = time.monotonicNanos();
        long committed = division.getRaftLog().getLastCommittedIndex();
        own.observe(division.getInfo().getLastAppliedIndex(), Math.max(committed, leaderCommit.get()), now);
        if (progress.copy().isPresent()) {
            firstCommit.accumulateAndGet(leaderCommit.get(), Math::max);
        }
        Map<NodeId, CatchUp> sampled = new HashMap<>();
        Map<NodeId, String> behind = new TreeMap<>();
        if (division.getInfo().isLeader()) {
            firstCommit.compareAndSet(-1, committed);
            Map<String, Long> commits = DivisionHandle.commitIndexes(division);
            for (RaftPeer peer : handle.voters()) {
                NodeId member = new NodeId(peer.getId().toString());
                if (!member.equals(self)) {
                    long reached = commits.getOrDefault(member.value(), -1L);
                    CatchUp follower = followers.getOrDefault(member, new CatchUp());
                    follower.observe(reached, committed, now);
                    follower.problem(reached, committed, now).ifPresent(problem -> behind.put(member, problem));
                    sampled.put(member, follower);
                }
            }
        }
        followers = sampled;
        lagging = Collections.unmodifiableMap(behind);
    }

    /** See {@link io.millrace.common.log.CommandLog#problem}. */
    synchronized Optional<String> problem() {
        Division division = handle.division();
        if (division == null) {
            return Optional.of(
                    "is not running; a replica that lost its log rejoins when all other members are healthy");
        }
        Optional<CopyStatus> copy = progress.copy();
        if (copy.isPresent()) {
            return copy.map(CopyStatus::activity);
        }
        // Such a replica may be empty, and cannot tell how much it lacks.
        if (firstCommit.get() < 0 && !division.getInfo().isLeader()) {
            return Optional.of("has not heard from a leader since it started");
        }
        long applied = division.getInfo().getLastAppliedIndex();
        return applied < firstCommit.get()
                ? Optional.of("is catching up, " + (leaderCommit.get() - applied) + " log entries behind its leader")
                : own.problem(applied, leaderCommit.get(), time.monotonicNanos());
    }

    Map<NodeId, String> laggingMembers() {
        return lagging;
    }
}
