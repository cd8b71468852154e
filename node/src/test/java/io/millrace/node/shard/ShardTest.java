package io.millrace.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.SequenceNumber;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardTest {

    private static final ProducerId PRODUCER = new ProducerId(1, 2);
    private final Shard shard = Shard.open(new ShardSpec(1, 2, 3, 4, HashKeyRange.ALL));
    private final List<ProducerId> changed = new ArrayList<>();
    private long index;

    @Test
    void givesConsecutiveOffsets() {
        assertThat(offer(ProducerId.NONE, 0, 3)).isEqualTo(stored(0, 100, false));
        assertThat(offer(ProducerId.NONE, 0, 2)).isEqualTo(stored(3, 100, false));
        assertThat(shard.progress()).isEqualTo(new Shard.Progress(0, 5, 100, false));
    }

    @Test
    void neverLetsArrivalTimesFall() {
        shard.append(new BlockOffer(ProducerId.NONE, 0, 1), 500, 1, changed::add);
        assertThat(shard.append(new BlockOffer(ProducerId.NONE, 0, 1), 400, 2, changed::add))
                .isEqualTo(stored(1, 500, false));
        assertThat(shard.append(new BlockOffer(PRODUCER, 0, 1), 300, 3, changed::add))
                .isEqualTo(stored(2, 500, false));
        assertThat(shard.append(new BlockOffer(PRODUCER, 0, 1), 900, 4, changed::add))
                .isEqualTo(stored(2, 500, true));
    }

    @Test
    void timesThatLieAheadEndAtACorrection() {
        shard.append(new BlockOffer(ProducerId.NONE, 0, 2), 9000, 1, changed::add);
        assertThat(shard.correctTimes(9000)).isFalse();
        assertThat(shard.correctTimes(500)).isTrue();
        assertThat(shard.progress()).isEqualTo(new Shard.Progress(0, 2, 500, false, new Shard.Correction(2, 500)));
        assertThat(shard.append(new BlockOffer(ProducerId.NONE, 0, 1), 400, 2, changed::add))
                .isEqualTo(stored(2, 500, false));
        assertThat(shard.append(new BlockOffer(ProducerId.NONE, 0, 1), 600, 3, changed::add))
                .isEqualTo(stored(3, 600, false));
    }

    /** The producer has stored `stored` blocks, 0 to stored-1, of two records each; then one more block comes. */
    @ParameterizedTest(name = "after {0} blocks, {1}, sequence {2} with {3} records: {4}")
    @CsvSource({
        "0, open,   0, 2, STORE 0",
        "0, open,   1, 2, UNKNOWN_PRODUCER",
        "0, open,  -1, 2, VALIDATION",
        "0, sealed, 0, 2, SHARD_CLOSED",
        "0, sealed, 5, 2, SHARD_CLOSED",
        "0, sealed,-1, 2, VALIDATION",
        "1, open,   0, 2, REPEAT 0",
        "1, open,   0, 3, INVALID_ARGUMENT",
        "1, open,   1, 2, STORE 2",
        "1, open,   2, 2, OUT_OF_ORDER_SEQUENCE",
        "1, sealed, 0, 2, REPEAT 0",
        "1, sealed, 1, 2, SHARD_CLOSED",
        "1, sealed, 2, 2, SHARD_CLOSED",
        "6, open,   0, 2, OUT_OF_ORDER_SEQUENCE",
        "6, open,   1, 2, REPEAT 2",
        "6, open,   5, 2, REPEAT 10",
        "6, open,   6, 2, STORE 12",
        "6, open,   7, 2, OUT_OF_ORDER_SEQUENCE",
        "6, sealed, 0, 2, OUT_OF_ORDER_SEQUENCE",
        "6, sealed, 1, 2, REPEAT 2",
        "6, sealed, 5, 2, REPEAT 10",
        "6, sealed, 6, 2, SHARD_CLOSED",
    })
    void followsTheIdempotenceRules(int stored, String state, long sequence, int count, String expected) {
        for (int i = 0; i < stored; i++) {
            offer(PRODUCER, i, 2);
        }
        if (state.equals("sealed")) {
            shard.seal();
        }
        Shard.Progress before = shard.progress();
        String decided = describe(offer(PRODUCER, sequence, count));
        assertThat(decided).isEqualTo(expected);
        if (!decided.startsWith("STORE")) {
            assertThat(shard.progress()).isEqualTo(before);
        }
    }

    @Test
    void forgetsTheLeastRecentProducerAtTheLimit() {
        for (int i = 0; i < ProducerRetention.MIN_PER_SHARD; i++) {
            offer(new ProducerId(9, i), 0, 1);
        }
        offer(new ProducerId(9, 0), 1, 1); // now producer 1 is the least recent
        ProducerId oneMore = new ProducerId(8, 0);
        changed.clear();
        assertThat(offer(oneMore, 0, 1)).isEqualTo(stored(ProducerRetention.MIN_PER_SHARD + 1, 100, false));
        assertThat(changed).containsExactly(oneMore, new ProducerId(9, 1));
        assertThat(shard.producerMemories())
                .hasSize(ProducerRetention.MIN_PER_SHARD)
                .containsKey(oneMore);
        assertThat(describe(offer(new ProducerId(9, 1), 1, 1))).isEqualTo("UNKNOWN_PRODUCER");
        assertThat(describe(offer(new ProducerId(9, 0), 2, 1))).startsWith("STORE");
    }

    @Test
    void forgetsByIdWithinOneEntryHoweverTheMemoryWasBuilt() {
        Shard restored = Shard.open(shard.spec());
        for (int i = 0; i < ProducerRetention.MIN_PER_SHARD; i++) {
            // All of one entry; the order of ids is neither that of arrival nor that of their hashes.
            ProducerId producer = new ProducerId(0, 1_000_003L * (1 + i * 7 % ProducerRetention.MIN_PER_SHARD));
            shard.append(new BlockOffer(producer, 0, 1), 1, 1, changed::add);
        }
        shard.producerMemories().entrySet().stream()
                .sorted(java.util.Map.Entry.comparingByKey())
                .forEach(entry -> restored.restoreProducer(entry.getKey(), entry.getValue()));
        BlockOffer more = new BlockOffer(new ProducerId(5, 5), 0, 1);
        for (Shard either : List.of(shard, restored)) {
            changed.clear();
            either.append(more, 1, 2, changed::add);
            assertThat(changed).containsExactly(more.producer(), new ProducerId(0, 1_000_003));
        }
    }

    @Test
    void aRefusedOrRepeatedBlockDoesNotFreshenItsProducer() {
        for (int i = 0; i < ProducerRetention.MIN_PER_SHARD; i++) {
            offer(new ProducerId(9, i), 0, 1);
        }
        assertThat(describe(offer(new ProducerId(9, 0), 0, 1))).startsWith("REPEAT");
        changed.clear();
        offer(PRODUCER, 0, 1);
        assertThat(changed).containsExactly(PRODUCER, new ProducerId(9, 0));
    }

    @Test
    void trimsForwardOnlyAndAtMostEverything() {
        offer(ProducerId.NONE, 0, 10);
        assertThat(shard.trim(4)).isTrue();
        assertThat(shard.trim(4)).isFalse();
        assertThat(shard.trim(3)).isFalse();
        assertThat(shard.trim(-1)).isFalse();
        assertThat(shard.progress().firstOffset()).isEqualTo(4);
        assertThat(shard.trim(11)).isTrue();
        assertThat(shard.progress().firstOffset()).isEqualTo(10);
        assertThat(describe(offer(ProducerId.NONE, 0, 1))).isEqualTo("STORE 10");
    }

    /** "Closed" would let the producer store the block in a child, although it may be here. */
    @Test
    void aSealedShardThatHasForgottenProducersDoesNotSayClosedToThem() {
        for (int i = 0; i <= ProducerRetention.MIN_PER_SHARD; i++) {
            offer(new ProducerId(9, i), 0, 1);
        }
        shard.seal();
        assertThat(describe(offer(new ProducerId(9, 0), 1, 1))).isEqualTo("UNKNOWN_PRODUCER");
        assertThat(describe(offer(new ProducerId(9, 5), 1, 1))).isEqualTo("SHARD_CLOSED");
        assertThat(describe(offer(new ProducerId(8, 8), 0, 1))).isEqualTo("SHARD_CLOSED");
    }

    @Test
    void aRepeatedFirstBlockOfAForgottenProducerIsNotStoredAgain() {
        for (int i = 0; i <= ProducerRetention.MIN_PER_SHARD; i++) {
            offer(new ProducerId(9, i), 0, 1);
        }
        BlockOffer again = new BlockOffer(new ProducerId(9, 0), 0, 1, 5000);
        assertThat(describe(shard.append(again, 5100, ++index, changed::add))).isEqualTo("UNKNOWN_PRODUCER");
        shard.seal();
        assertThat(describe(shard.answerSealed(again))).isEqualTo("UNKNOWN_PRODUCER");
    }

    @Test
    void aRepeatedFirstBlockIsStoredIfNobodyWasForgottenSinceItsFirstAttempt() {
        for (int i = 0; i <= ProducerRetention.MIN_PER_SHARD; i++) {
            offer(new ProducerId(9, i), 0, 1);
        }
        BlockOffer again = new BlockOffer(new ProducerId(8, 8), 0, 1, 5000);
        assertThat(describe(shard.append(again, 3_600_000, ++index, changed::add)))
                .startsWith("STORE");
    }

    private AppendOutcome offer(ProducerId producer, long sequence, int count) {
        return shard.append(new BlockOffer(producer, sequence, count), 100, ++index, changed::add);
    }

    private AppendOutcome stored(long offset, long arrivalMillis, boolean duplicate) {
        SequenceNumber first =
                new SequenceNumber(shard.spec().epochSeconds(), shard.spec().number(), offset);
        return new AppendOutcome.Stored(first, arrivalMillis, duplicate);
    }

    private static String describe(AppendOutcome outcome) {
        if (outcome instanceof AppendOutcome.Stored stored) {
            return (stored.duplicate() ? "REPEAT " : "STORE ") + stored.first().offset();
        }
        return ((AppendOutcome.Refused) outcome).code().name();
    }
}
