package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.Start;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.cli.terminal.Times;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.formats.search.HeldBack;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace get}. */
@Command(
        name = "get",
        description = "Read or search the existing records of a stream, of one shard or of one Kafka partition.",
        footer = {
            "",
            "The records of each shard are printed in order. Records of different shards are "
                    + "interleaved as they arrive. Records that are written after the command has started are left out.",
            "",
            "Examples:",
            "  millrace get orders --limit 10",
            "  millrace get orders --shard 3 --from 15m",
            "  millrace get orders --partition 2 --offset 1500 --limit 1",
            "  millrace get orders --partition 2 --offset -10",
            "  millrace get orders --decode",
            "  millrace get orders --key '{\"id\":7}' --decode",
            "  millrace get orders --from 2h --until 1h --where '.total > 100'",
            "  millrace get orders-dlt -o json | millrace put orders --input json",
            "  millrace get orders-parked --unwrap -o json | millrace put orders --input json",
            "  millrace get access -o raw > access.log",
            "  millrace get orders -o json | jq .data"
        })
public final class GetCommand implements Callable<Integer> {

    private static final Duration POLL = Duration.ofMillis(500);

    @Mixin
    private final ConnectionOptions connection;

    @Parameters(paramLabel = "STREAM", description = "Name of the stream.")
    private String stream = "";

    @Option(
            names = "--from",
            paramLabel = "START",
            converter = Start.Converter.class,
            description = "Start position: " + Start.Converter.FORMS
                    + " (default: TRIM_HORIZON). A time refers to the arrival of records.")
    private @Nullable Start start;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            converter = Start.Converter.class,
            description = "Stop before the records that arrived at this time, such as 2026-05-17T11:00:00Z, or an age "
                    + "like 15m.")
    private @Nullable Start until;

    @Option(names = "--shard", paramLabel = "SHARD", description = "Read only this shard, given by number or full ID.")
    private @Nullable String shard;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            description = "Read only this Kafka partition.")
    private @Nullable Integer partition;

    @Option(
            names = "--offset",
            paramLabel = "N",
            description = "Start at this Kafka offset of the partition. A negative number counts back from its end.")
    private @Nullable Long offset;

    @Option(
            names = {"-n", "--limit"},
            paramLabel = "N",
            description = "Stop after N records have been printed.")
    private long limit = Long.MAX_VALUE;

    @Option(
            names = "--wait",
            description =
                    "First wait for the open transactions that hold back records. Without this option, the command "
                            + "stops at them, and fails.")
    private boolean wait;

    @Option(
            names = "--wait-timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "15m",
            description = "Maximum time for --wait (default: ${DEFAULT-VALUE}).")
    private Duration waitTimeout = Duration.ZERO;

    @Mixin
    private final ShowOptions show = new ShowOptions();

    GetCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
    }

    @Override
    public Integer call() throws IOException {
        if (limit < 0) {
            throw CommandFailure.usage("--limit " + limit + " is negative");
        }
        if (shard != null && (partition != null || offset != null)) {
            throw CommandFailure.usage("--shard cannot be combined with --partition or --offset.");
        }
        if (start != null && offset != null) {
            throw CommandFailure.usage("--from and --offset both set the start position. Use only one of them.");
        }
        Instant now =
                Instant.ofEpochMilli(connection.context().environment().time().wallMillis());
        StartPosition position = start == null ? StartPosition.trimHorizon() : start.from(now);
        long untilMillis = untilMillis(position, now);
        return connection.runOn(stream, cluster -> {
            OpenTransactions transactions = new OpenTransactions(connection, cluster, stream);
            Predicate<String> isRead = shards(cluster, position);
            if (wait) {
                transactions.await(isRead, waitTimeout);
            }
            HeldBack held = transactions.find(isRead);
            held = read(cluster, reading(cluster, position), untilMillis, held);
            if (wait && !held.isEmpty()) {
                // Where transactions keep beginning, waiting for these too would never end.
                connection.remark(
                        "The result has the records that were stored when the command began. Later ones may be missing, because "
                                + transactions.describe(held) + ".");
            } else if (!held.isEmpty()) {
                throw CommandFailure.refused("The result may be incomplete, because " + transactions.describe(held)
                        + ". Add --wait to wait for them.");
            }
            return ExitCode.OK;
        });
    }

    private Predicate<String> shards(Cluster cluster, StartPosition position) {
        return isReadBy(readers(cluster, readsPartition() ? StartPosition.trimHorizon() : position));
    }

    private static Predicate<String> isReadBy(List<ReaderOptions> readers) {
        return id ->
                readers.stream().anyMatch(reader -> reader.shardId().orElse(id).equals(id));
    }

    private long untilMillis(StartPosition from, Instant now) {
        StartPosition end = until == null ? StartPosition.latest() : until.from(now);
        if (end.kind() == StartPosition.Kind.LATEST) {
            return Long.MAX_VALUE;
        }
        if (end.kind() != StartPosition.Kind.AT_TIMESTAMP) {
            throw CommandFailure.usage("--until takes a time like 2026-05-17T11:00:00Z, or an age like 15m.");
        }
        if (from.kind() == StartPosition.Kind.AT_TIMESTAMP && from.timestampMillis() >= end.timestampMillis()) {
            throw CommandFailure.usage("--until is " + Times.exactly(end.timestampMillis())
                    + ", which is not after the start, " + Times.exactly(from.timestampMillis()) + ".");
        }
        return end.timestampMillis();
    }

    /** Returns the held records that would have been read too. */
    private HeldBack read(Cluster cluster, PartitionChoice.Reading reading, long untilMillis, HeldBack held)
            throws IOException {
        KafkaPositions positions = new KafkaPositions(cluster, stream);
        ShowOptions.View view = show.open(connection, cluster, stream, positions, readsPartition());
        Set<Integer> partitions = positions.partitions(isReadBy(reading.readers()));
        ReadEnds ends = new ReadEnds(cluster, stream, positions, partitions, reading.firstOffset(), untilMillis);
        long printed = 0;
        long trimmed = 0;
        try (ProgressDisplay progress = view.search().isFiltered()
                ? connection.progress("searching", ProgressDisplay.Unit.BYTES)
                : ProgressDisplay.NONE) {
            for (ReaderOptions options : reading.readers()) {
                try (StreamReader reader = cluster.reader(stream, options.untilTip())) {
                    printed += copy(reader, ends, view, progress, limit - printed);
                    trimmed += reader.trimmedRecords();
                }
            }
        }
        if (view.search().isFiltered()) {
            connection.remark(view.search().progress() + ".");
            view.search().reportSkipped(connection::remark);
        } else if (printed == 0 && limit > 0) {
            connection.remark("No records were found.");
        }
        if (trimmed > 0) {
            connection.remark(Human.count(trimmed, "record") + " had expired before they were read.");
        }
        return printed == limit || !view.printer().isRead()
                ? HeldBack.NONE
                : new HeldBack(held.shards().stream()
                        .filter(range -> !ends.hasReachedTime(range.shardId()))
                        .toList());
    }

    private boolean readsPartition() {
        return partition != null || offset != null;
    }

    private PartitionChoice.Reading reading(Cluster cluster, StartPosition position) {
        return offset == null
                ? new PartitionChoice.Reading(readers(cluster, position), 0)
                : new PartitionChoice(cluster, stream, partition).fromOffset(offset, connection::remark);
    }

    private List<ReaderOptions> readers(Cluster cluster, StartPosition position) {
        return readsPartition()
                ? new PartitionChoice(cluster, stream, partition).from(position)
                : List.of(ReaderChoice.of(cluster, stream, shard, position));
    }

    private long copy(
            StreamReader reader, ReadEnds ends, ShowOptions.View view, ProgressDisplay progress, long wanted) {
        long printed = 0;
        while (printed < wanted && !reader.isFinished() && view.printer().isRead()) {
            for (ReadRecord record : reader.poll(POLL)) {
                if (ends.isPast(record)) {
                    reader.skipRest(record.shardId());
                    break;
                }
                if (printed < wanted && !ends.isEarly(record) && view.printIfMatching(record, progress::clear)) {
                    printed++;
                }
            }
            progress.update(0, 0, view.search().progress());
        }
        return printed;
    }
}
