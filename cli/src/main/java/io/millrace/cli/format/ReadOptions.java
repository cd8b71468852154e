package io.millrace.cli.format;

import io.millrace.client.registry.RegistryClient;
import io.millrace.formats.registry.Registry;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that make a command print records as JSON. */
public final class ReadOptions {

    @Option(
            names = "--decode",
            description = "Print Avro, Protobuf and JSON Schema records as JSON. --registry implies this.")
    private boolean decode;

    @Mixin
    private final RegistryOptions registry = new RegistryOptions();

    /** Returns whether records are printed as JSON. */
    public boolean decodes() {
        return decode || registry.isGiven();
    }

    public Registry registry(Supplier<RegistryClient> builtIn, InputStream in) throws IOException {
        return registry.open(builtIn, in);
    }
}
