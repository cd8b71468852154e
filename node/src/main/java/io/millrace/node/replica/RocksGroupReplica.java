package io.millrace.node.replica;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.log.FileReuse;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogReader;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.common.log.ReplicatedStateMachine.OnDamage;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.replica.read.MoveReader;
import io.millrace.node.replica.read.PublishedShard;
import io.millrace.node.replica.read.PublishedShards;
import io.millrace.node.replica.read.ReplicaRecords;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.state.Changes;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.replica.state.RowCodec;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.BlockOffer;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.index.ApplyLock;
import io.millrace.node.store.index.ShareRows;
import io.millrace.node.store.index.StoreBatch;
import io.millrace.node.store.log.AppendLayout;
import io.millrace.node.store.reclaim.SpaceReclaimer;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a data group: the state machine behind its log, and the interface for readers. Its state is in one RocksDB database.
 * Each write batch has all changes of some entries and the position of the last one, so after a crash the position identifies exactly
 * what is stored.
 *
 * <p>The log's apply thread changes the replica while holding {@link #applying}. Installing a checkpoint and repairing blocks also
 * take that lock. Readers use immutable views and the store's read lock. If any method throws a {@link StorageFailedException}, the
 * process must halt.
 */
public final class RocksGroupReplica implements GroupReplica, ReplicatedStateMachine<GroupResult> {

    private static final Logger LOG = LoggerFactory.getLogger(RocksGroupReplica.class);

    /** How long a flush waits for the log to write the applied entries. That takes at most one sync, and usually none. */
    private static final Duration LOG_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration LOG_PAUSE = Duration.ofNanos(200_000);

    private final GroupId group;
    private final NodeStorage storage;

    private final GroupStore store;
    private final SpaceReclaimer reclaimer;
    private final ReadableReplica readable;
    private final PublishedShards published;
    private final ReplicaIntegrity integrity;
    private final RocksMaintenance maintenance;
    private final StateQueries queries;
    private final StoreCheckpoints checkpoints;

    private final ApplyLock applying;

    /** Guarded by {@link #applying}, except for what its parts say themselves. */
    private volatile GroupState state = new GroupState();

    private volatile LogPosition applied = LogPosition.NONE;

    private volatile @Nullable CommandLog<GroupResult> log;
    private volatile Supplier<ClusterInfo> cluster = () -> ClusterInfo.NONE;
    /** Null while blocks cannot be read back from the log and must be stored whole. */
    private volatile @Nullable LogReader entries;

    RocksGroupReplica(GroupId group, Path directory, NodeStorage storage, DamageListener damage) {
        this.group = group;
        this.storage = storage;
        store = new GroupStore(directory, storage.rocks());
        applying = store.applying();
        readable = new ReadableReplica(group, store, storage.cache(), damage);
        published = readable.shards();
        integrity = readable.integrity();
        reclaimer = store.reclaimer(storage.reclaiming(), readable, () -> applied.index());
        integrity.rewriteFilesWith(reclaimer::beginNow);
        maintenance = new RocksMaintenance(
                store,
                this::flush,
                readable,
                reclaimer,
                () -> state,
                storage.metrics().repairs());
        queries = new StateQueries(group, () -> state, published, applying);
        checkpoints = new StoreCheckpoints(group, store);
    }

    /**
     * Gives the replica its log, once the log exists.
     *
     * @param known supplies what this node knows of the cluster, for the level of new entries
     */
    public void attach(CommandLog<GroupResult> groupLog, Supplier<ClusterInfo> known) {
        cluster = known;
        log = groupLog;
        groupLog.reader().ifPresent(reader -> {
            store.attachLog(reader);
            entries = reader;
        });
    }

    // ---- state machine ----

    @Override
    public LogPosition open() {
        return open(OnDamage.BEGIN_ANEW);
    }

    @Override
    public LogPosition open(OnDamage onDamage) {
        return applying.call(() -> {
            openOrPutAside(onDamage);
            integrity.opened();
            storage.metrics().add(group, store, reclaimer, integrity.corrupt());
            return applied;
        });
    }

    /**
     * A corrupt state is discarded, and the replica starts empty. The log then detects that it does not reach back to the first entry,
     * and has the leader refill the replica.
     */
    private void openOrPutAside(OnDamage onDamage) {
        try {
            store.open();
            load();
        } catch (StorageFailedException e) {
            if (e.kind() != StorageFailedException.Kind.DAMAGED) {
                throw e;
            }
            if (onDamage == OnDamage.KEEP_FILES) {
                store.close();
                throw new MillraceException(
                        ErrorCode.CORRUPT, "the records in " + store.directory() + " are corrupt", e);
            }
            LOG.error(
                    "{}: this replica's state cannot be loaded and is rebuilt from the log or from its peers",
                    group,
                    e);
            LOG.error(
                    "{}: the corrupt files are in {}; they may hold the last copy of records, so keep them until 'millrace cluster status' reports no problem",
                    group,
                    store.putAside());
            storage.metrics().repairs().storePutAside();
            load();
        }
    }

    @Override
    public GroupResult apply(LogPosition position, ByteBuffer command) {
        return applyAll(List.of(new Entry(position, command))).getFirst();
    }

    @Override
    public List<GroupResult> applyAll(List<Entry> all) {
        List<GroupResult> results = new ArrayList<>(all.size());
        for (List<ParsedEntry> together : ParsedEntry.batches(all)) {
            applying.run(() -> applyTogether(together, results));
        }
        return results;
    }

    private void applyTogether(List<ParsedEntry> together, List<GroupResult> results) {
        try (StoreBatch batch = store.batch(1024)) {
            Changes changes = new Changes();
            LogPosition last = applied;
            for (ParsedEntry entry : together) {
                if (entry.position().index() <= last.index()) {
                    // A checkpoint that was ahead of the log has the entry's effect, but not its result.
                    results.add(new GroupResult.Refused(ErrorCode.OUTCOME_UNKNOWN, "applied by a checkpoint"));
                } else {
                    results.add(execute(entry, changes, batch));
                    last = entry.position();
                }
            }
            if (last.index() > applied.index()) {
                write(last, changes, batch);
            }
        }
    }

    private GroupResult execute(ParsedEntry entry, Changes changes, StoreBatch batch) {
        GroupCommand command = entry.command();
        long index = entry.position().index();
        batch.applies(index, command);
        if (command == null) {
            return new GroupResult.Refused(ErrorCode.VALIDATION, "unreadable command");
        }
        GroupResult result = state.apply(command, index, changes);
        // The blocks of an entry of a low level are stored whole.
        if (entries != null && command.getFeatureLevel() >= FeatureLevels.BLOCKS_IN_THE_LOG) {
            changes.placeBlocks(batch, index, AppendLayout.of(entry.bytes()));
        } else {
            changes.copyBlocks(batch);
        }
        return result;
    }

    private void write(LogPosition position, Changes changes, StoreBatch batch) {
        changes.writeTo(batch);
        state.queues().drainTo(batch.queueRows());
        state.tier().drainTo(batch.queueRows());
        batch.putApplied(RowCodec.applied(position));
        changes.replaced()
                .forEach(replaced -> published.get(replaced.shardUid()).beforeReplacing(replaced.generation() + 1));
        store.write(batch);
        state.stored(changes, store, storage.producers());
        applied = position;
        readable.publish(changes);
        reclaim(changes);
    }

    @Override
    public boolean mayLag() {
        return !readable.isTailRead();
    }

    @Override
    public void advance(LogPosition position) {
        applying.run(() -> {
            try (StoreBatch batch = store.batch(64)) {
                if (position.index() > applied.index()) {
                    // The position is written so that a flush makes it durable, because the log is purged up to it.
                    batch.putApplied(RowCodec.applied(position));
                    store.write(batch);
                    applied = position;
                }
            }
        });
    }

    @Override
    public LogPosition flush() {
        LogPosition before = applying.call(() -> {
            awaitOwnLog();
            store.beginFlush();
            return applied;
        });
        store.endFlush();
        return before;
    }

    /**
     * The durable state must not refer to an entry that the local log has not written yet, because a power failure would lose that
     * entry. An entry can be applied before it is written locally if the other replicas are faster.
     */
    private void awaitOwnLog() {
        LogReader reader = entries;
        TimeSource time = storage.rocks().environment().time();
        long timeout = time.monotonicNanos() + LOG_TIMEOUT.toNanos();
        try {
            while (reader != null && reader.flushedIndex() < applied.index() && time.monotonicNanos() < timeout) {
                LockSupport.parkNanos(LOG_PAUSE.toNanos());
            }
        } catch (MillraceException stopped) {
            // A closed log has written all its entries.
            return;
        }
    }

    @Override
    public void logFileClosed(LogFile file) {
        store.keep(file);
        reclaimer.fileClosed();
    }

    @Override
    public void verifyRecords() {
        integrity.requestVerificationOfLog();
    }

    @Override
    public void logIsCut(long upTo) {
        store.logIsCut(upTo);
    }

    @Override
    public Checkpoint checkpoint() {
        return checkpoints.create();
    }

    @Override
    public FileReuse reuse() {
        return store.checkpoints()
                .reuse(row -> ShardView.of(RowCodec.shard(row)).garbageBelow());
    }

    /** This may also be called with a peer's checkpoint while the log is being applied, to replace a store whose keys are corrupt. */
    @Override
    public LogPosition install(Checkpoint checkpoint) {
        Path staged = checkpoints.prepare(checkpoint);
        LogPosition position = checkpoint.position();
        return applying.call(() -> {
            if (position.index() < applied.index()) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        group + ": the checkpoint at " + position + " is older than the state at " + applied);
            }
            LongPredicate kept = store.checkpoints().handOver(staged);
            LongPredicate trusted = integrity.trusted().and(kept);
            // Requested before, in case of a crash, and after, because a verification of the old state may have
            // finished in between.
            integrity.requestVerification();
            state.discardProducers();
            store.replace(checkpoint, staged);
            readable.clearCache();
            load();
            integrity.requestVerification(trusted);
            return applied;
        });
    }

    @Override
    public void close() {
        reclaimer.close();
        storage.metrics().remove(group);
        applying.run(() -> {
            queries.close();
            state.discardProducers();
            store.close();
        });
        published.farewell();
    }

    // ---- readers ----

    @Override
    public GroupId group() {
        return group;
    }

    @Override
    public CommandLog<GroupResult> log() {
        CommandLog<GroupResult> attached = log;
        if (attached == null) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, group + " is starting");
        }
        return attached;
    }

    @Override
    public CompletableFuture<Committed<GroupResult>> propose(GroupCommand command) {
        return log().propose(GroupEntries.encode(command, cluster.get()));
    }

    @Override
    public Optional<ShardView> shard(long shardUid) {
        return published.find(shardUid).map(PublishedShard::view);
    }

    @Override
    public Optional<AppendOutcome> answerIfSealed(long shardUid, BlockOffer offer) {
        return published
                .find(shardUid)
                .flatMap(PublishedShard::sealed)
                .flatMap(shard -> Optional.of(shard.answerSealed(offer))
                        // Without its producers, the shard would deny having stored a block.
                        .filter(answer -> shard.knowsProducers()));
    }

    @Override
    public Collection<ShardView> shards() {
        return published.views();
    }

    @Override
    public ReplicaRecords records() {
        return readable.records();
    }

    @Override
    public ReplicaMaintenance maintenance() {
        return maintenance;
    }

    @Override
    public ReplicaHolds holds() {
        return state.removals().holds();
    }

    @Override
    public ReplicaTransactions transactions() {
        return queries;
    }

    @Override
    public ReplicaQueues queues() {
        return queries;
    }

    @Override
    public Optional<MoveReader> moves() {
        return Optional.of(new MoveReader(readable.reader(), readable::source, store.queueRows()));
    }

    @Override
    public TierRows tier() {
        return new TierRows(store.queueRows());
    }

    @Override
    public ShareRows shares() {
        return new ShareRows(store.queueRows());
    }

    // ---- internals ----

    private void reclaim(Changes changes) {
        changes.replaced().forEach(replaced -> reclaimer.replaced(replaced.shardUid()));
        changes.trimmed().forEach(reclaimer::trimmed);
        changes.dropped().forEach(reclaimer::dropped);
    }

    private void load() {
        GroupState loaded = new GroupState(store.queueRows(), storage.rules());
        loaded.load(store, storage.producers());
        state = loaded;
        applied = store.appliedRow().map(RowCodec::applied).orElse(LogPosition.NONE);
        published.replaceAll(loaded.shards());
        reclaimer.filesAdded();
        for (ShardView view : published.views()) {
            if (view.garbageBelow() > 0) {
                reclaimer.trimmed(view.uid());
            }
        }
    }
}
