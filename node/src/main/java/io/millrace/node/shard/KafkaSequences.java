package io.millrace.node.shard;

import io.millrace.common.id.ProducerId;
import io.millrace.common.record.SequenceNumber;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's rules for idempotent producers (ADR 0059). A producer numbers its records from 0, the numbers wrap at 2^31, and a new
 * epoch starts at 0 again. The epoch and the first record's number together are the block's sequence.
 */
public final class KafkaSequences {
    private static final long ID_MARK = 0x4b61666b61000000L;

    private KafkaSequences() {}

    /** Returns the ID under which a shard remembers a Kafka producer. */
    public static ProducerId producer(long kafkaId) {
        return new ProducerId(ID_MARK, kafkaId);
    }

    public static boolean isKafka(ProducerId producer) {
        return producer.high() == ID_MARK;
    }

    /** Returns a block's sequence; neither argument may be negative. */
    public static long sequence(short epoch, int baseSequence) {
        return (long) epoch << Integer.SIZE | baseSequence;
    }

    /**
     * Returns the outcome for a batch that is repeated or may not come next, or empty if it may be stored.
     *
     * @param anyFirstSequence whether a producer that the shard has no memory of may begin anywhere
     */
    static Optional<AppendOutcome> check(
            BlockOffer offer, @Nullable ProducerMemory memory, boolean anyFirstSequence, ShardSpec shard) {
        int epoch = epoch(offer.sequence());
        int first = (int) offer.sequence();
        if (memory == null) {
            return first == 0 || anyFirstSequence ? Optional.empty() : unlessResumed(offer, 0, 0);
        }
        ProducerBlock last = memory.recent().get(memory.recent().size() - 1);
        if (epoch < epoch(last.sequence())) {
            return Optional.of(
                    new AppendOutcome.Fenced("producer " + offer.producer().low() + " sent the epoch " + epoch
                            + " but has already written with the epoch " + epoch(last.sequence())));
        }
        for (ProducerBlock block : memory.recent()) {
            if (block.sequence() == offer.sequence() && block.count() == offer.count()) {
                return Optional.of(repeated(block, shard));
            }
        }
        int expected = epoch > epoch(last.sequence()) ? 0 : ((int) last.sequence() + last.count()) & Integer.MAX_VALUE;
        return first == expected ? Optional.empty() : unlessResumed(offer, expected, last.arrivalMillis());
    }

    /** Returns the memory as the shard that continues a partition has it: the parent's records lie before its offset 0. */
    static ProducerMemory inherited(ProducerMemory memory, long parentEnd) {
        return new ProducerMemory(
                memory.recent().stream()
                        .map(block -> new ProducerBlock(
                                block.sequence(), block.baseOffset() - parentEnd, block.arrivalMillis(), block.count()))
                        .toList(),
                memory.lastIndex());
    }

    private static AppendOutcome repeated(ProducerBlock block, ShardSpec shard) {
        return block.baseOffset() < 0
                ? new AppendOutcome.Inherited(block.baseOffset(), block.arrivalMillis())
                : new AppendOutcome.Stored(
                        new SequenceNumber(shard.epochSeconds(), shard.number(), block.baseOffset()),
                        block.arrivalMillis(),
                        true);
    }

    /** Returns the sequence of a block's last record. */
    public static int lastSequence(ProducerBlock block) {
        return ((int) block.sequence() + block.count() - 1) & Integer.MAX_VALUE;
    }

    /** Returns the epoch in a block's sequence. */
    public static int epoch(long sequence) {
        return (int) (sequence >>> Integer.SIZE);
    }

    private static Optional<AppendOutcome> unlessResumed(BlockOffer offer, int expected, long lastArrivalMillis) {
        if (lastArrivalMillis < offer.resumeBeforeMillis()) {
            return Optional.empty();
        }
        return Optional.of(new AppendOutcome.OutOfOrder(
                lastArrivalMillis,
                "producer " + offer.producer().low() + " sent the sequence " + (int) offer.sequence() + " in the epoch "
                        + epoch(offer.sequence()) + ", but the partition expects " + expected));
    }
}
