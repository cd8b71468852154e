package io.millrace.cli.format;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that say how a command's keys are written. */
public final class KeyFormatOptions {

    @Option(
            names = "--key-format",
            paramLabel = "FORMAT",
            description = "How keys are written: text, int or long (Kafka's binary integers), hex, base64, or schema "
                    + "(JSON for an Avro, Protobuf or JSON Schema key).")
    private Optional<KeyNotation> notation = Optional.empty();

    @Option(
            names = "--key-schema",
            paramLabel = "SUBJECT",
            description = "Subject of the keys (default: STREAM-key). It implies --key-format schema.")
    private Optional<String> subject = Optional.empty();

    /** Returns empty if the user has not chosen one. */
    public Optional<KeyNotation> notation() {
        if (subject.isPresent() && notation.orElse(KeyNotation.SCHEMA) != KeyNotation.SCHEMA) {
            throw CommandFailure.usage("--key-schema cannot be combined with --key-format "
                    + notation.orElseThrow().label() + ".");
        }
        return subject.isPresent() ? Optional.of(KeyNotation.SCHEMA) : notation;
    }

    public TopicKeys keys(String stream, RecordDecoder decoder, Registry registry) {
        return new TopicKeys(decoder, registry, subject.orElse(TopicKeys.subjectOf(stream)));
    }
}
