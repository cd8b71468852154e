package io.millrace.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ProducerRetentionTest {

    private static final long DAY = Duration.ofDays(1).toMillis();

    private long index;

    @Test
    void aBatchIsRecognizedUntilAHundredThousandOtherProducersHaveWritten() {
        Shard shard = shard(1, 100_000, 1);
        assertThat(isRepeat(shard, 0, 1)).isTrue();

        isRepeat(shard, 100_000, 1);

        assertThat(isRepeat(shard, 1, 1)).isTrue();
        assertThat(isRepeat(shard, 0, 1)).isFalse();
    }

    @Test
    void producersExpireAfterADayExceptForTheLatestThousand() {
        Shard shard = shard(1, 1_500, 1);

        assertThat(sweep(DAY, shard)).isEmpty();
        assertThat(sweep(DAY + 1, shard))
                .isEqualTo(LongStream.range(0, 500).boxed().toList());
    }

    @Test
    void aFullGroupForgetsItsOldestProducers() {
        Shard[] shards = {shard(1, 91_000, 3), shard(2, 91_000, 1), shard(3, 91_000, 2)};

        sweep(4, shards);

        assertThat(shards).extracting(Shard::producerCount).containsExactly(91_000, 71_000, 91_000);
    }

    @Test
    void aMoveTakesTheLatestProducers() {
        assertThat(ProducerRetention.moving(shard(1, 6_000, 1)))
                .hasSize(5_000)
                .containsKeys(KafkaSequences.producer(1_000), KafkaSequences.producer(5_999));
    }

    private static List<Long> sweep(long nowMillis, Shard... shards) {
        List<Long> forgotten = new ArrayList<>();
        ProducerRetention.sweep(List.of(shards), 0, nowMillis, (shard, producer) -> forgotten.add(producer.low()));
        return forgotten;
    }

    private Shard shard(int uid, int producers, long nowMillis) {
        Shard shard = Shard.open(new ShardSpec(uid, 1, uid, 1_700_000_000, new HashKeyRange(HashKey.MIN, HashKey.MAX)));
        IntStream.range(0, producers).forEach(producer -> isRepeat(shard, producer, nowMillis));
        return shard;
    }

    private boolean isRepeat(Shard shard, long producer, long nowMillis) {
        BlockOffer offer = new BlockOffer(
                KafkaSequences.producer(producer),
                0,
                1,
                0,
                0,
                ProducerRetention.maxPerShard(FeatureLevels.PRODUCERS_BY_TIME));
        return ((AppendOutcome.Stored) shard.appendKafka(offer, FeatureLevels.KNOWN, nowMillis, ++index, changed -> {}))
                .duplicate();
    }
}
