package io.millrace.node.replica.state;

import io.millrace.common.id.ProducerId;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.TimeIndex;
import io.millrace.node.store.index.StoreBatch;
import io.millrace.node.store.log.AppendLayout;
import io.millrace.node.store.log.Place;
import io.millrace.proto.storage.v1.SkippedRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/** Gathers what a log entry or several appends change, to be written in one batch and then published. Apply thread. */
public final class Changes {

    private static final int MAX_GAP_SPAN = 1 << 30;

    /** Expired rows of a time index are deleted once in this many records, because range deletions slow down RocksDB. */
    private static final int RECORDS_PER_INDEX_TRIM = 4096;

    private final Map<Long, Shard> shards = new LinkedHashMap<>();
    private final Set<Producer> producers = new LinkedHashSet<>();
    private final Set<Shard> withProducers = new LinkedHashSet<>();
    private final List<NewBlock> blocks = new ArrayList<>();
    private final List<Long> trimmed = new ArrayList<>();
    private final List<Shard> dropped = new ArrayList<>();
    private final List<SkippedRange> skipped = new ArrayList<>();
    private final List<Replacement> replaced = new ArrayList<>();
    private final List<Consumer<StoreBatch>> rowEdits = new ArrayList<>();
    private int writtenBlocks;

    void block(Shard shard, long baseOffset, NewBlock.Source source) {
        blocks.add(new NewBlock(shard.spec().uid(), baseOffset, source));
        shard(shard);
    }

    public void shard(Shard shard) {
        shards.put(shard.spec().uid(), shard);
    }

    public void producer(Shard shard, ProducerId producer) {
        withProducers.add(shard);
        producers.add(new Producer(shard, producer));
    }

    /** A shard that is new here has brought its producers. They go straight into the batch, because there may be very many. */
    public void allProducers(Shard shard) {
        withProducers.add(shard);
        edit(batch -> shard.forEachProducer(
                (producer, memory) -> batch.putProducer(shard.spec().uid(), producer, RowCodec.producer(memory))));
    }

    /** Returns the shards whose producers have changed. */
    Collection<Shard> withProducers() {
        return withProducers;
    }

    void timeSpan(Shard shard, TimeIndex.Span span) {
        rowEdits.add(batch -> batch.putTimeSpan(shard.spec().uid(), span));
    }

    public void trimmed(Shard shard, long formerFirstOffset) {
        long first = shard.progress().firstOffset();
        if (first / RECORDS_PER_INDEX_TRIM != formerFirstOffset / RECORDS_PER_INDEX_TRIM) {
            if (shard.timeIndex().isPresent()) {
                rowEdits.add(batch -> batch.deleteTimeSpans(shard.spec().uid(), first));
            }
            forgetTransactions(shard, new OffsetRange(0, first));
        }
        if (formerFirstOffset < shard.layout().hiddenBelow()) {
            rowEdits.add(batch -> batch.deleteHiddenRanges(shard.spec().uid(), first));
        }
        shard(shard);
        trimmed.add(shard.spec().uid());
    }

    /** The local offset has risen, so the blocks below it can be deleted. */
    void evicted(Shard shard) {
        shard(shard);
        trimmed.add(shard.spec().uid());
    }

    /** Objects have the timestamps of the blocks that were evicted, so the time index no longer needs them. */
    void tiered(Shard shard, long formerLocalOffset) {
        long local = shard.offsets().local();
        if (shard.timeIndex().isPresent()
                && local / RECORDS_PER_INDEX_TRIM != formerLocalOffset / RECORDS_PER_INDEX_TRIM) {
            rowEdits.add(batch -> batch.deleteTimeSpans(shard.spec().uid(), local));
        }
    }

    public void replaced(Shard shard, Replacement replacement) {
        shard(shard);
        replaced.add(replacement);
        forgetTransactions(shard, replacement.range());
    }

    /** A new block belongs to a transaction. */
    void transactional(Shard shard, OffsetRange block, long number) {
        edit(batch -> batch.transactions().putBlock(shard.spec().uid(), block, number));
    }

    /** Hides the blocks that some transactions have written to a range in earlier entries. */
    public void aborted(Shard shard, OffsetRange within, LongPredicate numbers) {
        shard(shard);
        edit(batch -> batch.transactions().hide(shard.spec().uid(), within, numbers));
    }

    /** Adds any other change of rows. */
    public void edit(Consumer<StoreBatch> edit) {
        rowEdits.add(edit);
    }

    /** Afterward, a restore can no longer abort the transactions of these blocks. */
    void forgetTransactions(Shard shard, OffsetRange range) {
        if (range.length() > 0 && range.from() < shard.transactions().writtenBelow()) {
            edit(batch -> batch.transactions().deleteBlocks(shard.spec().uid(), range));
        }
    }

    void hidden(Shard shard, OffsetRange range) {
        shard(shard);
        rowEdits.add(batch -> batch.putHiddenRange(shard.spec().uid(), range));
    }

    /** Stores the gap that {@link Shard#appendGap} has returned. */
    public void gap(Shard shard, OffsetRange range) {
        long arrivalMillis = shard.progress().lastArrivalMillis();
        rowEdits.add(batch -> {
            for (long from = range.from(); from < range.to(); from += MAX_GAP_SPAN) {
                int span = (int) Math.min(MAX_GAP_SPAN, range.to() - from);
                batch.putBlock(shard.spec().uid(), from, BlockHeader.gap(span, arrivalMillis));
            }
        });
        hidden(shard, range);
    }

    public void skipped(Shard shard, SkippedRange range) {
        shard(shard);
        skipped.add(range);
    }

    public void dropped(Shard shard) {
        dropped.add(shard);
        shard.discardProducers();
        forgetTransactions(shard, new OffsetRange(0, shard.progress().nextOffset()));
    }

    /**
     * Puts the places of the blocks that the latest entry has stored into the batch.
     *
     * @param layout where each block of its command lies
     */
    public void placeBlocks(StoreBatch batch, long index, List<AppendLayout.Span> layout) {
        for (NewBlock block : takeUnwritten()) {
            int offset = layout.get(block.source().number()).offset();
            batch.putPlace(block.shardUid(), block.baseOffset(), new Place(index, offset, block.header()));
        }
    }

    /** Like {@link #placeBlocks}, for blocks that must be stored whole. */
    public void copyBlocks(StoreBatch batch) {
        takeUnwritten().forEach(block -> batch.putBlock(block.shardUid(), block.baseOffset(), block.bytes()));
    }

    private List<NewBlock> takeUnwritten() {
        List<NewBlock> unwritten = blocks.subList(writtenBlocks, blocks.size());
        writtenBlocks = blocks.size();
        return unwritten;
    }

    /** Puts the remaining blocks into the batch, and the rows of everything that was touched as it is at the end. */
    public void writeTo(StoreBatch batch) {
        copyBlocks(batch);
        for (SkippedRange range : skipped) {
            int count = (int) (range.getToOffset() - range.getFromOffset());
            batch.deleteBlocks(range.getShardUid(), range.getFromOffset(), range.getToOffset());
            batch.putBlock(
                    range.getShardUid(),
                    range.getFromOffset(),
                    BlockHeader.placeholder(count, range.getArrivalMillis()));
        }
        for (Replacement replacement : replaced) {
            long uid = replacement.shardUid();
            batch.deleteBlocks(
                    uid, replacement.range().from(), replacement.range().to());
            replacement.blocks().forEach(block -> batch.putBlock(uid, block.baseOffset(), block.bytes()));
        }
        rowEdits.forEach(edit -> edit.accept(batch));
        for (Shard shard : dropped) {
            long uid = shard.spec().uid();
            shard.timeIndex().ifPresent(index -> batch.deleteTimeSpans(uid, Long.MAX_VALUE));
            if (shard.layout().hiddenBelow() > 0) {
                batch.deleteHiddenRanges(uid, shard.layout().hiddenBelow());
            }
            batch.deleteShard(uid);
        }
        shards.forEach((uid, shard) -> batch.putShard(uid, RowCodec.shard(shard)));
        for (Producer touched : producers) {
            long uid = touched.shard().spec().uid();
            touched.shard()
                    .producer(touched.producer())
                    .ifPresentOrElse(
                            memory -> batch.putProducer(uid, touched.producer(), RowCodec.producer(memory)),
                            () -> batch.deleteProducer(uid, touched.producer()));
        }
    }

    public Collection<Shard> shards() {
        return shards.values();
    }

    public List<NewBlock> blocks() {
        return blocks;
    }

    public List<SkippedRange> skipped() {
        return skipped;
    }

    public List<Replacement> replaced() {
        return replaced;
    }

    /** Returns the shards whose local offset may have risen. */
    public List<Long> trimmed() {
        return trimmed;
    }

    public List<Long> dropped() {
        return dropped.stream().map(shard -> shard.spec().uid()).toList();
    }

    private record Producer(Shard shard, ProducerId producer) {}
}
