package io.millrace.cli.group;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.client.GroupDescription;
import io.millrace.client.GroupLag;
import io.millrace.client.GroupPartition;
import io.millrace.client.ShardExplanation;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace group}. */
@Command(
        name = "group",
        description = "Inspect consumer groups and their lag, and reset or delete stopped groups.",
        subcommands = {ResetCommand.class, SetOffsetCommand.class, PruneGroupsCommand.class},
        synopsisSubcommandLabel = "COMMAND")
public final class GroupCommand {

    @Command(
            name = "list",
            description = "List all consumer groups.",
            footer = {"", "Examples:", "  millrace group list", "  millrace group list -o json"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<GroupDescription> groups = cluster.groups().listGroups();
            if (groups.isEmpty()) {
                connection.remark("No consumer groups yet; a group is created when its first worker starts.");
            }
            return output.print(
                    groups.stream().map(GroupViews::json).toList(),
                    () -> groups.isEmpty() ? List.of() : GroupViews.table(groups));
        });
    }

    @Command(
            name = "describe",
            description = "Show a group's workers, and its checkpoints or Kafka offsets.",
            footer = {"", "Examples:", "  millrace group describe billing", "  millrace group describe billing -o json"
            })
    int describe(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin GroupArgument group)
            throws IOException {
        return connection.run(cluster -> {
            GroupDescription described = cluster.groups().describeGroup(group.name());
            List<GroupPartition> partitions =
                    described.kafkaProtocol().isPresent() ? cluster.groups().groupPartitions(group.name()) : List.of();
            return output.print(
                    PartitionViews.addTo(GroupViews.json(described), partitions),
                    () -> GroupViews.page(described, partitions));
        });
    }

    @Command(
            name = "lag",
            description = "Show a group's lag on each shard or Kafka partition, in records, estimated bytes and time.",
            footer = {"", "Examples:", "  millrace group lag billing", "  millrace group lag billing -o json"})
    int lag(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin GroupArgument group)
            throws IOException {
        return connection.run(cluster -> {
            GroupLag lag = cluster.groups().groupLag(group.name());
            lag.problems().forEach(connection::remark);
            return output.print(GroupViews.json(lag), () -> GroupViews.page(lag));
        });
    }

    @Command(
            name = "explain",
            description =
                    "Explain for each shard which worker holds its lease and whether it fails, or why none holds it.",
            footer = {"", "Examples:", "  millrace group explain billing", "  millrace group explain billing --unheld"})
    int explain(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin GroupArgument group,
            @Option(names = "--unheld", description = "Show only shards that should be read but that no worker holds.")
                    boolean unheld,
            @Option(
                            names = "--failing",
                            description =
                                    "Show only shards that their workers cannot read or process. With --unheld, show both kinds.")
                    boolean failing)
            throws IOException {
        return connection.run(cluster -> {
            List<ShardExplanation> shards = cluster.groups().explainGroup(group.name()).stream()
                    .filter(shard -> (!unheld && !failing)
                            || (unheld && GroupViews.isUnheld(shard))
                            || (failing && shard.failure().isPresent()))
                    .toList();
            if (shards.isEmpty()) {
                String none = unheld ? "Every readable shard is held by a worker." : "The group reads no shards.";
                connection.remark(failing ? (unheld ? none + " " : "") + "No worker reports a failure." : none);
            }
            return output.print(
                    shards.stream().map(GroupViews::json).toList(),
                    () -> shards.isEmpty() ? List.of() : GroupViews.explanations(shards));
        });
    }

    @Command(
            name = "import",
            description =
                    "Import a Kinesis Client Library application and its checkpoints from an export of its lease table.",
            footer = {
                "",
                "FILE is the output of `aws dynamodb scan --table-name NAME`, or a JSON file that "
                        + "DynamoDB exported to S3. It can be gzip-compressed (.gz). Stop the application first. "
                        + "Leases that already exist in the cluster are not changed.",
                "",
                "Examples:",
                "  aws dynamodb scan --table-name billing > billing.json",
                "  millrace group import billing.json",
                "  millrace group import export/data/*.json.gz --name billing"
            })
    int importLeases(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "FILE", arity = "1..*", description = "Export of the lease table.")
                    List<Path> files,
            @Option(
                            names = "--name",
                            paramLabel = "APPLICATION",
                            description = "Name of the application (default: the file name up to its first dot).")
                    @Nullable String name)
            throws IOException {
        List<Map<String, Object>> items = new ArrayList<>();
        for (Path file : files) {
            if (!Files.isRegularFile(file)) {
                throw CommandFailure.usage("there is no file " + file);
            }
            try (InputStream in = Files.newInputStream(file)) {
                items.addAll(LeaseExport.read(file.toString(), in));
            }
        }
        String application =
                name != null ? name : String.valueOf(files.get(0).getFileName()).replaceFirst("\\..*", "");
        return connection.run(cluster -> {
            int imported = cluster.groups().importLeases(application, items);
            return output.print(
                    Map.of("name", application, "imported", imported, "kept", items.size() - imported),
                    () -> List.of(Human.count(imported, "item") + " of application '" + application + "' imported"
                            + (imported == items.size() ? "" : "; " + (items.size() - imported) + " already existed")));
        });
    }

    @Command(
            name = "delete",
            description = "Delete a stopped group and its checkpoints.",
            footer = {"", "Examples:", "  millrace group delete billing"})
    int delete(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin GroupArgument group)
            throws IOException {
        return connection.run(cluster -> {
            cluster.groups().deleteGroup(group.name());
            return output.print(
                    Map.of("name", group.name(), "state", "deleted"),
                    () -> List.of("group '" + group.name() + "' is deleted"));
        });
    }
}
