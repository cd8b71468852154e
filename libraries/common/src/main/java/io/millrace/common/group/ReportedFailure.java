package io.millrace.common.group;

import io.millrace.proto.api.v1.LeaseFailure;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** The failure of a shard, which has the same words in the worker's log, in health checks and in the servers' reports. */
public record ReportedFailure(LeaseFailure failure) {

    /** Returns a clause without a final period. */
    public String describe() {
        return step() + " has failed with " + failure.getExceptionClass() + " since "
                + Instant.ofEpochMilli(failure.getSinceMillis()).truncatedTo(ChronoUnit.SECONDS)
                + (failure.getRetrying() ? ", and is being retried" : ", and is not retried until the worker restarts");
    }

    private String step() {
        return switch (failure.getStep()) {
            case STEP_START -> "starting the processor";
            case STEP_READ -> "reading the shard";
            case STEP_DECODE -> "decoding the next records";
            case STEP_PROCESS ->
                failure.getRecordCount() > 1
                        ? "processing the batch of " + failure.getRecordCount() + " records from "
                                + failure.getSequenceNumber()
                        : "processing record " + failure.getSequenceNumber();
            case STEP_END -> "finishing the shard";
            case FAILED_STEP_UNSPECIFIED, UNRECOGNIZED -> "the worker";
        };
    }
}
