package io.millrace.node.replica.read;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.fetch.FetchBuffer;
import io.millrace.node.replica.state.RowCodec;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.shard.TimeIndex;
import io.millrace.node.store.GroupStore;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The {@link ReplicaRecords} of a {@code RocksGroupReplica}. */
public final class RocksRecords implements ReplicaRecords {

    /** A shard that is replaced during this many reads in a row is reported as unavailable. */
    private static final int MAX_ATTEMPTS = 8;

    private final GroupStore store;
    private final PublishedShards published;
    private final BlockReader reader;
    private final LongFunction<BlockReader.Source> sources;

    public RocksRecords(
            GroupStore store, PublishedShards published, BlockReader reader, LongFunction<BlockReader.Source> sources) {
        this.store = store;
        this.published = published;
        this.reader = reader;
        this.sources = sources;
    }

    @Override
    public StoredRun read(long shardUid, long fromOffset, int maxRecords, int maxBytes) {
        return read(shardUid, fromOffset, maxRecords, maxBytes, null);
    }

    @Override
    public StoredRun read(long shardUid, long fromOffset, int maxRecords, int maxBytes, @Nullable FetchBuffer buffer) {
        return inOneGeneration(
                shardUid, source -> run(source, reader.read(source, fromOffset, maxRecords, maxBytes, buffer)));
    }

    @Override
    public StoredRun peek(long shardUid, long fromOffset) {
        return inOneGeneration(
                shardUid,
                source -> run(source, reader.peek(source, fromOffset).stream().toList()));
    }

    /** The stable offset is read before the hidden ranges, because a range is hidden by the time that it is stable. */
    StoredRun run(BlockReader.Source source, List<StoredBlock> blocks) {
        ShardOffsets offsets = source.view().offsets();
        List<OffsetRange> hidden = blocks.isEmpty()
                ? List.of()
                : allHidden(
                        source.shard(),
                        new OffsetRange(
                                offsets.startOfRead(blocks.get(0).baseOffset()),
                                blocks.get(blocks.size() - 1).endOffset()));
        return new StoredRun(blocks, source.generation(), hidden, offsets.first(), offsets.stable());
    }

    @Override
    public List<OffsetRange> hidden(long shardUid, OffsetRange range, int maxRanges) {
        return hidden(published.get(shardUid), range, maxRanges);
    }

    private List<OffsetRange> hidden(PublishedShard shard, OffsetRange range, int maxRanges) {
        return range.from() < shard.layout().hiddenBelow()
                ? store.hiddenRanges(shard.view().uid(), range, maxRanges)
                : List.of();
    }

    @Override
    public List<OffsetRange> allHidden(long shardUid, OffsetRange range) {
        return allHidden(published.get(shardUid), range);
    }

    /** The shard's row changes in the same write as its hidden ranges, whereas its view follows later. */
    private List<OffsetRange> allHidden(PublishedShard shard, OffsetRange range) {
        if (range.length() <= 0 || range.from() >= shard.layout().hiddenBelow()) {
            return List.of();
        }
        ShardView before = shard.view();
        long uid = before.uid();
        // The ranges of an arriving shard come with its blocks, so the row that is read after them may promise too
        // much.
        if (before.move().needsSource() && range.from() < before.offsets().local()) {
            throw BlockReader.moved(uid);
        }
        List<OffsetRange> hidden = store.hiddenRanges(uid, range, Integer.MAX_VALUE);
        long knownFrom = store.shardRow(uid)
                .map(RowCodec::shard)
                .map(stored -> stored.move().needsSource()
                        ? stored.offsets().local()
                        : stored.offsets().first())
                .orElse(Long.MAX_VALUE);
        if (range.from() < knownFrom) {
            throw BlockReader.moved(uid);
        }
        return hidden;
    }

    @Override
    public long arrivedBy(long shardUid, StoredBlock block) {
        Shard.Correction correction = published.get(shardUid).correction();
        long stamped = block.header().arrivalMillis();
        return block.baseOffset() < correction.beforeOffset() ? Math.min(stamped, correction.byMillis()) : stamped;
    }

    @Override
    public long offsetAt(long shardUid, long timestampMillis) {
        return inOneGeneration(shardUid, source -> reader.offsetAt(source, timestampMillis));
    }

    @Override
    public long timeIndexedFrom(long shardUid) {
        return published.get(shardUid).timeIndex().map(TimeIndex::indexedFrom).orElse(Long.MAX_VALUE);
    }

    @Override
    public void visitTimeSpans(long shardUid, long afterOffset, Predicate<TimeIndex.Span> visitor) {
        TimeSpans.visit(store, published.get(shardUid), afterOffset, visitor);
    }

    @Override
    public AutoCloseable listen(long shardUid, ShardListener listener) {
        return published.listen(shardUid, listener);
    }

    /** Repeats a read during which blocks were replaced, because old and new blocks overlap. */
    public <T> T inOneGeneration(long shardUid, Function<BlockReader.Source, T> reading) {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            BlockReader.Source source = sources.apply(shardUid);
            T result = reading.apply(source);
            if (source.shard().isAt(source.generation())) {
                return result;
            }
            // The replacement is complete when the apply thread has released its lock.
            store.applying().run(() -> {});
        }
        throw new MillraceException(
                ErrorCode.UNAVAILABLE, "The blocks of shard " + shardUid + " are being replaced. Retry the read.");
    }
}
