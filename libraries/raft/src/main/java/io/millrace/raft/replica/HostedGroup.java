package io.millrace.raft.replica;

import io.millrace.common.id.GroupId;
import io.millrace.raft.RaftMember;
import io.millrace.raft.log.CommitMark;
import java.util.List;

/**
 * One replica in this process, with everything that belongs to it.
 *
 * @param membership who the members are
 */
public record HostedGroup<R>(
        GroupId group,
        MemberList membership,
        RatisStateMachine<R> machine,
        RatisCommandLog<R> log,
        LeadershipTracker leadership,
        LeadershipCheck check,
        GroupProgress progress,
        DivisionHandle handle,
        LagMonitor lag,
        CommitMark committed) {

    public List<RaftMember> members() {
        return membership.current();
    }
}
