package io.millrace.raft.replica;

import io.millrace.common.id.NodeId;
import io.millrace.raft.RaftMember;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Who the members of a group are, as the cluster's metadata said last. Raft's own log decides who votes; this list is for
 * finding the others. One writer at a time; any thread reads.
 */
public final class MemberList {

    private volatile List<RaftMember> current;

    public MemberList(List<RaftMember> members) {
        current = List.copyOf(members);
    }

    public List<RaftMember> current() {
        return current;
    }

    public void replace(List<RaftMember> members) {
        current = List.copyOf(members);
    }

    public Set<NodeId> ids() {
        return current.stream().map(RaftMember::id).collect(Collectors.toSet());
    }
}
