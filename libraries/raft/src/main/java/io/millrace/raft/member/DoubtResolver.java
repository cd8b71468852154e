package io.millrace.raft.member;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.RaftMember;
import io.millrace.raft.log.DoubtfulTail;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.transport.PeerProbe;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the other members about each replica with a {@link DoubtfulTail}, until that replica has caught up. One thread. */
public final class DoubtResolver {

    private static final Logger LOG = LoggerFactory.getLogger(DoubtResolver.class);

    private final NodeId self;
    private final Supplier<Collection<HostedGroup<?>>> groups;
    private final PeerProbe probe;
    private final BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints;
    private final Set<GroupId> asking = ConcurrentHashMap.newKeySet();

    public DoubtResolver(
            NodeId self,
            Supplier<Collection<HostedGroup<?>>> groups,
            PeerProbe probe,
            BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints) {
        this.self = self;
        this.groups = groups;
        this.probe = probe;
        this.endpoints = endpoints;
    }

    /** Makes one round. It may wait for the disk, but not for other servers. */
    public void run() {
        for (HostedGroup<?> group : groups.get()) {
            DoubtfulTail doubt = group.progress().doubt();
            Division division = group.handle().division();
            if (division == null || !doubt.exists()) {
                continue;
            }
            try {
                if (doubt.endAt(group.machine().applied())) {
                    LOG.info("{}: the replica has all that it may have lost from the end of its log", group.group());
                } else if (asking.add(group.group())) {
                    ask(group, division);
                }
            } catch (IOException e) {
                LOG.warn("{}: {} cannot be deleted", group.group(), doubt.marker(), e);
            }
        }
    }

    /** Asks the members that the replica knows, and then also those that they name. */
    private void ask(HostedGroup<?> group, Division division) {
        DoubtfulTail doubt = group.progress().doubt();
        long term = doubt.term(division.getInfo().getCurrentTerm());
        TermIndex last = group.handle().lastEntry();
        LogPosition ownEnd = new LogPosition(last.getTerm(), last.getIndex());
        Set<String> voters = new HashSet<>();
        group.handle().quorums().forEach(quorum -> quorum.forEach(peer -> voters.add(peer.toString())));
        Set<String> known = new HashSet<>(voters);
        group.members().forEach(member -> known.add(member.id().value()));
        // The list from the metadata may lag in either direction, so it decides only for a replica that has no other.
        Set<String> own = voters.isEmpty() ? known : voters;
        var unused = describe(group, known)
                .thenCompose(first -> {
                    Set<String> named = Floors.witnesses(known, ownEnd, first);
                    return named.equals(known) ? CompletableFuture.completedFuture(first) : describe(group, named);
                })
                .thenAccept(answers -> {
                    Set<String> others = Floors.witnesses(own, ownEnd, answers);
                    others.remove(self.value());
                    doubt.lowerTo(
                            doubt.isCopied()
                                    ? Floors.lowestForCopy(term, others, answers)
                                    : Floors.lowest(term, others, answers));
                })
                .whenComplete((done, failure) -> asking.remove(group.group()));
    }

    private CompletableFuture<Map<String, DescribeReplicaResponse>> describe(
            HostedGroup<?> group, Set<String> members) {
        List<NodeId> others =
                members.stream().map(NodeId::new).filter(id -> !id.equals(self)).toList();
        return probe.describeAll(others, id -> endpoints.apply(id, group.members()), group.group())
                .thenApply(responses -> {
                    Map<String, DescribeReplicaResponse> answers = new HashMap<>();
                    responses.forEach((id, response) -> answers.put(id.value(), response));
                    return answers;
                });
    }
}
