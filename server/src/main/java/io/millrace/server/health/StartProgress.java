package io.millrace.server.health;

import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Says what a starting server is doing, so that an operator can see where a slow start spends its time. Thread-safe. */
public final class StartProgress {

    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(15);

    private volatile String activity = "opening its data directory";

    /** @param activity completes the sentence "It is" */
    public void begin(String activity) {
        this.activity = activity;
    }

    public Readiness readiness() {
        return new Readiness(List.of("the server is starting", "it is " + activity));
    }

    /** Reports the current activity at intervals, until the timer is canceled. A quick start reports nothing. */
    public Timers.Timer report(Environment environment, Consumer<String> log) {
        long startNanos = environment.time().monotonicNanos();
        return environment.timers().every(REPORT_INTERVAL, () -> {
            Duration elapsed = Duration.ofNanos(environment.time().monotonicNanos() - startNanos);
            log.accept("The server has been starting for " + elapsed.toSeconds() + " s. It is " + activity + ".");
        });
    }
}
