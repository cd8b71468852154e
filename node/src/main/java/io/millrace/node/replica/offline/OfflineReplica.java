package io.millrace.node.replica.offline;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.state.Changes;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.replica.state.RowCodec;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.TransactionId;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.index.StoreBatch;
import io.millrace.node.store.transfer.CheckpointFiles;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import io.millrace.raft.log.StoppedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A replica's files while no server runs on them: of a backup, to be hashed, or of a server that is being restored. One
 * thread. A {@link io.millrace.node.store.files.StorageFailedException} says that the files cannot be used.
 */
public final class OfflineReplica {

    static final String DATABASE = "db";

    private final GroupId group;
    private final Path directory;
    private final NodeStorage storage;

    /**
     * Opens nothing yet.
     *
     * @param directory a server's directory of the group; the files of a checkpoint go into {@link #files}
     */
    public OfflineReplica(GroupId group, Path directory, NodeStorage storage) {
        this.group = group;
        this.directory = directory;
        this.storage = storage;
    }

    /** Where the files of a checkpoint belong; made when missing. */
    public Path files() throws IOException {
        return Files.createDirectories(directory.resolve(DATABASE));
    }

    /** Returns the {@link #files} of a server's directory of a group, without making anything. */
    public static Path filesIn(Path directory) {
        return directory.resolve(DATABASE);
    }

    /** Takes over the files of a checkpoint that lie in another directory and stay as they are; most become second names. */
    public void adopt(Path checkpoint) throws IOException {
        CheckpointFiles.fill(files(), new DirectoryCheckpoint(checkpoint, LogPosition.NONE, () -> {}), disk());
    }

    StoreDisk disk() {
        return storage.rocks().diskOf(directory);
    }

    /**
     * Takes over a stopped server's store, which stays as it is, and applies the rest of its log. Durable when it returns.
     *
     * @param stopped the server's directory of the group
     * @throws MillraceException CORRUPT if the store cannot be opened
     */
    public StoppedLog.Replayed adoptStopped(Path stopped, StoppedLog log) throws IOException {
        adopt(GroupStore.filesOfStopped(stopped));
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.forgetDamage();
        }
        try (RocksGroupReplica replica = storage.replica(group, directory, new ThrownAnyway())) {
            StoppedLog.Replayed replayed = log.replay(
                    replica,
                    replica.open(ReplicatedStateMachine.OnDamage.KEEP_FILES),
                    Files.createDirectories(directory.resolve("replay")));
            var unused = replica.flush();
            return replayed;
        }
    }

    /** Hashes of all shards, by unique number. Reads every record; blocks that fail their checksums are an error. */
    public List<ShardDigestResult> digests() {
        return opened(replica -> replica.shards().stream()
                .map(ShardView::uid)
                .sorted(Comparator.naturalOrder())
                .map(replica.maintenance()::digest)
                .toList());
    }

    /** Returns the index of a checkpoint from which some files are absent. Nothing else may have opened the replica before. */
    public CheckpointIndex index(RecordFiles absent) {
        return new CheckpointIndex(directory, storage, absent);
    }

    /** Opens the shards of a stream for reading. No other method may be called until they are closed. */
    public OfflineShards shardsOf(long streamUid, RecordFiles absent) {
        return new OfflineShards(directory, storage, absent, streamUid);
    }

    /** Returns the last entry that the store has applied. */
    public LogPosition position() {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            return store.appliedRow().map(RowCodec::applied).orElse(LogPosition.NONE);
        }
    }

    /** All shards. */
    public List<ShardView> shards() {
        return opened(replica -> List.copyOf(replica.shards()));
    }

    /** Visits the rows of all planned, stored and retired objects. */
    public void visitObjects(Consumer<ObjectRow> visitor) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            new TierRows(store.queueRows()).visitAll(visitor);
        }
    }

    private <T> T opened(Function<RocksGroupReplica, T> work) {
        RocksGroupReplica replica = storage.replica(group, directory, new ThrownAnyway());
        try {
            replica.open();
            if (Files.exists(directory.resolve("damaged"))) {
                throw new MillraceException(
                        ErrorCode.CORRUPT, group + ": the files in " + directory + " are not a readable store");
            }
            return work.apply(replica);
        } finally {
            replica.close();
        }
    }

    /**
     * Makes the shards those of the metadata, and the log position one with which a group can begin anew: the same index,
     * in the term of a restored state. Durable when it returns.
     */
    public void correct(ShardCorrections corrections) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            store.forgetEntriesAfter(begin(store).index());
            GroupState state = shards(store);
            try (StoreBatch batch = store.batch(1024)) {
                correct(corrections, state, batch);
                batch.putApplied(RowCodec.applied(begin(store)));
                store.write(batch);
            }
            store.flush();
        }
    }

    /**
     * Ends all open transactions, and hides the blocks of every transaction whose commit the metadata of the backup does not have,
     * even if it has committed here. Durable when it returns.
     */
    public void settleTransactions(DecidedTransactions decided) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            Changes changes = new Changes();
            for (Shard shard : shards(store).shards()) {
                if (shard.transactions().writtenBelow() > 0) {
                    Set<Long> open = shard.transactions().open().stream()
                            .map(OpenTransaction::id)
                            .map(TransactionId::number)
                            .collect(Collectors.toSet());
                    changes.aborted(
                            shard,
                            shard.hideAborted(0),
                            number -> open.contains(number)
                                    ? !decided.committing().contains(number)
                                    : !decided.hadCommitted(number));
                    open.forEach(shard::endTransaction);
                }
            }
            try (StoreBatch batch = store.batch(1024)) {
                changes.writeTo(batch);
                batch.transactions().deleteAllEnded();
                store.write(batch);
            }
            store.flush();
        }
    }

    /**
     * Makes the group's queues forget the records that the backup lacks. Durable when it returns.
     *
     * @param shardEnds the offset of the next record of every shard in the backup, in all groups
     */
    public void cutQueues(Map<Long, Long> shardEnds) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            QueueStates queues = new QueueStates(store.queueRows());
            if (queues.uids().isEmpty()) {
                return;
            }
            try (StoreBatch batch = store.batch(1024)) {
                queues.cutTo(shardEnds);
                queues.drainTo(batch.queueRows());
                store.write(batch);
            }
            store.flush();
        }
    }

    /**
     * Appends gaps, so that the shards' next records get the given offsets. A shard that is already there stays as it is.
     * Durable when it returns.
     *
     * @param nextOffsets the offsets by the UID of the shard
     * @param arrivalMillis the time from which the retention of the gaps counts
     */
    void skipOffsets(Map<Long, Long> nextOffsets, long arrivalMillis) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            Changes changes = new Changes();
            for (Shard shard : shards(store).shards()) {
                long length = nextOffsets.getOrDefault(shard.spec().uid(), 0L)
                        - shard.progress().nextOffset();
                if (length > 0) {
                    changes.gap(shard, shard.appendGap(length, arrivalMillis));
                }
            }
            try (StoreBatch batch = store.batch(1024)) {
                changes.writeTo(batch);
                store.write(batch);
            }
            store.flush();
        }
    }

    /** Makes queues give out no sequence below {@code first}. Durable when it returns. */
    void skipSequences(List<Long> queueUids, long first) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            QueueStates queues = new QueueStates(store.queueRows());
            try (StoreBatch batch = store.batch(1024)) {
                queueUids.forEach(uid -> queues.skipSequences(uid, first));
                queues.drainTo(batch.queueRows());
                store.write(batch);
            }
            store.flush();
        }
    }

    /** Undoes the moves that the restored metadata does not have, and the holds of backups. It must precede {@link #correct}. Durable when it returns. */
    public void settleHolds(MetadataImage restored) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            GroupState state = new GroupState(store.queueRows(), storage.rules());
            state.load(store);
            Changes changes = new Changes();
            state.moves().restore(restored, group, changes);
            state.removals().restore(changes);
            try (StoreBatch batch = store.batch(1024)) {
                changes.writeTo(batch);
                state.tier().drainTo(batch.queueRows());
                store.write(batch);
            }
            store.flush();
        }
    }

    private static GroupState shards(GroupStore store) {
        GroupState state = new GroupState();
        state.load(store);
        return state;
    }

    private static LogPosition begin(GroupStore store) {
        Optional<LogPosition> position = store.appliedRow().map(RowCodec::applied);
        return new LogPosition(
                LogPosition.RESTORED_TERM, position.orElse(LogPosition.NONE).index());
    }

    private static void correct(ShardCorrections corrections, GroupState state, StoreBatch batch) {
        for (long uid : corrections.drop()) {
            batch.deleteShard(uid);
            batch.deleteTimeSpans(uid, Long.MAX_VALUE);
            batch.deleteHiddenRanges(uid, Long.MAX_VALUE - 1);
            batch.transactions().deleteBlocks(uid, new OffsetRange(0, Long.MAX_VALUE - 1));
        }
        for (long uid : corrections.reopen()) {
            state.shard(uid).ifPresent(shard -> batch.putShard(uid, RowCodec.shard(reopened(shard))));
        }
        for (ShardCorrections.Missing missing : corrections.missing()) {
            Shard shard = Shard.open(missing.spec());
            if (missing.sealed()) {
                shard.seal();
            }
            batch.putShard(missing.spec().uid(), RowCodec.shard(shard));
        }
    }

    private static Shard reopened(Shard sealed) {
        Shard shard = RowCodec.shard(RowCodec.shard(sealed));
        shard.reopen();
        return shard;
    }

    /** Whoever calls gets the exceptions, and no repair is made here. */
    public static final class ThrownAnyway implements DamageListener {

        @Override
        public void blockDamaged(GroupId group, long shardUid, long baseOffset) {}

        @Override
        public void storeDamaged(GroupId group, StorageFailedException failure) {}
    }
}
