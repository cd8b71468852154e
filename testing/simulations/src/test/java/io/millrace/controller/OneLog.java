package io.millrace.controller;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogStatus;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.state.GroupResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A log of one replica, which applies at once and always leads. */
final class OneLog implements CommandLog<GroupResult> {

    private final RocksGroupReplica replica;
    private long index;

    OneLog(RocksGroupReplica replica) {
        this.replica = replica;
    }

    @Override
    public GroupId group() {
        return replica.group();
    }

    @Override
    public CompletableFuture<Committed<GroupResult>> propose(ByteBuffer command) {
        LogPosition position = new LogPosition(1, ++index);
        return CompletableFuture.completedFuture(new Committed<>(position, replica.apply(position, command)));
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public int maxCommandBytes() {
        return Integer.MAX_VALUE;
    }

    @Override
    public Leadership leadership() {
        return new Leadership(1, null, true);
    }

    @Override
    public void onLeadershipChange(Consumer<Leadership> listener) {
        // It never changes.
    }

    @Override
    public LogStatus status() {
        return new LogStatus(index, index, index, 0, 0, 0);
    }

    @Override
    public CompletableFuture<Void> stepDown() {
        throw new UnsupportedOperationException("there is nobody else");
    }

    @Override
    public CompletableFuture<Void> transferLeadership(NodeId target, Duration timeout) {
        throw new UnsupportedOperationException("there is nobody else");
    }
}
