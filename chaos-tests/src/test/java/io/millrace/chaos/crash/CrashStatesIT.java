package io.millrace.chaos.crash;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Starts real servers on the states that crashes can leave. {@link Exploration} lists the options. */
@Needs(Tool.GCC)
@EnabledOnOs(OS.LINUX)
class CrashStatesIT {
    @Test
    void aSampleOfStatesKeepsEveryPromise() throws IOException {
        new Exploration().run(60);
    }

    @Test
    @Tag("long")
    void thousandsOfStates() throws IOException {
        new Exploration().run(3_000);
    }
}
