package io.millrace.simulation.move;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogStatus;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A replica group of one real replica on disk, whose log applies each command at once. */
final class DiskGroup implements CommandLog<GroupResult>, DamageListener {
    private final GroupId id;
    private final Path directory;
    private final NodeStorage storage;
    private RocksGroupReplica replica;
    private long term;
    private long index;

    DiskGroup(GroupId id, Path directory, NodeStorage storage) {
        this.id = id;
        this.directory = directory;
        this.storage = storage;
        term = 1000L * id.value();
        open();
    }

    RocksGroupReplica replica() {
        return replica;
    }

    GroupResult apply(GroupCommand.Builder command) {
        return propose(ByteBuffer.wrap(command.build().toByteArray())).join().result();
    }

    long index() {
        return index;
    }

    void restart() {
        replica.flush();
        replica.close();
        open();
    }

    /** Copies the replica's files, as a backup does. */
    void copyTo(Path target) {
        try (Checkpoint checkpoint = replica.checkpoint()) {
            RocksGroupReplica copy = storage.replica(id, target, this);
            copy.open();
            copy.install(checkpoint);
            copy.close();
        }
    }

    private void open() {
        replica = storage.replica(id, directory, this);
        index = replica.open().index();
        replica.attach(this);
        term++;
    }

    @Override
    public GroupId group() {
        return id;
    }

    @Override
    public CompletableFuture<Committed<GroupResult>> propose(ByteBuffer command) {
        LogPosition position = new LogPosition(term, ++index);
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

    @Override
    public void blockDamaged(GroupId group, long shardUid, long baseOffset) {
        throw new AssertionError(group + " lacks the block at " + baseOffset);
    }

    @Override
    public void storeDamaged(GroupId group, StorageFailedException failure) {
        throw new AssertionError(failure);
    }
}
