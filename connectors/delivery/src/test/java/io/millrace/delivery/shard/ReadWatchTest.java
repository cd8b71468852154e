package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerGroup.HeldShard;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.Stall;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReadWatchTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final ReadWatch watch = new ReadWatch(environment.time());

    private Optional<Stall> twoMinutesLater(long processed, long millisBehind) {
        environment.runFor(Duration.ofMinutes(2));
        return watch.stall(
                List.of(new HeldShard("s", "shardId-000000000000", Optional.empty(), processed, millisBehind)));
    }

    @Test
    void onlyAShardThatIsBehindAndGivesNoRecordsIsStalled() {
        assertThat(twoMinutesLater(5, 0)).isEmpty();
        assertThat(twoMinutesLater(5, 0)).as("idle").isEmpty();
        assertThat(twoMinutesLater(6, 9000)).isEmpty();
        assertThat(twoMinutesLater(7, 9000)).as("catching up").isEmpty();
        long since = environment.time().wallMillis();
        assertThat(twoMinutesLater(7, 9000).orElseThrow())
                .returns(Stall.Cause.SOURCE, Stall::cause)
                .returns(since, Stall::sinceMillis);
        assertThat(twoMinutesLater(7, 0)).isEmpty();
    }
}
