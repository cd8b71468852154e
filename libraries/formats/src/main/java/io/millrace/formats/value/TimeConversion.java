package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.EpochUnit;
import io.millrace.common.schema.Moments;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts values for columns of timestamps and dates. The unit of a number is that of the record's schema, or else that of the
 * column. Only if neither has one does the size of the number decide.
 */
public final class TimeConversion {
    private static final String OUT_OF_RANGE = "is not a time from 4713 BC to 9999";

    private TimeConversion() {}

    /** Returns a point in time, reading a local time as UTC. The unit is that of the column, if it has one. */
    public static Instant instant(JsonNode value, @Nullable EpochUnit unit) throws MisfitException {
        Instant counted = counted(value, unit);
        if (counted != null) {
            return counted;
        }
        String text = value.isTextual() ? value.textValue() : "";
        return (text.isEmpty() ? Optional.<Instant>empty() : Moments.parse(text))
                .or(() -> Numbers.find(value)
                        .filter(number -> text.isEmpty() || !Moments.looksLikeDate(text))
                        .flatMap(Moments::of))
                .orElseThrow(() -> new MisfitException(
                        value, "is not a time, such as \"2026-05-17T10:05:00Z\" or seconds since 1970"));
    }

    /** Returns whether a value that {@link #instant} accepts is a local time, which names no zone. */
    public static boolean isLocal(JsonNode value, @Nullable EpochUnit unit) throws MisfitException {
        return value instanceof TimeValue time
                ? time.isLocal()
                : value.isTextual()
                        && counted(value, unit) == null
                        && !Moments.hasZone(value.textValue())
                        && Moments.looksLikeDate(value.textValue());
    }

    /** Returns a time of day. It rejects one outside a day, which MySQL and PostgreSQL can have. */
    public static LocalTime timeOfDay(JsonNode value) throws MisfitException {
        try {
            return LocalTime.parse(value.asText().strip());
        } catch (DateTimeParseException e) {
            throw new MisfitException(value, "is not a time of day, such as \"10:05:00\"");
        }
    }

    static LocalDate date(JsonNode value, @Nullable EpochUnit unit, ValueBudget budget) throws MisfitException {
        Instant counted = counted(value, unit);
        if (counted != null
                ? !counted.equals(counted.truncatedTo(ChronoUnit.DAYS))
                : Moments.isAfterMidnight(value.asText())) {
            budget.addColumnLoss("drops the time of day");
        }
        if (counted != null) {
            return LocalDate.ofInstant(counted, ZoneOffset.UTC);
        }
        return Moments.date(value.asText())
                .orElseThrow(() -> new MisfitException(
                        value,
                        "is not a date, such as \"2026-05-17\""
                                + (value.isNumber() ? "; use the type date(days) for days since 1970" : "")));
    }

    /** Returns null unless the value is a number whose unit is known. */
    private static @Nullable Instant counted(JsonNode value, @Nullable EpochUnit unit) throws MisfitException {
        if (value instanceof TimeValue time) {
            return time.instant().orElseThrow(() -> new MisfitException(time.description() + " " + OUT_OF_RANGE));
        }
        if (value instanceof Symbol) {
            throw new MisfitException(value, OUT_OF_RANGE);
        }
        // Finding out by an exception that a text is not a number would take longer than reading the time in it.
        if (unit == null || (value.isTextual() && value.textValue().indexOf(':') >= 0)) {
            return null;
        }
        BigDecimal count = Numbers.find(value).orElse(null);
        return count == null
                ? null
                : unit.instant(count)
                        .orElseThrow(() ->
                                new MisfitException(value, unit + " since 1970 " + OUT_OF_RANGE + "; check the unit"));
    }
}
