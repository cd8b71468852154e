package io.millrace.raft.member;

import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The next step that makes a group's voters equal to the members in the settings. Operators change the settings one
 * server at a time, and make mistakes, so nothing changes until every listed server runs with the same list, and the
 * servers that are left out have given up their role. New voters are added one at a time. Pure.
 *
 * @param voters the voters to have next; the present ones if nothing can or must change
 * @param pending what each server's change waits for, as the predicate of a sentence about its replica
 * @param heirs the voters whose settings no longer list the leader, and which therefore cannot forward calls to it
 */
record VoterPlan(Set<NodeId> voters, Map<NodeId, String> pending, Set<NodeId> heirs) {
    /** @param answers those of the other voters and listed servers that responded */
    static VoterPlan of(
            NodeId leader, Set<NodeId> voters, Set<NodeId> listed, Map<NodeId, DescribeReplicaResponse> answers) {
        Set<NodeId> joining = without(listed, voters);
        Set<NodeId> leaving = without(voters, listed);
        Optional<String> obstacle = obstacle(leader, voters, listed, answers);
        String why = obstacle.map(text -> ", because " + text).orElse("");
        Map<NodeId, String> pending = new TreeMap<>();
        joining.forEach(id -> pending.put(id, "does not vote yet" + why));
        leaving.forEach(id -> pending.put(id, "is not in cluster.controllers but still votes" + why));
        Set<NodeId> heirs = new TreeSet<>();
        answers.forEach((id, answer) -> {
            Set<NodeId> theirs = listedBy(answer);
            if (voters.contains(id) && !theirs.isEmpty() && !theirs.equals(listed)) {
                pending.putIfAbsent(
                        id,
                        "has " + theirs + " in cluster.controllers, but " + leader + " has " + new TreeSet<>(listed));
                // A leader whose own list has changed stays, so that two lists never pass the leadership back and
                // forth.
                if (listed.equals(voters) && !theirs.contains(leader) && keepsMajority(voters, theirs)) {
                    heirs.add(id);
                }
            }
        });
        Set<NodeId> next = new TreeSet<>(voters);
        if (obstacle.isEmpty()) {
            next.removeAll(leaving);
            joining.stream().findFirst().ifPresent(next::add);
        }
        return new VoterPlan(next, pending, heirs);
    }

    private static Optional<String> obstacle(
            NodeId leader, Set<NodeId> voters, Set<NodeId> listed, Map<NodeId, DescribeReplicaResponse> answers) {
        if (!keepsMajority(voters, listed)) {
            return Optional.of("cluster.controllers must keep a majority of " + new TreeSet<>(voters));
        }
        for (NodeId id : without(listed, Set.of(leader))) {
            DescribeReplicaResponse answer = answers.getOrDefault(id, DescribeReplicaResponse.getDefaultInstance());
            if (!answer.getRunning()) {
                return Optional.of(id + " does not run as a controller");
            }
            if (!listedBy(answer).equals(listed)) {
                return Optional.of(id + " has another value of cluster.controllers");
            }
            if (!voters.contains(id)
                    && answer.getVoter()
                    && !answer.getLeaderId().equals(leader.value())) {
                return Optional.of("the data directory of " + id + " holds other metadata");
            }
        }
        return without(voters, listed).stream()
                .filter(id -> answers.getOrDefault(id, DescribeReplicaResponse.getDefaultInstance())
                        .getRunning())
                .findFirst()
                .map(id -> id + " still runs as a controller; restart it without that role");
    }

    private static boolean keepsMajority(Set<NodeId> voters, Set<NodeId> listed) {
        return 2 * without(voters, listed).size() < voters.size();
    }

    private static Set<NodeId> listedBy(DescribeReplicaResponse answer) {
        return answer.getConfiguredMembersList().stream()
                .map(NodeId::new)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<NodeId> without(Set<NodeId> all, Set<NodeId> some) {
        Set<NodeId> rest = new TreeSet<>(all);
        rest.removeAll(some);
        return rest;
    }
}
