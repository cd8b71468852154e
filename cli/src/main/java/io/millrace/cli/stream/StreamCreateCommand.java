package io.millrace.cli.stream;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.option.Waiting;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.topic.DeclaredStream;
import io.millrace.cli.topic.TopicSettings;
import io.millrace.client.NewStream;
import io.millrace.client.StreamDescription;
import io.millrace.client.TopicDescription;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.TopicConfigs;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream create}. */
@Command(
        name = "create",
        description = "Create a stream and wait until it accepts records.",
        footer = {
            "",
            "Examples:",
            "  millrace stream create orders",
            "  millrace stream create clicks --shards 16 --retention 7d --tag team=web",
            "  millrace stream create events --mode on-demand",
            "  millrace stream create prices --compact"
        })
final class StreamCreateCommand implements Callable<Integer> {

    private static final Duration DEFAULT_RETENTION = Duration.ofHours(24);

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final WaitOptions wait;

    @Mixin
    private final IfNotExists ifNotExists = new IfNotExists();

    @Parameters(paramLabel = "STREAM", description = "Name of the stream: 1 to 128 letters, digits, '_', '.' or '-'.")
    private String stream = "";

    @Option(
            names = {"-s", "--shards"},
            paramLabel = "N",
            description = "Initial number of shards. Each accepts 1 MiB/s and 1000 records/s (default: 1, or 4 in "
                    + "on-demand mode).")
    private @Nullable Integer shards;

    @Option(
            names = "--mode",
            paramLabel = "MODE",
            converter = StreamModeConverter.class,
            defaultValue = "provisioned",
            description = "Capacity mode: provisioned (you set the number of shards) or on-demand (it follows the "
                    + "load). The default is ${DEFAULT-VALUE}.")
    private StreamMode mode = StreamMode.PROVISIONED;

    @Option(
            names = "--retention",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "Retention period, such as 36h or 7d (default: 24h).")
    private @Nullable Duration retention;

    @Option(
            names = "--compact",
            description =
                    "Keep only the latest record of each key, and delete the older ones. The latest records are kept "
                            + "forever unless you also set --retention.")
    private boolean compact;

    @Option(
            names = "--max-record",
            paramLabel = "KIB",
            defaultValue = "1024",
            description = "Maximum record size in KiB, including the key, up to 10240 (default: ${DEFAULT-VALUE}).")
    private int maxRecordKib;

    @Option(names = "--tag", paramLabel = "KEY=VALUE", description = "Tag to add. Can be repeated.")
    private Map<String, String> tags = Map.of();

    StreamCreateCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
        wait = new WaitOptions();
    }

    @Override
    public Integer call() throws IOException {
        NewStream wanted = wanted();
        connection.declare(files -> declare(files.created(DeclaredStream.class, stream, DeclaredStream::new), wanted));
        return connection.run(cluster -> {
            Optional<StreamDescription> existing = ifNotExists.createOrFind(
                    () -> cluster.admin().createStream(wanted),
                    () -> cluster.admin().describeStream(stream));
            if (compact && existing.isEmpty()) {
                compact(cluster);
            }
            boolean compacted = compact && (existing.isEmpty() || finishCompaction(cluster));
            existing.ifPresent(
                    present -> ifNotExists.report(connection, cluster, declare(new DeclaredStream(stream), wanted)));
            StreamDescription made = wait.isWanted()
                    ? wait.waiting(connection).until("creating '" + stream + "'", Waiting.active(cluster, stream))
                    : cluster.admin().describeStream(stream);
            return output.print(
                    StreamViews.json(made),
                    () -> List.of(StreamViews.line(made) + (compacted ? ", and is compacted" : "")));
        });
    }

    private DeclaredStream declare(DeclaredStream declared, NewStream wanted) {
        declared.createStream(wanted, compact ? StreamCompactionCommand.compacted(retention != null) : Map.of());
        return declared;
    }

    /**
     * Completes a creation that was interrupted between its two requests. Compaction deletes records, so a stream that has ever
     * had one is left alone.
     *
     * @return whether the stream is compacted
     */
    private boolean finishCompaction(Cluster cluster) {
        var unused = wait.waiting(connection).until("creating '" + stream + "'", Waiting.active(cluster, stream));
        TopicDescription topic = cluster.topics().describe(stream);
        if (new TopicSettings(topic).isCompacted()) {
            return true;
        }
        List<Integer> partitions = topic.partitions().stream()
                .map(TopicDescription.Partition::number)
                .toList();
        if (topic.configs().containsKey(TopicConfigs.CLEANUP_POLICY)
                || cluster.topics().offsets(stream, partitions).values().stream()
                        .anyMatch(offsets -> offsets.end() > 0)) {
            return false;
        }
        connection.remark("Turning compaction on, because stream '" + stream + "' has never had a record.");
        compact(cluster);
        return true;
    }

    private void compact(Cluster cluster) {
        try {
            cluster.topics().configure(stream, StreamCompactionCommand.compacted(retention != null), List.of());
        } catch (MillraceException e) {
            throw CommandFailure.refused(
                    "Stream '" + stream + "' was created, but without compaction: " + e.getMessage()
                            + " To try again, run 'millrace stream compaction " + stream + " on"
                            + (retention == null ? "" : " --expire") + "'.",
                    e);
        }
    }

    /** For the client, 0 stands for the default; nobody who writes it here means that. */
    private NewStream wanted() {
        Integer count = shards;
        Duration period = Objects.requireNonNullElse(retention, DEFAULT_RETENTION);
        if ((count != null && count < 1) || maxRecordKib < 1 || period.isZero()) {
            throw CommandFailure.usage("--shards, --retention and --max-record must be greater than zero");
        }
        return new NewStream(stream, mode, count == null ? 0 : count, period, maxRecordKib, tags);
    }
}
