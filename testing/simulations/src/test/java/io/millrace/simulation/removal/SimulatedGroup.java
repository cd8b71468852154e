package io.millrace.simulation.removal;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogStatus;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A replica group of real replicas on disk. Its log applies each command to all of them at once, and replays it after a crash. */
final class SimulatedGroup implements DamageListener {
    final GroupId id;

    private final SimulatedCluster cluster;
    private final Map<NodeId, RocksGroupReplica> replicas = new TreeMap<>();
    private final NavigableMap<Long, byte[]> entries = new TreeMap<>();
    private NodeId leader;
    private long term = 1;
    private long index;

    SimulatedGroup(GroupId id, SimulatedCluster cluster) {
        this.id = id;
        this.cluster = cluster;
    }

    /** Opens a node's replica, after closing it without a flush if it is open. */
    void start(NodeId node) {
        Optional.ofNullable(replicas.get(node)).ifPresent(RocksGroupReplica::close);
        RocksGroupReplica replica =
                cluster.storage.replica(id, cluster.directory(node).resolve("groups/group-" + id.value()), this);
        long applied = replica.open().index();
        index = Math.max(index, applied);
        replica.attach(new Log(node));
        entries.tailMap(applied, false)
                .forEach((at, bytes) -> replica.apply(new LogPosition(term, at), ByteBuffer.wrap(bytes)));
        replicas.put(node, replica);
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
        return replicas.get(node);
    }

    Committed<GroupResult> commit(GroupCommand command) {
        return commit(command.toByteArray());
    }

    private Committed<GroupResult> commit(byte[] bytes) {
        LogPosition position = new LogPosition(term, ++index);
        entries.put(index, bytes);
        List<GroupResult> results = replicas.values().stream()
                .map(replica -> replica.apply(position, ByteBuffer.wrap(bytes)))
                .distinct()
                .toList();
        if (results.size() > 1) {
            cluster.violations.add("The replicas have decided differently: " + results);
        }
        return new Committed<>(position, results.get(0));
    }

    void close() {
        replicas.values().forEach(RocksGroupReplica::close);
    }

    @Override
    public void blockDamaged(GroupId group, long shardUid, long baseOffset) {
        cluster.violations.add(group + " lacks the block at " + baseOffset);
    }

    @Override
    public void storeDamaged(GroupId group, StorageFailedException failure) {
        cluster.violations.add(failure.toString());
    }

    private final class Log implements CommandLog<GroupResult> {
        private final NodeId node;

        Log(NodeId node) {
            this.node = node;
        }

        @Override
        public CompletableFuture<Committed<GroupResult>> propose(ByteBuffer command) {
            byte[] bytes = ByteString.copyFrom(command).toByteArray();
            return readBarrier().thenApply(leads -> cluster.faults.apply(() -> commit(bytes)));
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
            return new LogStatus(index, index, index, 0, 0, 0);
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
