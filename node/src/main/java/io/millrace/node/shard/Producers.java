package io.millrace.node.shard;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The producers that a shard remembers. {@link ProducerRetention} says how many. The one forgotten first is the one with the lowest
 * log index, and of several in one entry the one with the lowest ID. That order does not depend on how the memory was built, so it
 * is the same on a replica that has restarted or was installed from a checkpoint.
 *
 * <p>The apply thread writes. Other threads look up single producers, and answer for a sealed shard, whose producers can only be
 * forgotten.
 */
final class Producers {

    /** Added to the age of a repeated block, for its time in transit and for differences between clocks. */
    static final long RETRY_MARGIN_MILLIS = 120_000;

    private static final Comparator<Map.Entry<ProducerId, ProducerMemory>> OLDEST_FIRST =
            Comparator.<Map.Entry<ProducerId, ProducerMemory>>comparingLong(
                            entry -> entry.getValue().lastIndex())
                    .thenComparing(Map.Entry::getKey);

    private final Map<ProducerId, ProducerMemory> memories = new ConcurrentHashMap<>(4);

    /** Built when it is first needed, because most shards never forget a producer. */
    private @Nullable NavigableSet<Map.Entry<ProducerId, ProducerMemory>> byAge;

    /** The time of the latest write by a producer that has {@linkplain #expireOldest expired}, or 0. */
    private volatile long expiredMillis;

    @Nullable ProducerMemory get(ProducerId producer) {
        return memories.get(producer);
    }

    Map<ProducerId, ProducerMemory> all() {
        return new HashMap<>(memories);
    }

    int size() {
        return memories.size();
    }

    void restore(ProducerId producer, ProducerMemory memory) {
        ProducerMemory former = memories.put(producer, memory);
        if (byAge != null) {
            if (former != null) {
                byAge.remove(Map.entry(producer, former));
            }
            byAge.add(Map.entry(producer, memory));
        }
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
        if (memories.containsKey(offer.producer()) || (!isFull() && expiredMillis == 0)) {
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
        return isFull()
                ? memories.values().stream().anyMatch(memory -> memory.lastArrivalMillis() < millis)
                : expiredMillis < millis;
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
            restore(producer, memory.plus(block, logIndex));
            return null;
        }
        ProducerId forgotten = memories.size() < limit ? null : forgetOldest();
        restore(producer, new ProducerMemory(List.of(block), logIndex));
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
        ProducerId oldest = Objects.requireNonNull(byAge().pollFirst()).getKey();
        memories.remove(oldest);
        return oldest;
    }

    /** Like {@link #forgetOldest}, for a memory that need not be full afterward. */
    ProducerId expireOldest() {
        // This comes first, so that another thread that misses the producer also sees why.
        noteExpired(Math.max(1, oldestArrivalMillis()));
        return forgetOldest();
    }

    void noteExpired(long arrivalMillis) {
        expiredMillis = Math.max(expiredMillis, arrivalMillis);
    }

    long expiredMillis() {
        return expiredMillis;
    }

    /** Returns when the producer that would be forgotten next has last written. */
    long oldestArrivalMillis() {
        return byAge().first().getValue().lastArrivalMillis();
    }

    Stream<Map.Entry<ProducerId, ProducerMemory>> newestFirst() {
        return byAge().descendingSet().stream();
    }

    private NavigableSet<Map.Entry<ProducerId, ProducerMemory>> byAge() {
        if (byAge == null) {
            NavigableSet<Map.Entry<ProducerId, ProducerMemory>> sorted = new TreeSet<>(OLDEST_FIRST);
            memories.forEach((producer, memory) -> sorted.add(Map.entry(producer, memory)));
            byAge = sorted;
        }
        return byAge;
    }
}
