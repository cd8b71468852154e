package io.millrace.raft.monitor;

import io.millrace.common.env.Timers;
import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.RaftMember;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.transport.PeerProbe;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a leader as soon as its process has exited, so that writers do not wait for an election timeout. The connections of an
 * exited process are closed, and its port refuses new ones. Neither happens when a host disappears or a process hangs; the timeout
 * handles those cases.
 *
 * <p>All followers detect the exit. The one with the longest log starts an election, because no other would get the votes.
 */
public final class DeadLeaders {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLeaders.class);
    private static final int CONNECT_MILLIS = 300;

    /** A process that is exiting may still accept connections for a moment. */
    private static final Duration LOOK_AGAIN = Duration.ofMillis(50);

    private static final int LOOKS = 4;

    private final NodeId self;
    private final Supplier<Collection<HostedGroup<?>>> groups;
    private final PeerProbe probe;
    private final BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints;
    private final Function<NodeId, Optional<String>> raftAddresses;
    private final Timers timers;
    private final Executor connecting;

    /**
     * @param raftAddresses returns a server's present Raft address, if it is known; a moved leader's former one refuses connections
     * @param connecting runs short tasks that block on a connection attempt
     */
    public DeadLeaders(
            NodeId self,
            Supplier<Collection<HostedGroup<?>>> groups,
            PeerProbe probe,
            BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints,
            Function<NodeId, Optional<String>> raftAddresses,
            Timers timers,
            Executor connecting) {
        this.self = self;
        this.groups = groups;
        this.probe = probe;
        this.endpoints = endpoints;
        this.raftAddresses = raftAddresses;
        this.timers = timers;
        this.connecting = connecting;
    }

    /** Reports that a member's stream of appends has ended. This may be called on any thread and does not block. */
    public void suspect(RaftGroupId id, RaftPeerId sender) {
        NodeId leader = new NodeId(sender.toString());
        groups.get().stream()
                .filter(group -> group.handle().id().equals(id))
                .findFirst()
                .ifPresent(group -> look(group, leader, LOOKS));
    }

    private void look(HostedGroup<?> group, NodeId leader, int looks) {
        connecting.execute(() -> {
            Optional<RaftMember> member = group.members().stream()
                    .filter(it -> it.id().equals(leader))
                    .findFirst();
            if (member.isEmpty() || !leader.equals(group.leadership().current().leader())) {
                return;
            }
            if (refuses(raftAddresses.apply(leader).orElse(member.get().raftAddress()))) {
                replace(group, leader);
            } else if (looks > 1) {
                timers.after(LOOK_AGAIN, () -> look(group, leader, looks - 1));
            }
        });
    }

    /** Returns whether the host responds that nothing listens on the port. */
    private static boolean refuses(String address) {
        int colon = address.lastIndexOf(':');
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
                    CONNECT_MILLIS);
            return false;
        } catch (ConnectException refused) {
            return true;
        } catch (IOException unknown) {
            return false;
        }
    }

    private void replace(HostedGroup<?> group, NodeId dead) {
        List<RaftPeer> voters = group.handle().voters();
        List<CompletableFuture<Rival>> answers = voters.stream()
                .map(peer -> new NodeId(peer.getId().toString()))
                .filter(id -> !id.equals(self) && !id.equals(dead))
                .map(id -> probe.describe(endpoints.apply(id, group.members()), group.group())
                        .thenApply(answer -> new Rival(id, answer))
                        .exceptionally(silent -> new Rival(id, DescribeReplicaResponse.getDefaultInstance())))
                .toList();
        var unused = CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    Rival ours = new Rival(self, HostedReplicas.describe(group));
                    List<Rival> others = answers.stream()
                            .map(CompletableFuture::join)
                            .filter(other -> other.replica().getRunning())
                            .toList();
                    // Without a majority, each attempt would raise the term and force a later leader to step down.
                    boolean canWin = 2 * (1 + others.size()) > voters.size();
                    if (canWin
                            && others.stream().allMatch(other -> ours.compareTo(other) > 0)
                            && group.handle().standForElection(RaftPeerId.valueOf(dead.value()))) {
                        LOG.info(
                                "{}: the process of leader {} has ended; this server is starting an election",
                                group.group(),
                                dead);
                    }
                });
    }

    /** A member that may become a candidate. */
    private record Rival(NodeId id, DescribeReplicaResponse replica) implements Comparable<Rival> {

        private static final Comparator<Rival> ORDER = Comparator.<Rival>comparingLong(
                        rival -> rival.replica.getLastLogTerm())
                .thenComparingLong(rival -> rival.replica.getLastLogIndex())
                .thenComparing(Rival::id);

        @Override
        public int compareTo(Rival other) {
            return ORDER.compare(this, other);
        }
    }
}
