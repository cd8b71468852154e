package io.millrace.cli.group;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.cli.terminal.Times;
import io.millrace.client.ConsumerDescription;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code millrace consumer}. */
@Command(
        name = "consumer",
        description = "Manage registered consumers, each of which has a dedicated 2 MB/s per shard.",
        synopsisSubcommandLabel = "COMMAND")
public final class ConsumerCommand {

    @Command(
            name = "register",
            description = "Register a consumer.",
            footer = {"", "Examples:", "  millrace consumer register orders billing"})
    int register(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin ConsumerArguments consumer,
            @Mixin IfNotExists ifNotExists)
            throws IOException {
        DeclaredConsumer declared = new DeclaredConsumer(consumer.stream(), consumer.name());
        connection.declare(files -> files.changed(DeclaredConsumer.class, declared.title(), _ -> declared));
        return connection.runOn(consumer.stream(), cluster -> {
            IfNotExists.Outcome<ConsumerDescription> outcome = ifNotExists.create(
                    () -> cluster.admin().registerConsumer(consumer.stream(), consumer.name()),
                    () -> cluster.admin().describeConsumer(consumer.stream(), consumer.name()));
            if (outcome.existed()) {
                ifNotExists.report(connection, cluster, declared);
            }
            return show(output, outcome.resource());
        });
    }

    @Command(
            name = "list",
            description = "List a stream's registered consumers.",
            footer = {"", "Examples:", "  millrace consumer list orders"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin StreamArgument stream)
            throws IOException {
        return connection.runOn(stream.name(), cluster -> {
            List<ConsumerDescription> consumers = cluster.admin().listConsumers(stream.name());
            if (consumers.isEmpty()) {
                connection.remark("Stream '" + stream.name() + "' has no registered consumers.");
            }
            return output.print(
                    consumers.stream().map(Json::of).toList(),
                    () -> consumers.isEmpty() ? List.of() : table(consumers));
        });
    }

    @Command(
            name = "describe",
            description = "Show one registered consumer.",
            footer = {"", "Examples:", "  millrace consumer describe orders billing"})
    int describe(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin ConsumerArguments consumer)
            throws IOException {
        return connection.runOn(
                consumer.stream(),
                cluster -> show(output, cluster.admin().describeConsumer(consumer.stream(), consumer.name())));
    }

    @Command(
            name = "deregister",
            description = "Deregister a consumer.",
            footer = {"", "Examples:", "  millrace consumer deregister orders billing"})
    int deregister(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin ConsumerArguments consumer)
            throws IOException {
        return connection.runOn(consumer.stream(), cluster -> {
            cluster.admin().deregisterConsumer(consumer.stream(), consumer.name());
            return output.print(
                    Map.of("stream", consumer.stream(), "name", consumer.name(), "status", "DEREGISTERED"),
                    () -> List.of("consumer '" + consumer.name() + "' of stream '" + consumer.stream()
                            + "' is deregistered"));
        });
    }

    private static int show(OutputOption output, ConsumerDescription consumer) {
        return output.print(Json.of(consumer), () -> table(List.of(consumer)));
    }

    private static List<String> table(List<ConsumerDescription> consumers) {
        Table table = Table.of("STREAM", "CONSUMER", "STATUS", "CREATED");
        for (ConsumerDescription consumer : consumers) {
            table.row(consumer.stream(), consumer.name(), consumer.status(), Times.of(consumer.created()));
        }
        return table.lines();
    }
}
