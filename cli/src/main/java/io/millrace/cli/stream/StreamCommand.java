package io.millrace.cli.stream;

import io.millrace.cli.backup.RestoreStreamCommand;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.topic.RetentionViews;
import io.millrace.cli.topic.TopicSettings;
import io.millrace.client.DeletedStream;
import io.millrace.client.RetentionDescription;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardFilter;
import io.millrace.client.StreamDescription;
import io.millrace.client.StreamLoad;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace stream}: the commands that only look; those that change are classes of their own. */
@Command(
        name = "stream",
        description = "Create, show, reshard and delete streams.",
        subcommands = {
            StreamCreateCommand.class,
            StreamDeleteCommand.class,
            StreamUndeleteCommand.class,
            StreamOriginsCommand.class,
            RestoreStreamCommand.class,
            StreamPurgeCommand.class,
            StreamScaleCommand.class,
            StreamSplitCommand.class,
            StreamMergeCommand.class,
            StreamModeCommand.class,
            StreamRetentionCommand.class,
            StreamHoldCommand.class,
            StreamCompactionCommand.class,
            StreamStartCleaningCommand.class,
            StreamEraseCommand.class,
            StreamEncryptCommand.class,
            StreamTagCommand.class,
            StreamTopicCommand.class
        },
        synopsisSubcommandLabel = "COMMAND")
public final class StreamCommand {

    private final CommandContext context;

    StreamCommand(CommandContext context) {
        this.context = context;
    }

    @Command(
            name = "list",
            description = "List all streams.",
            footer = {"", "Examples:", "  millrace stream list", "  millrace stream list -o json"})
    int list(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(names = "--deleted", description = "List the deleted streams that can be brought back instead.")
                    boolean deleted)
            throws IOException {
        return connection.run(cluster -> {
            if (deleted) {
                List<DeletedStream> kept = cluster.operations().deletedStreams();
                return output.print(
                        kept.stream().map(Json::of).toList(),
                        () -> kept.isEmpty() ? List.of("no deleted stream is kept") : StreamViews.deletedTable(kept));
            }
            List<StreamDescription> streams = cluster.admin().listStreams();
            if (streams.isEmpty()) {
                connection.remark("No streams yet; 'millrace stream create NAME' creates one.");
            }
            return output.print(
                    streams.stream().map(StreamViews::json).toList(),
                    () -> streams.isEmpty() ? List.of() : StreamViews.table(streams));
        });
    }

    @Command(
            name = "describe",
            description = "Show a stream, how its shards divide the hash key space, and which shards and keys are hot.",
            footer = {"", "Examples:", "  millrace stream describe orders", "  millrace stream describe orders -o json"
            })
    int describe(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin StreamArgument stream)
            throws IOException {
        return connection.runOn(stream.name(), cluster -> {
            StreamDescription description = cluster.admin().describeStream(stream.name());
            cluster.unfinishedRestore(stream.name()).ifPresent(connection::warn);
            Map<String, String> tags = cluster.admin().listTags(stream.name());
            List<ShardDescription> shards = cluster.admin().listShards(stream.name());
            StreamLoad load = cluster.admin().describeStreamLoad(stream.name(), LoadViews.SHARDS);
            Map<String, Object> json = StreamViews.json(description);
            Optional<TopicSettings> topic = TopicSettings.ifAvailable(cluster, stream.name());
            topic.ifPresent(settings -> StreamViews.addCompaction(json, settings));
            RetentionDescription retention = cluster.admin().describeRetention(stream.name());
            RetentionViews.addTo(json, retention);
            json.put("tags", tags);
            json.put("load", LoadViews.json(load));
            json.put("shards", shards.stream().map(StreamViews::json).toList());
            int width = context.terminal().traits().width();
            return output.print(json, () -> StreamViews.page(description, retention, topic, tags, load, shards, width));
        });
    }

    @Command(
            name = "shards",
            description = "List a stream's shards with their hash key ranges and lineage.",
            footer = {
                "",
                "Examples:",
                "  millrace stream shards orders",
                "  millrace stream shards orders --open",
                "  millrace stream shards orders --tree"
            })
    int shards(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin StreamArgument stream,
            @Option(names = "--open", description = "List only open shards, which accept records.") boolean open,
            @Option(names = "--tree", description = "Show the shard lineage as a tree, including closed shards.")
                    boolean tree)
            throws IOException {
        if (open && tree) {
            throw CommandFailure.usage("--tree includes closed shards, so it cannot be combined with --open");
        }
        return connection.runOn(stream.name(), cluster -> {
            ShardFilter filter = open ? ShardFilter.open() : ShardFilter.all();
            List<ShardDescription> shards = cluster.admin().listShards(stream.name(), filter);
            return output.print(
                    shards.stream().map(StreamViews::json).toList(),
                    () -> tree ? LineageTree.draw(shards) : StreamViews.shardTable(shards));
        });
    }
}
