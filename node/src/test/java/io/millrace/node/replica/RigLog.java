package io.millrace.node.replica;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogReader;
import io.millrace.common.log.LogStatus;
import io.millrace.node.replica.state.GroupResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The log of a {@link ReplicaRig}, from which its replica reads blocks. Nobody proposes. */
abstract class RigLog implements CommandLog<GroupResult>, LogReader {

    /** Adds an entry that is about to be applied. */
    abstract void add(long index, ByteBuffer command);

    /** Gives all applied entries to the replica in closed files, and deletes them. */
    abstract void close(RocksGroupReplica replica);

    /** Returns the number of entries. */
    abstract int size();

    @Override
    public Optional<LogReader> reader() {
        return Optional.of(this);
    }

    @Override
    public GroupId group() {
        return ReplicaRig.GROUP;
    }

    @Override
    public CompletableFuture<Committed<GroupResult>> propose(ByteBuffer command) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        throw new UnsupportedOperationException();
    }

    @Override
    public int maxCommandBytes() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Leadership leadership() {
        return Leadership.UNKNOWN;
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

    @FunctionalInterface
    interface Work<T> {
        T run() throws IOException;
    }

    static <T> T run(Work<T> work) {
        try {
            return work.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @FunctionalInterface
    interface Action {
        void run() throws IOException;
    }

    static void io(Action action) {
        run(() -> {
            action.run();
            return action;
        });
    }
}
