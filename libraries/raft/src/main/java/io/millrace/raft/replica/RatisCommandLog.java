package io.millrace.raft.replica;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogReader;
import io.millrace.common.log.LogStatus;
import io.millrace.raft.RaftTuning;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftClientReply;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link CommandLog} with one Ratis division of this process. It submits on the caller's thread, and Ratis appends the
 * entry before returning, so entries are in the order of the calls.
 *
 * <p>It enforces its own limit on bytes in flight, below the limits of Ratis, because Ratis would block callers while holding its
 * locks.
 */
public final class RatisCommandLog<R> implements CommandLog<R> {

    /** Stays below Ratis's limit of 4096 elements. */
    private static final int MAX_PENDING = 2048;

    private static final Duration STEP_DOWN = Duration.ofSeconds(5);

    private final GroupId group;
    private final DivisionHandle handle;
    private final LeadershipTracker leadership;
    private final LeadershipCheck check;
    private final LagMonitor lag;
    private final RatisErrors errors;
    private final PendingBudget budget;
    private final int maxCommandBytes;
    /** The most recent no-op entry. */
    private volatile CompletableFuture<?> nothing = CompletableFuture.completedFuture(null);

    public RatisCommandLog(
            GroupId group,
            DivisionHandle handle,
            LeadershipTracker leadership,
            LeadershipCheck check,
            LagMonitor lag,
            RatisErrors errors,
            RaftTuning.Sizes sizes) {
        this.group = group;
        this.handle = handle;
        this.leadership = leadership;
        this.check = check;
        this.lag = lag;
        this.errors = errors;
        this.maxCommandBytes = sizes.maxCommandBytes();
        this.budget = new PendingBudget(sizes.pendingBytes(), MAX_PENDING);
        leadership.listen(changed -> failLostReads());
    }

    @Override
    public GroupId group() {
        return group;
    }

    @Override
    public Optional<LogReader> reader() {
        return Optional.of(handle);
    }

    @Override
    public void discardThrough(long index) {
        handle.discardThrough(index);
    }

    @Override
    public int maxCommandBytes() {
        return maxCommandBytes;
    }

    @Override
    public CompletableFuture<Committed<R>> propose(ByteBuffer command) {
        int size = command.remaining();
        if (size == 0 || size > maxCommandBytes) {
            return failed(
                    ErrorCode.VALIDATION,
                    "a command has " + size + " bytes, but must have 1 to " + maxCommandBytes + " bytes");
        }
        if (!budget.tryAcquire(size)) {
            return failed(ErrorCode.OVERLOADED, group + " has " + budget.bytes() + " bytes in flight");
        }
        return submit(new Proposal<>(command), size);
    }

    public long pendingBytes() {
        return budget.bytes();
    }

    /**
     * Proposes a no-op entry, which makes members respond and lets Ratis detect a follower that lost its data. Concurrent callers
     * share the entry that is in flight.
     */
    public void proposeNothing() {
        if (nothing.isDone() && leadership.current().ready() && budget.tryAcquire(1)) {
            nothing = submit(new Proposal<>(ByteBuffer.allocate(0)), 1);
        }
    }

    /**
     * Appends a no-op entry and waits until it is applied locally. Everything that was acknowledged before the call is then applied
     * locally too.
     *
     * @return the index of the entry; fails with NOT_LEADER or NO_LEADER if this replica is not the leader
     */
    public CompletableFuture<Long> barrier() {
        if (!budget.tryAcquire(1)) {
            return failed(ErrorCode.OVERLOADED, group + " has " + budget.bytes() + " bytes in flight");
        }
        CompletableFuture<RaftClientReply> reply;
        try {
            reply = handle.write(new Proposal<>(ByteBuffer.allocate(0)));
        } catch (IOException | RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        return reply.handle((r, e) -> {
            budget.release(1);
            Throwable failure = e != null ? e : r.getException();
            if (failure != null) {
                throw errors.refusal(failure);
            }
            return r.getLogIndex();
        });
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        if (!leadership.current().ready()) {
            return failed(ErrorCode.NOT_LEADER, "this server does not lead " + group);
        }
        // A ready leader has applied all entries of earlier terms and all that it acknowledged, so confirming its
        // leadership is
        // enough.
        CompletableFuture<Void> confirmed = check.confirm();
        failLostReads();
        return confirmed;
    }

    @Override
    public CompletableFuture<Void> leaseBarrier() {
        return leadership.current().ready() && check.holdsLease()
                ? CompletableFuture.completedFuture(null)
                : readBarrier();
    }

    /** Runs after each leader change, and for a read that arrived during one. */
    private void failLostReads() {
        if (!leadership.current().ready()) {
            check.lost();
        }
    }

    private CompletableFuture<Committed<R>> submit(Proposal<R> proposal, int size) {
        CompletableFuture<Committed<R>> answer = new CompletableFuture<>();
        CompletableFuture<RaftClientReply> reply;
        try {
            reply = handle.write(proposal);
        } catch (IOException | RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        CompletableFuture<RaftClientReply> unused = reply.whenComplete((r, e) -> {
            budget.release(size);
            settle(answer, proposal, r, e);
        });
        assert unused != null;
        return answer;
    }

    private void settle(
            CompletableFuture<Committed<R>> answer,
            Proposal<R> proposal,
            @Nullable RaftClientReply reply,
            @Nullable Throwable failure) {
        Committed<R> committed = proposal.committed();
        if (committed != null) {
            answer.complete(committed);
            return;
        }
        Throwable cause = failure != null ? failure : reply == null ? null : reply.getException();
        if (cause == null) {
            cause = new IllegalStateException("the command was not applied here");
        }
        answer.completeExceptionally(errors.ofProposal(cause, proposal.mayBeInLog()));
    }

    @Override
    public Leadership leadership() {
        return leadership.current();
    }

    @Override
    public void onLeadershipChange(Consumer<Leadership> listener) {
        leadership.listen(listener);
    }

    @Override
    public LogStatus status() {
        return handle.status(budget.bytes());
    }

    @Override
    public Optional<String> problem() {
        return lag.problem();
    }

    @Override
    public Map<NodeId, String> laggingMembers() {
        return lag.laggingMembers();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(NodeId target, Duration timeout) {
        if (!leadership.current().ready()) {
            return failed(ErrorCode.NOT_LEADER, "this server does not lead " + group);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        var unused = handle.transfer(target, timeout).whenComplete((reply, failure) -> {
            Throwable cause = failure != null ? failure : reply.getException();
            if (cause == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(new MillraceException(
                        ErrorCode.UNAVAILABLE, group + " was not handed to " + target, RatisErrors.unwrap(cause)));
            }
        });
        assert unused != null;
        return done;
    }

    @Override
    public CompletableFuture<Void> stepDown() {
        if (!leadership.current().ready()) {
            return failed(ErrorCode.NOT_LEADER, "this server does not lead " + group);
        }
        return handle.transfer(null, STEP_DOWN).handle((reply, failure) -> {
            Throwable cause = failure != null ? failure : reply.getException();
            if (cause != null) {
                throw errors.refusal(cause);
            }
            return null;
        });
    }

    private static <T> CompletableFuture<T> failed(ErrorCode code, String message) {
        return CompletableFuture.failedFuture(new MillraceException(code, message));
    }
}
