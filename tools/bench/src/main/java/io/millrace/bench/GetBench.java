package io.millrace.bench;

import io.millrace.client.ReaderOptions.Mode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace bench get}: catch-up reading. */
@Command(name = "get", description = "Fill a stream, and read it repeatedly from the beginning with long polling.")
final class GetBench implements Callable<Integer> {

    @Mixin
    private BenchOptions options = new BenchOptions();

    @Option(
            names = "--consumers",
            defaultValue = "1",
            description = "Number of consumers that each read the whole stream (default: ${DEFAULT-VALUE}).")
    private int consumers;

    @Option(
            names = "--fill-mb",
            defaultValue = "256",
            description = "Megabytes to fill the stream with (default: ${DEFAULT-VALUE}).")
    private int fillMegabytes;

    @Override
    public Integer call() throws InterruptedException {
        return new CatchUp(options, fillMegabytes, consumers, Mode.POLLING).run("get");
    }
}
