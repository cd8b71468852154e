package io.millrace.cli.connection;

import io.millrace.cli.input.Confirmation;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.EndpointConverter;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.ClusterContext;
import io.millrace.common.net.Endpoint;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of every command that talks to a cluster, and the way to it. */
public final class ConnectionOptions implements Confirmation.Target {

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

    @Option(order = 102, names = "--context", paramLabel = "NAME", description = ClusterContext.DESCRIPTION)
    private List<String> contexts = new ArrayList<>();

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

    private @Nullable ClusterContext loaded;
    private Optional<Consumer<Declarations>> declaration = Optional.empty();

    public ConnectionOptions(CommandContext context) {
        this.context = context;
    }

    /** Returns the context that {@code --context} or its variable names. */
    Optional<ClusterContext> named() {
        if (loaded == null) {
            if (contexts.size() > 1) {
                throw CommandFailure.usage("--context names " + String.join(" and ", contexts) + ". Name only one.");
            }
            try {
                loaded = ClusterContext.chosen(contexts.stream().findFirst(), context.variables(), this::isGiven)
                        .orElse(null);
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage(String.valueOf(e.getMessage()));
            }
        }
        return Optional.ofNullable(loaded);
    }

    /**
     * Takes the values of the form KEY=VALUE out of {@code --context}, for the command that had an option of this name first.
     * No context has such a name.
     */
    public Map<String, String> takeConditionKeys() {
        Map<String, String> keys = new LinkedHashMap<>();
        contexts.stream()
                .map(text -> text.split("=", 2))
                .filter(parts -> parts.length == 2)
                .forEach(parts -> keys.put(parts[0], parts[1]));
        contexts = contexts.stream().filter(text -> !text.contains("=")).toList();
        return keys;
    }

    private boolean isGiven(String option) {
        CommandSpec spec = command;
        return spec != null && spec.commandLine().getParseResult().hasMatchedOption(option);
    }

    @Override
    public String cluster() {
        String servers = endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(", "));
        return named().map(it -> it.name() + " (" + servers + ")").orElse(servers);
    }

    /** The servers of the context, else those that were named, else the one whose settings were given. */
    public List<Endpoint> endpoints() {
        Optional<ClusterContext> named = named();
        if (named.isPresent()) {
            return named.get().endpoints();
        }
        boolean isNamed = context.variables().containsKey("MILLRACE_ENDPOINT") || isGiven(ENDPOINT);
        return credentials
                .server(context.variables())
                .filter(server -> !isNamed)
                .map(server -> List.of(Endpoint.parse(server.advertisedEndpoint(), Endpoint.GRPC_PORT)))
                .orElse(endpoints);
    }

    public Duration timeout() {
        return timeout;
    }

    Optional<TlsOptions> tls() {
        return TlsOptions.resolve(tls, context.variables());
    }

    CredentialOptions credentials() {
        return credentials;
    }

    /** Returns the settings that {@code --server-settings} names. */
    public Optional<ServerConfig> serverSettings() {
        return credentials.server(context.variables());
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

    /** Returns a progress bar, which shows nothing with {@code --quiet} or without a terminal. */
    public ProgressDisplay progress(String label, ProgressDisplay.Unit unit) {
        return terminal()
                .progress(label, unit, verbosity(), context.environment().time());
    }

    /** A remark for a person who looks on. */
    public void remark(String text) {
        if (verbosity() != Verbosity.QUIET) {
            terminal().err().println(text);
        }
    }

    /** Unlike a remark, a warning is also shown with {@code --quiet}. */
    public void warn(String text) {
        terminal().err().println("Warning: " + text);
    }

    /** Says what the command means in a resource file. {@code millrace run} takes this in place of the command's work. */
    public void declare(Consumer<Declarations> meaning) {
        declaration = Optional.of(meaning);
    }

    public Optional<Consumer<Declarations>> declaration() {
        return declaration;
    }

    /** Returns whether a failure means that the cluster did not respond. */
    public static boolean isUnanswered(MillraceException failure) {
        return NO_ANSWER.contains(failure.code());
    }

    /** Connects, works, disconnects; an answer that never came becomes a sentence with the endpoint. */
    public int run(Work work) throws IOException {
        // An invalid context is reported before anything connects.
        var unused = named();
        try (Cluster cluster = context.connector().apply(this)) {
            return work.on(cluster);
        } catch (MillraceException e) {
            if (isUnanswered(e)) {
                throw CommandFailure.unreachable(endpoints(), e.getMessage() + hint(e), e);
            }
            throw e;
        }
    }

    /** Returns a line that names the file from which the endpoints come, or nothing. */
    String origin() {
        return named().map(it -> "\nThe address comes from " + it.file() + ".").orElse("");
    }

    /** Servers with TLS hang up on whoever speaks without it, and cannot say why. */
    private String hint(MillraceException failure) {
        boolean hungUp = String.valueOf(failure.getMessage()).matches("(?s).*(reset by peer|losed).*");
        Optional<ClusterContext> named = named();
        if (named.isPresent()) {
            return origin() + (hungUp && !named.get().tls() ? " If the server uses TLS, add tls-ca to it." : "");
        }
        boolean speaksTls = tls().isPresent()
                || credentials
                        .server(context.variables())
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
