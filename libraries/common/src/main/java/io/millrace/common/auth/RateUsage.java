package io.millrace.common.auth;

import java.time.Duration;

/**
 * A user's use of one rate of its quota on this server.
 *
 * @param debt how long the user must wait until it is back at the rate
 */
public record RateUsage(long bytesPerSecond, Duration debt) {

    public static final RateUsage UNLIMITED = new RateUsage(Long.MAX_VALUE, Duration.ZERO);
}
