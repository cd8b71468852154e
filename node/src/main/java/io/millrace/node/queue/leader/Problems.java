package io.millrace.node.queue.leader;

import io.millrace.common.error.SafeText;
import io.millrace.common.grpc.GrpcErrors;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Why parts of a queue make no progress. The start and the end of each problem are logged. Thread-safe. */
final class Problems {

    private static final Logger LOG = LoggerFactory.getLogger(Problems.class);

    /** The work that can be stuck. */
    enum Work {
        READING_BODIES,
        FINDING_RECORDS,
        READING_THE_STREAM,
        MOVING_DEAD_LETTERS,
        MOVE_TASK
    }

    private final String queue;
    private final Map<Work, String> current = new ConcurrentSkipListMap<>();

    Problems(String queue) {
        this.queue = queue;
    }

    void report(Work work, String sentence) {
        if (current.put(work, sentence) == null) {
            LOG.warn("Queue {}: {}", SafeText.of(queue), sentence);
        }
    }

    void report(Work work, String what, Throwable failure) {
        report(work, what + ": " + GrpcErrors.unwrap(failure).getMessage());
    }

    void clear(Work work) {
        String ended = current.remove(work);
        if (ended != null) {
            LOG.info("Queue {}: this problem is resolved: {}", queue, ended);
        }
    }

    /** Returns the current problems, or the empty string. */
    String text() {
        return String.join(" ", current.values());
    }
}
