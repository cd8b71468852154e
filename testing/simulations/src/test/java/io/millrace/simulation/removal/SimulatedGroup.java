package io.millrace.simulation.removal;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogStatus;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.replica.PackingReplica;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A replica group of real replicas on simulated disks. Its log applies each command to all of them at once. */
final class SimulatedGroup {

    final GroupId id;

    private final SimulatedCluster cluster;
    private final Map<NodeId, PackingReplica> stores = new TreeMap<>();
    private NodeId leader;
    private long term = 1;

    SimulatedGroup(GroupId id, SimulatedCluster cluster) {
        this.id = id;
        this.cluster = cluster;
    }

    /** Opens a node's replica, after a power failure if it is open. */
    void start(NodeId node) {
        if (stores.containsKey(node)) {
            stores.get(node).crash();
        } else {
            Path directory = cluster.directory(node).resolve("groups/group-" + id.value());
            stores.put(node, PackingReplica.simulated(directory, id, cluster.rules, cluster.disks.nextLong()));
        }
        replica(node).attach(new Log(node), () -> ClusterInfo.NONE);
        elect(node);
    }

    void elect(NodeId node) {
        leader = node;
        term++;
    }

    NodeId leader() {
        return leader;
    }

    RocksGroupReplica replica() {
        return replica(leader);
    }

    RocksGroupReplica replica(NodeId node) {
        return stores.get(node).rig.replica;
    }

    PackingReplica store(NodeId node) {
        return stores.get(node);
    }

    Collection<PackingReplica> stores() {
        return stores.values();
    }

    private long index() {
        return stores.get(leader).rig.index();
    }

    Committed<GroupResult> commit(GroupCommand command) {
        List<GroupResult> results = stores.values().stream()
                .map(store -> store.apply(term, command))
                .distinct()
                .toList();
        if (results.size() > 1) {
            cluster.violations.add("The replicas have decided differently: " + results);
        }
        return new Committed<>(new LogPosition(term, index()), results.get(0));
    }

    void close() {
        stores.values().forEach(PackingReplica::close);
    }

    private final class Log implements CommandLog<GroupResult> {
        private final NodeId node;

        Log(NodeId node) {
            this.node = node;
        }

        @Override
        public CompletableFuture<Committed<GroupResult>> propose(ByteBuffer command) {
            try {
                GroupCommand parsed = GroupCommand.parseFrom(command);
                return readBarrier().thenApply(leads -> cluster.faults.apply(() -> commit(parsed)));
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public CompletableFuture<Void> readBarrier() {
            return node.equals(leader)
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(
                            new MillraceException(ErrorCode.NOT_LEADER, "Another node leads."));
        }

        @Override
        public GroupId group() {
            return id;
        }

        @Override
        public int maxCommandBytes() {
            return Integer.MAX_VALUE;
        }

        @Override
        public Leadership leadership() {
            return new Leadership(term, leader, node.equals(leader));
        }

        @Override
        public void onLeadershipChange(Consumer<Leadership> listener) {}

        @Override
        public LogStatus status() {
            return new LogStatus(index(), index(), index(), store(node).firstLogIndex(), 0, 0);
        }

        @Override
        public CompletableFuture<Void> transferLeadership(NodeId target, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> stepDown() {
            throw new UnsupportedOperationException();
        }
    }
}
