package io.millrace.node.replica.read;

import io.millrace.common.id.ProducerId;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.CleanState;
import io.millrace.node.shard.ProducerMemory;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardLayout;
import io.millrace.node.shard.ShardTransactions;
import io.millrace.node.shard.TimeIndex;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What readers see of a shard: its view, and where its newest blocks begin, so that a reader in the middle of a block finds it in
 * the cache. Written by the thread that applies, read by any.
 *
 * <p>A new block is cached only if a client is reading the tail of the shard from this server ({@link #isKept}). Retention,
 * audits and measurements do not count as readers, and most followers have none. Cached blocks live long enough for the garbage
 * collector to copy them, and writers wait during that copying. Collecting less often would only make each collection copy more.
 * The price is that the first reader of a shard reads a few blocks from disk.
 */
public final class PublishedShard {

    private static final int REMEMBERED_BASES = 256;

    /** Records: whoever is no further from the end than this reads the newest, and so many more are kept for the next reader. */
    private static final int NEWEST = 1 << 16;

    /** The apply thread owns it, so only its thread-safe methods may be called. */
    private volatile Shard shard;

    private volatile ShardView view;
    private volatile Shard.Correction correction;
    private volatile @Nullable TimeIndex timeIndex;
    private volatile ShardLayout layout;
    private volatile CleanState cleanState = CleanState.NONE;
    private volatile ShardTransactions transactions = ShardTransactions.NONE;
    private volatile long storedGeneration;
    private volatile boolean retired;

    /** Blocks that begin below are kept in memory. Readers move it on. */
    private volatile long keptBelow;

    /** Ascending base offsets of the newest blocks that are kept, without gaps, in [0, size). Guarded by this. */
    private long[] bases = {};

    private int size;

    PublishedShard(Shard shard) {
        this.shard = shard;
        view = ShardView.of(shard);
        correction = shard.progress().correction();
        layout = shard.layout();
        publish(shard);
    }

    public ShardView view() {
        return view;
    }

    /** Where arrival times fell, last. */
    public Shard.Correction correction() {
        return correction;
    }

    public ShardLayout layout() {
        return layout;
    }

    public ShardTransactions transactions() {
        return transactions;
    }

    CleanState cleanState() {
        return cleanState;
    }

    /** Shows the current state of the shard. The view comes after what describes its blocks, so that is at least as recent as a view. */
    void publish(Shard shard) {
        timeIndex = shard.timeIndex().orElse(null);
        correction = shard.progress().correction();
        layout = shard.layout();
        cleanState = shard.cleanState();
        storedGeneration = layout.generation();
        this.shard = shard;
        view = ShardView.of(shard);
        // Whoever no longer sees a transaction as open must also see the records that it held back.
        transactions = shard.transactions();
    }

    /** Announces that the store is about to get the blocks of another generation. */
    public void beforeReplacing(long generation) {
        storedGeneration = generation;
    }

    /** Returns whether everything that was read from the store so far belongs to this generation, which a view has shown. */
    public boolean isAt(long generation) {
        return storedGeneration == generation;
    }

    /** The open end of the time index. It is published before the view, so it covers at least the records of an earlier view. */
    Optional<TimeIndex> timeIndex() {
        return Optional.ofNullable(timeIndex);
    }

    /** The shard once it is sealed. */
    public Optional<Shard> sealed() {
        return view.sealed() ? Optional.of(shard) : Optional.empty();
    }

    public Optional<ProducerMemory> kafkaProducer(ProducerId producer) {
        return shard.kafkaProducer(producer);
    }

    public boolean hasProducerOnHeap(ProducerId producer) {
        return shard.hasProducerOnHeap(producer);
    }

    public long kafkaProducersFrom() {
        return shard.kafkaProducersFrom().orElse(0);
    }

    /** The shard was dropped, or its replica has got another store: what a reader misses here is not lost. */
    void retire() {
        retired = true;
    }

    public boolean isRetired() {
        return retired;
    }

    /** Somebody has read up to an offset. If that is near the end, what comes next is kept for the next readers. */
    void read(long upTo) {
        long end = view.offsets().end();
        // Moved on now and then only: all readers and the thread that applies look at it.
        if (end - upTo < NEWEST && end - keptBelow > -NEWEST / 2) {
            keptBelow = end + NEWEST;
        }
    }

    /** Whether a new block should be kept in memory: only where somebody reads the newest, for it is garbage to collect later. */
    public boolean isKept(long baseOffset) {
        return baseOffset < keptBelow;
    }

    synchronized void appended(long baseOffset) {
        if (!isKept(baseOffset)) {
            size = 0;
            return;
        }
        if (size == bases.length) {
            if (size < REMEMBERED_BASES) {
                bases = Arrays.copyOf(bases, Math.max(4, size * 2));
            } else {
                size = REMEMBERED_BASES / 2;
                System.arraycopy(bases, bases.length - size, bases, 0, size);
            }
        }
        bases[size++] = baseOffset;
    }

    /** Where the block that holds the offset begins, or the offset itself when that is not remembered. */
    synchronized long baseHolding(long offset) {
        int at = Arrays.binarySearch(bases, 0, size, offset);
        if (at >= 0) {
            return offset;
        }
        int before = -at - 2;
        return before < 0 ? offset : bases[before];
    }
}
