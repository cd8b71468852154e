package io.millrace.cli.connection;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.MillraceClientBuilder;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How to speak to servers that listen with TLS. */
final class TlsOptions {
    private static final String TLS_CA = "MILLRACE_TLS_CA";

    @Option(
            order = 111,
            names = "--tls",
            required = true,
            description = "Connect with TLS, and verify servers against the JDK's certificate authorities.")
    private boolean enabled;

    @Option(
            order = 112,
            names = "--tls-ca",
            paramLabel = "FILE",
            description = "Trust the certificates in this PEM file instead of the JDK's. Can also be set with"
                    + " MILLRACE_TLS_CA, which implies --tls.")
    private @Nullable Path authorities;

    @Option(
            order = 113,
            names = "--tls-cert",
            paramLabel = "FILE",
            description = "Client certificate in PEM format. Requires --tls-key.")
    private @Nullable Path certificate;

    @Option(
            order = 114,
            names = "--tls-key",
            paramLabel = "FILE",
            description = "Private key of the client certificate, in PEM format.")
    private @Nullable Path key;

    /** Completes the given options from the environment. The result is empty if neither asks for TLS. */
    static Optional<TlsOptions> resolve(@Nullable TlsOptions given, Map<String, String> environment) {
        String trusted = environment.getOrDefault(TLS_CA, "");
        if (given == null ? trusted.isBlank() : !given.enabled) {
            return Optional.empty();
        }
        TlsOptions options = given == null ? new TlsOptions() : given;
        if (options.authorities == null && !trusted.isBlank()) {
            options.authorities = Path.of(trusted);
        }
        return Optional.of(options);
    }

    /** Makes the client use TLS. */
    void secure(MillraceClientBuilder builder) {
        if (authorities != null && certificate != null && key != null) {
            builder.tls(authorities, certificate, key);
        } else if (certificate != null && key != null) {
            builder.tls(certificate, key);
        } else if (certificate != null || key != null) {
            throw CommandFailure.usage("a client certificate needs --tls-cert and --tls-key; add "
                    + (certificate == null ? "--tls-cert" : "--tls-key"));
        } else if (authorities != null) {
            builder.tls(authorities);
        } else {
            builder.tls();
        }
    }
}
