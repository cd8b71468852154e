package io.millrace.controller.kafkagroup.state;

import java.time.Duration;

/**
 * The session timeouts of the members of Kafka groups.
 *
 * @param min the shortest that a member of the classic protocol may choose
 * @param max the longest that it may choose
 * @param consumer the timeout in the consumer protocol, where the servers choose it, for groups that have no config for it
 */
public record SessionTimeouts(Duration min, Duration max, Duration consumer) {

    public static final SessionTimeouts DEFAULT =
            new SessionTimeouts(Duration.ofSeconds(6), Duration.ofMinutes(30), Duration.ofSeconds(45));

    /** Throws a {@link GroupException} unless a member may choose this timeout. */
    public void check(int millis) {
        if (millis < min.toMillis() || millis > max.toMillis()) {
            throw GroupError.INVALID_SESSION_TIMEOUT.because(
                    "session.timeout.ms is " + millis + ". Set it between " + min.toMillis() + " and " + max.toMillis()
                            + ", or change kafka.min-session-timeout or kafka.max-session-timeout.");
        }
    }
}
