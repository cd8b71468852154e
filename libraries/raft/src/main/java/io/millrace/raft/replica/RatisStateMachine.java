package io.millrace.raft.replica;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.Committed;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.common.log.ReplicatedStateMachine.OnDamage;
import io.millrace.raft.FatalHandler;
import io.millrace.raft.checkpoint.CopyStatus;
import io.millrace.raft.log.Commands;
import io.millrace.raft.log.KeptFiles;
import io.millrace.raft.log.LogFailure;
import io.millrace.raft.log.LogStart;
import io.millrace.raft.log.ReplacedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis' view of a {@link ReplicatedStateMachine}. Applies on Ratis' updater thread, one entry at a time.
 *
 * <p>Two positions must not be mixed. {@link #applied} is what the state machine holds; entries up to it are skipped
 * when Ratis replays. {@link #snapshot} is what Ratis believes is safe without the log; it is a field, not a live value:
 * set from what is durable, for Ratis replays from there, and empty for a replica that lost its log, so that Ratis
 * counts it as an empty voter until the leader brings it up again.
 */
public final class RatisStateMachine<R> extends BaseStateMachine {

    private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachine.class);

    private final GroupId group;
    private final ReplicatedStateMachine<R> state;
    private final LeadershipTracker leadership;
    private final CheckpointSource checkpoints;
    private final FatalHandler fatal;
    private final MemberList membership;
    private final GroupProgress progress;
    private final Executor flushThread;
    private final AtomicReference<@Nullable Checkpoint> staged = new AtomicReference<>();

    /** A checkpoint that Ratis has not been told of yet; see {@link #arrived}. */
    private final AtomicReference<@Nullable Checkpoint> unclaimed = new AtomicReference<>();

    private volatile CompletableFuture<?> transfer = CompletableFuture.completedFuture(null);

    /** Where the log ended when the last transfer began, or -1 if this process has had none. */
    private volatile long endBeforeTransfer = -1;

    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile LogPosition applied = LogPosition.NONE;
    private volatile @Nullable SnapshotInfo snapshot;
    private final LogStart logStart;
    private final KeptFiles keptFiles;
    private volatile @Nullable RaftStorage storage;
    private volatile Runnable membersChanged = () -> {};

    public RatisStateMachine(
            GroupId group,
            ReplicatedStateMachine<R> state,
            LeadershipTracker leadership,
            GroupProgress progress,
            CheckpointSource checkpoints,
            FatalHandler fatal,
            MemberList membership,
            Executor flushThread) {
        this.flushThread = flushThread;
        this.logStart = new LogStart(progress.directory());
        this.keptFiles = new KeptFiles(state, progress.directory());
        this.group = group;
        this.state = state;
        this.leadership = leadership;
        this.progress = progress;
        this.checkpoints = checkpoints;
        this.fatal = fatal;
        this.membership = membership;
    }

    /** Sets what is called when the group has other members, on the updater thread. */
    public void onMembersChanged(Runnable listener) {
        membersChanged = listener;
    }

    /** Opens the stored state; before the group is started. */
    public LogPosition open(OnDamage onDamage) {
        applied = state.open(onDamage);
        logStart.load();
        progress.durable(applied);
        snapshot = applied.index() < 0 ? null : new Position(applied);
        return applied;
    }

    /** The log is lost, the state is not: begin as an empty member, and skip what the state holds already. */
    public void logIsLost() {
        snapshot = null;
        logStart.forget();
        keptFiles.forget();
    }

    /** Entries that the state refers to may be gone with the log. */
    public void recordsMayBeLost() {
        state.verifyRecords();
    }

    /** Returns the position that precedes the first entry of the log, if it was ever truncated. */
    public LogPosition beforeLog() {
        return logStart.get();
    }

    public LogPosition applied() {
        return applied;
    }

    /** Makes the state durable. Not on the updater thread. */
    public void flush() {
        progress.durable(state.flush());
        publishDurable();
    }

    /** Lets Ratis know what is durable, once Ratis itself has got that far (it begins behind when the log was lost). */
    public void publishDurable() {
        LogPosition durable = progress.durable();
        SnapshotInfo known = snapshot;
        boolean news = known == null || known.getIndex() < durable.index();
        if (news
                && durable.index() >= 0
                && durable.index() <= getLastAppliedTermIndex().getIndex()) {
            snapshot = new Position(durable);
        }
    }

    /** What the state has of the log's files. */
    public KeptFiles keptFiles() {
        return keptFiles;
    }

    /** The log is about to begin after {@code position}. */
    public void cutAfter(LogPosition position) throws IOException {
        logStart.set(position);
    }

    public Checkpoint checkpoint() {
        return state.checkpoint();
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId id, RaftStorage storage) throws IOException {
        super.initialize(server, id, storage);
        this.storage = storage;
        SnapshotInfo known = snapshot;
        setLastAppliedTermIndex(known == null ? TermIndex.INITIAL_VALUE : known.getTermIndex());
        // A second time when the group joins again after its log was moved aside.
        if (getLifeCycleState() == LifeCycle.State.NEW) {
            getLifeCycle().startAndTransition(() -> {});
        }
    }

    /** Ratis forgets a division that failed to start, but not its lock on the directory: nobody could try again. */
    public void releaseStorage() {
        RaftStorage held = storage;
        if (held != null) {
            try {
                held.close();
            } catch (IOException e) {
                LOG.warn("{}: the lock on its directory could not be released", group, e);
            }
        }
    }

    /**
     * While this replica leads, Ratis asks for it to learn what precedes the first entry of the log: without that a
     * follower which stands exactly there is told for ever to install what it has (since RATIS-2487).
     */
    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        LogPosition start = leadership.leads() ? logStart.get() : LogPosition.NONE;
        return start.index() < 0 ? snapshot : new Position(start);
    }

    /** Up to where Ratis need not replay; null before anything is durable. */
    public boolean hasSnapshot() {
        return snapshot != null;
    }

    /** Flushing is the host's work, on a thread of its own; this is only asked for by somebody else. */
    @Override
    public long takeSnapshot() {
        SnapshotInfo known = snapshot;
        return known == null
                ? -1
                : Math.min(known.getIndex(), getLastAppliedTermIndex().getIndex());
    }

    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) {
        RaftClientRequest request = transaction.getClientRequest();
        if (request != null && request.getMessage() instanceof Proposal<?> proposal) {
            proposal.aboutToAppend();
        }
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
        ByteBuffer command = Commands.of(entry);
        if (position.index() > applied.index()) {
            int size = command.remaining();
            R result = size == 0 ? advanced(position) : apply(position, command);
            applied = position;
            progress.applied(position, size);
            RaftClientRequest request = transaction.getClientRequest();
            if (result != null && request != null && request.getMessage() instanceof Proposal<?> proposal) {
                answer(proposal, position, result);
            }
        }
        updateLastAppliedTermIndex(position.term(), position.index());
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /** Only this replica's own command log makes proposals, with this result type. */
    @SuppressWarnings("unchecked")
    private void answer(Proposal<?> proposal, LogPosition position, R result) {
        ((Proposal<R>) proposal).committed(new Committed<>(position, result));
    }

    private R apply(LogPosition position, ByteBuffer command) {
        try {
            return state.apply(position, command);
        } catch (RuntimeException | Error e) {
            throw broken("applying log index " + position.index(), e);
        }
    }

    private @Nullable R advanced(LogPosition position) {
        try {
            state.advance(position);
            return null;
        } catch (RuntimeException | Error e) {
            throw broken("recording log index " + position.index(), e);
        }
    }

    private IllegalStateException broken(String doing, Throwable cause) {
        if (progress.failed()) {
            String copies = membership.current().size() > 1
                    ? "The other replicas have the data"
                    : "It is the only replica: keep its files; the next start checks whether they can be used";
            fatal.fatal(group + ": " + doing + " failed; this replica cannot continue. " + copies, cause);
        }
        return new IllegalStateException(group + " is broken", cause);
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
        membersChanged.run();
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        LogPosition position = new LogPosition(term, index);
        if (index > applied.index()) {
            advanced(position);
            applied = position;
            progress.applied(position, 0);
        }
        updateLastAppliedTermIndex(term, index);
    }

    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex firstInLog) {
        LogPosition have = applied;
        long lastInLog = lastInLog();
        if (have.index() + 1 >= firstInLog.getIndex() && have.index() >= 0) {
            return lastInLog > have.index() ? alreadyHere() : installedAlready(have);
        }
        Optional<Checkpoint> fetched = claim(Math.max(have.index(), lastInLog - 1));
        if (fetched.isPresent()) {
            return CompletableFuture.completedFuture(stage(fetched.get()));
        }
        NodeId leader = new NodeId(
                role.getFollowerInfo().getLeaderInfo().getId().getId().toStringUtf8());
        LOG.info(
                "{}: the log of {} starts at {}, this replica is at {}: fetching a checkpoint",
                group,
                leader,
                firstInLog.getIndex(),
                have.index());

        endBeforeTransfer = Math.max(have.index(), lastInLog);
        if (progress.copy().isEmpty()) {
            progress.copying(CopyStatus.STARTING);
        }
        CompletableFuture<TermIndex> result = checkpoints
                .fetch(group, leader, Math.max(firstInLog.getIndex() - 1, lastInLog))
                .thenApplyAsync(this::arrived, flushThread);
        transfer = result;
        return result;
    }

    /** Takes the unclaimed checkpoint, or deletes it if it does not reach beyond an index. */
    private Optional<Checkpoint> claim(long afterIndex) {
        Checkpoint checkpoint = unclaimed.getAndSet(null);
        if (checkpoint != null && checkpoint.position().index() <= afterIndex) {
            checkpoint.close();
            return Optional.empty();
        }
        return Optional.ofNullable(checkpoint);
    }

    /**
     * Ratis rejects entries until a leader collects the result of an installation, which a new leader with a longer log never does.
     * So a transfer ends as a failure. Whoever leads can then send entries, or ask again and collect the checkpoint in the same call.
     */
    private TermIndex arrived(Checkpoint checkpoint) {
        if (checkpoint.position().index() <= applied.index()) {
            return stage(checkpoint);
        }
        unclaimed.set(checkpoint);
        throw new MillraceException(
                ErrorCode.UNAVAILABLE, "The copy is complete, and is installed when the leader asks again.");
    }

    /** Gives up an unfinished copy if a leader has sent the entries after all. On the flush thread. */
    public void dropUnneededCopy() {
        if (transfer.isDone() && staged.get() == null && applied.index() > endBeforeTransfer) {
            var unused = claim(Long.MAX_VALUE);
            progress.copyEnded();
        }
    }

    /** Ratis now begins its log anew behind this position. */
    private CompletableFuture<TermIndex> installedAlready(LogPosition position) {
        return CompletableFuture.supplyAsync(
                () -> {
                    prepareToDropLog(position);
                    return TermIndex.valueOf(position.term(), position.index());
                },
                flushThread);
    }

    /** Once Ratis has dropped the log, a crash must find the applied entries in the state. */
    private void prepareToDropLog(LogPosition position) {
        try {
            keptFiles.logIsCut(position);
            flush();
        } catch (RuntimeException e) {
            LOG.error("{}: the state could not be made durable before its log is dropped", group, e);
            throw e;
        }
    }

    /**
     * The notification is late: entries follow already. Answered as an installation it would make Ratis drop the writes of
     * those entries that are still queued, after which the log cannot go on. So there is nothing to install; once the state
     * is durable, which is soon, Ratis answers by itself that it is there.
     */
    private CompletableFuture<@Nullable TermIndex> alreadyHere() {
        progress.flushSoon();
        return CompletableFuture.completedFuture(null);
    }

    /** Of a log that has entries, else -1. */
    private long lastInLog() {
        try {
            TermIndex last =
                    getServer().join().getDivision(getGroupId()).getRaftLog().getLastEntryTermIndex();
            return last == null ? -1 : last.getIndex();
        } catch (IOException closing) {
            return -1;
        }
    }

    private TermIndex stage(Checkpoint checkpoint) {
        if (checkpoint.position().index() <= applied.index()) {
            // It will not be installed, and Ratis drops the log all the same.
            prepareToDropLog(applied);
        }
        Checkpoint before = staged.getAndSet(checkpoint);
        if (before != null) {
            before.close();
        }
        return TermIndex.valueOf(
                checkpoint.position().term(), checkpoint.position().index());
    }

    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /** On the updater thread, after {@link #pause}: nothing is applied meanwhile. */
    @Override
    public void reinitialize() {
        Checkpoint checkpoint = staged.getAndSet(null);
        if (checkpoint != null) {
            install(checkpoint);
        }
        snapshot = new Position(applied);
        beginLogHere();
        setLastAppliedTermIndex(TermIndex.valueOf(applied.term(), applied.index()));
        progress.copyEnded();
        getLifeCycle().startAndTransition(() -> {});
    }

    /** Ratis begins an empty log after what was installed. */
    private void beginLogHere() {
        try {
            logStart.set(applied);
        } catch (IOException e) {
            throw broken("recording where the log begins", e);
        }
    }

    private void install(Checkpoint checkpoint) {
        try (checkpoint) {
            if (checkpoint.position().index() > applied.index()) {
                new ReplacedLog(
                                progress.directory(),
                                applied.index(),
                                checkpoint.position().index())
                        .awaitDeletion();
                LogPosition installed = state.install(checkpoint);
                keptFiles.skipUpTo(installed.index());
                applied = installed;
                progress.durable(applied);
                progress.applied(applied, 0);
                LOG.info("{}: installed a checkpoint at log index {}", group, applied.index());
            }
        } catch (IOException | RuntimeException | Error e) {
            throw broken("installing a checkpoint", e);
        }
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        leadership.leader(currentTerm(), leader == null ? null : new NodeId(leader.toString()));
    }

    @Override
    public void notifyLeaderReady() {
        leadership.ready(currentTerm());
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        leadership.steppedDown();
    }

    private long currentTerm() {
        try {
            return getServer().join().getDivision(getGroupId()).getInfo().getCurrentTerm();
        } catch (IOException closing) {
            return 0;
        }
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        if (progress.failed()) {
            fatal.fatal(LogFailure.describe(group, progress.directory(), cause), cause);
        }
    }

    /** Nothing: Ratis says so before it closes the log, whose last file the state is still to get. */
    @Override
    public void close() {}

    /** Ends the state, once its log is closed. */
    public void closeState() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        Checkpoint unused = staged.getAndSet(null);
        if (unused != null) {
            unused.close();
        }
        var unusedClaim = claim(Long.MAX_VALUE);
        state.close();
    }

    /** What Ratis needs to know of a snapshot in notification mode: where it ends. */
    private record Position(LogPosition at) implements SnapshotInfo {

        @Override
        public TermIndex getTermIndex() {
            return TermIndex.valueOf(at.term(), at.index());
        }

        @Override
        public List<FileInfo> getFiles() {
            return List.of();
        }
    }
}
