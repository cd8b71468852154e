package io.millrace.raft.member;

import io.millrace.common.id.NodeId;
import io.millrace.raft.RaftMember;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.transport.PeerProbe;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the {@link VoterPlan} of the group whose members come from the settings. One thread calls {@link #run}. */
public final class ConfiguredVoters {
    private static final Logger LOG = LoggerFactory.getLogger(ConfiguredVoters.class);

    private final NodeId self;
    private final HostedGroup<?> group;
    private final List<RaftMember> listed;
    private final Set<NodeId> listedIds;
    private final PeerProbe probe;
    private final MemberChange change;
    private final GracefulStop leadership;
    private final MemberFiles files;
    private CompletableFuture<?> step = CompletableFuture.completedFuture(null);

    public ConfiguredVoters(
            NodeId self,
            HostedGroup<?> group,
            List<RaftMember> listed,
            PeerProbe probe,
            MemberChange change,
            GracefulStop leadership,
            MemberFiles files) {
        this.self = self;
        this.group = group;
        this.listed = listed;
        this.probe = probe;
        this.change = change;
        this.leadership = leadership;
        this.files = files;
        listedIds = listed.stream().map(RaftMember::id).collect(Collectors.toSet());
    }

    /** Takes one step, once a second. This may wait for the disk, but not for other servers. */
    public void run() {
        Set<NodeId> voters = group.handle().voters().stream()
                .map(peer -> new NodeId(peer.getId().toString()))
                .collect(Collectors.toSet());
        if (voters.contains(self)
                && listedIds.containsAll(voters)
                && !voters.equals(group.membership().ids())) {
            remember(select(voters));
        }
        if (step.isDone() && group.leadership().current().ready()) {
            Map<NodeId, String> endpoints = new HashMap<>();
            Stream.concat(group.members().stream(), listed.stream())
                    .forEach(member -> endpoints.put(member.id(), member.grpcEndpoint()));
            endpoints.remove(self);
            step = probe.describeAll(endpoints.keySet(), id -> Optional.ofNullable(endpoints.get(id)), group.group())
                    .thenCompose(answers -> follow(VoterPlan.of(self, voters, listedIds, answers), voters))
                    .exceptionally(failure -> {
                        LOG.info("The change of the controllers will be retried: {}", failure.getMessage());
                        return null;
                    });
        }
    }

    private CompletableFuture<Void> follow(VoterPlan plan, Set<NodeId> voters) {
        group.lag().membersPending(plan.pending());
        if (!plan.heirs().isEmpty()) {
            return leadership.handOver(group, select(plan.heirs()));
        }
        return plan.voters().equals(voters)
                ? CompletableFuture.completedFuture(null)
                : change.to(group, select(plan.voters()));
    }

    private void remember(List<RaftMember> members) {
        try {
            files.write(group.group(), members);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot record the members of " + group.group(), e);
        }
        group.membership().replace(members);
        LOG.info(
                "The controllers that vote are now {}",
                new TreeSet<>(group.membership().ids()));
    }

    private List<RaftMember> select(Set<NodeId> ids) {
        return listed.stream().filter(member -> ids.contains(member.id())).toList();
    }
}
