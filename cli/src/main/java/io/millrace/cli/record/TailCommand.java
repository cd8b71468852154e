package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.formats.search.HeldBack;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace tail}. */
@Command(
        name = "tail",
        description = "Show the last records of a stream and, with -f, new records as they arrive.",
        footer = {
            "",
            "Examples:",
            "  millrace tail orders",
            "  millrace tail -f orders",
            "  millrace tail -f orders --key customer-7",
            "  millrace tail orders --since 1d --grep timeout",
            "  millrace tail -f -n 0 orders --consumer billing -o json"
        })
public final class TailCommand implements Callable<Integer> {

    private static final Duration POLL = Duration.ofMillis(500);

    @Mixin
    private final ConnectionOptions connection;

    @Parameters(paramLabel = "STREAM", description = "Name of the stream.")
    private String stream = "";

    @Option(
            names = {"-f", "--follow"},
            description = "Keep printing new records until Ctrl-C.")
    private boolean follow;

    @Option(
            names = {"-n", "--lines"},
            paramLabel = "N",
            defaultValue = "10",
            description = "Number of existing records to show (default: ${DEFAULT-VALUE}).")
    private int lines;

    @Option(
            names = "--since",
            paramLabel = "AGE",
            converter = DurationConverter.class,
            defaultValue = "10m",
            description = "Maximum age of the existing records to show (default: ${DEFAULT-VALUE}).")
    private Duration since = Duration.ZERO;

    @Option(names = "--shard", paramLabel = "SHARD", description = "Read only this shard, given by number or full ID.")
    private @Nullable String shard;

    @Option(
            names = "--consumer",
            paramLabel = "NAME",
            description = "Read as this registered consumer, with its dedicated 2 MB/s per shard.")
    private @Nullable String consumer;

    @Mixin
    private final ShowOptions show = new ShowOptions();

    TailCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
    }

    @Override
    public Integer call() throws IOException {
        if (lines < 0) {
            throw CommandFailure.usage("--lines " + lines + " is negative");
        }
        return connection.runOn(stream, cluster -> {
            ShowOptions.View view = show.open(connection, cluster, stream, new KafkaPositions(cluster, stream), false);
            Search search = view.search();
            Instant now = Instant.ofEpochMilli(
                    connection.context().environment().time().wallMillis());
            OpenTransactions transactions = new OpenTransactions(connection, cluster, stream);
            Optional<String> only = ReaderChoice.of(cluster, stream, shard, StartPosition.latest())
                    .shardId();
            HeldBack held = transactions.find(id -> only.orElse(id).equals(id));
            LastRecords last = LastRecords.find(lines, since, now, view::matches, start -> {
                search.restart();
                return cluster.reader(stream, options(cluster, start).untilTip());
            });
            last.records().forEach(view::print);
            search.reportSkipped(connection::remark);
            if (last.records().isEmpty() && lines > 0 && !follow) {
                connection.remark("No " + (search.isFiltered() ? "matching " : "") + "records arrived in the last "
                        + Human.duration(since) + ". To see older ones, raise --since.");
            }
            if (!held.isEmpty()) {
                connection.warn("The newest records may be missing, because " + transactions.describe(held) + "."
                        + (follow ? "" : " Add --follow to wait for them."));
            }
            if (follow) {
                try (StreamReader reader = cluster.reader(stream, options(cluster, last.start()))) {
                    follow(reader, last, view);
                }
            }
            return ExitCode.OK;
        });
    }

    private void follow(StreamReader reader, LastRecords last, ShowOptions.View view) {
        boolean hasReported = false;
        while (!reader.isFinished() && view.printer().isRead()) {
            reader.poll(POLL).stream()
                    .filter(last::isFollowedBy)
                    .forEach(record -> view.printIfMatching(record, () -> {}));
            if (!hasReported && view.search().hasSkipped()) {
                hasReported = true;
                view.search().reportSkipped(text -> connection.remark(text + " Later ones are not reported."));
            }
        }
    }

    private ReaderOptions options(Cluster cluster, StartPosition start) {
        ReaderOptions whole = ReaderChoice.of(cluster, stream, shard, start);
        String name = consumer;
        return name == null ? whole : asConsumer(cluster, whole, name);
    }

    /** Readers wait for a consumer that is not there yet; a person who mistypes its name wants to hear of it. */
    private ReaderOptions asConsumer(Cluster cluster, ReaderOptions options, String name) {
        String registered = cluster.admin().describeConsumer(stream, name).name();
        return options.withConsumer(registered);
    }
}
