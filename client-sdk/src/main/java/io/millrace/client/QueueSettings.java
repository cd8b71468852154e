package io.millrace.client;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a queue. A setting that is absent has its default in a new queue, and keeps its value in an update.
 * Durations count in whole seconds. Instances are immutable.
 */
public final class QueueSettings {

    private boolean ordered;
    private @Nullable Duration visibilityTimeout;
    private @Nullable Integer maxReceiveCount;
    private @Nullable String deadLetterQueue;
    private @Nullable Duration receiveWait;
    private @Nullable Duration delay;
    private @Nullable Duration retention;
    private @Nullable Boolean contentBasedDeduplication;

    private QueueSettings() {}

    /** {@return settings in which nothing is set} */
    public static QueueSettings defaults() {
        return new QueueSettings();
    }

    /**
     * Delivers the messages of each group in order, to one receiver at a time. In a queue over a stream, the group is the
     * partition key. This setting is fixed at creation.
     *
     * @param ordered whether to keep the order; false by default
     * @return the new settings
     */
    public QueueSettings withOrdered(boolean ordered) {
        QueueSettings copy = copy();
        copy.ordered = ordered;
        return copy;
    }

    /**
     * Sets how long a received message stays hidden.
     *
     * @param timeout up to 12 hours; 30 seconds by default
     * @return the new settings
     */
    public QueueSettings withVisibilityTimeout(Duration timeout) {
        QueueSettings copy = copy();
        copy.visibilityTimeout = timeout;
        return copy;
    }

    /**
     * Sets how often a message is delivered before it becomes a dead letter.
     *
     * @param count 1 to 1,000, or 0 for no limit; by default there is none, or 20 once the queue gets a dead-letter queue
     * @return the new settings
     */
    public QueueSettings withMaxReceiveCount(int count) {
        QueueSettings copy = copy();
        copy.maxReceiveCount = count;
        return copy;
    }

    /**
     * Sets the queue to which the dead letters of a standalone queue move.
     *
     * @param queue a standalone queue, or empty to keep them in the dead-letter state, which is the default
     * @return the new settings
     */
    public QueueSettings withDeadLetterQueue(String queue) {
        QueueSettings copy = copy();
        copy.deadLetterQueue = queue;
        return copy;
    }

    /**
     * Sets how long a receive waits if it specifies no time.
     *
     * @param wait up to 20 seconds; zero by default
     * @return the new settings
     */
    public QueueSettings withReceiveWait(Duration wait) {
        QueueSettings copy = copy();
        copy.receiveWait = wait;
        return copy;
    }

    /**
     * Sets how long a new message of a standalone queue stays hidden.
     *
     * @param delay up to 15 minutes; zero by default
     * @return the new settings
     */
    public QueueSettings withDelay(Duration delay) {
        QueueSettings copy = copy();
        copy.delay = delay;
        return copy;
    }

    /**
     * Sets how long a standalone queue keeps a message.
     *
     * @param retention 1 minute to 14 days; 4 days by default
     * @return the new settings
     */
    public QueueSettings withRetention(Duration retention) {
        QueueSettings copy = copy();
        copy.retention = retention;
        return copy;
    }

    /**
     * Makes an ordered standalone queue derive missing deduplication IDs from the bodies.
     *
     * @param enabled whether to derive them; false by default
     * @return the new settings
     */
    public QueueSettings withContentBasedDeduplication(boolean enabled) {
        QueueSettings copy = copy();
        copy.contentBasedDeduplication = enabled;
        return copy;
    }

    /** {@return whether the messages of a group are delivered in order} */
    public boolean ordered() {
        return ordered;
    }

    /** {@return how long a received message stays hidden} */
    public Optional<Duration> visibilityTimeout() {
        return Optional.ofNullable(visibilityTimeout);
    }

    /** {@return how often a message is delivered before it becomes a dead letter; 0 means no limit} */
    public Optional<Integer> maxReceiveCount() {
        return Optional.ofNullable(maxReceiveCount);
    }

    /** {@return the queue to which dead letters move; the empty name means none} */
    public Optional<String> deadLetterQueue() {
        return Optional.ofNullable(deadLetterQueue);
    }

    /** {@return how long a receive waits if it specifies no time} */
    public Optional<Duration> receiveWait() {
        return Optional.ofNullable(receiveWait);
    }

    /** {@return how long a new message stays hidden} */
    public Optional<Duration> delay() {
        return Optional.ofNullable(delay);
    }

    /** {@return how long a message is kept} */
    public Optional<Duration> retention() {
        return Optional.ofNullable(retention);
    }

    /** {@return whether missing deduplication IDs are derived from the bodies} */
    public Optional<Boolean> contentBasedDeduplication() {
        return Optional.ofNullable(contentBasedDeduplication);
    }

    private QueueSettings copy() {
        QueueSettings copy = new QueueSettings();
        copy.ordered = ordered;
        copy.visibilityTimeout = visibilityTimeout;
        copy.maxReceiveCount = maxReceiveCount;
        copy.deadLetterQueue = deadLetterQueue;
        copy.receiveWait = receiveWait;
        copy.delay = delay;
        copy.retention = retention;
        copy.contentBasedDeduplication = contentBasedDeduplication;
        return copy;
    }
}
