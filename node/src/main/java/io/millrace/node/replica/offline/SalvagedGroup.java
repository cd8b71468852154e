package io.millrace.node.replica.offline;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.ReadableReplica;
import io.millrace.node.replica.StoreCheckpoints;
import io.millrace.node.replica.state.Changes;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.replica.state.RowCodec;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardLayout;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.shard.ShardSpec;
import io.millrace.node.shard.TimeIndex;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.index.MoveRows;
import io.millrace.node.store.index.StoreBatch;
import io.millrace.node.store.index.TransactionRows;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.tierstate.TierRows;
import io.millrace.node.tierstate.TierState;
import io.millrace.proto.storage.v1.CatalogObject;
import io.millrace.proto.storage.v1.ObjectRange;
import io.millrace.proto.storage.v1.ObjectRow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A private copy of a group's store, in which the remains of a lost cluster are put together (ADR 0122). It changes shards without
 * a log. One thread.
 */
public final class SalvagedGroup implements AutoCloseable {
    private static final int SCAN_BYTES = 4 << 20;

    /** No block with records spans more offsets than this. Beyond it, the search for the end of a corrupt range takes growing steps. */
    private static final int MAX_SINGLE_STEPS = 1 << 20;

    private final GroupId group;
    private final NodeStorage storage;
    private final GroupStore store;
    private final Map<Long, Shard> shards = new TreeMap<>();

    /** The log entries that only this store can find, through its stored positions. Null until they are needed. */
    private @Nullable Set<Long> misframed;

    /** Opens the store in a directory, or creates an empty one. */
    public SalvagedGroup(GroupId group, Path directory, NodeStorage storage) {
        this.group = group;
        this.storage = storage;
        store = new GroupStore(directory, storage.rocks());
        store.open();
        GroupState state = new GroupState();
        state.load(store);
        state.shards().forEach(shard -> shards.put(shard.spec().uid(), shard));
        if (store.appliedRow().isEmpty()) {
            write(changes -> changes.edit(
                    batch -> batch.putApplied(RowCodec.applied(new LogPosition(LogPosition.RESTORED_TERM, 1)))));
        }
    }

    public List<ShardView> shards() {
        return shards.values().stream().map(ShardView::of).toList();
    }

    public Optional<ShardView> shard(long uid) {
        return Optional.ofNullable(shards.get(uid)).map(ShardView::of);
    }

    /** Returns the stored objects of a shard, in order. */
    public List<ObjectRow> objects(long uid) {
        return new TierRows(store.queueRows()).storedAfter(uid, 0, Integer.MAX_VALUE);
    }

    /** Returns the numbers of the transactions that are open in any shard. */
    public Set<Long> openTransactions() {
        return shards.values().stream()
                .flatMap(shard -> shard.transactions().open().stream())
                .map(open -> open.id().number())
                .collect(Collectors.toSet());
    }

    /** Visits the transactions that have committed records here, some of them repeatedly. */
    public void visitCommitted(LongConsumer visitor) {
        shards.forEach((uid, shard) -> TransactionRows.visitNumbers(store.queueRows(), uid, number -> {
            if (shard.transactions().find(number).isEmpty()) {
                visitor.accept(number);
            }
        }));
    }

    /** Ends all open transactions, and aborts those that are not named. */
    public void endTransactions(Set<Long> committed) {
        write(changes -> {
            for (Shard shard : shards.values()) {
                for (OpenTransaction open : shard.transactions().open()) {
                    long number = open.id().number();
                    if (!committed.contains(number)) {
                        changes.aborted(shard, shard.hideAborted(open.firstOffset()), owner -> owner == number);
                    }
                    shard.endTransaction(number);
                    changes.shard(shard);
                }
            }
        });
    }

    /**
     * Reads all local blocks of a shard, replaces corrupt and unusable ones with placeholders, and returns how many offsets those span.
     * Intact blocks behind a corrupt entry header are copied into the database, where a checkpoint finds them.
     */
    public long skipUnreadable(long uid, Predicate<StoredBlock> usable) {
        Shard shard = get(uid);
        Blocks blocks = new Blocks(shard);
        long end = shard.offsets().end();
        long skipped = 0;
        long arrivalMillis = 0;
        for (long at = shard.offsets().local(); at < end; ) {
            List<StoredBlock> run = blocks.intact(at);
            if (run.isEmpty()) {
                long next = at + 1;
                while (next < end && blocks.intact(next).isEmpty()) {
                    next = Math.min(end, next + (next - at < MAX_SINGLE_STEPS ? 1 : next - at));
                }
                next = next == end ? end : blocks.intact(next).get(0).baseOffset();
                skipped += skip(uid, new OffsetRange(at, next), arrivalMillis);
                at = next;
            }
            for (StoredBlock block : run) {
                arrivalMillis = block.header().arrivalMillis();
                at = block.endOffset();
                if (!usable.test(block)) {
                    skipped += skip(uid, new OffsetRange(block.baseOffset(), at), arrivalMillis);
                } else if (isMisframed(uid, block)) {
                    put(uid, List.of(block), List.of());
                }
            }
        }
        return skipped;
    }

    private boolean isMisframed(long uid, StoredBlock block) {
        if (misframed == null) {
            misframed = store.misframedEntries();
        }
        return !misframed.isEmpty()
                && store.headers(uid, cursor -> cursor.seek(block.baseOffset()))
                        .map(RawBlock::place)
                        .map(Place::index)
                        .filter(misframed::contains)
                        .isPresent();
    }

    private long skip(long uid, OffsetRange range, long arrivalMillis) {
        if (range.length() > 0) {
            write(changes -> changes.edit(batch -> {
                batch.deleteBlocks(uid, range.from(), range.to());
                for (long from = range.from(); from < range.to(); from += Integer.MAX_VALUE) {
                    batch.putBlock(
                            uid,
                            from,
                            BlockHeader.placeholder(
                                    (int) Math.min(Integer.MAX_VALUE, range.to() - from), arrivalMillis));
                }
            }));
        }
        return range.length();
    }

    /**
     * Makes this group hold a whole shard that is not moving. Either argument may be this group. No transaction may be open.
     *
     * @param newest the group that has the shard's end
     * @param older the group with the records that the newest copy had yet to receive in a move, or else the same group
     * @return the number of offsets that neither has
     */
    public long gather(long uid, SalvagedGroup newest, SalvagedGroup older) {
        Shard head = newest.get(uid);
        if (equals(newest) && !head.move().isMoving()) {
            return 0;
        }
        ShardOffsets ends = head.offsets();
        Shard tail = older.get(uid);
        long local =
                Math.max(ends.first(), Math.min(ends.local(), tail.offsets().local()));
        long joint = Math.max(local, Math.min(ends.local(), tail.offsets().end()));
        List<ObjectRow> objects = tail.move().needsSource() ? List.of() : older.objects(uid);
        if (!equals(newest) && !equals(older)) {
            forget(uid);
        }
        copy(older, uid, new OffsetRange(local, joint), ends.first());
        copy(newest, uid, new OffsetRange(ends.local(), ends.end()), ends.local());
        long lost =
                skip(uid, new OffsetRange(joint, ends.local()), tail.progress().lastArrivalMillis());
        Shard whole = RowCodec.shard(RowCodec.shard(head));
        head.forEachProducer(whole::restoreProducer);
        whole.setMove(MoveState.NONE);
        // Blocks of this group's own copy may still lie in log files.
        whole.restoreLayout(new ShardLayout(
                local,
                head.layout().generation(),
                0,
                Math.max(head.layout().hiddenBelow(), tail.layout().hiddenBelow())));
        if (tail.move().needsSource()) {
            lost += local - ends.first();
            whole.backfilled(ends.first());
            var unused = skip(uid, new OffsetRange(ends.first(), local), 0);
        }
        shards.put(uid, whole);
        write(changes -> {
            changes.shard(whole);
            changes.allProducers(whole);
        });
        replaceObjects(uid, objects);
        return lost;
    }

    /** Copies the blocks of a range, and the rows of hidden ranges, times and transactions from an offset up to its end. */
    private void copy(SalvagedGroup from, long uid, OffsetRange range, long rowsFrom) {
        if (equals(from)) {
            return;
        }
        MoveRows rows = new MoveRows(from.store.queueRows());
        Blocks blocks = from.new Blocks(from.get(uid));
        put(uid, List.of(), rows.ofBlocks(uid, new OffsetRange(rowsFrom, range.from())));
        for (long at = range.from(); at < range.to(); ) {
            List<StoredBlock> run = blocks.read(at, range.to(), SCAN_BYTES);
            long next = run.get(run.size() - 1).endOffset();
            put(uid, run, rows.ofBlocks(uid, new OffsetRange(at, next)));
            at = next;
        }
    }

    private void put(long uid, List<StoredBlock> blocks, List<Rows.Row> rows) {
        write(changes -> changes.edit(batch -> {
            if (!blocks.isEmpty()) {
                batch.deleteBlocks(
                        uid,
                        blocks.get(0).baseOffset(),
                        blocks.get(blocks.size() - 1).endOffset());
            }
            blocks.forEach(block -> batch.putBlock(uid, block.baseOffset(), block.bytes()));
            rows.forEach(row -> batch.queueRows().put(row.key(), row.value()));
        }));
    }

    /** Drops this group's copy of a shard, if it has one. Its objects are not going to be deleted. */
    public void forget(long uid) {
        Shard shard = shards.remove(uid);
        if (shard != null) {
            write(changes -> changes.dropped(shard));
            replaceObjects(uid, List.of());
        }
    }

    /**
     * Makes objects the only source of a shard's offsets up to their end, because they may lack keys that were erased later.
     *
     * @param first the offset below which all records are gone
     * @param chain consecutive objects from there on; those that the shard does not have yet bring their hidden ranges
     */
    public void takeIn(long uid, long first, List<CatalogObject> chain) {
        Shard before = get(uid);
        Shard.Progress at = before.progress();
        ObjectRow last = chain.isEmpty()
                ? ObjectRow.getDefaultInstance()
                : chain.get(chain.size() - 1).getRow();
        long tiered = Math.max(first, last.getToOffset());
        Shard shard = Shard.restore(
                before.spec(),
                new Shard.Progress(
                        first,
                        Math.max(at.nextOffset(), tiered),
                        Math.max(at.lastArrivalMillis(), last.getLastArrivalMillis()),
                        at.sealed(),
                        at.correction()));
        ShardLayout layout = before.layout();
        long hiddenBelow = chain.stream()
                .flatMap(object -> object.getHiddenList().stream())
                .mapToLong(ObjectRange::getToOffset)
                .reduce(layout.hiddenBelow(), Math::max);
        shard.restoreLayout(new ShardLayout(
                Math.max(layout.evictedBelow(), tiered), layout.generation() + 1, layout.replacedBelow(), hiddenBelow));
        shard.restoreTransactions(before.transactions());
        shard.markCleaned(before.cleanState());
        shard.fence(before.mirror().fenceEpoch(), before.mirror().importsOnly());
        shard.markImported(before.mirror().sourcePosition());
        before.timeIndex().ifPresent(shard::restoreTimeIndex);
        long indexedFrom = chain.stream()
                .mapToLong(CatalogObject::getTimeIndexedFrom)
                .reduce(before.timeIndex().map(TimeIndex::indexedFrom).orElse(Long.MAX_VALUE), Math::min);
        if (tiered > at.nextOffset() && indexedFrom < tiered) {
            shard.restoreTimeIndex(new TimeIndex(indexedFrom, tiered, 0, -1));
        }
        shards.put(uid, shard);
        write(changes -> changes.shard(shard));
        Set<ObjectRow> known = Set.copyOf(objects(uid));
        chain.stream().filter(object -> !known.contains(object.getRow())).forEach(object -> replaceHidden(uid, object));
        replaceObjects(uid, chain.stream().map(CatalogObject::getRow).toList());
    }

    /** A transaction that was open in this copy, and was aborted for that reason, may have committed before the upload. */
    private void replaceHidden(long uid, CatalogObject object) {
        long from = object.getRow().getFromOffset();
        long to = object.getRow().getToOffset();
        MoveRows rows = new MoveRows(store.queueRows());
        List<Rows.Row> old = new ArrayList<>(rows.hidden(uid, new OffsetRange(from, to), Integer.MAX_VALUE));
        old.addAll(rows.hidden(uid, new OffsetRange(to, Long.MAX_VALUE - 1), 1));
        write(changes -> changes.edit(batch -> {
            for (Rows.Row row : old) {
                OffsetRange range = new OffsetRange(ByteBuffer.wrap(row.value()).getLong(), MoveRows.endOf(row));
                batch.queueRows().delete(row.key());
                Stream.of(new OffsetRange(range.from(), from), new OffsetRange(Math.max(to, range.from()), range.to()))
                        .filter(outside -> outside.length() > 0)
                        .forEach(outside -> batch.putHiddenRange(uid, outside));
            }
            object.getHiddenList()
                    .forEach(range ->
                            batch.putHiddenRange(uid, new OffsetRange(range.getFromOffset(), range.getToOffset())));
        }));
    }

    /** Adds an empty shard. */
    public void create(ShardSpec spec) {
        Shard shard = Shard.open(spec);
        shards.put(spec.uid(), shard);
        write(changes -> changes.shard(shard));
    }

    /** Appends a gap, so that no offset below {@code end} is used again. */
    public void extend(ShardInfo info, long end) {
        Shard shard = get(info.uid());
        if (end > shard.offsets().end()) {
            write(changes ->
                    changes.gap(shard, shard.appendGap(end - shard.offsets().end(), info.createdMillis())));
        }
    }

    /** Applies the seal and the mirror's fence that the metadata has for a shard. */
    public void conform(StreamInfo stream, ShardInfo info) {
        Shard shard = get(info.uid());
        if (!info.isOpen()) {
            shard.seal();
        }
        shard.fence(stream.mirror().getFenceEpoch(), stream.isMirror());
        write(changes -> changes.shard(shard));
    }

    /** Returns a checkpoint, which the caller closes. */
    public Checkpoint checkpoint() {
        return new StoreCheckpoints(group, store).create();
    }

    private void replaceObjects(long uid, List<ObjectRow> objects) {
        TierState tier = new TierState(store.queueRows());
        tier.disown(List.of(uid), 0);
        write(changes -> changes.edit(batch -> tier.drainTo(batch.queueRows())));
        tier.adopt(uid, objects);
        write(changes -> changes.edit(batch -> tier.drainTo(batch.queueRows())));
    }

    private Shard get(long uid) {
        return Objects.requireNonNull(shards.get(uid));
    }

    private void write(Consumer<Changes> edit) {
        Changes changes = new Changes();
        edit.accept(changes);
        try (StoreBatch batch = store.batch(1024)) {
            changes.writeTo(batch);
            store.write(batch);
        }
    }

    @Override
    public void close() {
        store.close();
    }

    /** Reads the local blocks of one shard. */
    private final class Blocks {
        private final ReadableReplica readable =
                new ReadableReplica(group, store, storage.cache(), new OfflineReplica.ThrownAnyway());
        private final Shard shard;
        private int scanBytes = SCAN_BYTES;

        Blocks(Shard shard) {
            this.shard = shard;
            readable.shards().replaceAll(List.of(shard));
        }

        List<StoredBlock> read(long from, long to, int bytes) {
            return readable.reader().scanStored(readable.source(shard.spec().uid()), from, to, bytes);
        }

        /** Returns some blocks, or none if the first is corrupt. */
        List<StoredBlock> intact(long from) {
            try {
                return read(from, shard.offsets().end(), scanBytes);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.CORRUPT) {
                    throw e;
                }
                if (scanBytes == 1) {
                    return List.of();
                }
                scanBytes = 1;
                return intact(from);
            }
        }
    }
}
