package io.millrace.cli.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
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
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace run}. */
@Command(
        name = "run",
        description = "Make a cluster match the streams, users and other resources that a directory of files defines.",
        footer = {
            "",
            "Each line of the *.millrace files is a command, as for 'millrace dev --init'. All lines are checked before the"
                    + " cluster changes. A run applies each difference that deletes no record, and reports the others. It exits with 0 only if none is left.",
            "",
            "Examples:",
            "  millrace run resources --check",
            "  millrace run resources --diff",
            "  millrace run resources --context production"
        })
public final class RunCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Parameters(
            paramLabel = "DIR",
            description = "Directory with the *.millrace files, which may be in subdirectories.")
    private Path directory = Path.of("");

    @Option(names = "--check", description = "Only check the files, without a cluster.")
    private boolean checkOnly;

    @Option(
            names = "--diff",
            description =
                    "Only show what a run would change. Exits with 1 if that includes a change that it would not make.")
    private boolean diffOnly;

    @Option(
            names = Lookups.REMOVE_PROTECTIONS,
            description = "Also remove undeclared Denies, secrets, and tags that policies use.")
    private boolean removesProtections;

    private final LineParser parser;

    public RunCommand(CommandContext context, LineParser parser) {
        connection = new ConnectionOptions(context);
        this.parser = parser;
    }

    @Override
    public Integer call() throws IOException {
        if (checkOnly && diffOnly) {
            throw CommandFailure.usage("--diff also checks the files; use only one of --check and --diff");
        }
        List<Line> lines = CommandFiles.read(directory);
        Declarations files = declarations(lines);
        if (checkOnly) {
            connection.remark("Checked " + Human.count(lines.size(), "command") + ".");
            return ExitCode.OK;
        }
        return connection.run(cluster -> {
            Reconciler.Result result =
                    new Reconciler(new Lookups(connection, cluster, files, removesProtections), !diffOnly).run();
            String changes = (diffOnly ? "A run would make " : "Made ") + Human.count(result.changes(), "change") + ".";
            if (result.problems() > 0) {
                throw CommandFailure.refused(changes + " " + Human.count(result.problems(), "resource")
                        + (diffOnly ? " would not match" : " may not match") + " the files; see above.");
            }
            connection.remark(changes + (diffOnly ? "" : " The cluster matches the files."));
            return ExitCode.OK;
        });
    }

    /** Reports every mistake that shows without a cluster, and then fails if there was one. */
    private Declarations declarations(List<Line> lines) {
        String endpoints =
                connection.endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(","));
        Declarations files = new Declarations();
        List<String> mistakes = new ArrayList<>();
        for (Line line : lines) {
            try {
                declare(line, endpoints, files);
            } catch (CommandFailure mistake) {
                mistakes.add(String.valueOf(mistake.getMessage()));
            }
        }
        for (Resource resource : files.all(Resource.class)) {
            try {
                resource.check(files);
            } catch (CommandFailure | MillraceException mistake) {
                mistakes.add(resource.place() + ": " + resource.title() + ": " + mistake.getMessage());
            }
        }
        mistakes.forEach(connection.terminal().err()::println);
        if (!mistakes.isEmpty()) {
            throw CommandFailure.usage("found " + Human.count(mistakes.size(), "mistake") + ", so nothing was changed");
        }
        return files;
    }

    /** Runs a command up to the point where it connects. By then it has checked its options and read its files. */
    private void declare(Line line, String endpoints, Declarations files) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        List<ConnectionOptions> connecting = new ArrayList<>();
        CommandContext offline = context(new PrintStream(output, true, UTF_8), options -> {
            connecting.add(options);
            throw CommandFailure.refused("the line is only read");
        });
        Parsed command = parser.parse(line, offline, endpoints);
        try {
            LineRules.check(command);
            int exitCode = command.execute();
            if (connecting.isEmpty()) {
                throw CommandFailure.usage(
                        exitCode == ExitCode.OK
                                ? "the command does nothing; remove --help"
                                : output.toString(UTF_8).strip().replaceFirst("^millrace: ", ""));
            }
            files.add(
                    line.place(),
                    line.words(),
                    command.waitOptions(),
                    connecting.getFirst().declaration().orElseThrow());
        } catch (CommandFailure | MillraceException | IllegalArgumentException e) {
            throw line.mistake(String.valueOf(e.getMessage()));
        }
    }

    /** The lines get no variables, which could name another cluster, and no terminal, at which they would ask questions. */
    private CommandContext context(PrintStream out, Function<ConnectionOptions, Cluster> connector) {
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
                new Terminal(none, out, out, TerminalTraits.NONE),
                connection.context().environment(),
                connector,
                Map.of());
    }
}
