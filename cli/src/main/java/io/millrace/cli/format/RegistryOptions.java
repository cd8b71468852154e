package io.millrace.cli.format;

import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.RecordDecoding;
import io.millrace.client.registry.RegistryClient;
import io.millrace.formats.registry.ClusterRegistry;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RestRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Option;

/** The options that name another schema registry than the cluster's own. */
public final class RegistryOptions {

    @Option(
            names = "--registry",
            paramLabel = "URL",
            description = "Schema registry with Confluent's REST API (default: the cluster's own).")
    private Optional<String> url = Optional.empty();

    @Option(names = "--registry-user", paramLabel = "NAME", description = "User or API key for --registry.")
    private Optional<String> user = Optional.empty();

    @Option(
            names = "--registry-password-file",
            paramLabel = "FILE",
            description = "File that contains the password for --registry or, without --registry-user, a bearer token.")
    private Optional<String> passwordFile = Optional.empty();

    public boolean isGiven() {
        return url.isPresent() || user.isPresent() || passwordFile.isPresent();
    }

    /** Returns a function that applies the given options and keeps the other settings. An empty URL drops the credentials. */
    UnaryOperator<RecordDecoding> change(InputStream in) throws IOException {
        Optional<String> password = passwordFile.isPresent()
                ? Optional.of(DocumentFile.read(passwordFile.get(), in).strip())
                : Optional.empty();
        return present -> {
            if (!url.orElse(present.registryUrl()).isEmpty()) {
                return new RecordDecoding(
                        url.orElse(present.registryUrl()),
                        user.orElse(present.user()),
                        password.orElse(present.password()),
                        present.message());
            }
            if (user.isPresent() || password.isPresent()) {
                throw CommandFailure.usage(
                        "--registry-user and --registry-password-file belong to --registry URL; add that option too");
            }
            return RecordDecoding.BUILT_IN.withMessage(present.message());
        };
    }

    /** Returns the registry for a command that calls it itself. */
    public Registry open(Supplier<RegistryClient> builtIn, InputStream in) throws IOException {
        RecordDecoding given = change(in).apply(RecordDecoding.BUILT_IN);
        try {
            return given.registryUrl().isEmpty()
                    ? new ClusterRegistry(builtIn)
                    : RestRegistry.direct(given.registryUrl(), given.user(), given.password());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--registry " + e.getMessage());
        }
    }
}
