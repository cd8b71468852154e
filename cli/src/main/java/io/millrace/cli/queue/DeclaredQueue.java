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
import io.millrace.common.error.MillraceException;
import io.millrace.common.queue.Queues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A queue in resource files. Its creation defines all settings that it has options for, and updates change what they name. */
public final class DeclaredQueue extends Resource {

    private static final int MAX_NAME = 128;

    /** @param stream empty for a standalone queue */
    private record Creation(String stream, StartPosition start, QueueSettings settings) {}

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
        QueueSettings wanted = wanted(QueueSettings.defaults());
        wanted.visibilityTimeout()
                .ifPresent(it -> Ranges.checkSeconds("--visibility-timeout", it, 0, Queues.MAX_VISIBILITY_SECONDS));
        wanted.maxReceiveCount().ifPresent(it -> Ranges.check("--max-receives", it, 0, Queues.MAX_RECEIVE_COUNT));
        wanted.receiveWait().ifPresent(it -> Ranges.checkSeconds("--receive-wait", it, 0, Queues.MAX_WAIT_SECONDS));
        wanted.delay().ifPresent(it -> Ranges.checkSeconds("--delay", it, 0, Queues.MAX_DELAY_SECONDS));
        wanted.retention()
                .ifPresent(it -> Ranges.checkSeconds(
                        "--retention", it, Queues.MIN_RETENTION_SECONDS, Queues.MAX_RETENTION_SECONDS));
        if (creation.isEmpty()) {
            return;
        }
        if (!creation.get().stream().isEmpty()
                && Stream.of(
                                wanted.deadLetterQueue(),
                                wanted.delay(),
                                wanted.retention(),
                                wanted.contentBasedDeduplication())
                        .anyMatch(Optional::isPresent)) {
            throw CommandFailure.usage(
                    "--dead-letter-queue, --delay, --retention and --content-deduplication apply only"
                            + " to standalone queues; remove them or --stream");
        }
        if (!wanted.ordered() && wanted.contentBasedDeduplication().orElse(false)) {
            throw CommandFailure.usage("--content-deduplication needs --ordered");
        }
    }

    /** A dead-letter queue must exist first. */
    @Override
    public List<? extends Resource> prerequisites(Lookups lookups) {
        return wanted(QueueSettings.defaults())
                .deadLetterQueue()
                .flatMap(target -> lookups.files().find(DeclaredQueue.class, target))
                .filter(target -> Lookups.find(() -> lookups.cluster().queues().describe(target.name))
                        .isEmpty())
                .stream()
                .toList();
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        QueueClient queues = lookups.cluster().queues();
        Optional<QueueDescription> found = Lookups.find(() -> queues.describe(name));
        if (found.isEmpty()) {
            Creation wanted = creation.orElseThrow(
                    () -> CommandFailure.refused("it does not exist; add a line with `queue create`"));
            all.needs("create it")
                    .applyWith(() -> create(queues, name, wanted.stream(), wanted.start(), wanted(wanted.settings())));
            return;
        }
        QueueSettings present = found.get().settings();
        QueueSettings wanted = wanted(present);
        creation.ifPresent(
                it -> all.of("--stream", it.stream(), found.get().stream().orElse("")));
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

    /** @param present counts only if no line creates the queue */
    private QueueSettings wanted(QueueSettings present) {
        QueueSettings wanted =
                creation.map(it -> changed(defaults(it), it.settings())).orElse(present);
        for (QueueSettings update : updates) {
            wanted = changed(wanted, update);
        }
        return wanted;
    }

    private static QueueSettings defaults(Creation creation) {
        QueueSettings common = QueueSettings.defaults()
                .withOrdered(creation.settings().ordered())
                .withVisibilityTimeout(Duration.ofSeconds(Queues.DEFAULT_VISIBILITY_SECONDS))
                .withMaxReceiveCount(0)
                .withReceiveWait(Duration.ZERO);
        if (!creation.stream().isEmpty()) {
            return common;
        }
        QueueSettings standalone = common.withDeadLetterQueue("")
                .withDelay(Duration.ZERO)
                .withRetention(Duration.ofSeconds(Queues.DEFAULT_RETENTION_SECONDS));
        return common.ordered() ? standalone.withContentBasedDeduplication(false) : standalone;
    }

    /** Returns what the servers make of an update. */
    private static QueueSettings changed(QueueSettings before, QueueSettings change) {
        boolean getsLimit = !change.deadLetterQueue().orElse("").isEmpty()
                && before.deadLetterQueue().orElse("").isEmpty()
                && before.maxReceiveCount().orElse(0) == 0;
        QueueSettings it = getsLimit ? before.withMaxReceiveCount(Queues.RECEIVES_WITH_DEAD_LETTER_QUEUE) : before;
        it = change.visibilityTimeout().map(it::withVisibilityTimeout).orElse(it);
        it = change.maxReceiveCount().map(it::withMaxReceiveCount).orElse(it);
        it = change.deadLetterQueue().map(it::withDeadLetterQueue).orElse(it);
        it = change.receiveWait().map(it::withReceiveWait).orElse(it);
        it = change.delay().map(it::withDelay).orElse(it);
        it = change.retention().map(it::withRetention).orElse(it);
        return change.contentBasedDeduplication()
                .map(it::withContentBasedDeduplication)
                .orElse(it);
    }
}
