package io.millrace.simulation.move;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogStatus;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.PackingReplica;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A replica group of one real replica on a simulated disk, whose log applies each command at once. */
final class DiskGroup implements CommandLog<GroupResult> {

    final PackingReplica store;
    private final GroupId id;
    private long term;

    DiskGroup(GroupId id, Path directory, long seed) {
        this.id = id;
        store = PackingReplica.simulated(directory, id, RemovalRules.STANDARD, seed);
        term = 1000L * id.value();
        lead();
    }

    RocksGroupReplica replica() {
        return store.rig.replica;
    }

    GroupResult apply(GroupCommand.Builder command) {
        return store.apply(term, command.build());
    }

    long index() {
        return store.rig.index();
    }

    void crash() {
        store.crash();
        lead();
    }

    /** Copies the replica's files, as a backup does. */
    void copyTo(OfflineReplica target) {
        try (DirectoryCheckpoint checkpoint = (DirectoryCheckpoint) replica().checkpoint()) {
            target.adopt(checkpoint.dir());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void lead() {
        replica().attach(this, () -> ClusterInfo.NONE);
        term++;
    }

    @Override
    public GroupId group() {
        return id;
    }

    @Override
    public CompletableFuture<Committed<GroupResult>> propose(ByteBuffer command) {
        try {
            GroupResult result = store.apply(term, GroupCommand.parseFrom(command));
            return CompletableFuture.completedFuture(new Committed<>(new LogPosition(term, index()), result));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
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
        return new Leadership(term, null, true);
    }

    @Override
    public void onLeadershipChange(Consumer<Leadership> listener) {}

    @Override
    public LogStatus status() {
        throw new UnsupportedOperationException();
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
