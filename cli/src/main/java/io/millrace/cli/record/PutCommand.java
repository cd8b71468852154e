package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.format.KeyFormatOptions;
import io.millrace.cli.format.WriteOptions;
import io.millrace.cli.input.BadRecordException;
import io.millrace.cli.input.EncodingConverter;
import io.millrace.cli.input.LineReader;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.Header;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.common.env.Environment;
import io.millrace.common.file.TextFile;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace put}. */
@Command(
        name = "put",
        description = "Write records to a stream, from the arguments or from the lines of a file or standard input.",
        footer = {
            "",
            "Without a key option, each record gets a random partition key, which spreads the records"
                    + " across the shards. Each record is stored exactly once, even if a server fails during "
                    + "the upload.",
            "",
            "In a Kafka topic, a key goes to the partition that the topic's stored placement chooses. To overwrite or "
                    + "delete a key, give it as get prints it, with the same --key-format. Replayed records get new "
                    + "timestamps, and their keys choose their partitions again, unless you add --keep-partitions. If a topic's keys can have "
                    + "values in several partitions, it is read first, and a tombstone goes to each of them.",
            "",
            "Examples:",
            "  millrace put orders '{\"id\":7}' --key customer-7",
            "  millrace put access --file access.log --key-regex '^(\\S+)'",
            "  millrace put orders --file orders.csv --skip 1 --key-field 7",
            "  millrace put orders --file umsatz.csv --skip 1 --key-field 1 --delimiter ';' --encoding windows-1252",
            "  millrace put orders '{\"id\":7}' --key customer-7 --header source=shop",
            "  millrace put orders --file orders.jsonl --schema orders-value",
            "  millrace put prices DELETE --null DELETE --key 42 --key-format int",
            "  millrace put orders DELETE --null DELETE --key '{\"id\":7}' --key-format schema",
            "  millrace get orders-dlt -o json | millrace put orders --input json",
            "  journalctl -f | millrace put journal"
        })
public final class PutCommand implements Callable<Integer> {

    /** Small, so that a slow stream slows the reading and not the delivery of what was read. */
    private static final long BUFFER_BYTES = 2L * 1024 * 1024;

    /** Fuller blocks cost both sides less. It is short, because with many shards the buffer is full before any block. */
    private static final Duration GATHERING = Duration.ofMillis(20);

    private static final Duration DELIVERY = Duration.ofMinutes(2);

    private static final String SPRING_ATTEMPTS = "retry_topic-attempts";

    private enum Input {
        TEXT,
        JSON
    }

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Parameters(index = "0", paramLabel = "STREAM", description = "Name of the stream.")
    private String stream = "";

    @Parameters(index = "1..*", arity = "0..*", paramLabel = "RECORD", description = "Records to write, as text.")
    private List<String> records = List.of();

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Write each line of this file as a record. Use - for standard input.")
    private @Nullable Path file;

    @Option(
            names = "--input",
            paramLabel = "FORMAT",
            defaultValue = "text",
            description = "What each line is: text (the data of a record), or json (an object with key, data and "
                    + "headers, as get -o json prints it and the console exports it). The default is ${DEFAULT-VALUE}.")
    private Input input = Input.TEXT;

    @ArgGroup
    private @Nullable KeyOptions key;

    @Mixin
    private final KeyFormatOptions keyFormat = new KeyFormatOptions();

    @Option(
            names = "--key-version",
            paramLabel = "N",
            description =
                    "Version of the keys' subject to write. It is required if several versions can express a key.")
    private @Nullable Integer keyVersion;

    @ArgGroup
    private @Nullable PlacementOptions placement;

    @Option(
            names = {"-d", "--delimiter"},
            paramLabel = "TEXT",
            description = "Field separator for --key-field. Use \\t for a tab (default: ',').")
    private @Nullable String delimiter;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            converter = EncodingConverter.class,
            description = "Character encoding of the input, such as windows-1252. Lines are stored as UTF-8. UTF-16"
                    + " is detected automatically.")
    private @Nullable Charset encoding;

    @Option(
            names = "--skip",
            paramLabel = "N",
            defaultValue = "0",
            description = "Skip the first N lines, such as a header.")
    private long skip;

    @Mixin
    private final HeaderOptions headers = new HeaderOptions();

    @Option(
            names = "--drop-header",
            paramLabel = "PREFIX",
            split = ",",
            description = "With --input json, leave out the headers whose names begin like this. Can be repeated.")
    private List<String> droppedHeaders = List.of();

    @Mixin
    private final WriteOptions schema = new WriteOptions();

    private boolean bytesRemarked;
    private @Nullable HeaderCheck header;
    private List<Header> addedHeaders = List.of();
    private @Nullable TextRecords textRecords;
    private boolean hasWarnedOfEnvelopes;
    private boolean hasWarnedOfAttempts;

    PutCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        if (!records.isEmpty() && file != null) {
            throw CommandFailure.usage("specify either records or --file " + file + ", not both");
        }
        if (delimiter != null && delimiter.isEmpty()) {
            throw CommandFailure.usage("--delimiter must not be empty");
        }
        records.forEach(record -> KeyOptions.readable("the record", record));
        checkKeyOptions();
        addedHeaders = headers.headers();
        return connection.runOn(stream, cluster -> {
            try (Producer producer = cluster.producer(stream, options())) {
                RecordWriter writer = writer(cluster, producer);
                if (input == Input.TEXT) {
                    textRecords = new TextRecords(keys(), key == null, headers.nullMarker(), writer.encodesValues());
                }
                Upload upload = new Upload(
                        producer, writer, connection.context().environment().time());
                return records.isEmpty() ? putLines(upload) : putArguments(upload);
            }
        });
    }

    private void checkKeyOptions() {
        if (input == Input.JSON) {
            if (key != null || headers.nullMarker().isPresent() || delimiter != null) {
                throw CommandFailure.usage("With --input json, each line has its own key and data. Omit the options"
                        + " --key, --key-field, --key-regex, --delimiter and --null.");
            }
        } else if (!droppedHeaders.isEmpty() || (placement != null && placement.keepsPartitions)) {
            throw CommandFailure.usage(
                    "--drop-header and --keep-partitions belong to --input json; add that option too.");
        } else if (key == null && keyFormat.notation().isPresent()) {
            throw CommandFailure.usage("--key-format needs a key; add --key, --key-field or --key-regex.");
        } else if (keyVersion != null && !hasSchemaKeys()) {
            throw CommandFailure.usage("--key-version belongs to --key-format schema; add that option too.");
        }
    }

    private boolean hasSchemaKeys() {
        return keyFormat.notation().equals(Optional.of(KeyNotation.SCHEMA));
    }

    private RecordWriter writer(Cluster cluster, Producer producer) throws IOException {
        Environment environment = connection.context().environment();
        Registry registry =
                schema.registry(cluster::registry, connection.terminal().in(), input == Input.JSON || hasSchemaKeys());
        TopicKeys keys = keyFormat.keys(stream, new RecordDecoder(registry, environment.time()), registry);
        return new RecordWriter(
                producer,
                stream,
                new TopicPlacer(
                        cluster, stream, Objects.requireNonNullElseGet(placement, PlacementOptions::new), connection),
                new RecordWriter.KeySettings(
                        keys,
                        keyFormat.notation(),
                        keyVersion == null ? OptionalInt.empty() : OptionalInt.of(keyVersion)),
                schema.encoder(registry),
                environment.random("put-partitions"));
    }

    /** A bad line of text stops the upload, because it shows that an option is wrong. A bad line of JSON is only one bad record. */
    private void send(Upload upload, String name, byte[] line) {
        TextRecords text = textRecords;
        if (text != null) {
            text.parse(line)
                    .ifPresentOrElse(record -> upload.send(name, record.plus(addedHeaders)), upload::countEmptyRow);
            return;
        }
        if (new String(line, StandardCharsets.UTF_8).isBlank()) {
            upload.countEmptyRow();
            return;
        }
        Optional<String> wrongFormat = upload.sent() == 0 ? JsonRecords.wrongFormat(line) : Optional.empty();
        if (wrongFormat.isPresent()) {
            throw new BadRecordException(wrongFormat.get());
        }
        try {
            InputRecord record = JsonRecords.parse(line).without(droppedHeaders);
            byte[] value = record.value();
            if (!hasWarnedOfEnvelopes
                    && value != null
                    && DeadLetterView.parse(value).isPresent()) {
                hasWarnedOfEnvelopes = true;
                connection.remark("Warning: " + name + " is a dead letter, and is written with its envelope. To replay "
                        + "the original records, read them with `millrace get --unwrap`.");
            }
            if (!hasWarnedOfAttempts
                    && record.headers().stream().anyMatch(it -> it.name().equals(SPRING_ATTEMPTS))) {
                hasWarnedOfAttempts = true;
                connection.warn(name + " has the header " + SPRING_ATTEMPTS + ", so Spring Kafka will not retry it. To"
                        + " give records new attempts, add --drop-header retry_topic-.");
            }
            upload.send(name, record.plus(addedHeaders));
        } catch (BadRecordException e) {
            connection.remark("Skipped " + name + ", which " + e.getMessage() + ".");
            upload.reject(name, e);
        }
    }

    private static ProducerOptions options() {
        return ProducerOptions.builder()
                .buffer(BUFFER_BYTES, ProducerOptions.WhenFull.BLOCK)
                .gather(ProducerOptions.Gather.FULL_BLOCKS)
                .recordMaxBufferedTime(GATHERING)
                .timeouts(DELIVERY, ProducerOptions.defaults().requestTimeout())
                .build();
    }

    private PartitionKeys keys() {
        return KeyOptions.chosen(
                key,
                separator().orElse(null),
                connection.context().environment().random("put"));
    }

    private Optional<String> separator() {
        return Optional.ofNullable(delimiter).map(text -> text.replace("\\t", "\t"));
    }

    private int putArguments(Upload upload) {
        int number = 0;
        for (String record : records) {
            number++;
            try {
                send(upload, "record " + number, record.getBytes(StandardCharsets.UTF_8));
            } catch (BadRecordException e) {
                throw stopped(upload, "record " + number, e);
            }
        }
        return report(upload, UploadViews::records);
    }

    private int putLines(Upload upload) throws IOException {
        Path source = file;
        if (source != null && !source.toString().equals("-")) {
            if (Files.isDirectory(source)) {
                throw CommandFailure.usage("'" + source + "' is a directory; specify a file");
            }
            try (InputStream in = Files.newInputStream(source)) {
                return putLines(upload, in, Files.size(source));
            }
        }
        if (connection.terminal().traits().inIsTerminal()) {
            connection.remark("Reading lines; Ctrl-D ends.");
        }
        return putLines(upload, connection.terminal().in(), 0);
    }

    private int putLines(Upload upload, InputStream in, long size) throws IOException {
        LineReader lines = new LineReader(in, Optional.ofNullable(encoding));
        header = KeyOptions.areFields(key) ? new HeaderCheck(separator().orElse(PartitionKeys.COMMA)) : null;
        try (ProgressDisplay progress = connection.progress("putting", ProgressDisplay.Unit.BYTES)) {
            long number = 1;
            try {
                for (byte[] line = lines.next(); line != null; line = lines.next()) {
                    putLine(upload, number, line);
                    progress.update(lines.bytesRead(), size, () -> Human.count(upload.sent(), "record"));
                    number++;
                }
            } catch (BadRecordException e) {
                throw stopped(upload, "line " + number, e);
            }
        }
        return report(upload, UploadViews::summary);
    }

    private void putLine(Upload upload, long number, byte[] line) {
        if (number == skip && delimiter == null && KeyOptions.areFields(key)) {
            PartitionKeys.requireCommas(line); // the header
        }
        if (number <= skip) {
            return;
        }
        if (input == Input.TEXT && !bytesRemarked && !TextFile.isUtf8(line)) {
            bytesRemarked = true;
            connection.remark("Line " + number + " is not valid UTF-8. Such lines are written unchanged; "
                    + PartitionKeys.USE_ENCODING + ".");
        }
        try {
            long before = upload.sent();
            send(upload, "line " + number, line);
            HeaderCheck check = header;
            if (check != null && upload.sent() > before) {
                check.next(number, line).ifPresent(connection::remark);
            }
        } catch (BadRecordException e) {
            boolean isTitle = upload.sent() == 0 && KeyOptions.areFields(key) && !e.hasFix();
            throw isTitle
                    ? new BadRecordException(String.valueOf(e.getMessage()), "use --skip " + number + " to omit it")
                    : e;
        }
    }

    /** What was sent before a bad line is stored; the failure says how much that is. */
    private static CommandFailure stopped(Upload upload, String name, BadRecordException e) {
        long stored = upload.finish().stored();
        return CommandFailure.refused(
                name + " " + e.getMessage() + "; stopped at that point after writing " + Human.count(stored, "record"));
    }

    private int report(Upload upload, java.util.function.Function<UploadResult, List<String>> view) {
        UploadResult result = upload.finish();
        if (upload.emptyRows() > 0) {
            connection.remark("Skipped " + Human.count(upload.emptyRows(), "empty line") + ".");
        }
        output.print(UploadViews.json(result), () -> view.apply(result));
        if (result.failed() > 0) {
            throw CommandFailure.refused(Human.count(result.failed(), "record") + " of " + Human.count(result.sent())
                    + " could not be written; the first failure: " + result.firstFailure());
        }
        return ExitCode.OK;
    }
}
