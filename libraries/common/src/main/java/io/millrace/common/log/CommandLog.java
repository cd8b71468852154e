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
 * The replicated log of a group, as one of its replicas uses it. Module raft implements it with Ratis, module testkit
 * simulates it. {@code CommandLogContractTest} in testkit tests both.
 *
 * @param <R> result type of the group's state machine
 */
public interface CommandLog<R> {

    GroupId group();

    /**
     * Puts a command into the log. Calls of one thread are appended in call order. May block for a moment when the
     * log's queue is full, so never call it from an event loop.
     *
     * <p>The future completes after the command was applied on this replica, on the thread that applies: continue
     * elsewhere when there is much to do. It fails with a {@link io.millrace.common.error.MillraceException}:
     * NOT_LEADER, NO_LEADER, OVERLOADED or VALIDATION (too large) when the command is certainly not in the log;
     * OUTCOME_UNKNOWN when it may be.
     *
     * @param command bytes that the caller does not change afterwards; not copied
     */
    CompletableFuture<Committed<R>> propose(ByteBuffer command);

    /**
     * Asks a majority whether this replica still leads; for reads that must not miss what others have decided. A leader that is
     * cut off, or stood still, takes itself for the leader for a while after another one was elected.
     *
     * <p>Completes, on any thread, when everything that was acknowledged anywhere before the call is applied here. Fails with a
     * {@link io.millrace.common.error.MillraceException}: NOT_LEADER or NO_LEADER. Costs messages, no entry.
     */
    CompletableFuture<Void> readBarrier();

    /**
     * As {@link #readBarrier}, for reads that come many times a second: a leader need not ask again while it holds a lease, that is, while
     * a majority has answered it so lately that no other leader can have been elected.
     */
    default CompletableFuture<Void> leaseBarrier() {
        return readBarrier();
    }

    /** Reads commands back; empty where a state machine has to store all that it wants to keep. */
    default Optional<LogReader> reader() {
        return Optional.empty();
    }

    /** Largest command in bytes. */
    int maxCommandBytes();

    /** Who leads, as of now. */
    Leadership leadership();

    /** Calls the listener at each change of {@link #leadership()}, in order, on a thread that must not be blocked. */
    void onLeadershipChange(Consumer<Leadership> listener);

    /** Progress of this replica, for reports and watchdogs. */
    LogStatus status();

    /** Says why this replica does not keep up with its leader, as the predicate of a sentence; empty if it does. */
    default Optional<String> problem() {
        return Optional.empty();
    }

    /** On the leader: the members that have not kept up for some time, each with a predicate that describes it. */
    default Map<NodeId, String> laggingMembers() {
        return Map.of();
    }

    /**
     * Hands leadership to another member. Completes when that one leads; fails with UNAVAILABLE when it did not happen
     * in time, NOT_LEADER when this replica does not lead.
     */
    CompletableFuture<Void> transferLeadership(NodeId target, Duration timeout);

    /**
     * Gives leadership up. The group has no leader then until one is elected, which may be this replica again. The log goes on in a new
     * term, and with a term each replica begins a new file: older entries can leave the disks. Fails with NOT_LEADER when
     * this replica does not lead.
     */
    CompletableFuture<Void> stepDown();
}
