package io.millrace.console.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ReadRecord;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.console.records.Found.End;
import io.millrace.console.records.RecordSearch.Budget;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.ClusterRegistry;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.search.Decoded;
import io.millrace.formats.search.JsonFilter;
import io.millrace.formats.search.RecordFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class RecordSearchTest {

    private final Clock clock = new Clock();

    /** Each look at it takes a while. */
    private static final class Clock implements TimeSource {
        private long nanos;
        private long step;

        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public long monotonicNanos() {
            nanos += step;
            return nanos;
        }
    }

    @Property(tries = 200)
    void stepsTogetherFindEveryKeptRecordOnceInTheOrderOfTime(
            @ForAll long seed,
            @ForAll @IntRange(min = 1, max = 5) int shards,
            @ForAll @IntRange(min = 1, max = 40) int step,
            @ForAll Direction direction) {
        FakeShards cluster = some(new Random(seed), shards);
        List<ReadRecord> expected = new ArrayList<>(cluster.kept());
        if (direction == Direction.BACKWARD) {
            Collections.reverse(expected);
        }
        assertThat(all(cluster, direction, RecordFilter.ALL, step))
                .extracting(ReadRecord::sequenceNumber)
                .containsExactlyElementsOf(
                        expected.stream().map(ReadRecord::sequenceNumber).toList());
    }

    private static FakeShards some(Random random, int shards) {
        FakeShards cluster = new FakeShards(1 + random.nextInt(400));
        long millis = 0;
        for (int shard = 0; shard < shards; shard++) {
            cluster.shard(shard);
        }
        int count = random.nextInt(300);
        for (int i = 0; i < count; i++) {
            millis += random.nextInt(3);
            cluster.put(random.nextInt(shards), millis, "key-" + random.nextInt(9), "x".repeat(random.nextInt(60)));
            if (random.nextInt(20) == 0) {
                cluster.gap(random.nextInt(shards), random.nextBoolean() ? 1 << 30 : 1 + random.nextInt(20));
            }
        }
        cluster.trim(random.nextInt(shards), random.nextInt(20));
        return cluster;
    }

    private List<ReadRecord> all(FakeShards cluster, Direction direction, RecordFilter filter, int step) {
        RecordSearch search = new RecordSearch(cluster, clock, Budget.DEFAULT);
        SearchStart start = direction == Direction.FORWARD ? SearchStart.OLDEST : SearchStart.END;
        Map<Integer, Long> positions = search.begin(cluster.shards(), start);
        List<ReadRecord> all = new ArrayList<>();
        Found found;
        do {
            found = search.step(cluster.shards(), direction, positions, filter, step);
            all.addAll(found.records());
            positions = found.positions();
        } while (found.end() != End.ALL);
        return all;
    }

    @Test
    void takesWhatTheFilterTakes() {
        FakeShards cluster = new FakeShards(1000);
        cluster.shard(0);
        cluster.put(0, 1, "a", "Error: no disk");
        cluster.put(0, 2, "b", "ERROR again");
        cluster.put(0, 3, "a", "fine");
        assertThat(all(cluster, Direction.FORWARD, filter("", "error"), 10))
                .extracting(ReadRecord::partitionKey)
                .containsExactly("a", "b");
        assertThat(all(cluster, Direction.BACKWARD, filter("a", ""), 10))
                .extracting(ReadRecord::arrivalMillis)
                .containsExactly(3L, 1L);
    }

    @Test
    void aKeyIsLookedForWhereItCanBe() {
        FakeShards cluster = new FakeShards(1000);
        cluster.shard(0);
        cluster.shard(1);
        List<SearchedShard> shards = cluster.shards().stream()
                .filter(shard -> filter("customer-7", "").mayBeIn(shard.range()))
                .toList();
        assertThat(shards)
                .singleElement()
                .satisfies(shard -> assertThat(shard.range().contains(HashKey.ofPartitionKey("customer-7")))
                        .isTrue());
    }

    @Test
    void endsWhenItsTimeIsOverAndGoesOnThere() {
        FakeShards cluster = new FakeShards(1);
        cluster.shard(0);
        for (int i = 0; i < 10; i++) {
            cluster.put(0, i, "key", "data");
        }
        clock.step = Duration.ofSeconds(1).toNanos();
        RecordSearch search = new RecordSearch(cluster, clock, new Budget(Duration.ofSeconds(3), Long.MAX_VALUE));
        Found first = search.step(cluster.shards(), Direction.FORWARD, Map.of(0, 0L), filter("", "no"), 5);
        assertThat(first.end()).isEqualTo(End.BUDGET);
        assertThat(first.lookedAt()).isBetween(1L, 9L);
        assertThat(first.positions()).containsEntry(0, first.lookedAt());
        assertThat(first.reachedMillis()).isEqualTo(first.lookedAt() - 1);
    }

    @Test
    void endsInTimeEvenIfAllRecordsAreAlreadyLoaded() {
        FakeShards cluster = new FakeShards(1000);
        cluster.shard(0);
        for (int i = 0; i < 8; i++) {
            cluster.put(0, i, "key", "data");
        }
        clock.step = Duration.ofSeconds(1).toNanos();

        Found found = new RecordSearch(cluster, clock, new Budget(Duration.ofSeconds(3), Long.MAX_VALUE))
                .step(
                        cluster.shards(),
                        Direction.FORWARD,
                        Map.of(0, 0L),
                        new RecordFilter(
                                Optional.empty(), "", List.of(), JsonFilter.parse(".a", 0), it -> Decoded.NONE),
                        100);

        assertThat(found)
                .returns(End.BUDGET, Found::end)
                .returns(3L, Found::lookedAt)
                .returns(3L, Found::skipped);
    }

    @Test
    void endsWhenItHasReadItsBytes() {
        FakeShards cluster = new FakeShards(1);
        cluster.shard(0);
        for (int i = 0; i < 10; i++) {
            cluster.put(0, i, "key", "data");
        }
        Found found = new RecordSearch(cluster, clock, new Budget(Duration.ofDays(1), 12))
                .step(cluster.shards(), Direction.FORWARD, Map.of(0, 0L), RecordFilter.ALL, 10);
        assertThat(found.end()).isEqualTo(End.BUDGET);
        assertThat(found.records()).hasSize(3);
    }

    private static FakeShards withRecords(int count) {
        FakeShards cluster = new FakeShards(1000);
        cluster.shard(0);
        for (int i = 0; i < count; i++) {
            cluster.put(0, i, "key", "data");
        }
        return cluster;
    }

    private Found step(FakeShards cluster, Direction direction, long position, long bound) {
        return new RecordSearch(cluster, clock, Budget.DEFAULT)
                .step(
                        cluster.shards(),
                        direction,
                        Map.of(0, position),
                        Map.of(0, bound),
                        RecordFilter.ALL,
                        100,
                        record -> true);
    }

    @Test
    void isNotCompleteOnAReplicaThatLacksRecordsOfItsLeader() {
        FakeShards replica = withRecords(10);

        assertThat(step(replica, Direction.FORWARD, 0, 12))
                .returns(End.BUSY, Found::end)
                .returns(10L, Found::lookedAt);
        assertThat(step(replica, Direction.BACKWARD, 12, 0))
                .returns(End.BUSY, Found::end)
                .returns(0L, Found::lookedAt);
        assertThat(step(replica, Direction.FORWARD, 0, 10).end()).isEqualTo(End.ALL);
    }

    @Test
    void goesBackNoFurtherThanItsBound() {
        Found found = step(withRecords(10), Direction.BACKWARD, 10, 7);

        assertThat(found.end()).isEqualTo(End.ALL);
        assertThat(found.records()).extracting(ReadRecord::offset).containsExactly(9L, 8L, 7L);
    }

    @Test
    void keepsWhatItHasWhenOthersReadTooFast() {
        FakeShards cluster = new FakeShards(1);
        cluster.shard(0);
        for (int i = 0; i < 10; i++) {
            cluster.put(0, i, "key", "data");
        }
        cluster.refuse(4);
        RecordSearch search = new RecordSearch(cluster, clock, Budget.DEFAULT);
        Found busy = search.step(cluster.shards(), Direction.FORWARD, Map.of(0, 0L), RecordFilter.ALL, 10);
        assertThat(busy.end()).isEqualTo(End.BUSY);
        assertThat(busy.records()).hasSize(4);
        Found rest = search.step(cluster.shards(), Direction.FORWARD, busy.positions(), RecordFilter.ALL, 10);
        assertThat(rest.records()).hasSize(6);
        assertThat(rest.end()).isEqualTo(End.ALL);
    }

    private RecordFilter filter(String key, String text) {
        Registry none = new ClusterRegistry(() -> {
            throw new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There are no schemas.");
        });
        TopicKeys keys = new TopicKeys(new RecordDecoder(none, clock), none, "keys");
        return new RecordFilter(
                key.isEmpty() ? Optional.empty() : Optional.of(keys.matcher(List.of(key), Optional.empty())),
                text,
                List.of(),
                Optional.empty(),
                record -> Decoded.NONE);
    }
}
