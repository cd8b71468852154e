package io.millrace.node.shard;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one shard and the rules by which it changes. The group's apply thread owns it, and readers
 * see immutable views. An idle shard is small, because producer state is allocated only when a producer with an ID
 * first writes to it.
 *
 * <p>This class ensures that each offset is assigned once (INV-2), that arrival times decrease only at a
 * {@link Correction} (INV-3), and that a closed shard stores nothing (INV-5).
 */
public final class Shard {

    private final ShardSpec spec;
    private long firstOffset;
    private long deferredFirstOffset;
    private long nextOffset;
    private long lastArrivalMillis;
    private boolean sealed;
    private Correction correction = Correction.NONE;
    private ShardLayout layout = ShardLayout.APPENDED;
    private CleanState cleanState = CleanState.NONE;
    private MirrorState mirror = MirrorState.NONE;
    private MoveState move = MoveState.NONE;
    private ShardTransactions transactions = ShardTransactions.NONE;
    private volatile @Nullable Producers producers;
    private volatile OptionalLong kafkaProducersFrom = OptionalLong.empty();
    private @Nullable TimeIndex timeIndex;

    private Shard(ShardSpec spec) {
        this.spec = spec;
    }

    /** Creates an empty, open shard. */
    public static Shard open(ShardSpec spec) {
        return new Shard(spec);
    }

    /** Restores a shard from its stored state. */
    public static Shard restore(ShardSpec spec, Progress progress) {
        Shard shard = new Shard(spec);
        shard.firstOffset = progress.firstOffset();
        shard.nextOffset = progress.nextOffset();
        shard.lastArrivalMillis = progress.lastArrivalMillis();
        shard.sealed = progress.sealed();
        shard.correction = progress.correction();
        return shard;
    }

    /** Restores the stored end of the time index. */
    public void restoreTimeIndex(TimeIndex stored) {
        timeIndex = stored;
    }

    /** Restores the stored layout. */
    public void restoreLayout(ShardLayout stored) {
        layout = stored;
    }

    /** Restores the stored transactions. */
    public void restoreTransactions(ShardTransactions stored) {
        transactions = stored;
    }

    /** Restores the stored state of a producer. */
    public void restoreProducer(ProducerId producer, ProducerMemory memory) {
        producers().table().put(producer, memory);
    }

    /** Counts a stored producer, which is read from the shard's rows when it is needed. */
    public void loadProducer(ProducerMemory memory, Supplier<ProducerRows> rows) {
        producers().table().load(memory, rows);
    }

    /** Frees the heap of the changed producers, because the shard's rows have them now. */
    public void producersStored(Supplier<ProducerRows> rows) {
        producers().table().stored(rows);
    }

    /** Makes the shard stop reading its producers' rows, which are about to be deleted, replaced or closed. */
    public void discardProducers() {
        if (producers != null) {
            producers.table().discard();
        }
    }

    /** Returns whether the answers so far were given with the shard's producers. Any thread may call this method. */
    public boolean knowsProducers() {
        return producers == null || !producers.table().isDiscarded();
    }

    /** Restores the value of {@link #expiredProducersMillis}. */
    public void restoreExpiredProducers(long millis) {
        if (millis > 0) {
            producers().noteExpired(millis);
        }
    }

    /** Returns the time of the latest write by a producer that was forgotten to relieve the replica group, or 0. */
    public long expiredProducersMillis() {
        return producers == null ? 0 : producers.expiredMillis();
    }

    /**
     * Decides whether to store a block and, if so, updates the shard's state.
     *
     * @param leaderMillis the cluster time at which the leader created the log entry
     * @param logIndex the index of the log entry
     * @param changed is notified of each producer whose state has changed or been evicted
     */
    public AppendOutcome append(BlockOffer offer, long leaderMillis, long logIndex, Consumer<ProducerId> changed) {
        if (offer.producer().isNone()) {
            return rejectsProducers() ? closed() : store(offer, leaderMillis);
        }
        if (offer.sequence() < 0) {
            return new AppendOutcome.Refused(
                    ErrorCode.VALIDATION, "producer sequence " + offer.sequence() + " is negative");
        }
        Optional<AppendOutcome> recalled = producers == null ? Optional.empty() : producers.recall(offer, spec);
        if (recalled.isPresent()) {
            return recalled.get();
        }
        if (rejectsProducers()) {
            // "Closed" tells the producer that the block was not stored, which is certain only if its state was never
            // evicted.
            return producers == null
                    ? closed()
                    : producers.forgotten(offer, leaderMillis).orElseGet(this::closed);
        }
        Optional<AppendOutcome> refused =
                producers().checkNext(offer).or(() -> producers().forgotten(offer, leaderMillis));
        return refused.orElseGet(() -> storeOnce(offer, leaderMillis, logIndex, changed));
    }

    /**
     * Like {@link #append}, for the batch of an idempotent Kafka producer.
     *
     * @param featureLevel that of the log entry
     */
    public AppendOutcome appendKafka(
            BlockOffer offer, int featureLevel, long leaderMillis, long logIndex, Consumer<ProducerId> changed) {
        // This rule lets a batch overtake a rejected one, so it only decides the entries of low levels.
        boolean anyFirstSequence =
                featureLevel < FeatureLevels.FIRST_SEQUENCES && producers != null && producers.isFull();
        Optional<AppendOutcome> known =
                KafkaSequences.check(offer, kafkaProducer(offer.producer()).orElse(null), anyFirstSequence, spec);
        if (rejectsProducers()) {
            // The batch may be in order for the shard that continues the partition.
            return known.filter(outcome -> !(outcome instanceof AppendOutcome.OutOfOrder))
                    .orElseGet(this::closed);
        }
        return known.orElseGet(() -> storeOnce(offer, leaderMillis, logIndex, changed));
    }

    /**
     * Takes the Kafka producers of the sealed shard whose partition this new shard continues, and returns whether there are any. The
     * caller must store them all with this log entry.
     */
    public boolean inheritProducers(Shard parent) {
        if (parent.producerCount() > 0) {
            ProducerTable table = parent.producers().table();
            producers()
                    .table()
                    .inherit(table, new InheritedProducers(table, parent.kafkaProducersFrom, parent.nextOffset));
        }
        return producerCount() > 0;
    }

    /**
     * Disregards the batches of Kafka producers below an offset. Clients count by the topic's name, so when a deleted stream comes
     * back under another one, they begin at sequence 0 again, and their new batches would pass for repeated ones.
     */
    public void countKafkaProducersFrom(long offset) {
        kafkaProducersFrom = OptionalLong.of(offset);
    }

    public OptionalLong kafkaProducersFrom() {
        return kafkaProducersFrom;
    }

    /** Returns whether a producer is known and can be looked up without a wait. Any thread may call this method. */
    public boolean hasProducerOnHeap(ProducerId producer) {
        Producers known = producers;
        return known != null && known.table().onHeap(producer).isPresent();
    }

    /** Returns the batches of a Kafka producer that count, if there are any. Any thread may call this method. */
    public Optional<ProducerMemory> kafkaProducer(ProducerId producer) {
        OptionalLong from = kafkaProducersFrom;
        return from.isEmpty()
                ? producer(producer)
                : producer(producer).flatMap(memory -> memory.from(from.getAsLong()));
    }

    /**
     * Adds the block that was stored last to the time index, which the first block of version 2 creates.
     *
     * @param closed receives a span that the block has filled
     */
    public void indexTime(BlockHeader block, long maxTimestampMillis, Consumer<TimeIndex.Span> closed) {
        if (timeIndex == null && block.isBatch()) {
            timeIndex = TimeIndex.startingAt(nextOffset - block.span());
        }
        if (timeIndex != null) {
            timeIndex = timeIndex.plus(nextOffset, block.rawLength(), maxTimestampMillis, closed);
        }
    }

    public Optional<TimeIndex> timeIndex() {
        return Optional.ofNullable(timeIndex);
    }

    /**
     * Returns the outcome for a block, which is either a duplicate or rejected. The shard must be sealed. Its outcomes
     * can then only become unknown, so any thread that has seen it sealed may call this method without a log entry.
     */
    public AppendOutcome answerSealed(BlockOffer offer) {
        if (!sealed) {
            throw new IllegalStateException(
                    "shard " + spec.number() + " is open, so appends to it must go through the log");
        }
        return append(offer, lastArrivalMillis, 0, changed -> {});
    }

    /** Stops accepting records. Returns false if the shard was already sealed. */
    public boolean seal() {
        boolean changed = !sealed;
        sealed = true;
        return changed;
    }

    /** Undoes a seal, for a restore whose metadata does not have the reshard yet. */
    public void reopen() {
        sealed = false;
    }

    /**
     * Discards the records below an offset, up to the end of the shard. Returns false if they had already been
     * discarded.
     */
    public boolean trim(long newFirstOffset) {
        long first = Math.min(newFirstOffset, nextOffset);
        if (first <= firstOffset) {
            return false;
        }
        firstOffset = first;
        return true;
    }

    /** Notes the offset to which the shard is trimmed once no hold stops that, or 0 for none. */
    public void deferTrim(long offset) {
        deferredFirstOffset = offset;
    }

    /** Returns the offset of a trim that still waits, or 0. */
    public long deferredTrim() {
        return deferredFirstOffset > firstOffset ? deferredFirstOffset : 0;
    }

    /**
     * Corrects arrival times that lie in the future: existing records count as having arrived by now, and later records
     * may have earlier times than they do. Returns false if no time lies in the future.
     */
    public boolean correctTimes(long nowMillis) {
        if (lastArrivalMillis <= nowMillis) {
            return false;
        }
        lastArrivalMillis = nowMillis;
        correction = new Correction(nextOffset, nowMillis);
        return true;
    }

    /**
     * Checks that a replacement is up to date and, if so, starts the next generation.
     *
     * @param generation the generation in which the old blocks were read
     * @return the reason for a rejection, or empty
     */
    public Optional<String> replace(long generation, OffsetRange range) {

        if (generation != layout.generation()) {
            return Optional.of("it is at generation " + layout.generation() + ", not " + generation);
        }
        ShardOffsets offsets = offsets();
        if (range.from() < offsets.local() || range.length() <= 0 || range.to() > offsets.end()) {
            return Optional.of("only its offsets from " + offsets.local() + " to " + offsets.end() + " are local");
        }
        boolean adjoins = range.from() <= Math.max(offsets.local(), layout.replacedBelow());
        layout = new ShardLayout(
                layout.evictedBelow(),
                generation + 1,
                adjoins ? Math.max(range.to(), layout.replacedBelow()) : layout.replacedBelow(),
                layout.hiddenBelow());
        return Optional.empty();
    }

    /** Raises the local offset. Returns false if it is there already, or would pass the end. */
    public boolean evict(long localOffset) {
        ShardOffsets offsets = offsets();
        if (localOffset <= offsets.local() || localOffset > offsets.end()) {
            return false;
        }
        layout = new ShardLayout(localOffset, layout.generation(), layout.replacedBelow(), layout.hiddenBelow());
        return true;
    }

    /** Starts the next generation after blocks were replaced where they are tiered, and evicts the old ones below an offset. */
    public void replaceElsewhere(long toOffset) {
        layout = new ShardLayout(
                Math.max(layout.evictedBelow(), toOffset),
                layout.generation() + 1,
                layout.replacedBelow(),
                layout.hiddenBelow());
    }

    /** Leaves the next offsets without records for good, and returns them. They count as hidden, so they add no lag. */
    public OffsetRange appendGap(long length, long nowMillis) {
        OffsetRange gap = new OffsetRange(nextOffset, Math.addExact(nextOffset, length));
        lastArrivalMillis = arrival(nowMillis);
        nextOffset = gap.to();
        layout = new ShardLayout(layout.evictedBelow(), layout.generation(), layout.replacedBelow(), gap.to());
        return gap;
    }

    /** Makes the block that was stored last a part of a transaction, and returns its offsets. */
    public OffsetRange addToTransaction(TransactionId id, long baseOffset) {
        OffsetRange block = new OffsetRange(baseOffset, nextOffset);
        transactions = transactions.plus(id, block, lastArrivalMillis);
        return block;
    }

    /** Stops a transaction from holding readers back. If it aborts, the caller must first {@link #hideAborted hide} its blocks. */
    public void endTransaction(long number) {
        transactions = transactions.without(number);
    }

    /** Notes that blocks of transactions from an offset on may be hidden, and returns the range in which they lie. */
    public OffsetRange hideAborted(long fromOffset) {
        long to = transactions.writtenBelow();
        layout = new ShardLayout(
                layout.evictedBelow(), layout.generation(), layout.replacedBelow(), Math.max(to, layout.hiddenBelow()));
        return new OffsetRange(Math.max(fromOffset, firstOffset), to);
    }

    public ShardTransactions transactions() {
        return transactions;
    }

    /** Returns the bounds. The stable offset is the first retained one of the oldest open transaction. */
    public ShardOffsets offsets() {
        long local = Math.max(firstOffset, layout.evictedBelow());
        long stable = transactions.open().isEmpty()
                ? nextOffset
                : Math.max(local, transactions.open().get(0).firstOffset());
        return new ShardOffsets(
                firstOffset, local, move.isHeld() ? Math.max(firstOffset, move.sourceStable()) : stable, nextOffset);
    }

    public MoveState move() {
        return move;
    }

    public void setMove(MoveState state) {
        move = state;
    }

    /**
     * Turns the state of a frozen shard into that of its continuation in another group, which has none of its blocks yet. Its open
     * transactions end in the source, and may hide blocks there.
     */
    public void adopt() {
        move = new MoveState(
                move.id(),
                MoveState.Role.ADOPTED,
                move.sourceGroup(),
                nextOffset,
                offsets().stable(),
                0);
        long hiddenBelow = Math.max(layout.hiddenBelow(), move.isHeld() ? transactions.writtenBelow() : 0);
        layout = new ShardLayout(nextOffset, layout.generation() + 1, nextOffset, hiddenBelow);
        transactions = new ShardTransactions(List.of(), transactions.writtenBelow());
        // The indexes of another log would make these producers look newer than those that write from now on.
        Map<ProducerId, ProducerMemory> known = producerMemories();
        long newest = known.values().stream()
                .mapToLong(ProducerMemory::lastIndex)
                .max()
                .orElse(0);
        known.forEach(
                (id, memory) -> restoreProducer(id, new ProducerMemory(memory.recent(), memory.lastIndex() - newest)));
    }

    /** Lowers the local offset, because the blocks from there on were copied from the former group. */
    public void backfilled(long fromOffset) {
        layout = new ShardLayout(fromOffset, layout.generation(), layout.replacedBelow(), layout.hiddenBelow());
    }

    /** Takes a fence, unless the shard has a later one. Returns whether that has changed anything. */
    public boolean fence(long epoch, boolean importsOnly) {
        MirrorState before = mirror;
        if (epoch > mirror.fenceEpoch() || mirror.equals(MirrorState.NONE)) {
            mirror = new MirrorState(importsOnly, epoch, mirror.sourcePosition());
        }
        return !mirror.equals(before);
    }

    /** Stores the source position of an import. */
    public void markImported(String sourcePosition) {
        mirror = new MirrorState(mirror.importsOnly(), mirror.fenceEpoch(), sourcePosition);
    }

    /** Gives the next offsets to an imported block, and returns its arrival time. */
    public long appendImported(int span, long arrivalMillis) {
        lastArrivalMillis = arrival(arrivalMillis);
        nextOffset = Math.addExact(nextOffset, span);
        return lastArrivalMillis;
    }

    /** Discards all records, and continues at an offset beyond the end as if those before it had expired. */
    public void startAt(long offset) {
        nextOffset = Math.max(nextOffset, offset);
        firstOffset = nextOffset;
    }

    public MirrorState mirror() {
        return mirror;
    }

    /** Stores the state of the partition's cleaning. */
    public void markCleaned(CleanState state) {
        cleanState = state;
    }

    public CleanState cleanState() {
        return cleanState;
    }

    public ShardLayout layout() {
        return layout;
    }

    public ShardSpec spec() {
        return spec;
    }

    /** Returns a snapshot of the shard's mutable state. */
    public Progress progress() {
        return new Progress(firstOffset, nextOffset, lastArrivalMillis, sealed, correction);
    }

    /** Returns the state of a producer. */
    public Optional<ProducerMemory> producer(ProducerId producer) {
        return producers == null
                ? Optional.empty()
                : Optional.ofNullable(producers.table().get(producer));
    }

    /** Returns a copy of the state of all producers. */
    public Map<ProducerId, ProducerMemory> producerMemories() {
        Map<ProducerId, ProducerMemory> all = new HashMap<>();
        forEachProducer(all::put);
        return all;
    }

    /** Visits all producers without copying them. Between two log entries, they come in the order of their IDs. */
    public void forEachProducer(BiConsumer<ProducerId, ProducerMemory> visitor) {
        if (producers != null) {
            producers.table().forEach(visitor);
        }
    }

    private AppendOutcome storeOnce(BlockOffer offer, long leaderMillis, long logIndex, Consumer<ProducerId> changed) {
        long arrival = arrival(leaderMillis);
        ProducerBlock block = new ProducerBlock(offer.sequence(), nextOffset, arrival, offer.count());
        remember(offer.producer(), block, logIndex, offer.maxProducers(), changed);
        return store(offer, leaderMillis);
    }

    /** Notes a producer's latest block, and forgets the oldest producer if there are too many. */
    public void remember(
            ProducerId producer, ProducerBlock block, long logIndex, int maxProducers, Consumer<ProducerId> changed) {
        @Nullable ProducerId forgotten = producers().remember(producer, block, logIndex, maxProducers);
        changed.accept(producer);
        if (forgotten != null) {
            changed.accept(forgotten);
        }
    }

    private AppendOutcome store(BlockOffer offer, long leaderMillis) {
        long base = nextOffset;
        lastArrivalMillis = arrival(leaderMillis);
        nextOffset = Math.addExact(base, offer.count());
        SequenceNumber first = new SequenceNumber(spec.epochSeconds(), spec.number(), base);
        return new AppendOutcome.Stored(first, lastArrivalMillis, false);
    }

    private long arrival(long leaderMillis) {
        return Math.max(leaderMillis, lastArrivalMillis);
    }

    private boolean rejectsProducers() {
        return sealed || mirror.importsOnly();
    }

    private AppendOutcome closed() {
        if (!sealed) {
            return new AppendOutcome.Refused(ErrorCode.RESOURCE_IN_USE, MirrorState.rejection("The stream"));
        }
        return new AppendOutcome.Refused(ErrorCode.SHARD_CLOSED, "shard " + spec.number() + " is closed");
    }

    int producerCount() {
        return producers == null ? 0 : producers.table().size();
    }

    Producers producers() {
        if (producers == null) {
            producers = new Producers();
        }
        return producers;
    }

    /**
     * The mutable state of a shard.
     *
     * @param firstOffset the first retained offset
     * @param nextOffset the offset of the next record
     * @param lastArrivalMillis the arrival time of the last block or of a later correction; 0 before the first block
     * @param sealed whether the shard has stopped accepting records
     * @param correction the most recent correction of future arrival times
     */
    public record Progress(
            long firstOffset, long nextOffset, long lastArrivalMillis, boolean sealed, Correction correction) {

        /** Creates the state of a shard whose times have never been corrected. */
        public Progress(long firstOffset, long nextOffset, long lastArrivalMillis, boolean sealed) {
            this(firstOffset, nextOffset, lastArrivalMillis, sealed, Correction.NONE);
        }
    }

    /**
     * A correction of future arrival times that a wrong clock had assigned.
     *
     * @param beforeOffset records below this offset arrived by {@code byMillis}, regardless of their timestamps; times
     *     increase again from this offset
     * @param byMillis the time of the correction
     */
    public record Correction(long beforeOffset, long byMillis) {
        public static final Correction NONE = new Correction(0, 0);
    }
}
