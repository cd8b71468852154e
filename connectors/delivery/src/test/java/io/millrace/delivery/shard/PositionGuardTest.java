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
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PositionGuardTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final DeliveryParts parts =
            new TestShard(0).parts(environment, TestShard.endpointTarget(Duration.ZERO), TestShard.Steps.NONE, 1 << 20);

    private ConsumerRecord stored = TestShard.record(1, 0, "{}");
    private Runnable duringRead = () -> {};

    private Positions positions(Set<Integer> shards) {
        return new Positions("table", Map.of(2, Mark.of(stored)));
    }

    private ShardSetReader failingReader() {
        duringRead.run();
        throw new MillraceException(ErrorCode.UNAVAILABLE, "no leader");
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
        LostRecords.Source source =
                new LostRecords.Source("s", StartPosition.trimHorizon(), List::of, this::failingReader);
        PositionGuard guard = new PositionGuard(
                parts,
                "s",
                this::positions,
                () -> new LostRecords(parts, source, this::positions, (required, records) -> {}),
                () -> true);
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
}
