package io.millrace.cli.delivery;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.Start;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.DeliveryClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FailedRecords;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.RecordDecoding;
import io.millrace.client.RecordEnvelope;
import io.millrace.client.RemoteDestination;
import io.millrace.client.RetryDescription;
import io.millrace.client.StartPosition;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code millrace delivery}. */
@Command(
        name = "delivery",
        description =
                "Deliver the records of streams to buckets, Iceberg tables, search indexes, Splunk, PostgreSQL and Redshift.",
        synopsisSubcommandLabel = "COMMAND")
public final class DeliveryCommand {
    private static final String ENVELOPE =
            "What surrounds the row of a file or table in a record: none, connect, debezium, or"
                    + " auto, which detects the envelopes of Kafka Connect and Debezium";

    /** What is delivered, and where to. */
    static final class Wanted {

        @Parameters(
                paramLabel = "NAME",
                description = "Name of the delivery: 1 to 64 letters, digits, '_', '.' or '-'.")
        private String name = "";

        @Option(names = "--stream", required = true, paramLabel = "STREAM", description = "Source stream.")
        private String stream = "";

        @Option(
                names = "--bucket",
                required = true,
                paramLabel = "BUCKET",
                description = "Destination bucket. The server setting delivery.places defines its location.")
        private String bucket = "";

        @Option(
                names = "--from",
                paramLabel = "START",
                converter = Start.Converter.class,
                defaultValue = "LATEST",
                description = "Start position: TRIM_HORIZON (oldest), LATEST, a time such as 2026-05-17T10:05:00Z, or "
                        + "an age such as 15m (default: ${DEFAULT-VALUE}).")
        private Start start = now -> StartPosition.latest();

        @Option(
                names = "--format",
                paramLabel = "FORMAT",
                converter = FormatConverter.class,
                description = "Output format. json and text end each record with a line feed, bytes writes records "
                        + "unchanged, and parquet and orc write a table with the columns of a schema (default: json).")
        private Optional<DeliveryFormat> format = Optional.empty();

        @Option(
                names = "--schema",
                paramLabel = "SCHEMA",
                defaultValue = "",
                description =
                        "Schema that defines the columns of Parquet or ORC files or a table: a column list, or a subject of the"
                                + " registry, whose records are then decoded.")
        private String schema = "";

        @Option(
                names = "--compression",
                paramLabel = "KIND",
                description = "Compression: none, gzip, zstd, zip, snappy or hadoop_snappy (default: none, or snappy "
                        + "within Parquet and ORC files).")
        private Optional<ObjectCompression> compression = Optional.empty();

        @Option(
                names = "--freshness",
                paramLabel = "TIME",
                converter = DurationConverter.class,
                defaultValue = "5m",
                description = "Maximum time from an object's first record until the object is written, from 1s to 15m "
                        + "(default: ${DEFAULT-VALUE}).")
        private Duration freshness = Duration.ZERO;

        @Option(
                names = "--key",
                paramLabel = "TEMPLATE",
                defaultValue = "",
                description = "Template for object names, with variables such as !{stream-name} and !{yyyy}.")
        private String key = "";

        @Option(
                names = "--error-prefix",
                paramLabel = "PREFIX",
                defaultValue = "",
                description =
                        "Prefix for records that cannot be delivered (default for files: kinesis-channel-errors/NAME).")
        private String errorPrefix = "";

        @Option(names = "--envelope", paramLabel = "KIND", description = ENVELOPE + " (default: auto).")
        private RecordEnvelope envelope = RecordEnvelope.AUTO;

        @Option(names = "--tag", paramLabel = "KEY=VALUE", description = "Tag to add. Can be repeated.")
        private Map<String, String> tags = Map.of();

        @Mixin
        private final RemoteOptions remote = new RemoteOptions();

        @Mixin
        private final DeliveryDecodeOptions decoding = new DeliveryDecodeOptions();

        private NewDelivery delivery(StartPosition from, InputStream in) throws IOException {
            if (freshness.toSeconds() < 1) {
                throw CommandFailure.usage("--freshness must be between 1s and 15m");
            }
            boolean isColumnar = format.map(it -> it == DeliveryFormat.PARQUET || it == DeliveryFormat.ORC)
                    .orElse(!schema.isEmpty() && !remote.isTable());
            if (remote.isDatabase() && schema.isEmpty()) {
                throw CommandFailure.usage("--postgres needs --schema NAME, which names the columns; `millrace schema"
                        + " guess FILE` infers one from a sample, and `millrace schema put` stores it");
            }
            if (!remote.isTable() && isColumnar == schema.isEmpty()) {
                throw CommandFailure.usage(
                        isColumnar
                                ? "--format " + format.orElseThrow().name().toLowerCase(Locale.ROOT)
                                        + " needs --schema NAME; `millrace schema guess FILE` infers"
                                        + " one from a sample, and `millrace schema put` stores it"
                                : "--schema applies only to --format parquet, --format orc, --postgres or --iceberg");
            }
            return new NewDelivery(
                    name,
                    stream,
                    from,
                    format.orElse(isColumnar ? DeliveryFormat.PARQUET : remote.defaultFormat()),
                    schema,
                    new ObjectDestination(
                            bucket,
                            key,
                            errorPrefix,
                            compression.orElse(isColumnar ? ObjectCompression.SNAPPY : ObjectCompression.NONE),
                            freshness),
                    remote.destination(stream, format.orElse(remote.defaultFormat()), in),
                    Optional.ofNullable(tags).orElse(Map.of()),
                    decoding.change(in)
                            .apply(Optional.of(RecordDecoding.BUILT_IN).filter(it -> remote.decodesKeys())),
                    envelope);
        }
    }

    /** For picocli. */
    static final class FormatConverter implements ITypeConverter<DeliveryFormat> {

        @Override
        public DeliveryFormat convert(String text) {
            String name = text.toUpperCase(Locale.ROOT);

            return Stream.of(DeliveryFormat.values())
                    .filter(format -> format.name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new TypeConversionException(
                            "there is no format '" + text + "': choose json, text, bytes, parquet or orc"));
        }
    }

    @Command(
            name = "create",
            description = "Start delivering a stream, and wait until a server has checked the bucket.",
            footer = {
                "",
                "Examples:",
                "  millrace delivery create archive --stream orders --bucket archive",
                "  millrace delivery create lake --stream clicks --bucket lake --from trim-horizon --compression gzip"
                        + " --freshness 60s",
                "  millrace delivery create tables --stream orders --bucket lake --format parquet --schema orders",
                "  millrace delivery create iceberg --stream orders --bucket lake --schema orders --iceberg sales.orders",
                "  millrace delivery create search --stream orders --bucket failed --opensearch"
                        + " https://search.example.com:9200"
            })
    int create(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Wanted wanted,
            @Mixin IfNotExists ifNotExists)
            throws IOException {
        StartPosition from = wanted.start.from(
                Instant.ofEpochMilli(connection.context().environment().time().wallMillis()));
        NewDelivery delivery = wanted.delivery(from, connection.terminal().in());
        boolean isDecided = wanted.decoding.isGiven();
        connection.declare(files -> files.created(DeclaredDelivery.class, delivery.name(), DeclaredDelivery::new)
                .create(delivery, isDecided));
        return connection.run(cluster -> {
            IfNotExists.Outcome<DeliveryDescription> outcome = ifNotExists.create(
                    () -> DeclaredDelivery.create(cluster, delivery, isDecided),
                    () -> cluster.deliveries().describe(delivery.name()));
            DeliveryDescription made = outcome.resource();
            if (outcome.existed()) {
                ifNotExists.report(connection, cluster, new DeclaredDelivery(made.name()).create(delivery, isDecided));
            }
            return settled(connection, output, wait, cluster, made);
        });
    }

    private static int settled(
            ConnectionOptions connection,
            OutputOption output,
            WaitOptions wait,
            Cluster cluster,
            DeliveryDescription found) {
        DeliveryDescription now = DeclaredDelivery.checked(
                cluster.deliveries(),
                found,
                Optional.of(wait.waiting(connection)).filter(it -> wait.isWanted()));
        output.print(json(now), () -> List.of(line(now)));
        return DeclaredDelivery.works(now) || !wait.isWanted() ? ExitCode.OK : ExitCode.REFUSED;
    }

    @Command(
            name = "list",
            description = "List the deliveries, with the number of failed records in their error outputs.",
            footer = {"", "Examples:", "  millrace delivery list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<DeliveryDescription> all = cluster.deliveries().list();
            Map<String, FailedRecords> failed = DeliveryErrors.count(connection, cluster.deliveries(), all);
            return output.print(
                    all.stream()
                            .map(it -> DeliveryErrors.with(json(it), Optional.ofNullable(failed.get(it.name()))))
                            .toList(),
                    () -> table(all, failed));
        });
    }

    @Command(
            name = "describe",
            description = "Show a delivery, and how to check its progress.",
            footer = {"", "Examples:", "  millrace delivery describe archive"})
    int describe(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Named named)
            throws IOException {
        return connection.run(cluster -> {
            DeliveryDescription it = cluster.deliveries().describe(named.name);
            Optional<FailedRecords> failed =
                    Optional.ofNullable(DeliveryErrors.count(connection, cluster.deliveries(), List.of(it))
                            .get(it.name()));
            Map<String, Object> json = DeliveryErrors.with(json(it), failed);
            cluster.deliveries().describeTable(named.name).ifPresent(table -> {
                json.put("dataFiles", table.dataFiles());
                json.put("deleteFiles", table.deleteFiles());
                json.put("compactionFailure", table.compactionFailure());
                json.put("tableWarning", table.warning());
            });
            return output.print(json, () -> details(it, json));
        });
    }

    /** What an update changes; what is left out stays. */
    static final class Changes {

        @Option(names = "--bucket", paramLabel = "BUCKET", description = "New destination bucket.")
        private Optional<String> bucket = Optional.empty();

        @Option(
                names = "--compression",
                paramLabel = "KIND",
                description = "Compression: none, gzip, zstd, zip, snappy or hadoop_snappy.")
        private Optional<ObjectCompression> compression = Optional.empty();

        @Option(
                names = "--freshness",
                paramLabel = "TIME",
                converter = DurationConverter.class,
                description = "Maximum time from an object's first record until the object is written, from 1s to 15m.")
        private Optional<Duration> freshness = Optional.empty();

        @Option(
                names = "--key",
                paramLabel = "TEMPLATE",
                description =
                        "Template for object names, or the prefix if the delivery was created through the Firehose API.")
        private Optional<String> key = Optional.empty();

        @Option(
                names = "--error-prefix",
                paramLabel = "PREFIX",
                description = "Prefix for records that cannot be delivered.")
        private Optional<String> errorPrefix = Optional.empty();

        @Option(names = "--envelope", paramLabel = "KIND", description = ENVELOPE + ".")
        private Optional<RecordEnvelope> envelope = Optional.empty();

        @Mixin
        private final RemoteOptions remote = new RemoteOptions();

        @Mixin
        private final DeliveryDecodeOptions decoding = new DeliveryDecodeOptions();

        private ObjectDestination of(ObjectDestination present) {
            return new ObjectDestination(
                    bucket.orElse(present.bucket()),
                    key.orElse(present.keyTemplate()),
                    errorPrefix.orElse(present.errorPrefix()),
                    compression.orElse(present.compression()),
                    freshness.orElse(present.freshness()));
        }

        private boolean changesDestination() {
            return Stream.of(bucket, compression, freshness, key, errorPrefix).anyMatch(Optional::isPresent)
                    || remote.isGiven();
        }

        private void check() {
            if (changesDestination() && decoding.isGiven()) {
                throw CommandFailure.usage("change the decoding and the destination in separate commands");
            }
            if (envelope.isPresent() && (changesDestination() || decoding.isGiven())) {
                throw CommandFailure.usage("change --envelope in a command of its own");
            }
            if (!changesDestination() && !decoding.isGiven() && envelope.isEmpty()) {
                throw CommandFailure.usage(
                        "there is nothing to change; specify --bucket, --compression, --freshness, --key,"
                                + " --error-prefix, --decode, --envelope, or an option of the remote destination");
            }
            if (freshness.filter(it -> it.toSeconds() < 1).isPresent()) {
                throw CommandFailure.usage("--freshness must be between 1s and 15m");
            }
        }
    }

    @Command(
            name = "update",
            description = "Change where and how a delivery writes, starting with the next object.",
            footer = {"", "Examples:", "  millrace delivery update archive --freshness 30s --compression gzip"})
    int update(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named,
            @Mixin Changes changes)
            throws IOException {
        changes.check();
        if (changes.envelope.isPresent()) {
            RecordEnvelope envelope = changes.envelope.get();
            connection.declare(files -> DeclaredDelivery.in(files, named.name).setEnvelope(envelope));
            return connection.run(cluster -> settled(
                    connection, output, wait, cluster, cluster.deliveries().updateEnvelope(named.name, envelope)));
        }
        if (changes.decoding.isGiven()) {
            UnaryOperator<Optional<RecordDecoding>> change =
                    changes.decoding.change(connection.terminal().in());
            connection.declare(files -> DeclaredDelivery.in(files, named.name).changeDecoding(change));
            return connection.run(cluster -> settled(
                    connection, output, wait, cluster, cluster.deliveries().updateDecoding(named.name, change)));
        }
        UnaryOperator<RemoteDestination> remote =
                changes.remote.change(connection.terminal().in());
        connection.declare(files -> DeclaredDelivery.in(files, named.name)
                .change(changes::of, Optional.of(remote).filter(it -> changes.remote.isGiven())));
        return connection.run(cluster -> settled(
                connection,
                output,
                wait,
                cluster,
                changes.remote.isGiven()
                        ? cluster.deliveries().updateRemote(named.name, changes::of, remote)
                        : cluster.deliveries().update(named.name, changes::of)));
    }

    @Command(
            name = "pause",
            description = "Pause a delivery. It keeps its position in the stream.",
            footer = {"", "Examples:", "  millrace delivery pause archive"})
    int pause(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Named named) throws IOException {
        return connection.run(cluster -> {
            DeliveryDescription paused = cluster.deliveries().pause(named.name);
            return output.print(json(paused), () -> List.of(line(paused)));
        });
    }

    @Command(
            name = "resume",
            description = "Resume a paused or failed delivery from where it stopped.",
            footer = {"", "Examples:", "  millrace delivery resume archive"})
    int resume(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named)
            throws IOException {
        return connection.run(cluster ->
                settled(connection, output, wait, cluster, cluster.deliveries().resume(named.name)));
    }

    @Command(
            name = "retry-errors",
            description = "Retry the records in a delivery's error output, using its current definition. Records "
                    + "that fail again remain there. A server runs the retry, which goes on if you interrupt the command. "
                    + "If one is running already, the command watches it.",
            footer = {"", "Examples:", "  millrace delivery retry-errors archive"})
    int retryErrors(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin Named named,
            @Option(
                            names = "--stop",
                            description = "Make the running retry end after its current object, and wait for that.")
                    boolean stop)
            throws IOException {
        return connection.run(cluster -> {
            DeliveryClient client = cluster.deliveries();
            RetryDescription running = stop
                    ? client.stopRetry(named.name)
                            .filter(RetryDescription::isRunning)
                            .orElseThrow(() -> CommandFailure.refused("no retry of " + named.name + " is running"))
                    : client.startRetry(named.name);
            RetryDescription ended = DeliveryErrors.watch(connection, client, named.name, running);
            output.print(DeliveryErrors.json(ended), () -> List.of(DeliveryErrors.line(named.name, ended)));
            boolean isComplete = ended.state() == RetryDescription.State.COMPLETED
                    && ended.reason().isEmpty();
            return stop || isComplete ? ExitCode.OK : ExitCode.REFUSED;
        });
    }

    @Command(
            name = "delete",
            description =
                    "Delete a delivery and wait until its workers have stopped. Data that it has written is kept. Records that were put directly into it are delivered first.",
            footer = {"", "Examples:", "  millrace delivery delete archive"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named,
            @Option(
                            names = "--force",
                            description =
                                    "Do not deliver the records that were put directly into the delivery; delete them.")
                    boolean force)
            throws IOException {
        return connection.run(cluster -> {
            DeliveryDescription ending = force
                    ? cluster.deliveries().forceDelete(named.name)
                    : cluster.deliveries().delete(named.name);
            if (!wait.isWanted()) {
                return output.print(json(ending), () -> List.of(line(ending)));
            }
            wait.waiting(connection)
                    .until(
                            "stopping delivery '" + ending.name() + "'",
                            () -> Optional.of(ending).filter(it -> isGone(cluster, it)));
            return output.print(
                    Map.of("name", ending.name(), "status", "DELETED"),
                    () -> List.of(
                            "delivery " + ending.name()
                                    + " is deleted; the data that it wrote is kept, and erasures no longer reach its error output"));
        });
    }

    private static boolean isGone(Cluster cluster, DeliveryDescription delivery) {
        return cluster.deliveries().list().stream().noneMatch(it -> it.id().equals(delivery.id()));
    }

    /** The delivery that a command is about. */
    static final class Named {

        @Parameters(index = "0", paramLabel = "DELIVERY", description = "Name of the delivery.")
        private String name = "";
    }

    private static String line(DeliveryDescription it) {
        return "delivery " + it.name() + " of stream " + it.stream() + " to "
                + place(it) + " is " + it.status()
                + (it.reason().isEmpty() ? "" : ": " + it.reason());
    }

    /** The endpoint, or else the bucket. */
    private static String place(DeliveryDescription it) {
        return it.endpoint().isEmpty() ? it.destination().bucket() : it.endpoint();
    }

    private static List<String> table(List<DeliveryDescription> deliveries, Map<String, FailedRecords> failed) {
        Table table = Table.of("NAME", "STREAM", "BUCKET", "STATUS", ">ERRORS", "REASON");
        deliveries.forEach(it -> table.row(
                it.name(),
                it.stream(),
                place(it),
                it.status().name(),
                DeliveryErrors.text(Optional.ofNullable(failed.get(it.name()))),
                it.reason()));
        return table.lines();
    }

    private static List<String> details(DeliveryDescription it, Map<String, Object> json) {
        Table table = Table.of("", "");
        json.forEach((name, value) -> table.row(name, String.valueOf(value)));
        List<String> lines = new ArrayList<>(table.body());
        lines.add("");
        lines.add("To check its progress, run: millrace group lag delivery." + it.name());
        return lines;
    }

    private static Map<String, Object> json(DeliveryDescription it) {
        Map<String, Object> json = Json.object();
        json.put("name", it.name());
        json.put("status", it.status().name());
        json.put("reason", it.reason());
        json.put("stream", it.stream());
        if (!it.endpoint().isEmpty()) {
            json.put("endpoint", it.endpoint());
        }
        json.put("bucket", it.destination().bucket());
        json.put("key", it.destination().keyTemplate());
        json.put("errorPrefix", it.destination().errorPrefix());
        json.put("format", it.format().name());
        if (!it.schema().isEmpty()) {
            json.put("schema", it.schema());
        }
        it.decoding().ifPresent(decoding -> json.put("decoding", decoding.toString()));
        if (it.envelope() != RecordEnvelope.AUTO) {
            json.put("envelope", it.envelope().name());
        }
        json.put("compression", it.destination().compression().name());
        json.put("freshnessSeconds", it.destination().freshness().toSeconds());
        json.put("created", it.created().toString());
        json.put("id", it.id());
        json.put("version", it.version());
        return json;
    }
}
