package io.millrace.formats.value;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.ValueNode;
import io.millrace.common.schema.EpochUnit;
import io.millrace.common.schema.Moments;
import io.millrace.common.schema.TimeType;
import io.millrace.common.schema.TimeType.Kind;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A date, time or duration whose meaning a schema gives. A text column gets it in ISO 8601, and a numeric column gets its count. Immutable. */
public final class TimeValue extends ValueNode {

    /** The attribute of a JSON writer that makes it write durations in ISO 8601, and not as their counts. */
    public static final String DURATIONS_AS_TEXT = "durationsAsText";

    private static final long serialVersionUID = 1;

    /** The numbers with which Debezium's connector for PostgreSQL writes infinite timestamps. */
    private static final Map<Long, String> INFINITE_TIMESTAMPS = Map.of(
            9223372036825200000L,
            "infinity",
            -9223372036832400000L,
            "-infinity",
            Long.MAX_VALUE,
            "infinity",
            Long.MIN_VALUE,
            "-infinity");

    /** The same for dates, which differ between the log and a snapshot. All are millions of years away. */
    private static final Map<Long, String> INFINITE_DATES = Map.ofEntries(
            Map.entry((long) Integer.MAX_VALUE, "infinity"),
            Map.entry((long) Integer.MIN_VALUE, "-infinity"),
            Map.entry(2146033979L, "infinity"),
            Map.entry(-2147472691L, "-infinity"),
            Map.entry(-622191234L, "infinity"),
            Map.entry(-625821272L, "-infinity"));

    private final transient TimeType type;
    private final long count;
    private final boolean isNumberInJson;

    public TimeValue(TimeType type, long count) {
        this(type, count, type.kind() == Kind.DURATION);
    }

    private TimeValue(TimeType type, long count, boolean isNumberInJson) {
        this.type = type;
        this.count = count;
        this.isNumberInJson = isNumberInJson;
    }

    /** Returns a value of a JSON record, which remains a number when the record is written as JSON again. */
    public static TimeValue writtenAsNumber(TimeType type, long count) {
        return new TimeValue(type, count, true);
    }

    /** Returns the number in the unit in which the record has it. */
    public long count() {
        return count;
    }

    boolean isLocal() {
        return type.kind() != Kind.TIMESTAMP;
    }

    /** Returns the point in time, or empty for a time of day, a duration, or a time that is infinite or out of range. */
    Optional<Instant> instant() {
        return anyInstant().filter(time -> EpochUnit.isInRange(time.getEpochSecond()));
    }

    private Optional<Instant> anyInstant() {
        if (!type.isSinceEpoch() || infinity() != null || (type.kind() == Kind.DATE && count != (int) count)) {
            return Optional.empty();
        }
        Duration since = length();
        return Optional.of(Instant.ofEpochSecond(since.getSeconds(), since.getNano()));
    }

    /** Returns {@code infinity}, {@code -infinity} or null. */
    public @Nullable String infinity() {
        return type.isSinceEpoch()
                ? (type.kind() == Kind.DATE ? INFINITE_DATES : INFINITE_TIMESTAMPS).get(count)
                : null;
    }

    private Duration length() {
        return Duration.of(count, type.unit().toChronoUnit());
    }

    @Override
    public String asText() {
        if (!type.isSinceEpoch()) {
            return type.kind() == Kind.TIME ? timeOfDay(length()) : length().toString();
        }
        String infinity = infinity();
        return infinity != null ? infinity : anyInstant().map(this::text).orElseGet(this::description);
    }

    /** Returns the value for a message. The count of a time that is out of range shows whether its unit is wrong. */
    String description() {
        return type.isSinceEpoch() && infinity() == null
                ? count + " " + type.unit() + " since 1970"
                : '"' + asText() + '"';
    }

    private String text(Instant time) {
        return switch (type.kind()) {
            case DATE -> LocalDate.ofEpochDay(count).toString();
            case LOCAL_TIMESTAMP -> Moments.format(time).replace("Z", "");
            default -> Moments.format(time);
        };
    }

    private static String timeOfDay(Duration time) {
        Duration size = time.abs();
        String clock = DateTimeFormatter.ISO_LOCAL_TIME.format(
                LocalTime.of(0, size.toMinutesPart(), size.toSecondsPart(), size.toNanosPart()));
        return (time.isNegative() ? "-" : "")
                + (size.toHours() < 10 ? "0" : "")
                + size.toHours()
                + clock.substring("00".length());
    }

    @Override
    public String textValue() {
        return asText();
    }

    @Override
    public JsonNodeType getNodeType() {
        return JsonNodeType.STRING;
    }

    @Override
    public JsonToken asToken() {
        return JsonToken.VALUE_STRING;
    }

    @Override
    public void serialize(JsonGenerator json, SerializerProvider provider) throws IOException {
        if (isNumberInJson && provider.getAttribute(DURATIONS_AS_TEXT) == null) {
            json.writeNumber(count);
        } else {
            json.writeString(asText());
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TimeValue time && count == time.count && type.equals(time.type);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(count);
    }
}
