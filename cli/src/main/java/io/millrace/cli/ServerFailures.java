package io.millrace.cli;

import io.millrace.cli.terminal.ExitCode;
import io.millrace.server.OpenFileLimit;
import io.millrace.server.StartException;
import io.millrace.server.config.ConfigException;
import io.millrace.server.data.DataDirectoryException;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.ParseResult;

/** Prints one sentence for failures of a server that the user can mend; leaves all others to the next handler. */
final class ServerFailures implements IExecutionExceptionHandler {

    private final IExecutionExceptionHandler others;

    ServerFailures(IExecutionExceptionHandler others) {
        this.others = others;
    }

    @Override
    public int handleExecutionException(Exception failure, CommandLine command, ParseResult arguments)
            throws Exception {
        Optional<String> advice = OpenFileLimit.advice(failure);
        boolean mendable = failure instanceof ConfigException
                || failure instanceof DataDirectoryException
                || failure instanceof StartException;
        if (mendable || advice.isPresent()) {
            command.getErr().println("millrace: " + advice.orElse(failure.getMessage()));
            return ExitCode.REFUSED;
        }
        return others.handleExecutionException(failure, command, arguments);
    }
}
