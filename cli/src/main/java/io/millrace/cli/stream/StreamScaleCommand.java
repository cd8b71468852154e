package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.Human;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code millrace stream scale}. */
@Command(
        name = "scale",
        description = "Split and merge shards to reach a given number of equally sized shards.",
        footer = {
            "",
            "The default limits allow scaling to between half and double the number of open shards, "
                    + "ten times per day.",
            "",
            "Examples:",
            "  millrace stream scale orders 8"
        })
final class StreamScaleCommand implements Callable<Integer> {

    @Mixin
    private final Resharding resharding;

    @Parameters(index = "0", paramLabel = "STREAM", description = "Name of the stream.")
    private String stream = "";

    @Parameters(index = "1", paramLabel = "SHARDS", description = "Target number of open shards.")
    private int shards;

    StreamScaleCommand(CommandContext context) {
        resharding = new Resharding(context);
    }

    @Override
    public Integer call() throws IOException {
        return resharding.run(
                stream,
                "scaling '" + stream + "' to " + Human.count(shards, "shard"),
                shards,
                cluster -> cluster.admin().updateShardCount(stream, shards));
    }
}
