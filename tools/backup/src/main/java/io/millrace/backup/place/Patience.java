package io.millrace.backup.place;

import io.millrace.cli.terminal.Pause;
import io.millrace.common.env.Environment;
import io.millrace.objectstore.RetryingStore;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Lets a command wait for a failing store on its environment's clock.
 *
 * @param warnings hears of each failure
 */
public record Patience(Environment environment, Consumer<String> warnings) implements RetryingStore.Waiter {
    @Override
    public long nanos() {
        return environment.time().monotonicNanos();
    }

    @Override
    public void pause(Duration time, String failure) {
        warnings.accept("trying again in " + time.toSeconds() + " s: " + failure);
        Pause.of(time, environment);
    }
}
