package io.millrace.sql;

import io.millrace.common.file.ClusterContext;
import io.millrace.common.net.Endpoint;
import io.millrace.flink.MillraceOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.flink.configuration.ConfigOption;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that say how to reach the cluster. They are those of the other commands. */
final class ConnectionArguments {
    private static final int CONNECT_TIMEOUT_MILLIS = 3000;

    @Option(
            names = "--endpoint",
            paramLabel = "HOST:PORT",
            defaultValue = "${env:MILLRACE_ENDPOINT:-127.0.0.1:7400}",
            description =
                    "Address of any server in the cluster, or a comma-separated list. Can also be set with MILLRACE_ENDPOINT (default: ${DEFAULT-VALUE}).")
    private String endpoint = "";

    @Option(names = "--context", paramLabel = "NAME", description = ClusterContext.DESCRIPTION)
    private @Nullable String context;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    @Option(
            names = "--access-key",
            paramLabel = "ID[:SECRET]",
            defaultValue = "${env:MILLRACE_ACCESS_KEY_ID}",
            description =
                    "Sign requests with this access key (default: MILLRACE_ACCESS_KEY_ID). Pass the secret in MILLRACE_SECRET_ACCESS_KEY to keep it out of process listings.")
    private @Nullable String accessKey;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description =
                    "Authenticate with the identity provider's token in this file (default: MILLRACE_TOKEN_FILE).")
    private @Nullable Path tokenFile;

    @Option(
            names = "--tls",
            description = "Connect with TLS, and verify servers against the JDK's certificate authorities.")
    private boolean tls;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            defaultValue = "${env:MILLRACE_TLS_CA}",
            description = "Trust the certificates in this PEM file instead of the JDK's (default: MILLRACE_TLS_CA).")
    private @Nullable Path authorities;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description = "Client certificate in PEM format. Requires --tls-key.")
    private @Nullable Path certificate;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "Private key of the client certificate, in PEM format.")
    private @Nullable Path key;

    /** Returns the connector's options, after checking that a server listens. */
    Map<String, String> connect() {
        return connect(System.getenv());
    }

    Map<String, String> connect(Map<String, String> variables) {
        CommandSpec spec = command;
        try {
            return ClusterContext.chosen(
                            Optional.ofNullable(context),
                            variables,
                            option -> spec != null
                                    && spec.commandLine().getParseResult().hasMatchedOption(option))
                    .map(ConnectionArguments::withContext)
                    .orElseGet(this::withOptions);
        } catch (IllegalArgumentException e) {
            throw new SqlFailure(SqlFailure.USAGE, String.valueOf(e.getMessage()));
        }
    }

    private static Map<String, String> withContext(ClusterContext context) {
        Map<String, String> options = new HashMap<>();
        options.put(
                MillraceOptions.ENDPOINT.key(),
                context.endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(",")));
        if (context.tls()) {
            options.put(MillraceOptions.TLS.key(), "true");
        }
        putFile(options, MillraceOptions.TLS_CA, context.authorities().orElse(null));
        putFile(options, MillraceOptions.TLS_CERT, context.certificate().orElse(null));
        putFile(options, MillraceOptions.TLS_KEY, context.key().orElse(null));
        putFile(options, MillraceOptions.TOKEN_FILE, context.tokenFile().orElse(null));
        if (context.accessKeyId().isPresent()) {
            options.put(
                    MillraceOptions.ACCESS_KEY_ID.key(), context.accessKeyId().get());
            options.put(MillraceOptions.SECRET_ACCESS_KEY.key(), context.secret());
        } else if (context.tokenFile().isEmpty()) {
            options.put(MillraceOptions.ANONYMOUS.key(), "true");
        }
        requireListener(context.endpoints(), "The address comes from " + context.file() + ".");
        return options;
    }

    private Map<String, String> withOptions() {
        List<Endpoint> servers = parse("--endpoint", endpoint, Endpoint.GRPC_PORT);
        Map<String, String> options = new HashMap<>();
        options.put(
                MillraceOptions.ENDPOINT.key(),
                servers.stream().map(Endpoint::toString).collect(Collectors.joining(",")));
        if (tls) {
            options.put(MillraceOptions.TLS.key(), "true");
        }
        putFile(options, MillraceOptions.TLS_CA, authorities);
        putFile(options, MillraceOptions.TLS_CERT, certificate);
        putFile(options, MillraceOptions.TLS_KEY, key);
        putFile(options, MillraceOptions.TOKEN_FILE, tokenFile);
        if (accessKey != null && !accessKey.isEmpty() && tokenFile == null) {
            String[] parts = accessKey.split(":", 2);
            String secret =
                    parts.length == 2 ? parts[1] : System.getenv().getOrDefault("MILLRACE_SECRET_ACCESS_KEY", "");
            if (secret.isEmpty()) {
                throw new SqlFailure(
                        SqlFailure.USAGE,
                        "the access key " + parts[0]
                                + " has no secret; write ID:SECRET, or set MILLRACE_SECRET_ACCESS_KEY");
            }
            options.put(MillraceOptions.ACCESS_KEY_ID.key(), parts[0]);
            options.put(MillraceOptions.SECRET_ACCESS_KEY.key(), secret);
        }
        requireListener(servers, "Start a cluster with 'millrace dev', or name one with --endpoint.");
        return options;
    }

    private static void putFile(Map<String, String> options, ConfigOption<String> option, @Nullable Path file) {
        if (file != null && !file.toString().isBlank()) {
            options.put(option.key(), file.toAbsolutePath().toString());
        }
    }

    static List<Endpoint> parse(String option, String text, int defaultPort) {
        try {
            return Endpoint.parseAll(text, defaultPort);
        } catch (IllegalArgumentException e) {
            throw new SqlFailure(SqlFailure.USAGE, option + ": " + e.getMessage());
        }
    }

    /** Fails at once, where a client would retry until its timeout. */
    static void requireListener(List<Endpoint> servers, String advice) {
        Set<String> reasons = new LinkedHashSet<>();
        for (Endpoint server : servers) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(server.host(), server.port()), CONNECT_TIMEOUT_MILLIS);
                return;
            } catch (IOException e) {
                reasons.add(
                        server + " (" + (e instanceof UnknownHostException ? "unknown host" : e.getMessage()) + ")");
            }
        }
        throw new SqlFailure(SqlFailure.UNREACHABLE, "cannot reach " + String.join(", ", reasons) + ". " + advice);
    }
}
