package io.millrace.cli.audit;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.live.ServerList;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.server.ServersOptions;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Table;
import io.millrace.common.env.DaemonThreads;
import io.millrace.proto.internal.v1.LostRange;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.ServerChannels;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace cluster skip-lost-records}. */
@Command(
        name = "skip-lost-records",
        description = "List the records of a stream that are corrupt on every replica, and let readers skip them.",
        footer = {
            "",
            "Readers stop at such records until they are skipped. Skipping cannot be undone: the "
                    + "records are deleted, and their sequence numbers stay unused. Without --yes, the command "
                    + "only lists them. 'millrace cluster audit' finds those that no reader has reached yet.",
            "",
            "The command needs the settings of any server in the cluster, for cluster.secret and TLS.",
            "",
            "Examples:",
            "  millrace cluster skip-lost-records orders --config /etc/millrace/millrace.yaml",
            "  millrace cluster skip-lost-records orders --yes --config /etc/millrace/millrace.yaml"
        })
public final class SkipLostRecordsCommand implements Callable<Integer> {
    private final CommandContext context;

    @Mixin
    private final ServersOptions cluster = new ServersOptions();

    @Mixin
    private final OutputOption output;

    @Parameters(paramLabel = "STREAM", description = "Name of the stream.")
    private String stream = "";

    @Option(names = "--yes", description = "Skip the records instead of only listing them.")
    private boolean yes;

    /** Creates the command. */
    public SkipLostRecordsCommand(CommandContext context) {
        this.context = context;
        output = new OutputOption(context);
    }

    @Override
    public Integer call() {
        ServerConfig config = cluster.load();
        ExecutorService callbacks = Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-skip-"));
        try (ServerChannels channels = ServerChannels.ofCommand(config, context.environment(), callbacks)) {
            AuditServers servers = new AuditServers(new ServerList(config, cluster.endpoints(), channels), channels);
            List<LostRange> lost = servers.groups(stream).stream()
                    .flatMap(group -> servers.skipLost(group, stream, !yes).stream())
                    .toList();
            return output.print(json(lost), () -> lines(lost));
        } finally {
            callbacks.shutdownNow();
        }
    }

    private Map<String, Object> json(List<LostRange> lost) {
        return new TreeMap<>(Map.of(
                "stream", stream,
                "skipped", yes,
                "ranges",
                        lost.stream()
                                .map(range -> new TreeMap<>(Map.of(
                                        "shardId", range.getShardId(),
                                        "firstSequenceNumber", range.getFirstSequenceNumber(),
                                        "records", range.getRecords(),
                                        "arrival", arrival(range))))
                                .toList()));
    }

    private List<String> lines(List<LostRange> lost) {
        if (lost.isEmpty()) {
            return List.of("No records of stream '" + stream + "' are known to be lost.");
        }
        Table table = Table.of("SHARD", "FIRST SEQUENCE NUMBER", "RECORDS", "ARRIVED");
        lost.forEach(range -> table.row(
                range.getShardId(),
                range.getFirstSequenceNumber(),
                String.valueOf(range.getRecords()),
                arrival(range)));
        String records =
                Human.count(lost.stream().mapToLong(LostRange::getRecords).sum(), "lost record");
        List<String> lines = new ArrayList<>(table.lines());
        lines.add(
                yes
                        ? "Readers now skip " + records + "."
                        : "Nothing was changed. Add --yes to let readers skip " + records + ".");
        return lines;
    }

    private static String arrival(LostRange range) {
        return Instant.ofEpochMilli(range.getArrivalMillis()).toString();
    }
}
