package io.millrace.raft;

import io.millrace.common.id.NodeId;
import io.millrace.raft.replica.HostedGroup;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;

/** What the settings and the metadata say about the addresses of other servers. Thread-safe. */
final class MemberAddresses {

    private volatile List<RaftMember> configured = List.of();
    private volatile Supplier<Map<NodeId, String>> registered = Map::of;

    /** Returns the members that the settings name. */
    List<RaftMember> configured() {
        return configured;
    }

    void configure(List<RaftMember> members) {
        configured = List.copyOf(members);
    }

    void admit(Supplier<Map<NodeId, String>> addresses) {
        registered = addresses;
    }

    /** Returns the Raft addresses of all servers that may call this one. */
    Stream<String> peers(Collection<HostedGroup<?>> groups) {
        Stream<String> ofGroups = groups.stream()
                .flatMap(hosted -> Stream.concat(
                        hosted.members().stream().map(RaftMember::raftAddress),
                        hosted.handle().voters().stream().map(RaftPeer::getAddress)));
        return Stream.concat(
                Stream.concat(configured.stream().map(RaftMember::raftAddress), registered.get().values().stream()),
                ofGroups);
    }

    /** Returns whether the settings or any of the groups name another server. */
    boolean hasPeers(NodeId self, Collection<HostedGroup<?>> groups) {
        return Stream.concat(configured.stream(), groups.stream().flatMap(hosted -> hosted.members().stream()))
                        .anyMatch(member -> !member.id().equals(self))
                || groups.stream()
                        .flatMap(hosted -> hosted.handle().voters().stream())
                        .anyMatch(voter -> !voter.getId().toString().equals(self.value()));
    }

    /** Returns a server's Raft address in the settings, or else the one with which it has last registered. */
    Optional<String> raftAddress(NodeId node) {
        return find(node)
                .map(RaftMember::raftAddress)
                .or(() -> Optional.ofNullable(registered.get().get(node)));
    }

    /** Returns a member's gRPC endpoint in the settings. */
    Optional<String> configuredEndpoint(NodeId node) {
        return find(node).map(RaftMember::grpcEndpoint);
    }

    /** Returns a stored member with the addresses of the settings, if they name it. */
    RaftMember asConfigured(RaftMember stored) {
        return find(stored.id()).orElse(stored);
    }

    private Optional<RaftMember> find(NodeId node) {
        return configured.stream().filter(member -> member.id().equals(node)).findFirst();
    }
}
