package io.millrace.raft.replica;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.raft.checkpoint.CopyStatus;
import io.millrace.raft.checkpoint.FetchedCheckpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.impl.SnapshotControl;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what a replica needs when a leader's log does not reach back to it, fetches that, and hands it to the apply thread. Ratis
 * makes one request at a time, and keeps the log unchanged until the request has ended.
 */
final class CheckpointInstaller implements SnapshotControl.Installer {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointInstaller.class);

    /**
     * Work for the apply thread.
     *
     * @param configuration the members, with the position after which the new log begins
     * @param checkpoint empty if the state is already at that position
     */
    record Job(
            SnapshotControl control,
            LogEntryProto configuration,
            Optional<Checkpoint> checkpoint,
            CompletableFuture<Void> done) {}

    private final GroupId group;
    private final Supplier<LogPosition> applied;
    private final BooleanSupplier joining;
    private final GroupProgress progress;
    private final CheckpointSource checkpoints;
    private final AtomicReference<@Nullable Job> job = new AtomicReference<>();

    private volatile CompletableFuture<?> transfer = CompletableFuture.completedFuture(null);

    /** The index that the last transfer had to reach, or -1 if this process has had none. */
    private volatile long neededIndex = -1;

    CheckpointInstaller(
            GroupId group,
            Supplier<LogPosition> applied,
            BooleanSupplier joining,
            GroupProgress progress,
            CheckpointSource checkpoints) {
        this.group = group;
        this.applied = applied;
        this.joining = joining;
        this.progress = progress;
        this.checkpoints = checkpoints;
    }

    @Override
    public CompletableFuture<?> catchUp(
            SnapshotControl control, RaftPeerId leader, TermIndex firstInLog, LogEntryProto configuration) {
        RaftConfigurationProto members = configuration.getConfigurationEntry();
        LogPosition state = applied.get();
        long needed = firstInLog.getIndex() - 1;
        if (state.index() >= needed && state.index() > control.commitIndex()) {
            // Only a replica that has lost its log is ahead of it. It has applied nothing since, so its state is
            // durable.
            return install(control, state, members, Optional.empty());
        }
        if (needed >= 0 ? control.commitIfPresent(needed, firstInLog) : control.commitIndex() >= 0) {
            return nothingToInstall();
        }
        LOG.info(
                "{}: the log of {} starts at {}, this replica is at {}: fetching a checkpoint",
                group,
                leader,
                firstInLog.getIndex(),
                state.index());
        // A new member may have been one before. With an older log, it could vote for a member that has missed its
        // removal.
        neededIndex = Math.max(needed, state.index() < 0 && joining.getAsBoolean() ? configuration.getIndex() : 0);
        if (progress.copy().isEmpty()) {
            progress.copying(CopyStatus.STARTING);
            if (progress.isOvertaken()) {
                LOG.warn("{}: this replica copies a checkpoint again, {}", group, GroupProgress.OVERTAKEN);
            }
        }
        transfer = checkpoints
                .fetch(group, new NodeId(leader.toString()), neededIndex)
                .thenCompose(fetched -> CompletableFuture.completedFuture(fetched.checkpoint())
                        .thenCompose(checkpoint ->
                                install(control, checkpoint.position(), membersOf(fetched), Optional.of(checkpoint)))
                        .whenComplete((done, failure) -> {
                            fetched.checkpoint().close();
                            progress.copyEnded();
                        }));
        return transfer;
    }

    /** The members may have changed between the leader's request and the checkpoint. */
    private static RaftConfigurationProto membersOf(FetchedCheckpoint fetched) {
        try {
            return RaftConfigurationProto.parseFrom(fetched.configuration().toByteArray());
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }

    private CompletableFuture<Void> install(
            SnapshotControl control,
            LogPosition position,
            RaftConfigurationProto members,
            Optional<Checkpoint> checkpoint) {
        TermIndex last = TermIndex.valueOf(position.term(), position.index());
        // A log that has this entry may have acknowledged later ones, and must stay.
        if (control.commitIfPresent(position.index(), last)) {
            return nothingToInstall();
        }
        // With this index, every configuration in the new log supersedes these members, and no truncation removes them.
        LogEntryProto configuration = LogEntryProto.newBuilder()
                .setTerm(position.term())
                .setIndex(position.index())
                .setConfigurationEntry(members)
                .build();
        CompletableFuture<Void> done = new CompletableFuture<>();
        job.set(new Job(control, configuration, checkpoint, done));
        try {
            control.reinitialize(last);
        } catch (IOException e) {
            done.completeExceptionally(e);
        }
        return done;
    }

    /** Once the state is durable, Ratis tells the leader how far it is. */
    private CompletableFuture<Void> nothingToInstall() {
        progress.flushSoon();
        return CompletableFuture.completedFuture(null);
    }

    /** Takes the waiting job. The caller must complete it. */
    Optional<Job> take() {
        return Optional.ofNullable(job.getAndSet(null));
    }

    /** Gives up a failed copy if a leader has sent the entries after all. */
    void dropUnneededCopy() {
        if (transfer.isDone() && applied.get().index() >= neededIndex) {
            progress.copyEnded();
        }
    }
}
