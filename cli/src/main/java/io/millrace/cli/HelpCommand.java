package io.millrace.cli;

import io.millrace.cli.terminal.ExitCode;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code millrace help}. */
@Command(
        name = "help",
        description = "List the commands, or show the help for one command.",
        footer = {"", "Examples:", "  millrace help", "  millrace help stream create"})
final class HelpCommand implements Callable<Integer> {

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Parameters(paramLabel = "COMMAND", arity = "0..*", description = "The command to show help for.")
    private List<String> command = List.of();

    @Override
    public Integer call() {
        CommandLine asked = spec.root().commandLine();
        for (String name : command) {
            CommandLine next = asked.getSubcommands().get(name);
            if (next == null) {
                throw new UnmatchedArgumentException(asked, List.of(name));
            }
            asked = next;
        }
        asked.usage(spec.commandLine().getOut());
        return ExitCode.OK;
    }
}
