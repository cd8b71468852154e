package io.millrace.cli;

import io.millrace.cli.terminal.ExitCode;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code millrace version}. */
@Command(
        name = "version",
        description = "Show the version of this program. 'millrace node list' shows the versions of the servers.",
        footer = {"", "Examples:", "  millrace version"})
final class VersionCommand implements Callable<Integer> {

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        Stream.of(new MillraceCommand.VersionLines().getVersion())
                .forEach(spec.commandLine().getOut()::println);
        return ExitCode.OK;
    }
}
