package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.topic.RetentionViews;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream delete}. */
@Command(
        name = "delete",
        description = "Delete a stream and all of its records, and wait for the deletion to finish.",
        footer = {
            "",
            "In an interactive terminal, the command asks for confirmation unless --yes is given. The cluster keeps the records for retention.deleted-streams; see 'stream undelete' and 'stream purge'.",
            "",
            "Examples:",
            "  millrace stream delete orders",
            "  millrace stream delete orders --with-consumers --yes"
        })
final class StreamDeleteCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final WaitOptions wait;

    @Parameters(paramLabel = "STREAM", description = "Name of the stream.")
    private String stream = "";

    @Option(names = "--with-consumers", description = "Delete the stream even if it has registered consumers.")
    private boolean withConsumers;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    StreamDeleteCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
        wait = new WaitOptions();
    }

    @Override
    public Integer call() throws IOException {
        return connection.runOn(stream, cluster -> {
            var described = cluster.admin().describeStream(stream);
            int consumers = described.consumers();
            if (consumers > 0 && !withConsumers) {
                throw CommandFailure.refused("stream '" + stream + "' has "
                        + Human.count(consumers, "registered consumer") + "; use --with-consumers to delete it anyway");
            }
            confirmation.ask(
                    connection.terminal(),
                    "Delete stream '" + stream + "' with all its records?",
                    "nothing was deleted");
            if (withConsumers) {
                cluster.admin().deleteStreamAndConsumers(stream);
            } else {
                cluster.admin().deleteStream(stream);
            }
            if (wait.isWanted()) {
                wait.waiting(connection)
                        .during(
                                "deleting '" + stream + "'",
                                limit -> cluster.admin().awaitDeleted(stream, limit));
            }
            RetentionViews.afterDeletion(cluster, stream).ifPresent(connection::remark);
            String state = wait.isWanted() ? "deleted" : "being deleted";
            return output.print(
                    Map.of("name", stream, "state", state), () -> List.of("stream '" + stream + "' is " + state));
        });
    }
}
