package io.millrace.cli.option;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import java.time.Duration;
import picocli.CommandLine.Option;

/** Whether and how long a command waits until the cluster has finished what it asked for. */
public final class WaitOptions {

    @Option(
            names = "--wait",
            negatable = true,
            defaultValue = "true",
            fallbackValue = "true",
            description = "Wait for the operation to finish (the default). --no-wait returns immediately.")
    private boolean wait = true;

    @Option(
            names = "--wait-timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "2m",
            description = "Maximum time to wait (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    public boolean isWanted() {
        return wait;
    }

    public Waiting waiting(ConnectionOptions options) {
        return new Waiting(options, timeout);
    }
}
