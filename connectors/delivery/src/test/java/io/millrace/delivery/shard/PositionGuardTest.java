package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.ShardId;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PositionGuardTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard bucket = new TestShard(0);
    private final DeliveryParts parts =
            bucket.parts(environment, TestShard.endpointTarget(Duration.ZERO), TestShard.Steps.NONE, 1 << 20);

    private ConsumerRecord stored = TestShard.record(1, 0, "{}");
    private Runnable duringRead = () -> {};

    private int tableReads;

    private Positions positions(Set<Integer> shards) {
        tableReads++;
        return new Positions("table", Map.of(2, Mark.of(stored)));
    }

    private ShardSetReader failingReader() {
        duringRead.run();
        throw new MillraceException(ErrorCode.UNAVAILABLE, "no leader");
    }

    private PositionGuard guard() {
        LostRecords.Source source =
                new LostRecords.Source("s", StartPosition.trimHorizon(), List::of, this::failingReader);
        return new PositionGuard(
                parts,
                "s",
                this::positions,
                () -> new LostRecords(parts, source, this::positions, (required, records) -> {}),
                () -> true);
    }

    private void loseRetry() {
        new RetryCommits(parts.store(), parts.target(), "s").note(new RetryCommit("table", 1, "a record"));
    }

    /** Compares shard 3, whose parent has expired after commits that the table has no position for. */
    private void compareOrphan(Set<Integer> dropped) {
        new ShardEnds(parts.store(), parts.target(), "s").note(2, Optional.of(Mark.of(stored)));
        new Notes(parts.store(), parts.target(), "s", ".start").write("-" + Notes.hash("table") + "-2", "");
        ShardDescription child = new ShardDescription(
                "shardId-000000000003",
                1,
                List.of(stored.shardId()),
                HashKeyRange.ALL,
                "",
                Optional.empty(),
                0,
                Optional.empty());
        new LostRecords(
                        parts,
                        new LostRecords.Source(
                                "s", StartPosition.trimHorizon(), () -> List.of(child), this::failingReader),
                        shards -> new Positions("table", Map.of(), dropped, 0),
                        (required, records) -> {})
                .complete(3, Optional.empty(), Optional.empty(), () -> false);
    }

    @Test
    void anExpiredShardMayLackItsPositionOnlyIfTheTableHasDroppedIt() {
        assertThatThrownBy(() -> compareOrphan(Set.of())).hasMessageContaining("from offset 0 of " + stored.shardId());
        compareOrphan(Set.of(2));
    }

    @Test
    void aStallEndsAlthoughACommitHasOvertakenTheComparisonThatFailed() {
        PositionGuard guard = guard();
        PositionGuard.Shard shard = guard.add(stored.shardId(), Optional.of(Mark.of(stored)));
        assertThat(shard.required()).contains(List.of(Mark.of(stored)));

        shard.committed(TestShard.record(2, 0, "{}"));
        duringRead = () -> {
            stored = TestShard.record(3, 0, "{}");
            shard.committed(stored);
        };
        environment.runFor(Duration.ofSeconds(3));
        assertThat(guard.stall().orElseThrow().reason()).contains("no leader");

        environment.runFor(Duration.ofMinutes(5));
        assertThat(guard.stall()).isEmpty();
    }

    @Test
    void aShardEndsAlthoughALockKeepsTheNoteOfItsHandover() {
        PositionGuard guard = guard();
        guard.add(stored.shardId(), Optional.of(Mark.of(stored))).noteEnd();
        bucket.store.refuses = bucket.store.objects::containsKey;
        int tries = bucket.store.tries;

        guard.add(stored.shardId(), Optional.of(Mark.of(TestShard.record(2, 0, "{}"))))
                .noteEnd();

        assertThat(bucket.store.tries).isEqualTo(tries + 1);
        assertThat(new ShardEnds(parts.store(), parts.target(), "s").of(2)).contains(Mark.of(stored));
    }

    @Test
    void aTakeoverDoesNotWaitForTheBucketAndALostRetryShowsOnceItIsBack() {
        loseRetry();
        bucket.store.hides = key -> {
            throw new ObjectStoreException("the store is away");
        };
        PositionGuard guard = guard();
        assertThat(guard.add(stored.shardId(), Optional.of(Mark.of(stored))).required())
                .contains(List.of(Mark.of(stored)));

        bucket.store.hides = key -> false;
        environment.runFor(Duration.ofMinutes(5));
        assertThat(guard.stall().orElseThrow().reason()).contains("retry-errors has delivered: a record");
    }

    @Test
    void aLostRetryIsLookedUpOnceForAllShards() {
        loseRetry();
        PositionGuard guard = guard();
        List<PositionGuard.Shard> shards = IntStream.range(0, 50)
                .mapToObj(number -> guard.add(new ShardId(number).toString(), Optional.empty()))
                .toList();

        assertThatThrownBy(shards.getLast()::required).hasMessageContaining("retry-errors has delivered: a record");

        assertThat(tableReads).isEqualTo(2);
        assertThatThrownBy(shards.getFirst()::required).hasMessageContaining("retry-errors has delivered: a record");
    }
}
