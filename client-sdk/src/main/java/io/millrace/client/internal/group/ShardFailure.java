package io.millrace.client.internal.group;

import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import io.millrace.common.group.ReportedFailure;
import io.millrace.common.record.SequenceNumber;
import io.millrace.proto.api.v1.FailedStep;
import io.millrace.proto.api.v1.LeaseFailure;
import java.util.Optional;

/**
 * Why a shard makes no progress. A failure lasts from its first occurrence until the shard gets past it, however often the
 * shard is retried or restarted in between. Immutable.
 *
 * @param record the first record of the call that has failed, if the step is to process
 * @param records the number of records in that call
 * @param processed how far the shard was processed when it failed
 * @param sinceMillis the servers' time of the first occurrence
 * @param lastMillis that of the latest one
 * @param times the number of occurrences
 */
record ShardFailure(
        FailedStep step,
        Throwable cause,
        Optional<SequenceNumber> record,
        int records,
        Optional<Position> processed,
        long sinceMillis,
        long lastMillis,
        int times,
        boolean isRetried) {

    /** A read fails once or twice if a server's metadata is late. */
    private static final int FAILED_READS_BEFORE_REPORT = 3;

    /** A processor may store checkpoints rarely or never, so this long without a failure counts as much as a checkpoint. */
    private static final long CONFIRMATION_MILLIS = 120_000;

    /** Combines this failure, which is not over, with its next occurrence. */
    ShardFailure followedBy(ShardFailure next) {
        if (isRead() != next.isRead()) {
            return isRead() ? next : this;
        }
        return new ShardFailure(
                next.step,
                next.cause,
                next.record,
                next.records,
                next.processed,
                sinceMillis,
                next.lastMillis,
                times + 1,
                next.isRetried);
    }

    /**
     * Returns whether a running shard has got past this failure. Only its completion gets past the end of a shard.
     *
     * @param unconfirmed whether the processor may merely be collecting records, and fail again when it writes them
     */
    boolean isOver(Optional<Position> nowProcessed, boolean isCaughtUp, boolean unconfirmed, long nowMillis) {
        if (step == FailedStep.STEP_END || !(isCaughtUp || isPassedBy(nowProcessed))) {
            return false;
        }
        return step != FailedStep.STEP_PROCESS || !unconfirmed || nowMillis - lastMillis >= CONFIRMATION_MILLIS;
    }

    boolean isPassedBy(Optional<Position> position) {
        return !Position.later(processed, position).equals(processed);
    }

    boolean isRead() {
        return step == FailedStep.STEP_READ;
    }

    boolean isReported() {
        return !isRead() || times >= FAILED_READS_BEFORE_REPORT;
    }

    /** Returns a sentence that names the shard, and quotes no record. */
    String describe(Lease lease) {
        return "Shard " + lease.stream() + "/" + lease.shardId() + " is stalled: "
                + new ReportedFailure(toProto()).describe() + ".";
    }

    LeaseFailure toProto() {
        return LeaseFailure.newBuilder()
                .setStep(step)
                .setSequenceNumber(record.map(Object::toString).orElse(""))
                .setRecordCount(records)
                .setExceptionClass(cause.getClass().getName())
                .setSinceMillis(sinceMillis)
                .setRetrying(isRetried)
                .build();
    }
}
