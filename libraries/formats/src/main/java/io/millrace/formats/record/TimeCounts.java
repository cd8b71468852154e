package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import io.millrace.common.schema.Moments;
import io.millrace.common.schema.TimeType;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts the text of a date, time or duration to the number that Avro stores. */
final class TimeCounts {
    private static final Pattern NUMBER = Pattern.compile("-?\\d+");
    private static final Pattern TIME = Pattern.compile("(-?)(\\d{2,9})(:.+)");

    private TimeCounts() {}

    /** A number is a count already. So are digits in a string, as in CSV files, unless they are written like a date. */
    static JsonNode of(JsonNode value, TimeType type) throws BadRecordException {
        String text = value.asText().strip();
        boolean isDate = type.kind() == TimeType.Kind.DATE;
        if (NUMBER.matcher(text).matches()
                && !(type.isSinceEpoch() && (value.isTextual() || isDate) && Moments.looksLikeDate(text))) {
            return value;
        }
        if (type.isSinceEpoch() && (text.equals("infinity") || text.equals("-infinity"))) {
            long max = isDate ? Integer.MAX_VALUE : Long.MAX_VALUE;
            return LongNode.valueOf(text.startsWith("-") ? ~max : max);
        }
        try {
            Duration length = switch (type.kind()) {
                case DATE -> Duration.ofDays(PlainJson.toDate(value).toEpochDay());
                case TIME -> sinceMidnight(text);
                case DURATION -> Duration.parse(text);
                case TIMESTAMP, LOCAL_TIMESTAMP, DATABASE_TIMESTAMP ->
                    Duration.between(
                            Instant.EPOCH,
                            PlainJson.toInstant(value).truncatedTo(type.unit().toChronoUnit()));
            };
            return LongNode.valueOf(length.dividedBy(type.unit().toChronoUnit().getDuration()));
        } catch (DateTimeException | ArithmeticException e) {
            throw PlainJson.misfit(value, "a time that the field can hold");
        }
    }

    private static Duration sinceMidnight(String text) {
        Matcher parts = TIME.matcher(text);
        if (!parts.matches()) {
            throw new DateTimeException(text);
        }
        Duration size = Duration.ofHours(Long.parseLong(parts.group(2)))
                .plusNanos(LocalTime.parse("00" + parts.group(3)).toNanoOfDay());
        return parts.group(1).isEmpty() ? size : size.negated();
    }
}
