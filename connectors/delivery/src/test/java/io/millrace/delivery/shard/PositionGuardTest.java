package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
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

    @Test
    void aStallEndsAlthoughACommitHasOvertakenTheComparisonThatFailed() {
        LostRecords.Source source =
                new LostRecords.Source("s", StartPosition.trimHorizon(), List::of, this::failingReader);
        PositionGuard guard = new PositionGuard(
                parts,
                this::positions,
                () -> new LostRecords(parts, source, this::positions, (required, records) -> {}),
                () -> true);
        PositionGuard.Shard shard = guard.add("s", stored.shardId(), Optional.of(Mark.of(stored)));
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
