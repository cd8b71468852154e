package io.millrace.cli.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.run.CommandFiles.Line;
import io.millrace.cli.run.LineParser.Parsed;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.common.error.MillraceException;
import io.millrace.common.net.Endpoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace run}. */
@Command(
        name = "run",
        description = "Create and configure the streams, users and other resources that a directory of files defines.",
        footer = {
            "",
            "Each line of the *.millrace files is a command, as for 'millrace dev --init'. All lines are checked before the"
                    + " first one runs. A run can be repeated: what exists is kept, with a warning if it differs.",
            "",
            "Examples:",
            "  millrace run resources --check",
            "  millrace run resources --context production"
        })
public final class RunCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Parameters(
            paramLabel = "DIR",
            description = "Directory with the *.millrace files, which run in the order of their names.")
    private Path directory = Path.of("");

    @Option(names = "--check", description = "Only check the files, without a cluster.")
    private boolean checkOnly;

    private final LineParser parser;

    public RunCommand(CommandContext context, LineParser parser) {
        connection = new ConnectionOptions(context);
        this.parser = parser;
    }

    @Override
    public Integer call() throws IOException {
        List<Line> lines = CommandFiles.read(directory);
        String endpoints =
                connection.endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(","));
        PrintStream err = connection.terminal().err();
        int mistakes = 0;
        List<Parsed> checked = new ArrayList<>();
        for (Line line : lines) {
            try {
                checked.add(check(line, endpoints));
            } catch (CommandFailure mistake) {
                err.println(mistake.getMessage());
                mistakes++;
            }
        }
        if (mistakes > 0) {
            throw CommandFailure.usage("found " + Human.count(mistakes, "mistake") + ", so nothing was changed");
        }
        if (checkOnly) {
            connection.remark("Checked " + Human.count(lines.size(), "command") + ".");
            return ExitCode.OK;
        }
        CommandContext context = context(
                connection.terminal().out(),
                err,
                () -> connection.context().connector().apply(connection));
        for (int i = 0; i < lines.size(); i++) {
            Line line = lines.get(i);
            boolean isSuperseded =
                    LineRules.leavesCheckToLaterLine(checked.get(i), checked.subList(i + 1, lines.size()));
            Parsed command = parser.parse(isSuperseded ? withoutWaiting(line) : line, context, endpoints);
            // The other words stay out of the log.
            connection.remark(line.place() + ": " + command.name());
            int exitCode = command.execute();
            if (exitCode != ExitCode.OK) {
                err.println("millrace: the command at " + line.place() + " failed. Those before it have taken effect."
                        + " Fix the cause, and run the files again.");
                // That exit code would promise that nothing was sent.
                return exitCode == ExitCode.USAGE ? ExitCode.REFUSED : exitCode;
            }
        }
        connection.remark("Ran " + Human.count(lines.size(), "command") + ".");
        return ExitCode.OK;
    }

    private static Line withoutWaiting(Line line) {
        List<String> words = new ArrayList<>(line.words());
        words.add(2, "--no-wait");
        return new Line(line.place(), words);
    }

    /** Runs a command up to the point where it connects. By then it has checked its options and read its files. */
    private Parsed check(Line line, String endpoints) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream captured = new PrintStream(output, true, UTF_8);
        AtomicBoolean connects = new AtomicBoolean();
        CommandContext offline = context(captured, captured, () -> {
            connects.set(true);
            throw CommandFailure.refused("the line is only checked");
        });
        Parsed command = parser.parse(line, offline, endpoints);
        try {
            LineRules.check(command);
        } catch (CommandFailure | MillraceException | IllegalArgumentException | IOException e) {
            throw line.mistake(String.valueOf(e.getMessage()));
        }
        int exitCode = command.execute();
        if (!connects.get()) {
            throw line.mistake(
                    exitCode == ExitCode.OK
                            ? "the command does nothing; remove --help"
                            : output.toString(UTF_8).strip().replaceFirst("^millrace: ", ""));
        }
        return command;
    }

    /** The lines get no variables, which could name another cluster, and no terminal, at which they would ask questions. */
    private CommandContext context(PrintStream out, PrintStream err, Supplier<Cluster> connector) {
        InputStream none = new InputStream() {
            @Override
            public int read() {
                throw CommandFailure.usage("these commands have no standard input; name a file instead of -");
            }

            @Override
            public int read(byte[] bytes, int offset, int length) {
                return read();
            }
        };
        return new CommandContext(
                new Terminal(none, out, err, TerminalTraits.NONE),
                connection.context().environment(),
                options -> connector.get(),
                Map.of());
    }
}
