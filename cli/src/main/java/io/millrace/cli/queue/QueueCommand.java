package io.millrace.cli.queue;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.Start;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Times;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueStats;
import io.millrace.client.StartPosition;
import io.millrace.common.error.MillraceException;
import io.millrace.common.queue.Queues;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace queue}, with the commands that manage queues. */
@Command(
        name = "queue",
        description = "Manage work queues, and send and receive their messages.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {SendCommand.class, ReceiveCommand.class, RedriveCommand.class})
public final class QueueCommand {

    /** The settings that are fixed at creation. */
    static final class Kind {

        @Option(
                names = "--stream",
                paramLabel = "STREAM",
                description = "Deliver the records of this stream. Without it, the queue is standalone, as in SQS.")
        private String stream = "";

        @Option(
                names = "--from",
                paramLabel = "START",
                converter = Start.Converter.class,
                description =
                        "With --stream: TRIM_HORIZON (oldest), LATEST, a time such as 2026-05-17T10:05:00Z, or an age such as 15m (default: LATEST).")
        private Optional<Start> start = Optional.empty();

        @Option(
                names = "--ordered",
                description =
                        "Keep the order within each message group or partition key, as a standalone queue whose name ends in .fifo always does.")
        private boolean ordered;

        @Option(
                names = "--sqs",
                description =
                        "Use the defaults of SQS: there is no limit on receives, and a name that ends in .fifo makes the queue ordered.")
        private boolean sqs;
    }

    @Command(
            name = "create",
            description = "Create a standalone queue, or a queue over a stream.",
            footer = {
                "",
                "Examples:",
                "  millrace queue create mail",
                "  millrace queue create jobs.fifo --sqs",
                "  millrace queue create billing --stream orders --from oldest --ordered"
            })
    int create(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin QueueArgument queue,
            @Mixin Kind kind,
            @Mixin QueueOptions options,
            @Mixin IfNotExists ifNotExists)
            throws IOException {
        if (kind.stream.isEmpty() && kind.start.isPresent()) {
            throw CommandFailure.usage("--from needs --stream");
        }
        Instant now =
                Instant.ofEpochMilli(connection.context().environment().time().wallMillis());
        StartPosition start = kind.start.map(it -> it.from(now)).orElse(StartPosition.latest());
        if (start.sequenceNumber() != null) {
            throw CommandFailure.usage(
                    "a queue cannot start at a sequence number; set --from to a time, TRIM_HORIZON or LATEST");
        }
        if (kind.sqs && !kind.stream.isEmpty()) {
            throw CommandFailure.usage("--sqs makes a standalone queue, so it cannot be combined with --stream");
        }
        QueueSettings settings = kind.sqs
                ? SqsDefaults.settings(queue.name(), kind.ordered, options)
                : options.settings()
                        .withOrdered(kind.ordered || (kind.stream.isEmpty() && SqsDefaults.isFifo(queue.name())));
        connection.declare(files -> files.created(DeclaredQueue.class, queue.name(), DeclaredQueue::new)
                .create(kind.stream, start, settings));
        return connection.run(cluster -> {
            IfNotExists.Outcome<QueueDescription> outcome = ifNotExists.create(
                    () -> DeclaredQueue.create(cluster.queues(), queue.name(), kind.stream, start, settings),
                    () -> cluster.queues().describe(queue.name()));
            QueueDescription created = outcome.resource();
            if (outcome.existed()) {
                ifNotExists.report(
                        connection, cluster, new DeclaredQueue(queue.name()).create(kind.stream, start, settings));
                return output.print(QueueViews.json(created), List::of);
            }
            return output.print(QueueViews.json(created), () -> List.of("queue '" + queue.name() + "' is created"));
        });
    }

    @Command(
            name = "update",
            description = "Change the settings of a queue.",
            footer = {"", "Examples:", "  millrace queue update mail --visibility-timeout 5m"})
    int update(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin QueueArgument queue,
            @Mixin QueueOptions options)
            throws IOException {
        if (options.isEmpty()) {
            throw CommandFailure.usage("there is nothing to change; `millrace queue update --help` lists the settings");
        }
        connection.declare(files -> files.changed(DeclaredQueue.class, queue.name(), DeclaredQueue::new)
                .update(options.settings()));
        return connection.run(cluster -> {
            QueueDescription updated = cluster.queues().update(queue.name(), options.settings());
            pendingRetention(cluster, updated).ifPresent(connection::remark);
            return output.print(QueueViews.json(updated), () -> List.of("queue '" + queue.name() + "' is updated"));
        });
    }

    @Command(
            name = "list",
            description = "List the queues with their message counts.",
            footer = {"", "Examples:", "  millrace queue list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<QueueViews.Counted> all = cluster.queues().list().stream()
                    .map(queue -> counted(cluster, queue))
                    .toList();
            return output.print(all.stream().map(QueueViews::json).toList(), () -> QueueViews.table(all));
        });
    }

    @Command(
            name = "describe",
            description = "Show the settings of a queue, its message counts, and the age of its oldest message.",
            footer = {"", "Examples:", "  millrace queue describe mail"})
    int describe(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin QueueArgument queue)
            throws IOException {
        return connection.run(cluster -> {
            QueueViews.Counted counted = counted(cluster, cluster.queues().describe(queue.name()));
            pendingRetention(cluster, counted.queue()).ifPresent(connection::remark);
            return output.print(QueueViews.json(counted), () -> QueueViews.details(counted));
        });
    }

    private static Optional<String> pendingRetention(Cluster cluster, QueueDescription queue) {
        if (queue.stream().isPresent()) {
            return Optional.empty();
        }
        try {
            return cluster.admin()
                    .describeRetention(Queues.ownStream(queue.name()))
                    .graceEnd()
                    .map(end -> "The new retention deletes older messages from " + Times.of(end)
                            + " on. Change it back before then to keep them.");
        } catch (MillraceException unknown) {
            return Optional.empty();
        }
    }

    /** Names the queues whose dead letters go to this one, as far as the caller may list them. */
    private static Optional<String> useAsDeadLetterQueue(Cluster cluster, String name) {
        try {
            List<String> sources = cluster.queues().list().stream()
                    .filter(it -> it.settings().deadLetterQueue().equals(Optional.of(name)))
                    .map(QueueDescription::name)
                    .toList();
            return Optional.of("Queue '" + name + "' is the dead-letter queue of " + String.join(", ", sources)
                            + ", whose dead letters have nowhere to go without it.")
                    .filter(it -> !sources.isEmpty());
        } catch (MillraceException unknown) {
            return Optional.empty();
        }
    }

    /** A queue that cannot be counted, for example because it has no leader, is still shown. */
    private static QueueViews.Counted counted(Cluster cluster, QueueDescription queue) {
        try {
            QueueStats stats = cluster.queues().stats(queue.name());
            return new QueueViews.Counted(queue, Optional.of(stats), stats.problem());
        } catch (MillraceException e) {
            return new QueueViews.Counted(queue, Optional.empty(), Optional.ofNullable(e.getMessage()));
        }
    }

    @Command(
            name = "ack",
            description = "Delete received messages, or make them available again.",
            footer = {
                "",
                "Examples:",
                "  millrace queue ack mail HANDLE",
                "  millrace queue ack mail HANDLE --retry-in 0s"
            })
    int ack(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin QueueArgument queue,
            @Parameters(index = "1..*", arity = "1..*", paramLabel = "HANDLE", description = "Receipt handles.")
                    List<String> handles,
            @Option(
                            names = "--retry-in",
                            paramLabel = "DURATION",
                            converter = DurationConverter.class,
                            description = "Do not delete the messages, but deliver them again after this time.")
                    Optional<Duration> retryIn,
            @Option(names = "--dead-letters", description = "Treat the handles as those of received dead letters.")
                    boolean dead)
            throws IOException {
        if (dead && retryIn.isPresent()) {
            throw CommandFailure.usage("--retry-in does not apply to dead letters; use `millrace queue redrive`");
        }
        return connection.run(cluster -> {
            QueueClient queues = cluster.queues();
            List<Boolean> done = retryIn.map(time -> queues.changeVisibility(queue.name(), handles, time))
                    .orElseGet(() -> dead
                            ? queues.deleteDeadLetters(queue.name(), handles)
                            : queues.delete(queue.name(), handles));
            int stale = Collections.frequency(done, false);
            String line = Human.count(done.size() - stale, "message")
                    + (retryIn.isPresent() ? " to be retried" : " deleted")
                    + (stale == 0 ? "" : "; " + Human.count(stale, "handle") + " had expired");
            output.print(Map.of("done", done), () -> List.of(line));
            return stale == 0 ? ExitCode.OK : ExitCode.REFUSED;
        });
    }

    @Command(
            name = "purge",
            description = "Delete all messages of a queue. A stream keeps its records.",
            footer = {"", "Examples:", "  millrace queue purge mail --yes"})
    int purge(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin QueueArgument queue,
            @Mixin Confirmation confirm)
            throws IOException {
        return connection.run(cluster -> {
            confirm.ask(
                    connection.terminal(),
                    "Delete all messages of queue '" + queue.name() + "'?",
                    "nothing was deleted");
            cluster.queues().purge(queue.name());
            return printState(output, queue, "purged");
        });
    }

    @Command(
            name = "delete",
            description = "Delete a queue with its messages. A stream keeps its records.",
            footer = {"", "Examples:", "  millrace queue delete mail --yes"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin QueueArgument queue,
            @Mixin Confirmation confirm)
            throws IOException {
        return connection.run(cluster -> {
            useAsDeadLetterQueue(cluster, queue.name()).ifPresent(connection::remark);
            confirm.ask(
                    connection.terminal(),
                    "Delete queue '" + queue.name() + "' with all its messages?",
                    "nothing was deleted");
            cluster.queues().deleteQueue(queue.name());
            return printState(output, queue, "deleted");
        });
    }

    private static int printState(OutputOption output, QueueArgument queue, String state) {
        return output.print(
                Map.of("name", queue.name(), "state", state),
                () -> List.of("queue '" + queue.name() + "' is " + state));
    }
}
