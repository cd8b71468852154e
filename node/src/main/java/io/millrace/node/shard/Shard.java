package io.millrace.node.shard;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one shard, and the rules by which it changes. The one thread that applies the group's log
 * owns it; readers see immutable views. An idle shard is small: it has a memory of producers only after one with an id
 * has written to it.
 *
 * <p>It ensures that an offset is given once (INV-2), that arrival times fall only at a {@link Correction} (INV-3), and
 * that a closed shard stores nothing (INV-5).
 */
public final class Shard {

    private final ShardSpec spec;
    private long firstOffset;
    private long nextOffset;
    private long lastArrivalMillis;
    private boolean sealed;
    private Correction correction = Correction.NONE;
    private @Nullable Producers producers;

    private Shard(ShardSpec spec) {
        this.spec = spec;
    }

    /** A new, empty, open shard. */
    public static Shard open(ShardSpec spec) {
        return new Shard(spec);
    }

    /** A shard as it was stored. */
    public static Shard restore(ShardSpec spec, Progress progress) {
        Shard shard = new Shard(spec);
        shard.firstOffset = progress.firstOffset();
        shard.nextOffset = progress.nextOffset();
        shard.lastArrivalMillis = progress.lastArrivalMillis();
        shard.sealed = progress.sealed();
        shard.correction = progress.correction();
        return shard;
    }

    /** Gives back what was remembered of a producer when the shard was stored. */
    public void restoreProducer(ProducerId producer, ProducerMemory memory) {
        producers().restore(producer, memory);
    }

    /**
     * Decides about a block, and if it is to be stored takes it into account.
     *
     * @param leaderMillis the cluster's time at the leader when it made the log entry
     * @param logIndex index of the log entry
     * @param changed hears of each producer of which something else is remembered now, or nothing any more
     */
    public AppendOutcome append(BlockOffer offer, long leaderMillis, long logIndex, Consumer<ProducerId> changed) {
        if (offer.producer().isNone()) {
            return sealed ? closed() : store(offer, leaderMillis);
        }
        if (offer.sequence() < 0) {
            return new AppendOutcome.Refused(
                    ErrorCode.VALIDATION, "producer sequence " + offer.sequence() + " is negative");
        }
        Optional<AppendOutcome> recalled = producers == null ? Optional.empty() : producers.recall(offer, spec);
        if (recalled.isPresent()) {
            return recalled.get();
        }
        if (sealed) {
            // "Closed" tells the producer that the block is not here: only what was never forgotten lets one say so.
            return producers == null
                    ? closed()
                    : producers.forgotten(offer, leaderMillis).orElseGet(this::closed);
        }
        Optional<AppendOutcome> refused =
                producers().checkNext(offer).or(() -> producers().forgotten(offer, leaderMillis));
        return refused.orElseGet(() -> storeOnce(offer, leaderMillis, logIndex, changed));
    }

    /**
     * What a block would be answered: as a repeat, or as refused. Only of a sealed shard, which never changes its answers; so any
     * thread that has seen it sealed may ask, and the log need not.
     */
    public AppendOutcome answerSealed(BlockOffer offer) {
        if (!sealed) {
            throw new IllegalStateException("shard " + spec.number() + " is open: the log decides");
        }
        return append(offer, lastArrivalMillis, 0, changed -> {});
    }

    /** Takes no more records from now on; false when it was so already. */
    public boolean seal() {
        boolean changed = !sealed;
        sealed = true;
        return changed;
    }

    /** Forgets records below an offset, at most all there are; false when they were gone already. */
    public boolean trim(long newFirstOffset) {
        long first = Math.min(newFirstOffset, nextOffset);
        if (first <= firstOffset) {
            return false;
        }
        firstOffset = first;
        return true;
    }

    /**
     * Ends arrival times that lie ahead: what is here arrived by now at the latest, and what comes next is not held to their times. False when they do
     * not lie ahead.
     */
    public boolean correctTimes(long nowMillis) {
        if (lastArrivalMillis <= nowMillis) {
            return false;
        }
        lastArrivalMillis = nowMillis;
        correction = new Correction(nextOffset, nowMillis);
        return true;
    }

    public ShardSpec spec() {
        return spec;
    }

    /** What changes in the shard's life, now. */
    public Progress progress() {
        return new Progress(firstOffset, nextOffset, lastArrivalMillis, sealed, correction);
    }

    /** What is remembered of a producer. */
    public Optional<ProducerMemory> producer(ProducerId producer) {
        return producers == null ? Optional.empty() : Optional.ofNullable(producers.get(producer));
    }

    /** A copy of everything that is remembered of producers. */
    public Map<ProducerId, ProducerMemory> producerMemories() {
        return producers == null ? Map.of() : producers.all();
    }

    private AppendOutcome storeOnce(BlockOffer offer, long leaderMillis, long logIndex, Consumer<ProducerId> changed) {
        long arrival = arrival(leaderMillis);
        ProducerBlock block = new ProducerBlock(offer.sequence(), nextOffset, arrival, offer.count());
        @Nullable ProducerId forgotten = producers().remember(offer.producer(), block, logIndex);
        changed.accept(offer.producer());
        if (forgotten != null) {
            changed.accept(forgotten);
        }
        return store(offer, leaderMillis);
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

    private AppendOutcome closed() {
        return new AppendOutcome.Refused(ErrorCode.SHARD_CLOSED, "shard " + spec.number() + " is closed");
    }

    private Producers producers() {
        if (producers == null) {
            producers = new Producers();
        }
        return producers;
    }

    /**
     * What changes in a shard's life.
     *
     * @param firstOffset first kept offset
     * @param nextOffset offset of the next record
     * @param lastArrivalMillis arrival time of the last block or of a later correction, 0 before the first
     * @param sealed true when it takes no more records
     * @param correction of times that lay ahead, the last one
     */
    public record Progress(
            long firstOffset, long nextOffset, long lastArrivalMillis, boolean sealed, Correction correction) {

        /** Of a shard whose times were never corrected. */
        public Progress(long firstOffset, long nextOffset, long lastArrivalMillis, boolean sealed) {
            this(firstOffset, nextOffset, lastArrivalMillis, sealed, Correction.NONE);
        }
    }

    /**
     * A wrong clock had stamped records with times that lay ahead.
     *
     * @param beforeOffset records below it arrived by then, whatever they are stamped with; from it on times rise again
     * @param byMillis then
     */
    public record Correction(long beforeOffset, long byMillis) {
        public static final Correction NONE = new Correction(0, 0);
    }
}
