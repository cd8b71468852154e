package io.millrace.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StartProgressTest {

    @Test
    void aSlowStartNamesItsCurrentActivity() {
        SimulatedEnvironment environment = new SimulatedEnvironment(1);
        List<String> log = new ArrayList<>();
        StartProgress progress = new StartProgress();
        progress.report(environment, log::add);

        environment.runFor(Duration.ofSeconds(20));
        progress.begin("opening its stores");
        environment.runFor(Duration.ofSeconds(20));

        assertThat(log)
                .containsExactly(
                        "The server has been starting for 15 s. It is opening its data directory.",
                        "The server has been starting for 30 s. It is opening its stores.");
        assertThat(progress.readiness().reasons())
                .containsExactly("the server is starting", "it is opening its stores");
    }
}
