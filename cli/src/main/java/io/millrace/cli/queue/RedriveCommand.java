package io.millrace.cli.queue;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.option.Waiting;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.MoveTask;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueStats;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace queue redrive}. */
@Command(
        name = "redrive",
        description = "Deliver all dead letters again.",
        footer = {
            "",
            "The dead letters that a queue keeps itself are restored. The messages of a dead-letter queue move back to the queues"
                    + " that they came from.",
            "",
            "Examples:",
            "  millrace queue redrive billing",
            "  millrace queue redrive failed-mail --to mail --rate 50"
        })
final class RedriveCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final WaitOptions wait = new WaitOptions();

    @Mixin
    private final QueueArgument queue = new QueueArgument();

    @Option(names = "--to", paramLabel = "QUEUE", description = "Move all messages to this queue.")
    private String destination = "";

    @Option(
            names = "--rate",
            paramLabel = "COUNT",
            description = "Move at most this many messages per second, up to 500.")
    private int rate;

    @Option(names = "--cancel", description = "Stop the move that is running.")
    private boolean cancel;

    RedriveCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        if (cancel && (rate != 0 || !destination.isEmpty())) {
            throw CommandFailure.usage("--cancel cannot be combined with --to or --rate");
        }
        return connection.run(cluster -> {
            QueueClient queues = cluster.queues();
            if (cancel) {
                MoveTask running = queues.moveTasks(queue.name()).stream()
                        .filter(task -> task.status() == MoveTask.Status.RUNNING)
                        .findFirst()
                        .orElseThrow(
                                () -> CommandFailure.refused("queue '" + queue.name() + "' has no move in progress"));
                return print(queues.cancelMove(queue.name(), running.id()));
            }
            return isMove(queues) ? move(queues) : restore(queues);
        });
    }

    private boolean isMove(QueueClient queues) {
        if (!destination.isEmpty()) {
            return true;
        }
        if (queues.describe(queue.name()).stream().isPresent()) {
            return false;
        }
        QueueStats stats = queues.stats(queue.name());
        return stats.deadLetters() + stats.deadLettersInFlight() == 0
                && queues.list().stream()
                        .anyMatch(other -> other.settings().deadLetterQueue().equals(Optional.of(queue.name())));
    }

    private int restore(QueueClient queues) {
        if (rate != 0) {
            throw CommandFailure.usage("--rate applies only to moves between queues");
        }
        long restored = queues.restoreAll(queue.name());
        if (restored == 0 && queues.describe(queue.name()).stream().isEmpty()) {
            connection.remark("No queue has '" + queue.name()
                    + "' as its dead-letter queue. To move its messages, name their destination with --to QUEUE.");
        }
        return output.print(
                Map.of("restored", restored), () -> List.of(Human.count(restored, "dead letter") + " restored"));
    }

    private int move(QueueClient queues) {
        MoveTask started = queues.startMove(queue.name(), destination, rate);
        if (!wait.isWanted()) {
            return print(started);
        }
        return print(wait.waiting(connection).until("moving messages", new Waiting.Measured<MoveTask>() {
            private MoveTask task = started;

            @Override
            public Optional<MoveTask> get() {
                task = queues.moveTasks(queue.name()).stream()
                        .filter(it -> it.id().equals(started.id()))
                        .findFirst()
                        .orElse(task);
                return Optional.of(task).filter(it -> it.status() != MoveTask.Status.RUNNING);
            }

            @Override
            public void show(ProgressDisplay progress) {
                progress.update(task.moved(), task.toMove(), "");
            }
        }));
    }

    private int print(MoveTask task) {
        Map<String, Object> json = Json.object();
        json.put("taskId", task.id());
        json.put("status", task.status().name());
        json.put("moved", task.moved());
        json.put("toMove", task.toMove());
        json.put("failureReason", task.failureReason());
        String line =
                Human.count(task.moved()) + " of " + Human.count(task.toMove(), "message") + " moved; the task is "
                        + task.status() + (task.failureReason().isEmpty() ? "" : ": " + task.failureReason());
        output.print(json, () -> List.of(line));
        return task.status() == MoveTask.Status.FAILED ? ExitCode.REFUSED : ExitCode.OK;
    }
}
