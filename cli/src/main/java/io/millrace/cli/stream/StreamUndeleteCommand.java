package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.DeletedStream;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream undelete}. */
@Command(
        name = "undelete",
        description = "Bring deleted streams back with their records, settings and consumer offsets.",
        footer = {
            "",
            "If a stream cannot come back, the command goes on with the others, and exits with 1.",
            "",
            "Examples:",
            "  millrace stream undelete orders",
            "  millrace stream undelete orders --as orders-old",
            "  millrace stream undelete --all"
        })
final class StreamUndeleteCommand implements Callable<Integer> {
    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Parameters(paramLabel = "STREAM", arity = "0..*", description = "The names that the streams had.")
    private List<String> named = new ArrayList<>();

    @Option(names = "--all", description = "Bring back every deleted stream.")
    private boolean all;

    @Option(names = "--as", paramLabel = "NAME", description = "Give the stream another name.")
    private String newName = "";

    @Option(
            names = "--uid",
            paramLabel = "UID",
            description = "Choose among several deleted streams with the same name.")
    private long uid;

    StreamUndeleteCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        if (all != named.isEmpty()) {
            throw CommandFailure.usage("Either name the streams or use --all.");
        }
        if (named.size() != 1 && (uid != 0 || !newName.isEmpty())) {
            throw CommandFailure.usage("--as and --uid need exactly one stream.");
        }
        return connection.run(cluster -> {
            List<String> names = all
                    ? cluster.operations().deletedStreams().stream()
                            .map(DeletedStream::name)
                            .distinct()
                            .toList()
                    : named;
            List<String> back = new ArrayList<>();
            for (String name : names) {
                String target = newName.isEmpty() ? name : newName;
                try {
                    cluster.operations().undeleteStream(name, uid, target);
                    back.add(target);
                } catch (MillraceException e) {
                    if (names.size() == 1) {
                        throw e;
                    }
                    connection.terminal().err().println("stream '" + name + "': " + e.getMessage());
                }
            }
            int printed = output.print(
                    Map.of("undeleted", back),
                    () -> names.isEmpty()
                            ? List.of("no deleted stream is kept")
                            : back.stream()
                                    .map(name -> "stream '" + name + "' is back")
                                    .toList());
            return back.size() == names.size() ? printed : ExitCode.REFUSED;
        });
    }
}
