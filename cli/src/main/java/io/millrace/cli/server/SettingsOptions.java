package io.millrace.cli.server;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.common.file.ClusterContext;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The settings of a server, as {@code millrace server} takes them, for commands that act as one of the servers. */
public final class SettingsOptions {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Settings file of a server. Without it, settings come only from environment variables.")
    private @Nullable Path file;

    @Option(
            names = {"-q", "--quiet"},
            description = "Print only the result, without progress or notices.")
    private boolean quiet;

    @Option(names = "--verbose", description = "Show the stack trace of a failure.")
    private boolean verbose;

    /** Loads them. */
    public ServerConfig load() {
        Map<String, String> environment = System.getenv();
        String context = environment.getOrDefault(ClusterContext.VARIABLE, "");
        if (!context.isBlank()) {
            throw CommandFailure.usage("This command finds its cluster in a server's settings, so it would ignore "
                    + ClusterContext.VARIABLE + "=" + context + ". Unset the variable.");
        }
        Path given = file;
        return given == null ? ConfigLoader.load(environment) : ConfigLoader.load(given, environment);
    }

    /** How much to say. */
    public Verbosity verbosity() {
        return quiet ? Verbosity.QUIET : verbose ? Verbosity.VERBOSE : Verbosity.NORMAL;
    }
}
