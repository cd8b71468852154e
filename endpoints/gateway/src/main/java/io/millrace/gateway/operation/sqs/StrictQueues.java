package io.millrace.gateway.operation.sqs;

import io.millrace.common.env.TimeSource;
import io.millrace.gateway.operation.SqsError;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** The refusals of SQS that Millrace has no need for, so that a test can meet them. Each server remembers only its own calls. Thread-safe. */
public final class StrictQueues {

    private static final Duration PAUSE = Duration.ofSeconds(60);
    private static final int MAX_REMEMBERED = 10_000;

    private final boolean isOn;
    private final TimeSource time;

    /** The times of the latest calls by the queues' names, oldest first. */
    private final Map<String, Long> deletions = new LinkedHashMap<>();

    private final Map<String, Long> purges = new LinkedHashMap<>();

    /** @param isOn false if nothing is refused */
    public StrictQueues(boolean isOn, TimeSource time) {
        this.isOn = isOn;
        this.time = time;
    }

    synchronized void checkCreation(String name, Map<String, String> attributes) {
        if (isOn && attributes.getOrDefault(QueueAttributes.FIFO, "").equalsIgnoreCase("false")) {
            throw SqsError.INVALID_ATTRIBUTE_NAME.exception(
                    "Unknown Attribute FifoQueue. Leave it out for a standard queue.");
        }
        if (isRecent(deletions, name)) {
            throw SqsError.DELETED_RECENTLY.exception(
                    "You must wait 60 seconds after deleting a queue before you can create another with the same name.");
        }
    }

    synchronized void checkPurge(String name) {
        if (isRecent(purges, name)) {
            throw SqsError.PURGE_IN_PROGRESS.exception(
                    "Only one PurgeQueue operation on " + name + " is allowed every 60 seconds.");
        }
    }

    synchronized void deleted(String name) {
        remember(deletions, name);
    }

    synchronized void purged(String name) {
        remember(purges, name);
    }

    private boolean isRecent(Map<String, Long> calls, String name) {
        Long nanos = calls.get(name);
        return nanos != null && time.monotonicNanos() - nanos < PAUSE.toNanos();
    }

    private void remember(Map<String, Long> calls, String name) {
        if (isOn) {
            calls.remove(name);
            calls.put(name, time.monotonicNanos());
            if (calls.size() > MAX_REMEMBERED) {
                calls.remove(calls.keySet().iterator().next());
            }
        }
    }
}
