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
    private static final Instant FIRST_LIKELY = Instant.parse("1900-01-01T00:00:00Z");
    private static final Instant END_OF_LIKELY = Instant.parse("2100-01-01T00:00:00Z");

    /** A reading that is this close to 1970 is no more likely than the one in microseconds. */
    private static final Duration NEAR_EPOCH = Duration.ofDays(365);

    /** Databases use this day for "never". */
    private static final Instant LAST_DAY = Instant.parse("9999-12-31T00:00:00Z");

    private FirehoseTimes() {}

    /**
     * Returns the more likely of a number's two readings.
     *
     * @param prefersMicros decides if neither is more likely
     */
    static Instant instant(JsonNode value, boolean prefersMicros, ValueBudget budget) throws MisfitException {
        Instant micros;
        try {
            micros = TimeConversion.instant(value, EpochUnit.MICROS);
        } catch (MisfitException notMicros) {
            return TimeConversion.instant(value, null);
        }
        Instant bySize;
        try {
            bySize = TimeConversion.instant(value, null);
        } catch (MisfitException onlyMicros) {
            return micros;
        }
        boolean isMicrosLikely = micros.equals(micros.truncatedTo(ChronoUnit.DAYS)) || !micros.isBefore(LAST_DAY);
        boolean isSizeLikely = Math.abs(bySize.getEpochSecond()) >= NEAR_EPOCH.toSeconds()
                && !bySize.isBefore(FIRST_LIKELY)
                && bySize.isBefore(END_OF_LIKELY)
                && micros.isBefore(END_OF_LIKELY);
        if (isMicrosLikely == isSizeLikely && !micros.equals(bySize)) {
            budget.addColumnLoss("guesses the unit of numbers");
        }
        return (isMicrosLikely == isSizeLikely ? prefersMicros : isMicrosLikely) ? micros : bySize;
    }
}
