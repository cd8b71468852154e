package io.millrace.formats.key;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.SequenceNumber;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class KeySampleTest {

    private static final List<HashKeyRange> RANGES = HashKeyRange.even(6);
    private static final KeyPlacement PLACEMENT = new KeyPlacement(RANGES);
    private static final byte[] VALUE = {1};

    private static byte[] key(int number) {
        return ("key-" + number).getBytes(UTF_8);
    }

    private static Stream<KeySample.Entry> written(Partitioner partitioner, int count, byte @Nullable [] value) {
        return IntStream.range(0, count).mapToObj(KeySampleTest::key).map(key -> {
            int partition = PLACEMENT.partition(partitioner, key);
            return new KeySample.Entry(partition, RANGES.get(partition), TopicKeysTest.record(key, value));
        });
    }

    private static List<Partitioner> partitioners(Stream<KeySample.Entry> some, Stream<KeySample.Entry> others) {
        return new KeySample(Stream.concat(some, others).toList()).partitioners(PLACEMENT);
    }

    @ParameterizedTest
    @EnumSource
    void keysIdentifyTheirPartitionerDespiteEmptyKeysAndMisplacedTombstones(Partitioner used) {
        Stream<KeySample.Entry> empty = IntStream.range(0, 6)
                .mapToObj(n -> new KeySample.Entry(n, RANGES.get(n), TopicKeysTest.record(new byte[0], VALUE)));

        assertThat(partitioners(written(used, 20, VALUE), Stream.concat(empty, written(Partitioner.MD5, 20, null))))
                .containsExactly(used);
        assertThat(partitioners(written(used, 20, null), Stream.empty())).containsExactly(used);
    }

    @Test
    void aMixedTopicHasNoCertainPartition() {
        List<Partitioner> none =
                partitioners(written(Partitioner.JAVA, 20, VALUE), written(Partitioner.CRC32, 20, VALUE));

        assertThat(none).isEmpty();
        assertThat(IntStream.range(0, 200).mapToObj(n -> KeySample.choose(none, PLACEMENT, key(n))))
                .containsOnly(new KeySample.Choice(Partitioner.MD5, false));
    }

    @Test
    void aFewStrayRecordsDoNotChangeTheLikeliestPartitioner() {
        for (int strays : List.of(5, 100)) {
            KeySample sample = new KeySample(
                    Stream.concat(written(Partitioner.JAVA, 100, VALUE), written(Partitioner.CRC32, strays, VALUE))
                            .toList());

            assertThat(sample.partitioners(PLACEMENT)).isEmpty();
            assertThat(sample.likeliest(PLACEMENT)).isEqualTo(strays == 5 ? Partitioner.JAVA : Partitioner.MD5);
        }
    }

    @Test
    void severalPartitionersAreCertainOnlyWhereTheyAgree() {
        List<Partitioner> two = List.of(Partitioner.JAVA, Partitioner.CRC32);
        for (int n = 0; n < 50; n++) {
            boolean agree = PLACEMENT.partition(two.get(0), key(n)) == PLACEMENT.partition(two.get(1), key(n));
            assertThat(KeySample.choose(two, PLACEMENT, key(n)))
                    .isEqualTo(new KeySample.Choice(Partitioner.JAVA, agree));
        }
    }

    /** A script that has always used MD5 must keep it, although another hash fits by chance or partitions were added. */
    @Test
    void aKinesisRecordIsExplainedOnlyByMd5() {
        for (int n = 0; n < 50; n++) {
            ReadRecord plain =
                    new ReadRecord("shardId-000000000000", new SequenceNumber(1, 0, 0), "key-" + n, VALUE, 1);
            KeySample beforeGrowth = new KeySample(List.of(new KeySample.Entry(0, HashKeyRange.ALL, plain)));

            assertThat(beforeGrowth.partitioners(PLACEMENT)).containsExactly(Partitioner.MD5);
        }
    }
}
