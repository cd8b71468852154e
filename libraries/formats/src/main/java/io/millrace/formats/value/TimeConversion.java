package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.EpochUnit;
import io.millrace.common.schema.Moments;
import java.math.BigDecimal;
import java.time.Duration;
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
 * column. If neither has one, the size of the number decides, but only if that gives a likely time.
 */
public final class TimeConversion {
    private static final String OUT_OF_RANGE = "is not a time from 4713 BC to 9999";

    private static final Instant FIRST_LIKELY = Instant.parse("1900-01-01T00:00:00Z");
    static final Instant END_OF_LIKELY = Instant.parse("2100-01-01T00:00:00Z");

    /** A number that is this close to 1970 in seconds is so in every unit. */
    private static final Duration NEAR_EPOCH = Duration.ofDays(365);

    /** Go and .NET use this time for "not set". */
    private static final Instant FIRST_DAY = Instant.parse("0001-01-01T00:00:00Z");

    /** Databases use this day for "never". */
    static final Instant LAST_DAY = Instant.parse("9999-12-31T00:00:00Z");

    /** The time in 1978 that {@link #LAST_DAY} becomes, because its number has the size of the next finer unit. */
    private static final Instant LAST_DAY_BY_SIZE = Instant.ofEpochMilli(LAST_DAY.getEpochSecond());

    private static final Duration DAY_BY_SIZE =
            Duration.ofMillis(Duration.ofDays(1).toSeconds());

    private TimeConversion() {}

    /** Returns a point in time, reading a local time as UTC. The unit is that of the column, if it has one. */
    public static Instant instant(JsonNode value, @Nullable EpochUnit unit) throws MisfitException {
        Instant counted = counted(value, unit);
        if (counted != null) {
            return counted;
        }
        String text = value.isTextual() ? value.textValue() : "";
        Optional<Instant> written = text.isEmpty() ? Optional.empty() : Moments.parse(text);
        if (written.isPresent()) {
            return written.get();
        }
        Instant guess = bySize(value)
                .orElseThrow(() -> new MisfitException(
                        value, "is not a time, such as \"2026-05-17T10:05:00Z\" or seconds since 1970"));
        if (!isLikely(guess) && !guess.equals(Instant.EPOCH) && !guess.equals(FIRST_DAY)) {
            throw new MisfitException(
                    value,
                    "could be a time in several units; name the unit, as in the type timestamp(millis) or SQL's option 'time-units'");
        }
        return guess;
    }

    /** Reads a number in the unit that its size suggests. Returns empty for any other value. */
    static Optional<Instant> bySize(JsonNode value) {
        return Numbers.find(value)
                .filter(number -> !value.isTextual() || !Moments.looksLikeDate(value.textValue()))
                .flatMap(Moments::of);
    }

    /** Returns whether the result of {@link #bySize} is much more likely than the readings in other units. */
    static boolean isLikely(Instant guess) {
        return !guess.isBefore(FIRST_LIKELY)
                && guess.isBefore(END_OF_LIKELY)
                && !isWithin(guess, NEAR_EPOCH, Instant.EPOCH)
                && !isWithin(guess, DAY_BY_SIZE.multipliedBy(2), LAST_DAY_BY_SIZE);
    }

    static boolean isWithin(Instant time, Duration distance, Instant other) {
        return Math.abs(time.getEpochSecond() - other.getEpochSecond()) < distance.toSeconds();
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
            if (budget.expectsAllMembers()) {
                throw new MisfitException(
                        value,
                        "has a time of day, which a date would drop; use a column list with timestamp or date for it");
            }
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
