package io.millrace.controller.group.session;

import io.millrace.common.group.ReportedFailure;
import java.util.Optional;

/**
 * What a worker said of a lease in passing.
 *
 * @param token the lease
 * @param sequenceNumber last record handed to the application; empty = none yet
 * @param millisBehind the age of the oldest record that is not processed
 * @param records records handed to the application since the assignment
 * @param processingMillis time spent in the application for them
 * @param failure what keeps the shard from making progress
 */
public record Progress(
        LeaseEpoch token,
        String sequenceNumber,
        long millisBehind,
        long records,
        long processingMillis,
        Optional<ReportedFailure> failure) {}
