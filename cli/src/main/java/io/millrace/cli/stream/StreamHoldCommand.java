package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.StreamArgument;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.RetentionDescription;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code millrace stream hold}. */
@Command(
        name = "hold",
        description =
                "Show the deliveries, functions and dead letters that keep records from expiring, or give up such a hold.",
        footer = {
            "",
            "Once a hold is off, the records beyond the stream's limits are deleted, whether its holder has read them or not. It stays off until you turn it on. The stream of a standalone queue is queue.NAME.",
            "",
            "Examples:",
            "  millrace stream hold orders",
            "  millrace stream hold orders delivery.archive off",
            "  millrace stream hold queue.mail dead-letters.mail on"
        })
final class StreamHoldCommand implements Callable<Integer> {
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
            paramLabel = "HOLDER",
            description = "delivery.NAME, function.NAME or dead-letters.QUEUE. Omit it to show all holds.")
    private @Nullable String holder;

    @Parameters(index = "2", arity = "0..1", paramLabel = "on|off", description = "New state of its hold.")
    private StreamCompactionCommand.@Nullable Switch wanted;

    StreamHoldCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        String name = holder;
        if (name != null && wanted == null) {
            throw CommandFailure.usage("Add on or off after '" + name + "', or omit it to show all holds.");
        }
        return connection.runOn(stream.name(), cluster -> {
            if (name != null) {
                boolean on = wanted == StreamCompactionCommand.Switch.ON;
                if (!on) {
                    confirmation.ask(
                            connection.terminal(),
                            "Delete the expired records of stream '" + stream.name() + "' that " + name + " holds?",
                            "nothing was changed");
                }
                cluster.admin().setRetentionHold(stream.name(), name, on);
            }
            List<RetentionDescription.Hold> holds =
                    cluster.admin().describeRetention(stream.name()).holds();
            return output.print(holds.stream().map(Json::of).toList(), () -> lines(holds));
        });
    }

    private static List<String> lines(List<RetentionDescription.Hold> holds) {
        Table table = Table.of("HOLDER", "HOLD", ">EXPIRED RECORDS");
        holds.forEach(hold -> table.row(hold.holder(), hold.enabled() ? "on" : "off", Human.count(hold.heldRecords())));
        return holds.isEmpty() ? List.of("no delivery, function or queue reads the stream") : table.lines();
    }
}
