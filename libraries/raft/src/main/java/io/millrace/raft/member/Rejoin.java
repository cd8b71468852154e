package io.millrace.raft.member;

import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a replica that forgot its log may vote again. Whatever it once acknowledged is in the leader's log, so it
 * may as soon as every other member has applied that log up to where it ended when the leader was first asked. Only a
 * leader of the latest term counts: a deposed one may not know it yet, and lacks what its successor has committed. Pure.
 */
final class Rejoin {
    private final LogPosition state;
    private LogPosition leaderEnd = LogPosition.NONE;

    /** @param state the position of the replica's stored state */
    Rejoin(LogPosition state) {
        this.state = state;
    }

    /** @param others the answers of all other members */
    boolean isSafe(List<DescribeReplicaResponse> others) {
        long latestTerm = others.stream()
                .mapToLong(other -> Math.max(other.getTerm(), other.getLastLogTerm()))
                .reduce(state.term(), Math::max);
        Optional<DescribeReplicaResponse> leader = others.stream()
                .filter(other -> other.getLeads() && other.getTerm() == latestTerm)
                .filter(other -> other.getAppliedIndex() >= state.index())
                .findFirst();
        if (leader.isEmpty()) {
            return false;
        }
        if (leader.get().getTerm() != leaderEnd.term()) {
            leaderEnd = new LogPosition(leader.get().getTerm(), leader.get().getLastLogIndex());
        }
        return others.stream().allMatch(other -> other.getAppliedIndex() >= leaderEnd.index());
    }
}
