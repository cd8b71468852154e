package io.millrace.client;

import io.millrace.common.error.ErrorCode;
import java.time.Duration;
import java.util.Optional;

/**
 * A single attempt to store a record.
 *
 * @param startedMillis the time at which the record was sent, in milliseconds since the epoch on the client's clock
 * @param duration the time until the response arrived or the client stopped waiting
 * @param error the reason why the attempt failed, or empty if it stored the record
 */
public record PutAttempt(long startedMillis, Duration duration, Optional<ErrorCode> error) {}
