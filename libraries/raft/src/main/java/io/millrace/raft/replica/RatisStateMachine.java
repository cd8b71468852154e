package io.millrace.raft.replica;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.Committed;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.common.log.ReplicatedStateMachine.Entry;
import io.millrace.common.log.ReplicatedStateMachine.OnDamage;
import io.millrace.raft.FatalHandler;
import io.millrace.raft.log.Commands;
import io.millrace.raft.log.Installation;
import io.millrace.raft.log.KeptFiles;
import io.millrace.raft.log.LogFailure;
import io.millrace.raft.log.LogStart;
import io.millrace.raft.ratis.BulkApplier;
import io.millrace.raft.ratis.Removable;
import io.millrace.raft.ratis.VoteFloor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.SnapshotControl;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis' view of a {@link ReplicatedStateMachine}. Applies on Ratis' updater thread, a {@link Bulk} at a time.
 *
 * <p>Two positions must not be mixed. {@link #applied} is what the state machine holds; entries up to it are skipped
 * when Ratis replays. {@link #snapshot} is what Ratis believes is safe without the log; it is a field, not a live value:
 * set from what is durable, for Ratis replays from there, and empty for a replica that lost its log, so that Ratis
 * counts it as an empty voter until the leader brings it up again.
 */
public final class RatisStateMachine<R> extends BaseStateMachine
        implements SnapshotControl.Installer, Removable, VoteFloor, BulkApplier {

    private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachine.class);

    private final GroupId group;
    private final ReplicatedStateMachine<R> state;
    private final LeadershipTracker leadership;
    private final CheckpointInstaller installer;
    private final FatalHandler fatal;
    private final MemberList membership;
    private final GroupProgress progress;
    private final Installation installation;
    private final BiConsumer<LogPosition, ByteString> committed;

    /** A checkpoint must not be taken from a new state beside the old log. */
    private final Object installing = new Object();

    /** The results of the last bulk's entries that Ratis has not passed yet. Only the updater's thread uses them. */
    private final Map<LogPosition, R> results = new HashMap<>();

    /** The size of the commands that a leader has sent since the last bulk began. */
    private final AtomicLong receivedBytes = new AtomicLong();

    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile LogPosition applied = LogPosition.NONE;
    private volatile @Nullable SnapshotInfo snapshot;
    private final LogStart logStart;
    private final KeptFiles keptFiles;
    private volatile @Nullable RaftStorage storage;
    private volatile Runnable membersChanged = () -> {};

    /** @param committed hears of each entry and its proposer before it is applied */
    public RatisStateMachine(
            GroupId group,
            ReplicatedStateMachine<R> state,
            LeadershipTracker leadership,
            GroupProgress progress,
            CheckpointSource checkpoints,
            FatalHandler fatal,
            MemberList membership,
            BiConsumer<LogPosition, ByteString> committed) {
        this.installation = new Installation(progress.directory());
        this.logStart = new LogStart(progress.directory());
        this.keptFiles = new KeptFiles(state, progress.directory());
        this.group = group;
        this.state = state;
        this.leadership = leadership;
        this.progress = progress;
        this.installer = new CheckpointInstaller(group, this::applied, this::isJoining, progress, checkpoints);
        this.fatal = fatal;
        this.membership = membership;
        this.committed = committed;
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

    /** Finishes or abandons an installation that a crash has interrupted. Call it after {@link #open}. */
    public void recoverInstallation() throws IOException {
        if (installation.isUnfinished()) {
            installation.recover(state.flush());
            logStart.load();
        }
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
    public synchronized void publishDurable() {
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
        synchronized (installing) {
            return state.checkpoint();
        }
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
    public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
        receivedBytes.addAndGet(Bulk.commandBytes(entry));
        return super.startTransaction(entry, role);
    }

    @Override
    public boolean mayWaitForPoll() {
        return receivedBytes.get() < Bulk.MAX_BYTES && state.mayLag();
    }

    @Override
    public void applyAhead(LogEntryProto next, RaftLog log, long committedIndex) {
        if (next.getIndex() <= applied.index()) {
            return;
        }
        receivedBytes.set(0);
        results.clear();
        List<Entry> entries = new ArrayList<>();
        for (LogEntryProto entry : Bulk.from(next, log, committedIndex)) {
            LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
            committed.accept(position, entry.getStateMachineLogEntry().getClientId());
            entries.add(new Entry(position, Commands.of(entry)));
        }
        if (!entries.isEmpty()) {
            apply(entries);
        }
    }

    private void apply(List<Entry> entries) {
        int bytes = entries.stream().mapToInt(it -> it.command().remaining()).sum();
        LogPosition last = entries.getLast().position();
        try {
            List<R> outcomes = state.applyAll(entries);
            for (int i = 0; i < entries.size(); i++) {
                results.put(entries.get(i).position(), outcomes.get(i));
            }
        } catch (RuntimeException | Error e) {
            long first = entries.getFirst().position().index();
            throw broken("applying log index " + first + (first == last.index() ? "" : " to " + last.index()), e);
        }
        applied = last;
        progress.applied(last, bytes);
    }

    /** {@link #applyAhead} has applied the entry if it has a command, so this only answers its proposer. */
    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
        if (position.index() > applied.index() && Bulk.commandBytes(entry) > 0) {
            throw broken(
                    "applying log index " + position.index(),
                    new IllegalStateException("Ratis has not offered the entry in advance; see patch 26"));
        }
        R result = results.remove(position);
        RaftClientRequest request = transaction.getClientRequest();
        if (result != null && request != null && request.getMessage() instanceof Proposal<?> proposal) {
            answer(proposal, position, result);
        }
        passed(position, entry.getStateMachineLogEntry().getClientId());
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /** Only this replica's own command log makes proposals, with this result type. */
    @SuppressWarnings("unchecked")
    private void answer(Proposal<?> proposal, LogPosition position, R result) {
        ((Proposal<R>) proposal).committed(new Committed<>(position, result));
    }

    /** Tells Ratis that an entry is applied. One that is not applied yet has no command. */
    private void passed(LogPosition position, ByteString proposer) {
        if (position.index() > applied.index()) {
            committed.accept(position, proposer);
            try {
                state.advance(position);
            } catch (RuntimeException | Error e) {
                throw broken("recording log index " + position.index(), e);
            }
            applied = position;
            progress.applied(position, 0);
        }
        updateLastAppliedTermIndex(position.term(), position.index());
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
        passed(new LogPosition(term, index), ByteString.EMPTY);
    }

    @Override
    public CompletableFuture<?> catchUp(
            SnapshotControl control, RaftPeerId leader, TermIndex firstInLog, LogEntryProto members) {
        return installer.catchUp(control, leader, firstInLog, members);
    }

    /**
     * To a new leader, a replica whose addition was interrupted looks like one that was removed. And the controllers may abandon a move
     * that has already removed a replica, so only they end the replica of a data group.
     */
    @Override
    public boolean mayBeAdded() {
        return isJoining() || !group.equals(GroupId.METADATA);
    }

    private boolean isJoining() {
        return !membership.ids().contains(new NodeId(getId().toString()));
    }

    @Override
    public boolean mayVoteFor(TermIndex lastEntry) {
        return progress.doubt().isCoveredBy(new LogPosition(lastEntry.getTerm(), lastEntry.getIndex()));
    }

    /** Gives up an unfinished copy if a leader has sent the entries after all. */
    public void dropUnneededCopy() {
        installer.dropUnneededCopy();
    }

    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /** On the updater thread, after {@link #pause}: nothing is applied meanwhile. */
    @Override
    public void reinitialize() {
        CheckpointInstaller.Job job = installer.take().orElseThrow();
        try {
            synchronized (installing) {
                install(job);
            }
        } catch (IOException | RuntimeException | Error e) {
            // The job stays open, so that the log takes no entries before the process ends.
            throw broken("installing a checkpoint", e);
        }
        getLifeCycle().startAndTransition(() -> {});
        job.done().complete(null);
    }

    /** Takes the steps that {@link Installation} explains. */
    private void install(CheckpointInstaller.Job job) throws IOException {
        Optional<Checkpoint> checkpoint = job.checkpoint();
        if (checkpoint.isEmpty()) {
            keptFiles.logIsCut(applied);
        }
        keptFiles.logIsReplaced(applied.index(), job.configuration().getIndex());
        installation.begin(job.configuration());
        if (checkpoint.isPresent()) {
            applied = state.install(checkpoint.get());
            progress.copyInstalled();
            LOG.info("{}: installed a checkpoint at log index {}", group, applied.index());
        }
        logStart.set(applied);
        progress.durable(applied);
        setLastAppliedTermIndex(TermIndex.valueOf(applied.term(), applied.index()));
        publishDurable();
        job.control().replaceLog(job.configuration());
        installation.finish();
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

    /** Ratis removes the entries itself. A new leader lacks them, so nobody was told that they are stored. */
    @Override
    public CompletableFuture<Void> truncate(long logIndex) {
        LOG.info("{}: removing uncommitted entries from log index {} on", group, logIndex);
        return CompletableFuture.completedFuture(null);
    }

    /** Nothing: Ratis says so before it closes the log, whose last file the state is still to get. */
    @Override
    public void close() {}

    /** Ends the state, once its log is closed. */
    public void closeState() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        installer.take().ifPresent(job -> job.done().cancel(false));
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
