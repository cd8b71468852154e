package io.millrace.access.policy;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Dates of policies and requests: ISO 8601 from the year alone to fractions of a second, or seconds since 1970. */
final class DateText {

    private static final Pattern YEAR = Pattern.compile("\\d{4}");
    private static final Pattern MONTH = Pattern.compile("\\d{4}-\\d{2}");
    private static final Pattern DAY = Pattern.compile("\\d{4}-\\d{2}-\\d{2}");
    private static final Pattern SECONDS = Pattern.compile("-?\\d{1,12}");
    private static final Pattern WITH_ZONE = Pattern.compile(".*T.*(Z|[+-]\\d{2}:\\d{2})");

    private DateText() {}

    /** The moment at which it begins, by UTC where it names no zone; null when it is no date. */
    static @Nullable Instant parse(String text) {
        try {
            if (YEAR.matcher(text).matches()) {
                return day(text + "-01-01");
            }
            if (MONTH.matcher(text).matches()) {
                return day(text + "-01");
            }
            if (DAY.matcher(text).matches()) {
                return day(text);
            }
            if (SECONDS.matcher(text).matches()) {
                return Instant.ofEpochSecond(Long.parseLong(text));
            }
            return WITH_ZONE.matcher(text).matches()
                    ? OffsetDateTime.parse(text).toInstant()
                    : LocalDateTime.parse(text).toInstant(ZoneOffset.UTC);
        } catch (DateTimeException noDate) {
            return null;
        }
    }

    private static Instant day(String text) {
        return LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC);
    }
}
