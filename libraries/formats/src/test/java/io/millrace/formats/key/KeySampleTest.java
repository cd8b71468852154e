package io.millrace.formats.key;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.SequenceNumber;
import java.util.List;
import java.util.Optional;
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

    private static List<KeySample.Choice> choices(Stream<KeySample.Entry> some, Stream<KeySample.Entry> others) {
        KeySample sample = new KeySample(Stream.concat(some, others).toList());
        return IntStream.range(0, 200)
                .mapToObj(n -> sample.choose(PLACEMENT, key(n)))
                .distinct()
                .toList();
    }

    private static KeySample.Choice certain(Partitioner partitioner) {
        return new KeySample.Choice(partitioner, Optional.empty());
    }

    @ParameterizedTest
    @EnumSource
    void keysIdentifyTheirPartitionerDespiteEmptyKeysAndMisplacedTombstones(Partitioner used) {
        Stream<KeySample.Entry> empty = IntStream.range(0, 6)
                .mapToObj(n -> new KeySample.Entry(n, RANGES.get(n), TopicKeysTest.record(new byte[0], VALUE)));

        assertThat(choices(written(used, 20, VALUE), Stream.concat(empty, written(Partitioner.MD5, 20, null))))
                .containsExactly(certain(used));
        assertThat(choices(written(used, 20, null), Stream.empty())).containsExactly(certain(used));
    }

    @Test
    void aMixedTopicHasNoCertainPartitionButAFewStrayRecordsDoNotChangeTheLikeliest() {
        for (int strays : List.of(5, 100)) {
            assertThat(choices(written(Partitioner.JAVA, 100, VALUE), written(Partitioner.CRC32, strays, VALUE)))
                    .singleElement()
                    .satisfies(choice -> {
                        assertThat(choice.partitioner()).isEqualTo(strays == 5 ? Partitioner.JAVA : Partitioner.MD5);
                        assertThat(choice.doubt()).isPresent();
                    });
        }
    }

    @Test
    void severalPartitionersAreCertainOnlyWhereTheyAgree() {
        KeyPlacement two = new KeyPlacement(HashKeyRange.even(2));
        for (int n = 0; n < 50; n++) {
            byte[] key = key(n);
            boolean agree = Stream.of(Partitioner.values())
                            .map(it -> two.partition(it, key))
                            .distinct()
                            .count()
                    == 1;
            assertThat(KeySample.empty().choose(two, key).doubt().isEmpty()).isEqualTo(agree);
        }
    }

    /** The hashes are the test vectors of FNV-1a. Both are negative as signed integers, and Sarama negates the remainder. */
    @Test
    void fnv1aPlacesKeysAsSaramaDoes() {
        for (int count = 1; count < 40; count++) {
            KeyPlacement placement = new KeyPlacement(HashKeyRange.even(count));
            assertThat(placement.partition(Partitioner.FNV1A, "a".getBytes(UTF_8)))
                    .isEqualTo(-(0xe40c292c % count));
            assertThat(placement.partition(Partitioner.FNV1A, "foobar".getBytes(UTF_8)))
                    .isEqualTo(-(0xbf9cf968 % count));
        }
    }

    /** A script that has always used MD5 must keep it, although another hash fits by chance or partitions were added. */
    @Test
    void aKinesisRecordIsExplainedOnlyByMd5() {
        for (int n = 0; n < 50; n++) {
            ReadRecord plain = new ReadRecord(
                    "shardId-000000000000", new SequenceNumber(1, 0, 0), 0, "key-" + n, null, VALUE, 1, null);
            KeySample beforeGrowth = new KeySample(List.of(new KeySample.Entry(0, HashKeyRange.ALL, plain)));

            assertThat(beforeGrowth.choose(PLACEMENT, key(n + 1))).isEqualTo(certain(Partitioner.MD5));
        }
    }
}
