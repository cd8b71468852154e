package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.OutputOption;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream purge}. */
@Command(
        name = "purge",
        description = "Remove the records of a deleted stream for good, and free its disk space.",
        footer = {
            "",
            "A stream that has the name now is not affected.",
            "",
            "Examples:",
            "  millrace stream purge orders --yes"
        })
final class StreamPurgeCommand implements Callable<Integer> {
    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "STREAM", description = "The name that the stream had.")
    private String stream = "";

    @Option(
            names = "--uid",
            paramLabel = "UID",
            description = "Purge only this stream, instead of all deleted ones with the name.")
    private long uid;

    StreamPurgeCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        return connection.run(cluster -> {
            confirmation.ask(
                    connection.terminal(),
                    "Permanently remove the records of " + (uid == 0 ? "every" : "the") + " deleted stream '" + stream
                            + "'?",
                    "nothing was purged");
            cluster.operations().purgeStream(stream, uid);
            return output.print(
                    Map.of("name", stream, "state", "being purged"),
                    () -> List.of("the deleted stream '" + stream + "' is being purged"));
        });
    }
}
