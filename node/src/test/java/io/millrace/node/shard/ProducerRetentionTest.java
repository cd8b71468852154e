package io.millrace.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.ProducerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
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
    void aCrowdedGroupForgetsIdleProducersButLeavesEachShardItsShare() {
        Shard quiet = shard(1, 400, 1);
        List<Shard> shards = shards(199, 600, 2);
        shards.add(quiet);

        assertThat(sweepUpgraded(DAY + 1, shards)).as("within their day").isEqualTo(119_800);
        assertThat(sweep(400 * DAY, shards.toArray(Shard[]::new)))
                .as("before the upgrade")
                .isEmpty();
        assertThat(sweepUpgraded(400 * DAY, shards)).isEqualTo(ProducerRetention.ROOM_PER_GROUP);
        assertThat(quiet.producerCount()).isEqualTo(400);
        assertThat(shards.get(0).kafkaProducer(KafkaSequences.producer(599))).isPresent();
    }

    /** A client that first heard "closed" and then "unknown producer" would store its replayed batch in the children again. */
    @Test
    void aClosedShardAnswersAReplayAsItAnsweredTheFirstAttempt() {
        Shard closed = shard(1, 600, 1);
        closed.seal();
        List<Shard> shards = shards(199, 600, 2);
        shards.add(closed);
        BlockOffer second = new BlockOffer(new ProducerId(7, 7), 1, 1, 60_000);
        AppendOutcome first = closed.answerSealed(second);

        sweepUpgraded(400 * DAY, shards);

        assertThat(shards.get(0).producerCount()).isLessThan(600);
        assertThat(closed.answerSealed(second)).isEqualTo(first);
    }

    @Test
    void aYearOfDeploymentsLeavesNoMoreProducersThanTwoMonths() {
        List<Shard> shards = shards(500, 0, 1);
        List<Integer> monthly = new ArrayList<>();
        for (int day = 1; day <= 360; day++) {
            for (Shard shard : shards) {
                for (int pod = 0; pod < 5; pod++) {
                    isRepeat(shard, day * 5L + pod, day * DAY);
                }
            }
            ProducerRetention.sweep(shards, FeatureLevels.KNOWN, 0, day * DAY, (shard, producer) -> {}, shard -> {});
            if (day % 30 == 0) {
                monthly.add(shards.stream().mapToInt(Shard::producerCount).sum());
            }
        }
        assertThat(monthly.subList(1, 12)).containsOnly(ProducerRetention.ROOM_PER_GROUP);
    }

    @Test
    void aMoveTakesTheLatestProducers() {
        assertThat(ProducerRetention.moving(shard(1, 6_000, 1)))
                .hasSize(5_000)
                .containsKeys(KafkaSequences.producer(1_000), KafkaSequences.producer(5_999));
    }

    private static List<Long> sweep(long nowMillis, Shard... shards) {
        List<Long> forgotten = new ArrayList<>();
        ProducerRetention.sweep(
                List.of(shards),
                FeatureLevels.PRODUCERS_BY_TIME,
                0,
                nowMillis,
                (shard, producer) -> forgotten.add(producer.low()),
                shard -> {});
        return forgotten;
    }

    private static int sweepUpgraded(long nowMillis, List<Shard> shards) {
        for (int round = 0; round < 12; round++) {
            ProducerRetention.sweep(
                    shards, FeatureLevels.IDLE_PRODUCERS, 0, nowMillis, (shard, producer) -> {}, shard -> {});
        }
        return shards.stream().mapToInt(Shard::producerCount).sum();
    }

    private List<Shard> shards(int count, int producers, long nowMillis) {
        return IntStream.range(100, 100 + count)
                .mapToObj(uid -> shard(uid, producers, nowMillis))
                .collect(Collectors.toCollection(ArrayList::new));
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
