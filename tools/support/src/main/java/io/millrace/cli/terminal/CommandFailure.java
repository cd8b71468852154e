package io.millrace.cli.terminal;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.net.Endpoint;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The end of a command that did not do what it was asked for: a sentence for a person, and the exit code. */
public final class CommandFailure extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int exitCode;

    private CommandFailure(int exitCode, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    /** The cluster said no, or a check failed. */
    public static CommandFailure refused(String message) {
        return new CommandFailure(ExitCode.REFUSED, message, null);
    }

    /** As {@link #refused(String)} with what the cluster, or a store, said. */
    public static CommandFailure refused(String message, Throwable cause) {
        return new CommandFailure(ExitCode.REFUSED, message, cause);
    }

    /** The command line cannot be carried out. */
    public static CommandFailure usage(String message) {
        return new CommandFailure(ExitCode.USAGE, message, null);
    }

    /** Nobody answers. */
    public static CommandFailure unreachable(List<Endpoint> endpoints, String reason) {
        return unreachable(endpoints, reason, null);
    }

    public static CommandFailure unreachable(
            List<Endpoint> endpoints, String reason, @Nullable MillraceException cause) {
        if (cause != null && cause.code() == ErrorCode.NO_LEADER) {
            return new CommandFailure(
                    ExitCode.UNREACHABLE,
                    reason
                            + "\nA leader needs a majority of the servers. Start those that have stopped, and check that they"
                            + " can reach each other. If they are lost, keep the remaining data directories, and follow"
                            + " docs/operate/recovery.md#two-servers-are-lost.",
                    cause);
        }
        String where = endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(" or "));
        return new CommandFailure(
                ExitCode.UNREACHABLE,
                "no response from " + where + ": " + reason
                        + "\nCheck that the cluster is running. Start a local one with 'millrace dev', or"
                        + " specify another with --endpoint, MILLRACE_ENDPOINT or a context.",
                cause);
    }

    /** A server's admin port does not answer. */
    public static CommandFailure noHealthPage(String page, IOException reason) {
        return new CommandFailure(
                ExitCode.UNREACHABLE,
                "no response from " + page + ": " + reason.getMessage()
                        + "\nCheck that the server is running, and that --admin or MILLRACE_ADMIN points to its"
                        + " listen.admin-port.",
                reason);
    }

    public int exitCode() {
        return exitCode;
    }
}
