package io.millrace.cli.queue;

import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Ranges;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueStats;
import io.millrace.client.StartPosition;
import io.millrace.client.internal.queue.QueueMessages;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.NotFound;
import io.millrace.common.queue.Queues;
import io.millrace.controller.queue.QueueRequests;
import io.millrace.proto.api.v1.QueueSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A queue in resource files. Its creation defines all settings that it has options for, and updates change what they name. */
public final class DeclaredQueue extends Resource {

    private static final int MAX_NAME = 128;

    /** @param stream empty for a standalone queue */
    private record Creation(String stream, StartPosition start, QueueSettings settings) {
        QueueSpec spec() {
            return QueueRequests.created(
                    QueueMessages.spec(settings).setStreamName(stream).build());
        }
    }

    private final String name;
    private final List<QueueSettings> updates = new ArrayList<>();
    private Optional<Creation> creation = Optional.empty();

    DeclaredQueue(String name) {
        super("Queue '" + name + "'");
        this.name = name;
    }

    DeclaredQueue create(String stream, StartPosition start, QueueSettings settings) {
        creation = Optional.of(new Creation(stream, start, settings));
        return this;
    }

    void update(QueueSettings change) {
        updates.add(change);
    }

    @Override
    public Stage stage() {
        return Stage.QUEUES;
    }

    @Override
    public void check(Declarations files) {
        Ranges.checkName(name, MAX_NAME);
        lines().forEach(DeclaredQueue::checkRanges);
        creation.ifPresent(it -> updated(it.spec()));
    }

    /** The servers would name their fields instead of the options. */
    private static void checkRanges(QueueSettings line) {
        line.visibilityTimeout()
                .ifPresent(it -> Ranges.checkSeconds("--visibility-timeout", it, 0, Queues.MAX_VISIBILITY_SECONDS));
        line.maxReceiveCount().ifPresent(it -> Ranges.check("--max-receives", it, 0, Queues.MAX_RECEIVE_COUNT));
        line.receiveWait().ifPresent(it -> Ranges.checkSeconds("--receive-wait", it, 0, Queues.MAX_WAIT_SECONDS));
        line.delay().ifPresent(it -> Ranges.checkSeconds("--delay", it, 0, Queues.MAX_DELAY_SECONDS));
        line.retention()
                .ifPresent(it -> Ranges.checkSeconds(
                        "--retention", it, Queues.MIN_RETENTION_SECONDS, Queues.MAX_RETENTION_SECONDS));
    }

    private Stream<QueueSettings> lines() {
        return Stream.concat(creation.map(Creation::settings).stream(), updates.stream());
    }

    /** A dead-letter queue must exist first. */
    @Override
    public List<? extends Resource> prerequisites(Lookups lookups) {
        return lines()
                .flatMap(it -> it.deadLetterQueue().stream())
                .reduce((earlier, later) -> later)
                .flatMap(target -> lookups.files().find(DeclaredQueue.class, target))
                .filter(target -> NotFound.asEmpty(
                                () -> lookups.cluster().queues().describe(target.name))
                        .isEmpty())
                .stream()
                .toList();
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        QueueClient queues = lookups.cluster().queues();
        Optional<QueueDescription> found = NotFound.asEmpty(() -> queues.describe(name));
        if (found.isEmpty()) {
            Creation wanted = creation.orElseThrow(
                    () -> CommandFailure.refused("it does not exist; add a line with `queue create`"));
            all.needs("create it")
                    .applyWith(() -> create(queues, name, wanted.stream(), wanted.start(), updated(wanted.spec())));
            return;
        }
        QueueSettings present = found.get().settings();
        String stream = found.get().stream().orElse("");
        QueueSettings wanted = updated(creation.map(Creation::spec)
                .orElseGet(
                        () -> QueueMessages.spec(present).setStreamName(stream).build()));
        creation.ifPresent(it -> all.of("--stream", it.stream(), stream));
        if (all.of("--ordered", wanted.ordered(), present.ordered())
                .leave("That is fixed at the creation. Choose another name, or delete the queue and its messages with "
                        + Differences.command("queue", "delete", name) + ".")) {
            return;
        }
        Duration kept = present.retention().orElse(Duration.ZERO);
        boolean losesMessages =
                wanted.retention().filter(it -> it.compareTo(kept) < 0).isPresent() && mayHaveMessages(queues);
        QueueSettings harmless = losesMessages ? wanted.withRetention(kept) : wanted;
        all.of("--visibility-timeout", wanted, present, QueueSettings::visibilityTimeout)
                .of("--max-receives", wanted, present, QueueSettings::maxReceiveCount)
                .of("--dead-letter-queue", wanted, present, QueueSettings::deadLetterQueue)
                .of("--receive-wait", wanted, present, QueueSettings::receiveWait)
                .of("--delay", wanted, present, QueueSettings::delay)
                .of("--retention", harmless, present, QueueSettings::retention)
                .of(
                        "--content-deduplication",
                        wanted,
                        present,
                        it -> it.contentBasedDeduplication().orElse(false))
                .applyWith(() -> queues.update(name, harmless));
        if (losesMessages) {
            String period = wanted.retention().orElseThrow().toSeconds() + "s";
            all.of("--retention", wanted, present, QueueSettings::retention)
                    .leave("That may delete messages. To accept that, run "
                            + Differences.command("queue", "update", name, "--retention", period) + ".");
        }
    }

    static QueueDescription create(
            QueueClient queues, String name, String stream, StartPosition start, QueueSettings settings) {
        return stream.isEmpty()
                ? queues.create(name, settings)
                : queues.createOverStream(name, stream, start, settings);
    }

    /** What cannot be counted counts as messages. */
    private boolean mayHaveMessages(QueueClient queues) {
        try {
            QueueStats it = queues.stats(name);
            return it.problem().isPresent()
                    || it.available() + it.inFlight() + it.delayed() + it.deadLetters() + it.deadLettersInFlight() > 0;
        } catch (MillraceException deniedOrUnavailable) {
            return true;
        }
    }

    /** Returns what the servers make of the updates, or throws their rejection. */
    private QueueSettings updated(QueueSpec before) {
        QueueSpec.Builder spec = before.toBuilder();
        updates.forEach(it ->
                spec.mergeFrom(QueueRequests.changes(QueueMessages.spec(it).build(), spec.build())));
        return QueueMessages.settings(spec.build());
    }
}
