package io.millrace.cli.delivery;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.Start;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.cli.terminal.Table;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryDescription.Status;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.RetriedErrors;
import io.millrace.client.SearchDestination;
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
        description = "Deliver the records of streams to buckets, directories and search indexes, each record once.",
        synopsisSubcommandLabel = "COMMAND")
public final class DeliveryCommand {

    /** What is delivered, and where to. */
    static final class Wanted {

        @Parameters(paramLabel = "NAME", description = "Name: 1 to 64 letters, digits, '_', '.' or '-'.")
        private String name = "";

        @Option(names = "--stream", required = true, paramLabel = "STREAM", description = "Stream to read.")
        private String stream = "";

        @Option(
                names = "--bucket",
                required = true,
                paramLabel = "BUCKET",
                description = "Where to; the servers' setting delivery.places says where it is.")
        private String bucket = "";

        @Option(
                names = "--from",
                paramLabel = "START",
                converter = Start.Converter.class,
                defaultValue = "LATEST",
                description =
                        "Where to start: TRIM_HORIZON (oldest), LATEST, a time like 2026-05-17T10:05:00Z, or an age"
                                + " like 15m; default ${DEFAULT-VALUE}.")
        private Start start = now -> StartPosition.latest();

        @Option(
                names = "--format",
                paramLabel = "FORMAT",
                converter = FormatConverter.class,
                description =
                        "json and text: each record ends with a line feed; bytes: as they are; parquet: a table with"
                                + " the columns of a schema; default json.")
        private Optional<DeliveryFormat> format = Optional.empty();

        @Option(
                names = "--schema",
                paramLabel = "SCHEMA",
                defaultValue = "",
                description = "Columns of Parquet files; `millrace schema put` stores them.")
        private String schema = "";

        @Option(
                names = "--compression",
                paramLabel = "KIND",
                description = "none, gzip, zstd, zip, snappy or hadoop_snappy; default none, and snappy inside Parquet"
                        + " files.")
        private Optional<ObjectCompression> compression = Optional.empty();

        @Option(
                names = "--freshness",
                paramLabel = "TIME",
                converter = DurationConverter.class,
                defaultValue = "5m",
                description = "An object is written at the latest so long after its first record, 1s to 15m; default"
                        + " ${DEFAULT-VALUE}.")
        private Duration freshness = Duration.ZERO;

        @Option(
                names = "--key",
                paramLabel = "TEMPLATE",
                defaultValue = "",
                description = "Names of objects, with variables such as !{stream-name} and !{yyyy}.")
        private String key = "";

        @Option(
                names = "--error-prefix",
                paramLabel = "PREFIX",
                defaultValue = "",
                description = "Where records go that cannot be delivered; default kinesis-channel-errors/NAME.")
        private String errorPrefix = "";

        @Option(names = "--tag", paramLabel = "KEY=VALUE", description = "A tag; may be repeated.")
        private Map<String, String> tags = Map.of();

        @Mixin
        private final SearchOptions search = new SearchOptions();

        private NewDelivery delivery(StartPosition from, InputStream in) throws IOException {
            if (freshness.toSeconds() < 1) {
                throw CommandFailure.usage("--freshness must be 1s to 15m");
            }
            boolean isParquet = format.map(DeliveryFormat.PARQUET::equals).orElse(!schema.isEmpty());
            if (isParquet == schema.isEmpty()) {
                throw CommandFailure.usage(
                        isParquet
                                ? "--format parquet needs --schema NAME; `millrace schema guess FILE` makes one from a sample,"
                                        + " `millrace schema put` stores it"
                                : "--schema belongs to --format parquet");
            }
            return new NewDelivery(
                    name,
                    stream,
                    from,
                    isParquet ? DeliveryFormat.PARQUET : format.orElse(DeliveryFormat.JSON),
                    schema,
                    new ObjectDestination(
                            bucket,
                            key,
                            errorPrefix,
                            compression.orElse(isParquet ? ObjectCompression.SNAPPY : ObjectCompression.NONE),
                            freshness),
                    search.destination(stream, in),
                    Optional.ofNullable(tags).orElse(Map.of()));
        }
    }

    /** For picocli. */
    static final class FormatConverter implements ITypeConverter<DeliveryFormat> {

        @Override
        public DeliveryFormat convert(String text) {
            String name = text.toUpperCase(Locale.ROOT);
            if (name.equals("ORC")) {
                throw new TypeConversionException(
                        "ORC is not offered: its library needs 50 MB of Hadoop. Use parquet, which"
                                + " the same programs read");
            }
            return Stream.of(DeliveryFormat.values())
                    .filter(format -> format.name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new TypeConversionException(
                            "there is no format '" + text + "': choose json, text, bytes or parquet"));
        }
    }

    @Command(
            name = "create",
            description = "Begin to deliver a stream, and wait until a server has looked at the bucket.",
            footer = {
                "",
                "Examples:",
                "  millrace delivery create archive --stream orders --bucket archive",
                "  millrace delivery create lake --stream clicks --bucket lake --from trim-horizon --compression gzip"
                        + " --freshness 60s",
                "  millrace delivery create tables --stream orders --bucket lake --format parquet --schema orders",
                "  millrace delivery create search --stream orders --bucket failed --opensearch"
                        + " https://search.example.com:9200"
            })
    int create(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Wanted wanted)
            throws IOException {
        StartPosition from = wanted.start.from(
                Instant.ofEpochMilli(connection.context().environment().time().wallMillis()));
        NewDelivery delivery = wanted.delivery(from, connection.terminal().in());
        return connection.run(cluster -> {
            DeliveryDescription made = cluster.deliveries().create(delivery);
            return settled(connection, output, wait, cluster, made);
        });
    }

    /** Waits for the look at the bucket, unless nobody is there to take it. */
    private static int settled(
            ConnectionOptions connection,
            OutputOption output,
            WaitOptions wait,
            Cluster cluster,
            DeliveryDescription begun) {
        DeliveryDescription now = wait.isWanted()
                ? wait.waiting(connection)
                        .until(
                                "checking the bucket of '" + begun.name() + "'",
                                () -> Optional.of(cluster.deliveries().describe(begun.name()))
                                        .filter(it -> !isWaiting(it)))
                : begun;
        output.print(json(now), () -> List.of(line(now)));
        return wait.isWanted() && now.status() != Status.ACTIVE ? ExitCode.REFUSED : ExitCode.OK;
    }

    /** One that gives a reason waits for somebody who does not come. */
    private static boolean isWaiting(DeliveryDescription delivery) {
        boolean begins = delivery.status() == Status.CREATING || delivery.status() == Status.UPDATING;
        return begins && delivery.reason().isEmpty();
    }

    @Command(
            name = "list",
            description = "List the deliveries.",
            footer = {"", "Examples:", "  millrace delivery list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<DeliveryDescription> all = cluster.deliveries().list();
            return output.print(all.stream().map(DeliveryCommand::json).toList(), () -> table(all));
        });
    }

    @Command(
            name = "describe",
            description = "Show a delivery, and how to see how far it is.",
            footer = {"", "Examples:", "  millrace delivery describe archive"})
    int describe(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Named named)
            throws IOException {
        return connection.run(cluster -> {
            DeliveryDescription it = cluster.deliveries().describe(named.name);
            return output.print(json(it), () -> details(it));
        });
    }

    /** What an update changes; what is left out stays. */
    static final class Changes {

        @Option(names = "--bucket", paramLabel = "BUCKET", description = "Where to from now on.")
        private Optional<String> bucket = Optional.empty();

        @Option(
                names = "--compression",
                paramLabel = "KIND",
                description = "none, gzip, zstd, zip, snappy or hadoop_snappy.")
        private Optional<ObjectCompression> compression = Optional.empty();

        @Option(
                names = "--freshness",
                paramLabel = "TIME",
                converter = DurationConverter.class,
                description = "An object is written at the latest so long after its first record, 1s to 15m.")
        private Optional<Duration> freshness = Optional.empty();

        @Option(
                names = "--key",
                paramLabel = "TEMPLATE",
                description = "Names of objects; the prefix of one that was made over the Firehose API.")
        private Optional<String> key = Optional.empty();

        @Option(
                names = "--error-prefix",
                paramLabel = "PREFIX",
                description = "Where records go that cannot be delivered.")
        private Optional<String> errorPrefix = Optional.empty();

        @Mixin
        private final SearchOptions search = new SearchOptions();

        private ObjectDestination of(ObjectDestination present) {
            return new ObjectDestination(
                    bucket.orElse(present.bucket()),
                    key.orElse(present.keyTemplate()),
                    errorPrefix.orElse(present.errorPrefix()),
                    compression.orElse(present.compression()),
                    freshness.orElse(present.freshness()));
        }

        private void check() {
            if (bucket.isEmpty()
                    && compression.isEmpty()
                    && freshness.isEmpty()
                    && key.isEmpty()
                    && errorPrefix.isEmpty()
                    && !search.isGiven()) {
                throw CommandFailure.usage(
                        "there is nothing to change; give --bucket, --compression, --freshness, --key,"
                                + " --error-prefix, or what is new about the search index");
            }
            if (freshness.filter(it -> it.toSeconds() < 1).isPresent()) {
                throw CommandFailure.usage("--freshness must be 1s to 15m");
            }
        }
    }

    @Command(
            name = "update",
            description = "Change where a delivery writes, and how, from the next object on.",
            footer = {"", "Examples:", "  millrace delivery update archive --freshness 30s --compression gzip"})
    int update(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named,
            @Mixin Changes changes)
            throws IOException {
        changes.check();
        UnaryOperator<SearchDestination> search =
                changes.search.change(connection.terminal().in());
        return connection.run(cluster -> settled(
                connection,
                output,
                wait,
                cluster,
                changes.search.isGiven()
                        ? cluster.deliveries().update(named.name, changes::of, search)
                        : cluster.deliveries().update(named.name, changes::of)));
    }

    @Command(
            name = "pause",
            description = "Stop a delivery; it keeps its place in the stream.",
            footer = {"", "Examples:", "  millrace delivery pause archive"})
    int pause(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Named named) throws IOException {
        return connection.run(cluster -> {
            DeliveryDescription paused = cluster.deliveries().pause(named.name);
            return output.print(json(paused), () -> List.of(line(paused)));
        });
    }

    @Command(
            name = "resume",
            description = "Let a paused or failed delivery go on where it was.",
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
            description = "Deliver again what stands among the errors of a delivery, as it is defined now. What still"
                    + " cannot be delivered stays there.",
            footer = {"", "Examples:", "  millrace delivery retry-errors archive"})
    int retryErrors(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Named named)
            throws IOException {
        return connection.run(cluster -> {
            long objects = 0;
            long delivered = 0;
            long left = 0;
            String reason = "";
            try (ProgressDisplay progress = connection
                    .terminal()
                    .progress(
                            "delivering again",
                            ProgressDisplay.Unit.ITEMS,
                            connection.verbosity(),
                            connection.context().environment().time())) {
                Optional<RetriedErrors> next = cluster.deliveries().retryErrors(named.name, "");
                while (next.isPresent()) {
                    RetriedErrors object = next.get();
                    objects++;
                    delivered += object.delivered();
                    left += object.left();
                    reason = reason.isEmpty() ? object.reason() : reason;
                    progress.update(delivered, 0, objects + " objects, " + left + " records left");
                    next = cluster.deliveries().retryErrors(named.name, object.object());
                }
            }
            Map<String, Object> json = Json.object();
            json.put("objects", objects);
            json.put("delivered", delivered);
            json.put("left", left);
            json.put("reason", reason);
            String line = objects == 0
                    ? "there is nothing among the errors of " + named.name
                    : delivered + " records of " + objects + " objects are delivered, " + left + " are left"
                            + (reason.isEmpty() ? "" : ": " + reason);
            output.print(json, () -> List.of(line));
            return reason.isEmpty() ? ExitCode.OK : ExitCode.REFUSED;
        });
    }

    @Command(
            name = "delete",
            description = "End a delivery and wait until its workers have stopped. What it has written stays.",
            footer = {"", "Examples:", "  millrace delivery delete archive"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named)
            throws IOException {
        return connection.run(cluster -> {
            DeliveryDescription ending = cluster.deliveries().delete(named.name);
            if (!wait.isWanted()) {
                return output.print(json(ending), () -> List.of(line(ending)));
            }
            wait.waiting(connection)
                    .until(
                            "ending delivery '" + ending.name() + "'",
                            () -> Optional.of(ending).filter(it -> isGone(cluster, it)));
            return output.print(
                    Map.of("name", ending.name(), "status", "DELETED"),
                    () -> List.of("delivery " + ending.name() + " is deleted; what it has written stays"));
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

    private static List<String> table(List<DeliveryDescription> deliveries) {
        Table table = Table.of("NAME", "STREAM", "BUCKET", "STATUS", "REASON");
        deliveries.forEach(
                it -> table.row(it.name(), it.stream(), place(it), it.status().name(), it.reason()));
        return table.lines();
    }

    private static List<String> details(DeliveryDescription it) {
        Table table = Table.of("", "");
        json(it).forEach((name, value) -> table.row(name, String.valueOf(value)));
        List<String> lines = new ArrayList<>(table.body());
        lines.add("");
        lines.add("How far it is: millrace group lag delivery." + it.name());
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
        json.put("compression", it.destination().compression().name());
        json.put("freshnessSeconds", it.destination().freshness().toSeconds());
        json.put("created", it.created().toString());
        json.put("id", it.id());
        json.put("version", it.version());
        return json;
    }
}
