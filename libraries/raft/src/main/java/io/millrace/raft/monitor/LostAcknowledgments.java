package io.millrace.raft.monitor;

import io.millrace.raft.RaftTuning;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.replica.Proposal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer.Division;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Helps a leader that has missed the response to its last append, because a connection broke. Ratis does not send those entries again,
 * and responses to heartbeats acknowledge nothing. In a quiet group, the entries would therefore never be committed, and the follower
 * could not take over.
 *
 * <p>The remedy is a new, empty entry. A leader cannot append before its first entry is committed, so such a leader steps down
 * instead.
 *
 * <p>Only the host's event thread uses this. Time is counted in the watchdog's rounds of one second.
 */
final class LostAcknowledgments {
    private static final Logger LOG = LoggerFactory.getLogger(LostAcknowledgments.class);
    private static final int MIN_ROUNDS = 2;

    private final RaftTuning.Timeouts timeouts;

    /** It lies well below the time after which the watchdog ends the process. */
    private final long maxRounds;

    private final Map<Division, Wait> waits = new WeakHashMap<>();

    LostAcknowledgments(RaftTuning.Timeouts timeouts) {
        this.timeouts = timeouts;
        maxRounds = Math.max(MIN_ROUNDS, timeouts.stuckCommit().toSeconds() / 2);
    }

    /** Call once a round. */
    void check(HostedGroup<?> group, Division division) {
        long last = division.getInfo().isLeader() ? division.getRaftLog().getNextIndex() - 1 : -1;
        if (!isUnacknowledged(division.getInfo(), last)) {
            waits.remove(division);
            return;
        }
        Wait wait = waits.computeIfAbsent(division, key -> new Wait());
        wait.rounds = wait.index == last ? wait.rounds + 1 : 0;
        wait.index = last;
        if (group.leadership().current().ready()) {
            if (wait.rounds >= wait.limit) {
                // The follower may only be slow. Without a backoff, each empty entry would cause the next one.
                wait.limit = Math.min(2 * wait.limit, maxRounds);
                appendEmptyEntry(group);
            }
        } else if (wait.rounds >= maxRounds && division.getRaftLog().getLastCommittedIndex() < last) {
            LOG.warn(
                    "{}: stepping down, because no majority has acknowledged this leader's first entry", group.group());
            waits.remove(division);
            var unused = group.handle().transfer(null, timeouts.electionMax());
        }
    }

    /** It bypasses the budget of commands, which the waiting ones may have exhausted. */
    private static void appendEmptyEntry(HostedGroup<?> group) {
        try {
            var unused = group.handle().write(new Proposal<>(ByteBuffer.allocate(0)));
        } catch (IOException closing) {
            LOG.debug("{}: an empty entry could not be appended", group.group(), closing);
        }
    }

    /** Returns whether a follower was sent the whole log and responds to heartbeats, but has not acknowledged the last entry. */
    private boolean isUnacknowledged(DivisionInfo info, long last) {
        long[] next = info.getFollowerNextIndices();
        long[] matched = info.getFollowerMatchIndices();
        if (next == null || matched == null || next.length != matched.length) {
            return false;
        }
        for (int i = 0; i < next.length; i++) {
            if (next[i] > last && matched[i] < last && responds(info, i)) {
                return true;
            }
        }
        return false;
    }

    private boolean responds(DivisionInfo info, int follower) {
        List<ServerRpcProto> followers = info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        return follower < followers.size()
                && followers.get(follower).getLastRpcElapsedTimeMs()
                        < timeouts.electionMax().toMillis();
    }

    /** How long the log has ended at an index, and after how long an entry is due. */
    private static final class Wait {
        private long index = -1;
        private long rounds;
        private long limit = MIN_ROUNDS;
    }
}
