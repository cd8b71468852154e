package io.millrace.common.log;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The replicated log of a group, as seen by one of its replicas. The raft module implements it with Ratis, and the
 * testkit module simulates it. {@code CommandLogContractTest} in testkit tests both.
 *
 * @param <R> the result type of the group's state machine
 */
public interface CommandLog<R> {

    GroupId group();

    /**
     * Appends a command to the log. Commands from one thread are appended in call order. This method may block briefly
     * if the log's queue is full, so it must not be called from an event loop.
     *
     * <p>The future completes on the apply thread after this replica has applied the command, so expensive
     * continuations belong on another executor. It fails with a {@link io.millrace.common.error.MillraceException}:
     * NOT_LEADER, NO_LEADER, OVERLOADED or VALIDATION (too large) if the command is definitely not in the log, and
     * OUTCOME_UNKNOWN if it may be.
     *
     * @param command the command; it is not copied, so the caller must not modify it afterward
     */
    CompletableFuture<Committed<R>> propose(ByteBuffer command);

    /**
     * Confirms with a majority that this replica is still the leader, for linearizable reads. A leader that was
     * partitioned or paused considers itself the leader for some time after another has been elected.
     *
     * <p>The future completes, on any thread, once this replica has applied everything that was acknowledged anywhere
     * before the call. It fails with a {@link io.millrace.common.error.MillraceException}: NOT_LEADER or NO_LEADER. The
     * barrier sends messages but writes no log entry.
     */
    CompletableFuture<Void> readBarrier();

    /**
     * A cheaper {@link #readBarrier} for frequent reads. A leader needs no confirmation while it holds a lease, that
     * is, while a majority has responded so recently that no other leader can have been elected.
     */
    default CompletableFuture<Void> leaseBarrier() {
        return readBarrier();
    }

    /** Returns a reader of past commands. If there is none, the state machine must store everything that it needs. */
    default Optional<LogReader> reader() {
        return Optional.empty();
    }

    /**
     * Asks this replica to delete the log file that has an entry, and all earlier files, although it would keep them for
     * members that are away. That takes effect once the file is closed, which a new term causes, and the state is durable;
     * the call must be repeated until {@link #status} shows it. A log that has no files ignores the request.
     */
    default void discardThrough(long index) {}

    /** Returns the maximum size of a command in bytes. */
    int maxCommandBytes();

    /** Returns the current leadership. */
    Leadership leadership();

    /** Calls the listener for each change of {@link #leadership()}, in order, on a thread that must not be blocked. */
    void onLeadershipChange(Consumer<Leadership> listener);

    /** Returns the progress of this replica, for reports and watchdogs. */
    LogStatus status();

    /**
     * Returns why this replica lags behind its leader, phrased as the predicate of a sentence, or empty if it does not
     * lag.
     */
    default Optional<String> problem() {
        return Optional.empty();
    }

    /**
     * On the leader, returns the members that have lagged for some time, each with a predicate that describes the
     * problem. The leader itself is among them while it cannot commit.
     */
    default Map<NodeId, String> laggingMembers() {
        return Map.of();
    }

    /**
     * Transfers leadership to another member. The future completes when that member is the leader. It fails with
     * UNAVAILABLE if the transfer times out, and with NOT_LEADER if this replica is not the leader.
     */
    CompletableFuture<Void> transferLeadership(NodeId target, Duration timeout);

    /**
     * Gives up leadership. The group has no leader until the next election, which this replica may win again. The log
     * continues in a new term, for which each replica starts a new file, so that older entries can be deleted. The
     * future fails with NOT_LEADER if this replica is not the leader.
     */
    CompletableFuture<Void> stepDown();
}
