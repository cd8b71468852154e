package io.millrace.cli.function;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Start;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.option.Waiting;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.FunctionClient;
import io.millrace.client.FunctionDescription;
import io.millrace.client.FunctionDescription.Status;
import io.millrace.client.FunctionSettings;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace function}. */
@Command(
        name = "function",
        description = "Call an HTTP handler with batches from a stream or a queue, as AWS Lambda does.",
        synopsisSubcommandLabel = "COMMAND")
public final class FunctionCommand {

    /** The function that a command is about. */
    static final class Named {
        @Parameters(
                index = "0",
                paramLabel = "NAME",
                description = "Name of the function: 1 to 64 letters, digits, '_', '.' or '-'.")
        private String name = "";
    }

    /** The settings that are fixed at creation. */
    static final class Source {

        @Option(names = "--stream", paramLabel = "STREAM", description = "Source stream.")
        private String stream = "";

        @Option(names = "--queue", paramLabel = "QUEUE", description = "Source queue, instead of a stream.")
        private String queue = "";

        @Option(
                names = "--from",
                paramLabel = "START",
                converter = Start.Converter.class,
                description =
                        "Streams: TRIM_HORIZON (oldest), LATEST, a time such as 2026-05-17T10:05:00Z, or an age such as 15m (default: LATEST).")
        private Optional<Start> start = Optional.empty();

        @Option(
                names = "--consumer",
                paramLabel = "NAME",
                description = "Streams: read as this registered consumer (enhanced fan-out).")
        private String consumer = "";

        @Option(
                names = "--deaggregate",
                description = "Streams: unpack the aggregates of the Kinesis Producer Library.")
        private boolean deaggregate;

        private FunctionSettings.Builder settings(Instant now) {
            if (stream.isEmpty() == queue.isEmpty()) {
                throw CommandFailure.usage("specify exactly one of --stream and --queue");
            }
            return (queue.isEmpty() ? FunctionSettings.ofStream(stream) : FunctionSettings.ofQueue(queue))
                    .start(start.map(from -> from.from(now)).orElse(null))
                    .consumer(consumer)
                    .deaggregate(deaggregate);
        }
    }

    @Command(
            name = "create",
            description = "Create a function, and wait until a server has checked it.",
            footer = {
                "",
                "Examples:",
                "  millrace function create orders --stream orders --url https://shop.example.com/orders",
                "  millrace function create mail --queue mail --url http://localhost:8080 --partial-responses"
            })
    int create(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named,
            @Mixin Source source,
            @Mixin FunctionOptions options,
            @Mixin IfNotExists ifNotExists)
            throws IOException {
        FunctionSettings.Builder builder = source.settings(
                Instant.ofEpochMilli(connection.context().environment().time().wallMillis()));
        if (!options.hasHandler()) {
            throw CommandFailure.usage(
                    "specify the handler's --url, or --handler with a name from the server setting delivery.functions");
        }
        FunctionSettings settings =
                options.change(connection.terminal().in()).apply(builder).build();
        connection.declare(files -> files.created(DeclaredFunction.class, named.name, DeclaredFunction::new)
                .create(settings));
        return connection.run(cluster -> {
            IfNotExists.Outcome<FunctionDescription> outcome = ifNotExists.create(
                    () -> cluster.functions().create(named.name, settings),
                    () -> cluster.functions().describe(named.name));
            FunctionDescription function = outcome.resource();
            if (function.status() == Status.DELETING) {
                throw CommandFailure.refused("function " + named.name + " is being deleted; create it when it is gone");
            }
            if (outcome.existed()) {
                ifNotExists.report(connection, cluster, new DeclaredFunction(named.name).create(settings));
            }
            return settled(connection, output, wait, cluster, function);
        });
    }

    @Command(
            name = "list",
            description = "List the functions.",
            footer = {"", "Examples:", "  millrace function list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<FunctionDescription> all = cluster.functions().list();
            return output.print(all.stream().map(FunctionOutput::json).toList(), () -> FunctionOutput.table(all));
        });
    }

    @Command(
            name = "describe",
            description = "Show the settings of a function, the outcomes of its records, and what is stalled.",
            footer = {"", "Examples:", "  millrace function describe orders"})
    int describe(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Named named)
            throws IOException {
        return connection.run(cluster -> {
            FunctionDescription function = cluster.functions().describe(named.name);
            return output.print(FunctionOutput.json(function), () -> FunctionOutput.details(function));
        });
    }

    @Command(
            name = "update",
            description = "Change the settings of a function. It keeps its position.",
            footer = {
                "",
                "Examples:",
                "  millrace function update orders --bisect --max-retries 3 --on-failure stream:failed-orders"
            })
    int update(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named,
            @Mixin FunctionOptions options)
            throws IOException {
        if (options.isEmpty()) {
            throw CommandFailure.usage(
                    "there is nothing to change; `millrace function update --help` lists the settings");
        }
        UnaryOperator<FunctionSettings.Builder> change =
                options.change(connection.terminal().in());
        connection.declare(files -> files.changed(DeclaredFunction.class, named.name, DeclaredFunction::new)
                .update(change));
        return connection.run(cluster ->
                settled(connection, output, wait, cluster, cluster.functions().update(named.name, change)));
    }

    @Command(
            name = "pause",
            description = "Pause a function. It keeps its position.",
            footer = {"", "Examples:", "  millrace function pause orders"})
    int pause(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Named named) throws IOException {
        return connection.run(cluster -> print(output, cluster.functions().pause(named.name)));
    }

    @Command(
            name = "resume",
            description = "Resume a paused or failed function from where it stopped.",
            footer = {"", "Examples:", "  millrace function resume orders"})
    int resume(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named)
            throws IOException {
        return connection.run(cluster ->
                settled(connection, output, wait, cluster, cluster.functions().resume(named.name)));
    }

    @Command(
            name = "delete",
            description = "Delete a function, and wait until its workers have stopped.",
            footer = {"", "Examples:", "  millrace function delete orders"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Mixin Named named)
            throws IOException {
        return connection.run(cluster -> {
            FunctionDescription ending = cluster.functions().delete(named.name);
            if (!wait.isWanted()) {
                return print(output, ending);
            }
            wait.waiting(connection)
                    .until(
                            "stopping function '" + ending.name() + "'",
                            () -> Optional.of(ending)
                                    .filter(it -> cluster.functions().list().stream()
                                            .noneMatch(other -> other.id().equals(it.id()))));
            return output.print(
                    Map.of("name", ending.name(), "status", "DELETED"),
                    () -> List.of("function " + ending.name() + " is deleted"
                            + (ending.settings()
                                            .onFailure()
                                            .filter(it -> it.kind() == FunctionSettings.OnFailure.Kind.BUCKET)
                                            .isPresent()
                                    ? "; erasures no longer reach its failure records"
                                    : "")));
        });
    }

    private static int settled(
            ConnectionOptions connection,
            OutputOption output,
            WaitOptions wait,
            Cluster cluster,
            FunctionDescription found)
            throws IOException {
        FunctionDescription now = checked(
                cluster.functions(),
                found,
                Optional.of(wait.waiting(connection)).filter(it -> wait.isWanted()));
        int printed = print(output, now);
        return !wait.isWanted() || now.statusReason().isEmpty() ? printed : ExitCode.REFUSED;
    }

    /** Waits for the check by a server. An earlier failure is checked again, because its cause may be gone. */
    static FunctionDescription checked(FunctionClient functions, FunctionDescription found, Optional<Waiting> waiting) {
        FunctionDescription changed = found.status() == Status.FAILED ? functions.resume(found.name()) : found;
        return waiting.map(wait -> wait.until(
                        "checking function '" + changed.name() + "'",
                        () -> Optional.of(functions.describe(changed.name())).filter(it -> !awaitsCheck(it))))
                .orElse(changed);
    }

    /** With a reason, it waits for a server that does not exist. */
    private static boolean awaitsCheck(FunctionDescription function) {
        return (function.status() == Status.CREATING || function.status() == Status.UPDATING)
                && function.statusReason().isEmpty();
    }

    private static int print(OutputOption output, FunctionDescription function) throws IOException {
        return output.print(FunctionOutput.json(function), () -> List.of(FunctionOutput.line(function)));
    }
}
