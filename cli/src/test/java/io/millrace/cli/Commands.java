package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.stream.Stream;

/** Runs the whole command line in this JVM. A result is the exit code, a colon, a space and everything that was printed. */
public final class Commands {
    private Commands() {}

    /** Runs a command against a cluster. */
    public static String millrace(TestCluster cluster, String... arguments) {
        return run(Stream.concat(Stream.of(arguments), Stream.of("--endpoint", cluster.endpoint()))
                .toArray(String[]::new));
    }

    public static String run(String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        try (SystemEnvironment environment = new SystemEnvironment()) {
            CommandContext context = new CommandContext(
                    new Terminal(InputStream.nullInputStream(), out, out, TerminalTraits.NONE),
                    environment,
                    CommandContext.system(environment).connector());
            return MillraceCommand.commandLine(context, arguments).execute(arguments) + ": " + output.toString(UTF_8);
        }
    }
}
