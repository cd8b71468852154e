package io.millrace.cli.stream;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.cli.topic.DeclaredStream;
import io.millrace.cli.topic.RetentionViews;
import io.millrace.cli.topic.TopicSettings;
import io.millrace.client.TopicDescription;
import io.millrace.common.metadata.TopicConfigs;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream compaction}. */
@Command(
        name = "compaction",
        description = "Show whether a stream keeps only the latest record of each key, or turn that on or off.",
        footer = {
            "",
            TopicSettings.COMPACTION_WARNING + " The latest records are kept forever unless you add --expire. "
                    + "When you turn compaction off, the retention period applies again.",
            "",
            "Examples:",
            "  millrace stream compaction prices",
            "  millrace stream compaction prices on",
            "  millrace stream compaction sessions on --expire --yes",
            "  millrace stream compaction prices off"
        })
final class StreamCompactionCommand implements Callable<Integer> {

    /** The new state. */
    enum Switch {
        ON,
        OFF
    }

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final StreamArgument stream = new StreamArgument();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "on|off",
            description = "New state. Omit it to show the current one.")
    private @Nullable Switch wanted;

    @Option(names = "--expire", description = "With on, also delete all records at the end of the retention period.")
    private boolean expire;

    StreamCompactionCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    /** Returns the {@code cleanup.policy} of a compacted stream. */
    static Map<String, String> compacted(boolean expires) {
        return Map.of(TopicConfigs.CLEANUP_POLICY, expires ? "compact,delete" : "compact");
    }

    @Override
    public Integer call() throws IOException {
        if (expire && wanted != Switch.ON) {
            throw CommandFailure.usage("--expire applies only when you turn compaction on.");
        }
        connection.declare(files -> DeclaredStream.in(files, stream.name())
                .configs()
                .change(wanted == null ? Map.of() : policy(wanted == Switch.ON), List.of()));
        return connection.runOn(stream.name(), cluster -> {
            if (wanted != null) {
                change(cluster, wanted == Switch.ON);
                RetentionViews.afterChange(cluster, stream.name()).ifPresent(connection::remark);
            }
            TopicSettings settings = new TopicSettings(cluster.topics().describe(stream.name()));
            Map<String, Object> json = Json.object();
            json.put("name", stream.name());
            StreamViews.addCompaction(json, settings);
            return output.print(
                    json,
                    () -> Table.of("", "")
                            .row("compaction", settings.compaction())
                            .row("retention", settings.retention())
                            .body());
        });
    }

    private void change(Cluster cluster, boolean on) throws IOException {
        TopicDescription topic = cluster.topics().describe(stream.name());
        TopicSettings before = new TopicSettings(topic);
        if (!on && !before.isCompacted()) {
            return;
        }
        String warning = on && !before.isCompacted() ? TopicSettings.COMPACTION_WARNING + " " : "";
        if ((!on || expire) && !before.expiresRecords() && before.hasRetentionLimit()) {
            warning += "Records beyond the retention limit (" + before.retentionLimit()
                    + ") expire after a grace period, including the latest record of a key.";
        }
        if (!warning.isEmpty()) {
            connection.terminal().err().println(warning.strip());
            confirmation.ask(connection.terminal(), "Change stream '" + stream.name() + "'?", "nothing was changed");
        }
        cluster.topics().configure(stream.name(), policy(on), List.of());
    }

    private Map<String, String> policy(boolean on) {
        return on ? compacted(expire) : Map.of(TopicConfigs.CLEANUP_POLICY, "delete");
    }
}
