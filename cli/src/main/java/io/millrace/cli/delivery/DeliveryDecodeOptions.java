package io.millrace.cli.delivery;

import io.millrace.cli.format.DecodeOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.RecordDecoding;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that make a delivery decode its records, and choose their Protobuf message. */
final class DeliveryDecodeOptions {
    @Mixin
    private final DecodeOptions decoding = new DecodeOptions();

    @Option(
            names = "--message",
            paramLabel = "NAME",
            description = "Protobuf message to deliver, if the schema has several. It implies --decode.")
    private Optional<String> message = Optional.empty();

    boolean isGiven() {
        return decoding.isGiven() || message.isPresent();
    }

    /** Returns a function that applies the given options to the present settings. */
    UnaryOperator<Optional<RecordDecoding>> change(InputStream in) throws IOException {
        UnaryOperator<Optional<RecordDecoding>> change = decoding.change(in);
        if (message.isEmpty()) {
            return change;
        }
        String name = message.get();
        return present -> Optional.of(change.apply(Optional.of(present.orElse(RecordDecoding.BUILT_IN)))
                .orElseThrow(() -> CommandFailure.usage("specify either --no-decode or --message, not both"))
                .withMessage(name));
    }
}
