package io.millrace.cli.topic;

import io.millrace.cli.backup.RestoreStreamCommand;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.option.Waiting;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.PartitionOffsets;
import io.millrace.client.ShardDescription;
import io.millrace.client.TopicDescription;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.TopicConfigs;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace topic}. */
@Command(
        name = "topic",
        description = "Create, show, configure and delete Kafka topics. A topic is a stream as Kafka clients see it.",
        subcommands = RestoreStreamCommand.class,
        synopsisSubcommandLabel = "COMMAND")
public final class TopicCommand {

    private static final String NAME = "Name of the topic.";
    private static final String CONFIG = "Set a topic config. Can be repeated.";

    @Command(
            name = "create",
            description = "Create a topic as a Kafka client would: fixed, and without shard rate limits.",
            footer = {
                "",
                "Examples:",
                "  millrace topic create clicks --partitions 6",
                "  millrace topic create prices --config cleanup.policy=compact --if-not-exists"
            })
    int create(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Parameters(
                            paramLabel = "TOPIC",
                            description = "Name of the topic: 1 to 249 letters, digits, '_', '.' or '-'.")
                    String name,
            @Option(
                            names = {"-p", "--partitions"},
                            paramLabel = "N",
                            description = "Number of partitions (default: 1).")
                    Optional<Integer> partitions,
            @Option(
                            names = {"-c", "--config"},
                            paramLabel = "NAME=VALUE",
                            description = CONFIG)
                    @Nullable Map<String, String> configs,
            @Mixin IfNotExists ifNotExists)
            throws IOException {
        Map<String, String> wanted = Objects.requireNonNullElse(configs, Map.of());
        connection.declare(files ->
                files.created(DeclaredStream.class, name, DeclaredStream::new).createTopic(partitions, wanted));
        return connection.run(cluster -> {
            ifNotExists
                    .createOrFind(
                            () -> cluster.topics().create(name, partitions.orElse(1), wanted),
                            () -> cluster.topics().describe(name))
                    .ifPresent(present -> ifNotExists.report(
                            connection, cluster, new DeclaredStream(name).createTopic(partitions, wanted)));
            return finish(cluster, connection, output, wait, "creating", name);
        });
    }

    @Command(
            name = "list",
            description = "List all topics. Every stream is one.",
            footer = {"", "Examples:", "  millrace topic list", "  millrace topic list -o json"})
    int list(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--internal",
                            description = "Also list the topics that hold the messages of standalone queues.")
                    boolean internal)
            throws IOException {
        return connection.run(cluster -> {
            List<TopicDescription> topics =
                    internal ? cluster.topics().list() : cluster.topics().listWithoutInternal();
            if (topics.isEmpty()) {
                connection.remark("There are no topics yet. Create one with 'millrace topic create NAME'.");
            }
            return output.print(
                    topics.stream().map(TopicViews::summary).toList(),
                    () -> topics.isEmpty() ? List.of() : TopicViews.table(topics));
        });
    }

    @Command(
            name = "describe",
            description = "Show a topic's partitions, offsets and configs, and the address for Kafka clients.",
            footer = {
                "",
                "Examples:",
                "  millrace topic describe clicks",
                "  millrace topic describe clicks --all-configs"
            })
    int describe(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "TOPIC", description = NAME) String name,
            @Option(names = "--all-configs", description = "Also show the configs that have their default values.")
                    boolean allConfigs)
            throws IOException {
        return connection.runOn(name, cluster -> {
            TopicDescription topic = withShardLeaders(cluster, cluster.topics().describe(name));
            cluster.unfinishedRestore(name).ifPresent(connection::warn);
            Map<Integer, PartitionOffsets> offsets = offsets(cluster, connection, topic);
            Map<String, String> servers = cluster.topics().bootstrapServers();
            Map<String, Object> json = TopicViews.json(topic, offsets);
            json.put("bootstrapServers", servers);
            if (allConfigs) {
                json.put("allConfigs", TopicViews.configs(topic, true));
            }
            return output.print(json, () -> TopicViews.page(topic, offsets, servers, allConfigs));
        });
    }

    /** A description names only leaders that have a Kafka port. */
    private static TopicDescription withShardLeaders(Cluster cluster, TopicDescription topic) {
        Map<String, Optional<String>> leaders = cluster.admin().listShards(topic.name()).stream()
                .collect(Collectors.toMap(ShardDescription::shardId, ShardDescription::leaderNode));
        List<TopicDescription.Partition> partitions = topic.partitions().stream()
                .map(partition -> new TopicDescription.Partition(
                        partition.number(),
                        partition.idle(),
                        partition
                                .leaderNode()
                                .or(() -> partition.shards().stream()
                                        .findFirst()
                                        .flatMap(shard -> leaders.getOrDefault(shard.shardId(), Optional.empty()))),
                        partition.shards()))
                .toList();
        return new TopicDescription(
                topic.name(),
                topic.partitioning(),
                partitions,
                topic.configs(),
                topic.defaults(),
                topic.cleaning(),
                topic.cleaningProblem(),
                topic.placement());
    }

    /** A topic can be described during an outage, so partitions without a leader are not waited for. */
    private static Map<Integer, PartitionOffsets> offsets(
            Cluster cluster, ConnectionOptions connection, TopicDescription topic) {
        try {
            List<Integer> partitions = topic.partitions().stream()
                    .filter(partition -> partition.leaderNode().isPresent()
                            || partition.shards().isEmpty())
                    .map(TopicDescription.Partition::number)
                    .toList();
            return cluster.topics().offsets(topic.name(), partitions);
        } catch (MillraceException e) {
            connection.remark("The offsets are not available: " + e.getMessage());
            return Map.of();
        }
    }

    @Command(
            name = "configure",
            description = "Change a topic's configs or partitioning.",
            footer = {
                "",
                "Configs that you do not name keep their values. A shorter retention.ms deletes older records after a grace period (five minutes).",
                "",
                "Examples:",
                "  millrace topic configure clicks --config retention.ms=-1",
                "  millrace topic configure clicks --reset retention.ms",
                "  millrace topic configure clicks --elastic"
            })
    int configure(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "TOPIC", description = NAME) String name,
            @Mixin Changes changes)
            throws IOException {
        changes.check();
        connection.declare(files -> changes.declare(DeclaredStream.in(files, name)));
        return connection.runOn(name, cluster -> {
            if (!changes.set.isEmpty() || !changes.reset.isEmpty()) {
                cluster.topics().configure(name, changes.set, changes.reset);
                RetentionViews.afterChange(cluster, name).ifPresent(connection::remark);
            }
            if (changes.fixed) {
                cluster.topics().makeFixed(name);
            }
            if (changes.elastic) {
                cluster.topics().makeElastic(name);
            }
            if (changes.set.getOrDefault(TopicConfigs.CLEANUP_POLICY, "").contains("compact")) {
                connection.remark(TopicSettings.COMPACTION_WARNING);
            }
            return print(cluster, output, name);
        });
    }

    /** The options of {@code configure}. */
    static final class Changes {
        @Option(
                names = {"-c", "--config"},
                paramLabel = "NAME=VALUE",
                description = CONFIG)
        private Map<String, String> set = Map.of();

        @Option(
                names = "--reset",
                paramLabel = "NAME",
                description = "Reset a topic config to its default. Can be repeated.")
        private List<String> reset = List.of();

        @Option(names = "--fixed", description = "Let Kafka clients write, and reject resharding.")
        private boolean fixed;

        @Option(names = "--elastic", description = "Allow resharding, and let Kafka clients only read.")
        private boolean elastic;

        private void declare(DeclaredStream topic) {
            topic.configs().change(set, reset);
            if (fixed || elastic) {
                topic.setPartitioning(
                        fixed ? TopicDescription.Partitioning.FIXED : TopicDescription.Partitioning.ELASTIC);
            }
        }

        private void check() {
            if (set.isEmpty() && reset.isEmpty() && !fixed && !elastic) {
                throw CommandFailure.usage("There is nothing to change. Use --config, --reset, --fixed or --elastic.");
            }
            if (fixed && elastic) {
                throw CommandFailure.usage(
                        "A topic is either fixed or elastic. Use only one of --fixed and --elastic.");
            }
            for (String name : reset) {
                if (set.containsKey(name)) {
                    throw CommandFailure.usage("The config " + name + " cannot be both set and reset.");
                }
            }
        }
    }

    @Command(
            name = "add-partitions",
            description = "Add partitions to a topic, which makes it fixed.",
            footer = {
                "",
                "Partitions cannot be removed. If the topic has keys, the total must be a multiple of the current number. Kafka "
                        + "producers reconnect, and writes to the new partitions wait for a few seconds.",
                "",
                "Examples:",
                "  millrace topic add-partitions clicks --total 12"
            })
    int addPartitions(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Parameters(paramLabel = "TOPIC", description = NAME) String name,
            @Option(
                            names = "--total",
                            required = true,
                            paramLabel = "N",
                            description = "Number of partitions afterward.")
                    int total,
            @Option(names = IfNotExists.NAME, description = "Succeed if the topic already has at least that many.")
                    boolean ifNotExists,
            @Option(names = "--force", description = "Accept a total that moves keys between the existing partitions.")
                    boolean force)
            throws IOException {
        connection.declare(files -> DeclaredStream.in(files, name).growTo(total, force));
        return connection.runOn(name, cluster -> {
            if (!ifNotExists
                    || TopicSettings.ifAvailable(cluster, name)
                            .filter(topic -> topic.isFixedWithAtLeast(total))
                            .isEmpty()) {
                if (force) {
                    cluster.topics().forceGrow(name, total);
                } else {
                    cluster.topics().grow(name, total);
                }
            }
            return finish(cluster, connection, output, wait, "adding partitions to", name);
        });
    }

    @Command(
            name = "delete",
            description = "Delete a topic with its records and committed offsets.",
            footer = {
                "",
                "In an interactive terminal, the command asks for confirmation unless --yes is given.",
                "",
                "Examples:",
                "  millrace topic delete clicks --yes"
            })
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Confirmation confirmation,
            @Parameters(paramLabel = "TOPIC", description = NAME) String name)
            throws IOException {
        return connection.runOn(name, cluster -> {
            var unused = cluster.topics().describe(name);
            confirmation.ask(
                    connection.terminal(), "Delete topic '" + name + "' with all its records?", "nothing was deleted");
            cluster.admin().deleteStream(name);
            if (wait.isWanted()) {
                wait.waiting(connection)
                        .during(
                                "deleting '" + name + "'",
                                limit -> cluster.admin().awaitDeleted(name, limit));
            }
            RetentionViews.afterDeletion(cluster, name).ifPresent(connection::remark);
            String state = wait.isWanted() ? "deleted" : "being deleted";
            return output.print(
                    Map.of("name", name, "state", state), () -> List.of("topic '" + name + "' is " + state));
        });
    }

    private static int finish(
            Cluster cluster,
            ConnectionOptions connection,
            OutputOption output,
            WaitOptions wait,
            String action,
            String name) {
        if (!wait.isWanted()) {
            return output.print(
                    Map.of("name", name, "state", "requested"), () -> List.of(action + " topic '" + name + "'"));
        }
        var unused = wait.waiting(connection).until(action + " '" + name + "'", Waiting.active(cluster, name));
        return print(cluster, output, name);
    }

    private static int print(Cluster cluster, OutputOption output, String name) {
        TopicDescription topic = cluster.topics().describe(name);
        return output.print(TopicViews.json(topic, Map.of()), () -> List.of(TopicViews.line(topic)));
    }
}
