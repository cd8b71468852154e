package io.millrace.controller.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConcurrencySharesTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final ConcurrencyShares shares = new ConcurrencyShares(environment.time());

    private List<Integer> round(String... servers) {
        return Stream.of(servers).map(server -> shares.renew("f", server, 8)).toList();
    }

    @Test
    void sharesBecomeEvenWithoutExceedingTheTotalAndReturnFromDeadServers() {
        assertThat(round("c", "a", "b")).containsExactly(8, 0, 0);
        assertThat(round("c", "a", "b")).containsExactly(2, 3, 3);

        environment.runFor(Duration.ofSeconds(11));
        assertThat(round("a")).containsExactly(8);
    }
}
