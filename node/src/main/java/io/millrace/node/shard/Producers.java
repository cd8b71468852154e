package io.millrace.node.shard;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a shard concludes from the producers that it remembers. {@link ProducerRetention} says how many those are, and the oldest is
 * forgotten first.
 *
 * <p>The apply thread writes. Other threads look up single producers, and answer for a sealed shard, whose producers can only be
 * forgotten.
 */
final class Producers {

    /** Added to the age of a repeated block, for its time in transit and for differences between clocks. */
    static final long RETRY_MARGIN_MILLIS = 120_000;

    private final ProducerTable memories = new ProducerTable();

    /** The time of the latest write by a producer that has {@linkplain #expireOldest expired}, or 0. */
    private volatile long expiredMillis;

    ProducerTable table() {
        return memories;
    }

    /** Returns whether producers may have been forgotten to make room for others. Only an expiry ends that state. */
    boolean isFull() {
        return memories.size() >= ProducerRetention.MIN_PER_SHARD;
    }

    /** Answers the block without storing anything, if the memory alone can: as a repeat, or as out of order. */
    Optional<AppendOutcome> recall(BlockOffer offer, ShardSpec shard) {
        ProducerMemory memory = memories.get(offer.producer());
        if (memory == null || offer.sequence() > memory.lastSequence()) {
            return Optional.empty();
        }
        return Optional.of(memory.find(offer.sequence())
                .map(block -> repeat(offer, block, shard))
                // A released server that forwards this answer keeps only the text, so the text must not change.
                .orElseGet(() -> AppendOutcome.Refused.forgottenDuplicate(
                        "sequence " + offer.sequence() + " of producer " + offer.producer()
                                + " is older than the remembered ones up to " + memory.lastSequence())));
    }

    /** Refuses a block that may not come next, in a shard that is open and has no answer to recall. */
    Optional<AppendOutcome> checkNext(BlockOffer offer) {
        ProducerMemory memory = memories.get(offer.producer());
        if (memory == null && offer.sequence() != 0) {
            return Optional.of(unknown(offer));
        }
        if (memory != null && offer.sequence() != memory.lastSequence() + 1) {
            return Optional.of(new AppendOutcome.Refused(
                    ErrorCode.OUT_OF_ORDER_SEQUENCE,
                    "sequence " + offer.sequence() + " of producer " + offer.producer() + " arrived before "
                            + (memory.lastSequence() + 1)));
        }
        return Optional.empty();
    }

    /** Refuses a block of a producer that may have been here and was forgotten: an earlier attempt of it may be stored. */
    Optional<AppendOutcome> forgotten(BlockOffer offer, long nowMillis) {
        if (memories.get(offer.producer()) != null || (!isFull() && expiredMillis == 0)) {
            return Optional.empty();
        }
        if (offer.sequence() > 0) {
            return Optional.of(unknown(offer));
        }
        return offer.retryAgeMillis() > 0 && !remembersSince(nowMillis - RETRY_MARGIN_MILLIS - offer.retryAgeMillis())
                ? Optional.of(new AppendOutcome.Refused(
                        ErrorCode.UNKNOWN_PRODUCER,
                        "an earlier attempt may have stored this block, and the shard has forgotten producers since"))
                : Optional.empty();
    }

    /** Producers are forgotten oldest first, so none that wrote later than a remembered one has been forgotten. */
    private boolean remembersSince(long millis) {
        return isFull() ? memories.hasIdleSince(millis) : expiredMillis < millis;
    }

    private static AppendOutcome unknown(BlockOffer offer) {
        return new AppendOutcome.Refused(
                ErrorCode.UNKNOWN_PRODUCER,
                "producer " + offer.producer() + " is unknown to this shard; it must begin at sequence 0, not "
                        + offer.sequence());
    }

    /** Remembers a stored block; returns the producer that had to be forgotten for it, or null. */
    @Nullable ProducerId remember(ProducerId producer, ProducerBlock block, long logIndex, int limit) {
        ProducerMemory memory = memories.get(producer);
        if (memory != null) {
            memories.put(producer, memory.plus(block, logIndex));
            return null;
        }
        ProducerId forgotten = memories.size() < limit ? null : forgetOldest();
        memories.put(producer, new ProducerMemory(List.of(block), logIndex));
        return forgotten;
    }

    private static AppendOutcome repeat(BlockOffer offer, ProducerBlock block, ShardSpec shard) {
        if (block.count() != offer.count()) {
            return new AppendOutcome.Refused(
                    ErrorCode.INVALID_ARGUMENT,
                    "sequence " + offer.sequence() + " of producer " + offer.producer() + " was stored with "
                            + block.count() + " records, but this block has " + offer.count());
        }
        SequenceNumber first = new SequenceNumber(shard.epochSeconds(), shard.number(), block.baseOffset());
        return new AppendOutcome.Stored(first, block.arrivalMillis(), true);
    }

    ProducerId forgetOldest() {
        return memories.removeOldest();
    }

    /** Like {@link #forgetOldest}, for a memory that need not be full afterward. */
    ProducerId expireOldest() {
        // This comes first, so that another thread that misses the producer also sees why.
        noteExpired(Math.max(1, memories.oldestArrivalMillis()));
        return forgetOldest();
    }

    void noteExpired(long arrivalMillis) {
        expiredMillis = Math.max(expiredMillis, arrivalMillis);
    }

    long expiredMillis() {
        return expiredMillis;
    }
}
