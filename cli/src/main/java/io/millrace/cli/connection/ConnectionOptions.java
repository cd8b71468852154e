package io.millrace.cli.connection;

import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.EndpointConverter;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.net.Endpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of every command that talks to a cluster, and the way to it. */
public final class ConnectionOptions {

    private static final Set<ErrorCode> NO_ANSWER = Set.of(
            ErrorCode.UNAVAILABLE,
            ErrorCode.TIMEOUT,
            ErrorCode.NO_LEADER,
            ErrorCode.NOT_LEADER,
            ErrorCode.OUTCOME_UNKNOWN);

    private static final String ENDPOINT = "--endpoint";

    private final CommandContext context;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    @Option(
            order = 101,
            names = ENDPOINT,
            split = "[,;\\s]+",
            splitSynopsisLabel = ",",
            paramLabel = "HOST:PORT",
            converter = EndpointConverter.class,
            defaultValue = "${env:MILLRACE_ENDPOINT:-127.0.0.1:7400}",
            description = "Address of any server in the cluster, or a comma-separated list. Can also be set with "
                    + "MILLRACE_ENDPOINT (default: ${DEFAULT-VALUE}).")
    private List<Endpoint> endpoints = List.of();

    @Option(
            order = 102,
            names = "--timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "10s",
            description = "Timeout for each request (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    @Option(
            order = 103,
            names = {"-q", "--quiet"},
            description = "Print only the result, without progress or notices.")
    private boolean quiet;

    @Option(order = 104, names = "--verbose", description = "Show the stack trace of a failure.")
    private boolean verbose;

    @Mixin
    private final CredentialOptions credentials = new CredentialOptions();

    @ArgGroup(exclusive = false)
    private @Nullable TlsOptions tls;

    public ConnectionOptions(CommandContext context) {
        this.context = context;
    }

    /** The servers that were named, else the one whose settings were given. */
    public List<Endpoint> endpoints() {
        CommandSpec spec = command;
        boolean isNamed = System.getenv().containsKey("MILLRACE_ENDPOINT")
                || (spec != null && spec.commandLine().getParseResult().hasMatchedOption(ENDPOINT));
        return credentials
                .server(System.getenv())
                .filter(server -> !isNamed)
                .map(server -> List.of(Endpoint.parse(server.advertisedEndpoint(), Endpoint.GRPC_PORT)))
                .orElse(endpoints);
    }

    public Duration timeout() {
        return timeout;
    }

    Optional<TlsOptions> tls() {
        return TlsOptions.resolve(tls, System.getenv());
    }

    CredentialOptions credentials() {
        return credentials;
    }

    public CommandContext context() {
        return context;
    }

    public Terminal terminal() {
        return context.terminal();
    }

    public Verbosity verbosity() {
        return quiet ? Verbosity.QUIET : verbose ? Verbosity.VERBOSE : Verbosity.NORMAL;
    }

    /** A remark for a person who looks on. */
    public void remark(String text) {
        if (verbosity() != Verbosity.QUIET) {
            terminal().err().println(text);
        }
    }

    /** Connects, works, disconnects; an answer that never came becomes a sentence with the endpoint. */
    public int run(Work work) throws IOException {
        try (Cluster cluster = context.connector().apply(this)) {
            return work.on(cluster);
        } catch (MillraceException e) {
            if (NO_ANSWER.contains(e.code())) {
                throw CommandFailure.unreachable(endpoints(), e.getMessage() + hint(e), e);
            }
            throw e;
        }
    }

    /** Servers with TLS hang up on whoever speaks without it, and cannot say why. */
    private String hint(MillraceException failure) {
        boolean hungUp = String.valueOf(failure.getMessage()).matches("(?s).*(reset by peer|losed).*");
        boolean speaksTls = tls().isPresent()
                || credentials
                        .server(System.getenv())
                        .flatMap(server -> server.tls().trustedCertificates())
                        .isPresent();
        return hungUp && !speaksTls ? "\nIf the server uses TLS, add --tls and --tls-ca FILE." : "";
    }

    /** As {@link #run}, and if the stream does not exist the nearest one is named. */
    public int runOn(String stream, Work work) throws IOException {
        return run(cluster -> {
            try {
                return work.on(cluster);
            } catch (MillraceException e) {
                throw e.code() == ErrorCode.RESOURCE_NOT_FOUND ? StreamNames.explained(cluster, stream, e) : e;
            }
        });
    }

    /** What a command does with a cluster. */
    public interface Work {

        /** Works and returns the exit code. */
        int on(Cluster cluster) throws IOException;
    }
}
