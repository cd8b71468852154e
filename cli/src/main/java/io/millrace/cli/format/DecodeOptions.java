package io.millrace.cli.format;

import io.millrace.cli.resource.Differences;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.RecordDecoding;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that make a delivery or function decode its records. */
public final class DecodeOptions {

    @Option(
            names = "--decode",
            negatable = true,
            description = "Read Avro, Protobuf and JSON Schema records as JSON. --registry implies this.")
    private Optional<Boolean> decode = Optional.empty();

    @Mixin
    private final RegistryOptions registry = new RegistryOptions();

    public boolean isGiven() {
        return decode.isPresent() || registry.isGiven();
    }

    /** Compares the settings that the options ask for with those of a delivery or function that exists. */
    public static void compare(
            Differences all, Optional<RecordDecoding> wanted, Optional<RecordDecoding> present, Runnable update) {
        RecordDecoding a = wanted.orElse(RecordDecoding.BUILT_IN);
        RecordDecoding b = present.orElse(RecordDecoding.BUILT_IN);
        all.of("--decode", wanted.isPresent(), present.isPresent())
                .ofUrl("--registry", a.registryUrl(), b.registryUrl(), update)
                .of("--registry-user", a.user(), b.user())
                .ofSecret("--registry-password-file", a.password(), b.password(), update)
                .of("--message", a.message(), b.message());
    }

    /** Finds a stored password that an external registry would lose. */
    public static Differences ofDroppedPassword(
            Differences all, Optional<RecordDecoding> wanted, Optional<RecordDecoding> present) {
        return wanted.filter(it -> !it.registryUrl().isEmpty())
                .flatMap(a ->
                        present.map(b -> all.ofDroppedSecret("--registry-password-file", a.password(), b.password())))
                .orElse(all);
    }

    /** Returns a function that applies the given options to the present settings. */
    public UnaryOperator<Optional<RecordDecoding>> change(InputStream in) throws IOException {
        if (!decode.orElse(true)) {
            if (registry.isGiven()) {
                throw CommandFailure.usage("specify either --no-decode or a registry, not both");
            }
            return present -> Optional.empty();
        }
        UnaryOperator<RecordDecoding> change = registry.change(in);
        return present -> isGiven() ? Optional.of(change.apply(present.orElse(RecordDecoding.BUILT_IN))) : present;
    }
}
