package io.millrace.agent.flow;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Something that keeps a flow from making progress.
 *
 * @param sinceMillis when it began, since the epoch
 */
public record Stall(Cause cause, String reason, long sinceMillis) {

    /** The kinds of stalls. Their names are values of a metric's label. */
    public enum Cause {
        /** Records are waiting, and none has been stored. */
        DESTINATION(Duration.ofSeconds(10)),
        /** A file or directory cannot be read. The other files are not affected. */
        FILE(Duration.ZERO),
        /** The flow has no working connection to its MQTT broker. */
        BROKER(Duration.ofSeconds(10)),
        /** The flow's thread has not returned from a step. */
        BLOCKED(Duration.ofSeconds(30));

        /** A shorter delay is normal. */
        final Duration threshold;

        Cause(Duration threshold) {
            this.threshold = threshold;
        }
    }

    /** The text for the log and for {@code agent status}. */
    public String describe() {
        return "stalled since " + Instant.ofEpochMilli(sinceMillis).truncatedTo(ChronoUnit.SECONDS) + ": " + reason;
    }
}
