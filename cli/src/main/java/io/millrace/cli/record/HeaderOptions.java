package io.millrace.cli.record;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.Header;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code put} for what only Kafka clients and the SDK can read: headers and null values. */
final class HeaderOptions {
    @Option(
            names = {"-H", "--header"},
            paramLabel = "NAME[=VALUE]",
            description =
                    "Add this header to every record. Repeat the option for more headers. Without =VALUE, the value is null.")
    private List<String> headers = List.of();

    @Option(
            names = "--null",
            paramLabel = "TEXT",
            description =
                    "Write a null value instead of a record that equals this text. Kafka applications use null values to mark a key as deleted.")
    private @Nullable String nullText;

    List<Header> headers() {
        return headers.stream().map(HeaderOptions::parse).toList();
    }

    /** Returns the record that stands for a null value. */
    Optional<byte[]> nullMarker() {
        return Optional.ofNullable(nullText)
                .map(text -> KeyOptions.readable("--null", text).getBytes(StandardCharsets.UTF_8));
    }

    private static Header parse(String option) {
        int equals = KeyOptions.readable("--header", option).indexOf('=');
        String name = equals < 0 ? option : option.substring(0, equals);
        if (name.isEmpty() || (equals < 0 && name.contains(": "))) {
            throw CommandFailure.usage(
                    "--header '" + option + "' is not NAME=VALUE; use a form such as --header trace-id=4bf9");
        }
        return equals < 0 ? new Header(name, null) : Header.of(name, option.substring(equals + 1));
    }
}
