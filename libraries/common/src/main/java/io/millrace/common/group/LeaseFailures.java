package io.millrace.common.group;

import io.millrace.proto.api.v1.LeaseFailure;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Describes the failure of a shard in the same words for the worker's log, health checks and the servers' reports. */
public final class LeaseFailures {

    private LeaseFailures() {}

    /** Returns a clause without a final period. */
    public static String describe(LeaseFailure failure) {
        return step(failure) + " has failed with " + failure.getExceptionClass() + " since "
                + Instant.ofEpochMilli(failure.getSinceMillis()).truncatedTo(ChronoUnit.SECONDS)
                + (failure.getRetrying() ? ", and is being retried" : ", and is not retried until the worker restarts");
    }

    private static String step(LeaseFailure failure) {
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
