package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.EpochUnit;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Reads the numeric timestamps that Firehose delivers to Iceberg. Amazon requires microseconds, but producers also send seconds,
 * milliseconds and nanoseconds, whose unit follows from their size. Pure.
 */
final class FirehoseTimes {
    /** Present-day seconds and milliseconds, if read as microseconds, are this close to 1970. */
    private static final Duration NEAR_EPOCH = Duration.ofDays(50);

    private FirehoseTimes() {}

    /**
     * Returns the more likely of a number's two readings.
     *
     * @param prefersMicros whether Amazon's unit decides if neither is more likely, unless it gives a time near 1970
     * @throws MisfitException if nothing decides
     */
    static Instant instant(JsonNode value, boolean prefersMicros) throws MisfitException {
        Instant micros;
        try {
            micros = TimeConversion.instant(value, EpochUnit.MICROS);
        } catch (MisfitException notMicros) {
            return TimeConversion.instant(value, null);
        }
        Instant bySize = value instanceof TimeValue
                ? micros
                : TimeConversion.bySize(value).orElse(micros);
        if (!micros.isBefore(TimeConversion.LAST_DAY) || bySize.equals(micros)) {
            return micros;
        }
        boolean isMidnight = micros.equals(micros.truncatedTo(ChronoUnit.DAYS));
        if (isMidnight != (TimeConversion.isLikely(bySize) && micros.isBefore(TimeConversion.END_OF_LIKELY))) {
            return isMidnight ? micros : bySize;
        }
        if (prefersMicros && !TimeConversion.isWithin(micros, NEAR_EPOCH, Instant.EPOCH)) {
            return micros;
        }
        throw new MisfitException(value, "could be a time in several units; write it like \"2026-05-17T10:05:00Z\"");
    }
}
