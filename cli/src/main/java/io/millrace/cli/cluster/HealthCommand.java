package io.millrace.cli.cluster;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.EndpointConverter;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Terminal;
import io.millrace.common.file.ClusterContext;
import io.millrace.common.net.Endpoint;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code millrace health}: for container health checks and probes that cannot speak HTTP. */
@Command(
        name = "health",
        description = "Check through its admin port whether a server is ready.",
        footer = {
            "",
            "Exits with 0 if the server is ready (or alive, with --live), with 1 if it is not, and "
                    + "with 3 if it does not respond.",
            "",
            "Examples:",
            "  millrace health",
            "  millrace health --live --admin 10.0.0.5:7402"
        })
public final class HealthCommand implements Callable<Integer> {

    private final Terminal terminal;
    private final String contextName;

    @Option(
            names = "--admin",
            paramLabel = "HOST:PORT",
            converter = EndpointConverter.OfHealthPages.class,
            defaultValue = "${env:MILLRACE_ADMIN:-127.0.0.1:7402}",
            description =
                    "Address of the server's admin port. Can also be set with MILLRACE_ADMIN (default: ${DEFAULT-VALUE}).")
    private Endpoint admin = new Endpoint("127.0.0.1", Endpoint.ADMIN_PORT);

    @Option(names = "--live", description = "Check whether the process is alive instead of whether it is ready.")
    private boolean live;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "5s",
            description = "Maximum time to wait for the response (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    HealthCommand(CommandContext context) {
        terminal = context.terminal();
        contextName = context.variables().getOrDefault(ClusterContext.VARIABLE, "");
    }

    @Override
    public Integer call() {
        if (!contextName.isBlank()) {
            terminal.err()
                    .println(
                            "This checks the server at " + admin + ", not the cluster of context " + contextName + ".");
        }
        String page = "http://" + admin + (live ? "/health/live" : "/health/ready");
        try {
            HttpURLConnection call =
                    (HttpURLConnection) URI.create(page).toURL().openConnection();
            // For the JDK, 0 is without end.
            int maxWait = (int) Math.max(1, Math.min(Integer.MAX_VALUE, timeout.toMillis()));
            call.setConnectTimeout(maxWait);
            call.setReadTimeout(maxWait);
            boolean good = call.getResponseCode() == HttpURLConnection.HTTP_OK;
            try (InputStream body = good ? call.getInputStream() : call.getErrorStream()) {
                terminal.out().println(new String(body.readAllBytes(), StandardCharsets.UTF_8).strip());
            }
            return good ? ExitCode.OK : ExitCode.REFUSED;
        } catch (IOException e) {
            throw CommandFailure.noHealthPage(page, e);
        }
    }
}
