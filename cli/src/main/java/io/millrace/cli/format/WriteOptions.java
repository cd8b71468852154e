package io.millrace.cli.format;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.registry.RegistryClient;
import io.millrace.formats.record.RecordEncoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.InvalidSchemaException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that make a command write JSON as records of a subject. */
public final class WriteOptions {

    @Option(
            names = "--schema",
            paramLabel = "SUBJECT",
            description = "Convert each JSON record to the latest version of this Avro, Protobuf or JSON schema.")
    private Optional<String> subject = Optional.empty();

    @Option(
            names = "--message",
            paramLabel = "NAME",
            description = "Protobuf message to write (default: the first that is not part of another).")
    private Optional<String> message = Optional.empty();

    @Mixin
    private final RegistryOptions registry = new RegistryOptions();

    /** @param isForKeys whether keys may need the registry */
    public Registry registry(Supplier<RegistryClient> builtIn, InputStream in, boolean isForKeys) throws IOException {
        if (subject.isEmpty() && (message.isPresent() || (registry.isGiven() && !isForKeys))) {
            throw CommandFailure.usage("--message and --registry belong to --schema SUBJECT; add that option too");
        }
        return registry.open(builtIn, in);
    }

    /** Returns an encoder, or empty if records are written as they are. */
    public Optional<RecordEncoder> encoder(Registry source) {
        if (subject.isEmpty()) {
            return Optional.empty();
        }
        String name = subject.get();
        try {
            SchemaLoader.Loaded schema = SchemaLoader.load(
                    source,
                    source.latest(name)
                            .orElseThrow(() -> CommandFailure.refused("there is no Avro, Protobuf or JSON schema "
                                    + name + "; register one with `millrace schema put " + name + " FILE`")));
            return Optional.of(new RecordEncoder(schema.id(), schema.schema(), message.orElse("")));
        } catch (RegistryUnavailableException | InvalidSchemaException | IllegalArgumentException e) {
            throw CommandFailure.refused("the schema " + name + " cannot be used: " + e.getMessage());
        }
    }
}
