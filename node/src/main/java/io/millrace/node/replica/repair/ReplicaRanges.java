package io.millrace.node.replica.repair;

import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.Detail;
import io.millrace.node.comparison.ReplicaAnswer;
import io.millrace.node.replica.read.BlockCache;
import io.millrace.node.replica.read.PublishedShard;
import io.millrace.node.replica.read.PublishedShards;
import io.millrace.node.replica.repair.StoredRanges.ReplaceReason;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.ApplyLock;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.index.StoreBatch;
import io.millrace.node.store.log.RawBlock;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@link StoredRanges} of a replica over RocksDB. */
public final class ReplicaRanges implements StoredRanges {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRanges.class);

    private final GroupId group;
    private final GroupStore store;
    private final Runnable flush;
    private final PublishedShards published;
    private final Supplier<BlockCache.Region> cache;
    private final ApplyLock applying;
    private final DamageListener damage;
    private final RepairMetrics metrics;

    /** @param flush makes the store durable, but not beyond what the replica's own log has on disk */
    public ReplicaRanges(
            GroupId group,
            GroupStore store,
            Runnable flush,
            PublishedShards published,
            Supplier<BlockCache.Region> cache,
            DamageListener damage,
            RepairMetrics metrics) {
        this.group = group;
        this.store = store;
        this.flush = flush;
        this.published = published;
        this.cache = cache;
        applying = store.applying();
        this.damage = damage;
        this.metrics = metrics;
    }

    @Override
    public ReplicaAnswer read(AuditRange range, Detail detail) {
        Optional<PublishedShard> shard = published.find(range.shardUid());
        if (shard.isEmpty()) {
            return new ReplicaAnswer.Gone();
        }
        ShardView before = shard.get().view();
        if (before.offsets().end() < range.to()) {
            return new ReplicaAnswer.Behind(before.offsets().end());
        }
        if (before.offsets().local() > range.from()) {
            return new ReplicaAnswer.Trimmed(before.offsets().local());
        }
        try {
            ReplicaAnswer.Read read = new RangeScan(
                            store, range, detail, base -> damage.blockDamaged(group, range.shardUid(), base))
                    .run(before.generation());
            metrics.audited(read.blocks(), read.bytes());
            return unlessChanged(shard.get(), range, read);
        } catch (MillraceException | UnreadableStoreException notNow) {
            return new ReplicaAnswer.Absent(String.valueOf(notNow.getMessage()));
        }
    }

    /** What retention or an install took away while it was read is not missing. */
    private ReplicaAnswer unlessChanged(PublishedShard shard, AuditRange range, ReplicaAnswer.Read read) {
        // An installation changes the store before it says so.
        return applying.call(() -> {
            if (shard.isRetired()) {
                return new ReplicaAnswer.Absent("the shard was dropped, or its replica rebuilt, while it was read");
            }
            if (shard.view().generation() != read.generation()) {
                return new ReplicaAnswer.Absent("its blocks were replaced while they were read");
            }
            long first = shard.view().offsets().local();
            return first > range.from() ? new ReplicaAnswer.Trimmed(first) : read;
        });
    }

    @Override
    public boolean replace(long shardUid, long generation, List<StoredBlock> blocks, ReplaceReason reason) {
        return damage.watch(group, () -> replaced(shardUid, generation, blocks, reason));
    }

    private boolean replaced(long shardUid, long generation, List<StoredBlock> blocks, ReplaceReason reason) {
        long from = blocks.get(0).baseOffset();
        long to = blocks.get(blocks.size() - 1).endOffset();
        if (!applying.call(() -> overwrite(shardUid, generation, blocks, from, to))) {
            return false;
        }
        blocks.forEach(block -> metrics.blockReplaced(reason));
        LOG.warn(
                "{}: shard {} offsets {} to {} were {} and now match the other replicas",
                group,
                shardUid,
                from,
                to - 1,
                reason == ReplaceReason.DAMAGED ? "corrupt" : "different from the majority");
        return true;
    }

    private boolean overwrite(long shardUid, long generation, List<StoredBlock> blocks, long from, long to) {
        Optional<ShardView> view = published.find(shardUid).map(PublishedShard::view);
        if (view.isEmpty()
                || view.get().generation() != generation
                || to > view.get().offsets().end()
                || to <= view.get().offsets().local()) {
            return false;
        }
        List<Long> former = basesWithin(shardUid, from, to);
        try (StoreBatch batch = store.batch(size(blocks))) {
            batch.deleteBlocks(shardUid, former.isEmpty() ? from : Math.min(from, former.get(0)), to);
            store.markRepaired(shardUid, from);
            blocks.forEach(block -> batch.putBlock(shardUid, block.baseOffset(), block.bytes()));
            store.write(batch);
        }
        checkReadable(shardUid, from);
        // Readers must not get from memory what is no longer on disk.
        Stream.concat(former.stream(), blocks.stream().map(StoredBlock::baseOffset))
                .forEach(base -> cache.get().remove(shardUid, generation, base));
        return true;
    }

    /**
     * A block in a write buffer does not help where the way to it leads through keys that are corrupt. Then the process ends, so that the
     * next start rebuilds the replica: a majority of the group has just answered with these very blocks.
     */
    private void checkReadable(long shardUid, long from) {
        try {
            store.scan(shardUid, cursor -> cursor.seekFrom(from));
        } catch (DamagedStoreException e) {
            throw store.beyondRepair(e);
        }
    }

    @Override
    public void sync() {
        damage.watch(group, () -> {
            flush.run();
            return group;
        });
    }

    private static int size(List<StoredBlock> blocks) {
        return 1024
                + blocks.stream().mapToInt(block -> block.bytes().length + 64).sum();
    }

    /** Where the blocks begin that reach into the range, as far as their keys can be read. */
    private List<Long> basesWithin(long shardUid, long from, long to) {
        try {
            return store.inspect(
                    shardUid,
                    cursor -> Stream.concat(
                                    before(cursor, from).filter(raw -> reaches(raw, from)).stream(),
                                    rest(cursor, from, to))
                            .map(RawBlock::baseOffset)
                            .toList());
        } catch (DamagedStoreException | UnreadableStoreException unknown) {
            return List.of();
        }
    }

    private static Optional<RawBlock> before(BlockCursor cursor, long offset) {
        return offset == 0 ? Optional.empty() : cursor.seekBefore(offset - 1);
    }

    private static Stream<RawBlock> rest(BlockCursor cursor, long from, long to) {
        return Stream.iterate(cursor.seekFrom(from), Optional::isPresent, raw -> cursor.next())
                .map(Optional::orElseThrow)
                .takeWhile(raw -> raw.baseOffset() < to);
    }

    private static boolean reaches(RawBlock raw, long offset) {
        try {
            return raw.baseOffset() + raw.header().span() > offset;
        } catch (MillraceException damaged) {
            return false;
        }
    }
}
