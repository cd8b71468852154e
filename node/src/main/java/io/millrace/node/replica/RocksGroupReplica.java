package io.millrace.node.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ProducerId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.FileReuse;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogReader;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.BlockOffer;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.ProducerMemory;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.shard.TransactionId;
import io.millrace.node.store.AppendLayout;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.SpaceReclaimer;
import io.millrace.node.store.StorageFailedException;
import io.millrace.node.store.StoreBatch;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.SkippedRange;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a data group: the state machine behind its log, and the interface for readers. Its state is in one RocksDB database.
 * Each applied entry is one write batch with the changes and the entry's position, so after a crash the position identifies exactly
 * what is stored.
 *
 * <p>The log's apply thread changes the replica while holding {@link #applying}. Installing a checkpoint and repairing blocks also
 * take that lock. Readers use immutable views and the store's read lock. If any method throws a {@link StorageFailedException}, the
 * process must halt.
 */
public final class RocksGroupReplica
        implements GroupReplica, ReplicaQueues, ReplicaMaintenance, ReplicatedStateMachine<GroupResult> {

    private static final Logger LOG = LoggerFactory.getLogger(RocksGroupReplica.class);

    /** How long a flush waits for the log to write the applied entries. That takes at most one sync, and usually none. */
    private static final Duration LOG_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration LOG_PAUSE = Duration.ofNanos(200_000);

    private final GroupId group;
    private final NodeStorage storage;
    private final DamageListener damage;
    private final GroupStore store;
    private final SpaceReclaimer reclaimer;
    private final BlockReader reader;
    private final RocksRecords records;
    private final RocksSpace space;
    private final BlockRepair repair;
    private final ReplicaRanges ranges;
    private final ReplicaIntegrity integrity;
    private final ReplicaTransactions transactions = new Transactions();
    private final PublishedShards published = new PublishedShards();
    private final ReentrantLock applying = new ReentrantLock();

    /** Guarded by {@link #applying}, except for what its parts say themselves. */
    private volatile GroupState state = new GroupState();

    /** Guarded by {@link #applying}. */
    private boolean closed;

    private volatile LogPosition applied = LogPosition.NONE;
    private volatile BlockCache.Region cache;
    private volatile @Nullable CommandLog<GroupResult> log;
    /** Null while blocks cannot be read back from the log and must be stored whole. */
    private volatile @Nullable LogReader entries;

    RocksGroupReplica(GroupId group, Path directory, NodeStorage storage, DamageListener damage) {
        this.group = group;
        this.storage = storage;
        this.damage = damage;
        store = new GroupStore(directory, storage.rocks());
        reclaimer = new SpaceReclaimer(store, storage.space(), this::firstInLog, () -> applied.index(), applying);
        reader = new BlockReader(store);
        records = new RocksRecords(store, published, reader, this::source, applying);
        space = new RocksSpace(store, published, reader, records, reclaimer);
        repair = new BlockRepair(store);
        cache = storage.cache().region();
        ranges = new ReplicaRanges(group, store, published, () -> cache, applying, damage, storage.metrics());
        integrity = new ReplicaIntegrity(store, published, reader, () -> cache);
    }

    /** Gives the replica its log, once the log exists. */
    public void attach(CommandLog<GroupResult> groupLog) {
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
        applying.lock();
        try {
            openOrPutAside(onDamage);
            integrity.opened();
            storage.metrics().add(group, store, reclaimer, integrity.corrupt());
            return applied;
        } finally {
            applying.unlock();
        }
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
            LOG.error("{}: the corrupt files are in {} and may be deleted", group, store.putAside());
            storage.metrics().storePutAside();
            load();
        }
    }

    @Override
    public GroupResult apply(LogPosition position, ByteBuffer command) {
        applying.lock();
        try (StoreBatch batch = store.batch(1024)) {
            if (position.index() <= applied.index()) {
                // This happens only after installing a checkpoint that was ahead of the log. It has the entry's effect,
                // but not its
                // result.
                return new GroupResult.Refused(ErrorCode.OUTCOME_UNKNOWN, "applied by a checkpoint");
            }
            Changes changes = new Changes();
            GroupCommand parsed = parse(command);
            GroupResult result = parsed == null
                    ? new GroupResult.Refused(ErrorCode.VALIDATION, "unreadable command")
                    : state.apply(parsed, position.index(), changes);
            changes.writeTo(batch, parsed == null ? null : placed(position, parsed, command));
            state.queues().drainTo(batch.queueRows());
            state.tier().drainTo(batch.queueRows());
            batch.putApplied(RowCodec.applied(position));
            changes.replaced()
                    .forEach(replaced -> published.get(replaced.shardUid()).beforeReplacing(replaced.generation() + 1));
            store.write(batch);
            applied = position;
            publish(changes);
            return result;
        } finally {
            applying.unlock();
        }
    }

    @Override
    public void advance(LogPosition position) {
        applying.lock();
        try (StoreBatch batch = store.batch(64)) {
            if (position.index() > applied.index()) {
                // The position is written so that a flush makes it durable, because the log is purged up to it.
                batch.putApplied(RowCodec.applied(position));
                store.write(batch);
                applied = position;
            }
        } finally {
            applying.unlock();
        }
    }

    @Override
    public LogPosition flush() {
        LogPosition before;
        applying.lock();
        try {
            awaitOwnLog();
            before = applied;
            store.beginFlush();
        } finally {
            applying.unlock();
        }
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
        reclaimer.filesAdded();
    }

    @Override
    public void verifyRecords() {
        integrity.requestVerification();
    }

    @Override
    public void logIsCut(long upTo) {
        store.logIsCut(upTo);
    }

    @Override
    public Checkpoint checkpoint() {
        Path directory = store.checkpoint();
        return new DirectoryCheckpoint(directory, positionOf(directory), () -> discard(directory));
    }

    @Override
    public FileReuse reuse() {
        return store::reuse;
    }

    /** This may also be called with a peer's checkpoint while the log is being applied, to replace a store whose keys are corrupt. */
    @Override
    public LogPosition install(Checkpoint checkpoint) {
        Path staging = stage(checkpoint);
        LogPosition position = positionOf(staging);
        if (!position.equals(checkpoint.position())) {
            throw new MillraceException(
                    ErrorCode.CORRUPT,
                    group + ": the checkpoint declares position " + checkpoint.position()
                            + ", but its actual position is " + position);
        }
        applying.lock();
        try {
            if (position.index() < applied.index()) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        group + ": the checkpoint at " + position + " is older than the state at " + applied);
            }
            LongPredicate kept = store.handOverFiles();
            LongPredicate trusted = integrity.trusted().and(kept);
            // Requested before, in case of a crash, and after, because a verification of the old state may have
            // finished in between.
            integrity.requestVerification();
            store.replace();
            cache = storage.cache().region();
            load();
            integrity.requestVerification(trusted);
            return applied;
        } finally {
            applying.unlock();
        }
    }

    @Override
    public void close() {
        reclaimer.close();
        storage.metrics().remove(group);
        applying.lock();
        try {
            closed = true;
            store.close();
        } finally {
            applying.unlock();
        }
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
    public Optional<ShardView> shard(long shardUid) {
        return published.find(shardUid).map(PublishedShard::view);
    }

    @Override
    public Optional<AppendOutcome> answerIfSealed(long shardUid, BlockOffer offer) {
        return published.find(shardUid).flatMap(PublishedShard::sealed).map(shard -> shard.answerSealed(offer));
    }

    @Override
    public Collection<ShardView> shards() {
        return published.views();
    }

    @Override
    public ReplicaRecords records() {
        return records;
    }

    @Override
    public ReplicaMaintenance maintenance() {
        return this;
    }

    @Override
    public long storedBytes(long shardUid) {
        ShardOffsets offsets = published.get(shardUid).view().offsets();
        return space.storedBytes(shardUid, new OffsetRange(offsets.local(), offsets.end()));
    }

    @Override
    public ReplicaSpace space() {
        return space;
    }

    @Override
    public long diskBytes() {
        return store.logFileBytes()
                + store.property("rocksdb.total-sst-files-size")
                + store.property("rocksdb.total-blob-file-size");
    }

    @Override
    public ReplicaTransactions transactions() {
        return transactions;
    }

    @Override
    public ReplicaQueues queues() {
        return this;
    }

    @Override
    public Optional<MoveReader> moves() {
        return Optional.of(new MoveReader(reader, this::source, store.queueRows()));
    }

    @Override
    public TierRows tier() {
        return new TierRows(store.queueRows());
    }

    @Override
    public <T> T ask(long queueUid, Function<QueueView, T> question) {
        return withQueues(queues -> question.apply(queues.view(queueUid)));
    }

    @Override
    public Set<Long> uids() {
        return withQueues(QueueStates::uids);
    }

    private <T> T withQueues(Function<QueueStates, T> question) {
        applying.lock();
        try {
            if (closed) {
                throw new MillraceException(ErrorCode.UNAVAILABLE, group + " is closed on this server");
            }
            return question.apply(state.queues());
        } finally {
            applying.unlock();
        }
    }

    @Override
    public boolean repair(long shardUid, long generation, long baseOffset, byte[] block) {
        applying.lock();
        try {
            if (published.get(shardUid).view().generation() != generation) {
                return false;
            }
            boolean repaired = damage.watch(group, () -> repair.repair(published.get(shardUid), baseOffset, block));
            if (repaired) {
                storage.metrics().blockRepaired();
            }
            LOG.warn(
                    "{}: block {} of shard {} was corrupt; a peer's copy {}",
                    group,
                    baseOffset,
                    shardUid,
                    repaired ? "replaced it" : "could not replace it");
            return repaired;
        } finally {
            applying.unlock();
        }
    }

    @Override
    public Optional<StoredBlock> storedBlock(long shardUid, long offset) {
        return records.peek(shardUid, offset).first().filter(block -> block.baseOffset() <= offset);
    }

    @Override
    public StoredRanges ranges() {
        return ranges;
    }

    @Override
    public Optional<ReplicaIntegrity> integrity() {
        return Optional.of(integrity);
    }

    @Override
    public ShardDigestResult digest(long shardUid) {
        return records.inOneGeneration(shardUid, this::digest);
    }

    private ShardDigestResult digest(BlockReader.Source source) {
        long shardUid = source.uid();
        ShardDigest digest = new ShardDigest(reader, source);
        applying.lock();
        try {
            digest.begin(
                    state.shard(shardUid).orElseThrow(() -> PublishedShards.absent(shardUid)),
                    records.hidden(shardUid, new OffsetRange(0, Long.MAX_VALUE), Integer.MAX_VALUE));
            // Queues belong to the group, so their rows count as part of its first shard.
            if (state.shards().stream().noneMatch(shard -> shard.spec().uid() < shardUid)) {
                digest.add(state.queues());
            }
        } finally {
            applying.unlock();
        }
        return digest.finish();
    }

    // ---- internals ----

    /** Returns null if the bytes are not a valid command. */
    private static @Nullable GroupCommand parse(ByteBuffer command) {
        try {
            return GroupCommand.parseFrom(input(command));
        } catch (InvalidProtocolBufferException e) {
            return null;
        } catch (IOException e) {
            throw new IllegalStateException("an in-memory read failed unexpectedly", e);
        }
    }

    /**
     * Returns the location of the entry's blocks, or null if they must be stored whole because a rollback to an earlier version is
     * still possible.
     */
    private Changes.@Nullable PlacedEntry placed(LogPosition position, GroupCommand parsed, ByteBuffer command) {
        return entries != null && parsed.getFeatureLevel() >= FeatureLevels.BLOCKS_IN_THE_LOG
                ? new Changes.PlacedEntry(position.index(), AppendLayout.of(command))
                : null;
    }

    /** Blocks alias the log's buffer. They are copied once, after the decision to store them. */
    private static CodedInputStream input(ByteBuffer command) {
        ByteString bytes = UnsafeByteOperations.unsafeWrap(command);
        CodedInputStream input = bytes.newCodedInput();
        input.enableAliasing(true);
        return input;
    }

    private void publish(Changes changes) {
        changes.blocks().stream()
                .filter(block -> published.get(block.shardUid()).isKept(block.baseOffset()))
                .forEach(this::keep);
        for (SkippedRange range : changes.skipped()) {
            cache.remove(range.getShardUid(), range.getGeneration(), range.getFromOffset());
            integrity.corrupt().skipped(range.getShardUid(), range.getFromOffset(), range.getToOffset());
        }
        published.publish(changes);
        for (Replacement replaced : changes.replaced()) {
            integrity
                    .corrupt()
                    .skipped(
                            replaced.shardUid(),
                            replaced.range().from(),
                            replaced.range().to());
            reclaimer.replaced(replaced.shardUid());
        }
        for (long uid : changes.trimmed()) {
            shard(uid).ifPresent(view -> reclaimer.trimmed(uid, view.garbageBelow()));
        }
        changes.dropped().forEach(reclaimer::dropped);
    }

    /** Caches a block for readers at the end of the shard, which would otherwise read it from the store. */
    private void keep(NewBlock block) {
        try {
            byte[] bytes = block.bytes();
            cache.put(
                    block.shardUid(),
                    published.get(block.shardUid()).view().generation(),
                    StoredBlock.verified(block.baseOffset(), bytes));
        } catch (MillraceException damagedOnTheWay) {
            // Decisions depend only on the header, so the replicas stay identical. Readers get CORRUPT from disk.
            LOG.error(
                    "{}: block {} of shard {} was corrupt when it was received",
                    group,
                    block.baseOffset(),
                    block.shardUid());
        }
    }

    private void load() {
        GroupState loaded = new GroupState(store.queueRows());
        loaded.load(store);
        state = loaded;
        applied = store.appliedRow().map(RowCodec::applied).orElse(LogPosition.NONE);
        published.replaceAll(loaded.shards());
        reclaimer.filesAdded();
        for (ShardView view : published.views()) {
            if (view.garbageBelow() > 0) {
                reclaimer.trimmed(view.uid(), view.garbageBelow());
            }
        }
    }

    /** Returns the offset below which no block of a shard lies in a log file. */
    private long firstInLog(long shardUid) {
        return published
                .find(shardUid)
                .map(shard ->
                        Math.max(shard.view().offsets().local(), shard.layout().replacedBelow()))
                .orElse(Long.MAX_VALUE);
    }

    private BlockReader.Source source(long shardUid) {
        return new BlockReader.Source(published.get(shardUid), cache, baseOffset -> {
            integrity.corrupt().found(new CorruptBlocks.Id(shardUid, baseOffset));
            damage.blockDamaged(group, shardUid, baseOffset);
        });
    }

    private LogPosition positionOf(Path directory) {
        return store.appliedRowOf(directory).map(RowCodec::applied).orElse(LogPosition.NONE);
    }

    private Path stage(Checkpoint checkpoint) {
        try {
            Path staging = store.newStaging();
            CheckpointStaging.fill(staging, checkpoint);
            return staging;
        } catch (IOException e) {
            throw StorageFailedException.of(store.directory(), "receiving a checkpoint", e);
        }
    }

    private void discard(Path checkpoint) {
        try {
            store.deleteCheckpoint(checkpoint);
        } catch (IOException e) {
            LOG.warn("{}: checkpoint {} could not be deleted", group, checkpoint, e);
        }
    }

    private final class Transactions implements ReplicaTransactions {

        @Override
        public Optional<TransactionId> of(long producerId) {
            return state.transactions().of(producerId);
        }

        @Override
        public List<OpenTransaction> openIn(long shardUid) {
            return published
                    .find(shardUid)
                    .map(shard -> shard.transactions().open())
                    .orElse(List.of());
        }

        @Override
        public Map<ProducerId, ProducerMemory> producers(long shardUid) {
            applying.lock();
            try {
                return state.shard(shardUid).map(Shard::producerMemories).orElse(Map.of());
            } finally {
                applying.unlock();
            }
        }
    }
}
