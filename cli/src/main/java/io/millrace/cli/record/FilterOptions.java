package io.millrace.cli.record;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.search.Decoded;
import io.millrace.formats.search.JsonFilter;
import io.millrace.formats.search.RecordFilter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options by which {@code get} and {@code tail} select records. A record must meet all of them. */
final class FilterOptions {

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "Show only the records of this key. Without --key-format, it may be written in any format. "
                    + "Repeat the option for more keys.")
    private List<String> keys = List.of();

    @Option(
            names = "--grep",
            paramLabel = "TEXT",
            description = "Show only records whose data contains this text, in any letter case. It is not a "
                    + "regular expression. Data with a schema and gzip data are decoded for the search.")
    private String text = "";

    @Option(
            names = {"-H", "--header"},
            paramLabel = "NAME[=VALUE]",
            description = "Show only records with this header. Repeat the option to require more headers.")
    private List<String> headers = List.of();

    @Option(
            names = "--where",
            paramLabel = "JQ",
            description = "Show only records for whose data this jq expression is true, such as '.total > 100'.")
    private String where = "";

    RecordFilter filter(TopicKeys topicKeys, Optional<KeyNotation> notation, RecordDecoder decoder, long nowMillis) {
        keys.forEach(key -> KeyOptions.readable("--key", key));
        headers.forEach(header -> KeyOptions.readable("--header", header));
        try {
            return new RecordFilter(
                    keys.isEmpty() ? Optional.empty() : Optional.of(topicKeys.matcher(keys, notation)),
                    KeyOptions.readable("--grep", text),
                    headers,
                    JsonFilter.parse(KeyOptions.readable("--where", where), nowMillis),
                    record -> Decoded.of(record, decoder));
        } catch (MillraceException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }
}
