package io.millrace.client.internal.group;

import io.millrace.proto.api.v1.FailedStep;
import java.util.List;

/** Takes the failures that a shard's tasks cannot deal with. Callers must not hold the shard's lock. */
interface ShardFailures {

    /** Stops a shard that cannot be processed, until it restarts or the group takes it back. */
    void stop(FailedStep step, List<LaneRecord> items, Throwable cause);

    /** Logs a failure. The application is told when it begins, and when it becomes final. */
    void report(ShardFailure noted, Throwable cause);
}
