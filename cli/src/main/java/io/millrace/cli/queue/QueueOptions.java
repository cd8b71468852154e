package io.millrace.cli.queue;

import io.millrace.cli.input.DurationConverter;
import io.millrace.client.QueueSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The settings of a queue that can be changed later. */
final class QueueOptions {

    @Option(
            names = "--visibility-timeout",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "How long a received message stays hidden, up to 12h (default: 30s).")
    private @Nullable Duration visibilityTimeout;

    @Option(
            names = "--max-receives",
            paramLabel = "COUNT",
            description =
                    "Deliveries before a message becomes a dead letter, or 0 for no limit (default: no limit, or 20 with --dead-letter-queue).")
    private @Nullable Integer maxReceives;

    @Option(
            names = "--dead-letter-queue",
            paramLabel = "QUEUE",
            description = "Standalone queues: move dead letters to this queue. With '', they stay in the queue.")
    private @Nullable String deadLetterQueue;

    @Option(
            names = "--receive-wait",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "Default time that a receive waits for messages, up to 20s (default: 0s).")
    private @Nullable Duration receiveWait;

    @Option(
            names = "--delay",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "Standalone queues: how long a new message stays hidden, up to 15m (default: 0s).")
    private @Nullable Duration delay;

    @Option(
            names = "--retention",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "Standalone queues: how long a message is kept, from 1m to 14d (default: 4d).")
    private @Nullable Duration retention;

    @Option(
            names = "--content-deduplication",
            negatable = true,
            description = "Ordered standalone queues: derive missing deduplication IDs from the bodies.")
    private @Nullable Boolean contentDeduplication;

    boolean hasMaxReceives() {
        return maxReceives != null;
    }

    boolean limitsReceives() {
        return maxReceives != null && maxReceives != 0;
    }

    boolean hasDeadLetterQueue() {
        return deadLetterQueue != null && !deadLetterQueue.isEmpty();
    }

    boolean isEmpty() {
        return Stream.of(
                        visibilityTimeout,
                        maxReceives,
                        deadLetterQueue,
                        receiveWait,
                        delay,
                        retention,
                        contentDeduplication)
                .allMatch(Objects::isNull);
    }

    QueueSettings settings() {
        QueueSettings settings = QueueSettings.defaults();
        settings = visibilityTimeout == null ? settings : settings.withVisibilityTimeout(visibilityTimeout);
        settings = maxReceives == null ? settings : settings.withMaxReceiveCount(maxReceives);
        settings = deadLetterQueue == null ? settings : settings.withDeadLetterQueue(deadLetterQueue);
        settings = receiveWait == null ? settings : settings.withReceiveWait(receiveWait);
        settings = delay == null ? settings : settings.withDelay(delay);
        settings = retention == null ? settings : settings.withRetention(retention);
        return contentDeduplication == null ? settings : settings.withContentBasedDeduplication(contentDeduplication);
    }
}
