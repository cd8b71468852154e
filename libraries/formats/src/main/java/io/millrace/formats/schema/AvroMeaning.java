package io.millrace.formats.schema;

import io.millrace.common.schema.ConnectTypes;
import io.millrace.common.schema.EpochUnit;
import io.millrace.common.schema.TimeType;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * What the values of an Avro type stand for, by its logical type or by its name in Kafka Connect and Debezium.
 *
 * @param time what a number counts, if the kind is {@code TIME}
 * @param precision the digits of a decimal, or zero if the schema does not say
 */
public record AvroMeaning(Kind kind, @Nullable TimeType time, int precision, int scale) {

    public enum Kind {
        PLAIN,
        /** A number that is a date, a time or a duration. */
        TIME,
        /** A string with a point in time. */
        ZONED_TIMESTAMP,
        /** A string with a JSON document. */
        JSON,
        DECIMAL,
        /** Debezium's record of a scale and an unscaled value. */
        VARIABLE_DECIMAL,
        /** Sixteen bytes. */
        UUID
    }

    private static final AvroMeaning PLAIN = of(Kind.PLAIN);

    /** Reads the properties itself, because Avro drops a decimal whose scale exceeds its precision, as JDBC sources write them. */
    public static AvroMeaning of(Schema type) {
        String logical = Objects.requireNonNullElse(type.getProp("logicalType"), "");
        String connectName = Objects.requireNonNullElse(type.getProp("connect.name"), "");
        return switch (type.getType()) {
            case INT, LONG ->
                timeType(logical, connectName)
                        .map(time -> new AvroMeaning(Kind.TIME, time, 0, 0))
                        .orElse(PLAIN);
            case STRING ->
                switch (connectName) {
                    case ConnectTypes.ZONED_TIMESTAMP -> of(Kind.ZONED_TIMESTAMP);
                    case ConnectTypes.JSON -> of(Kind.JSON);
                    default -> PLAIN;
                };
            case BYTES, FIXED -> {
                if (logical.equals("decimal")) {
                    yield new AvroMeaning(Kind.DECIMAL, null, number(type, "precision"), number(type, "scale"));
                }
                boolean isUuid =
                        logical.equals("uuid") && type.getType() == Schema.Type.FIXED && type.getFixedSize() == 16;
                yield isUuid ? of(Kind.UUID) : PLAIN;
            }
            case RECORD ->
                type.getFullName().equals(ConnectTypes.VARIABLE_SCALE_DECIMAL)
                                && type.getFields().stream()
                                        .map(field -> field.schema().getName())
                                        .toList()
                                        .equals(List.of("int", "bytes"))
                        ? of(Kind.VARIABLE_DECIMAL)
                        : PLAIN;
            default -> PLAIN;
        };
    }

    private static Optional<TimeType> timeType(String logical, String connectName) {
        if (logical.equals("date")) {
            return Optional.of(new TimeType(TimeType.Kind.DATE, EpochUnit.DAYS));
        }
        if (logical.matches("(time|timestamp|local-timestamp)-(millis|micros|nanos)")) {
            int dash = logical.lastIndexOf('-');
            return Optional.of(new TimeType(
                    TimeType.Kind.valueOf(
                            logical.substring(0, dash).replace('-', '_').toUpperCase(Locale.ROOT)),
                    EpochUnit.named(logical.substring(dash + 1)).orElseThrow()));
        }
        return ConnectTypes.time(connectName);
    }

    private static AvroMeaning of(Kind kind) {
        return new AvroMeaning(kind, null, 0, 0);
    }

    private static int number(Schema type, String property) {
        Object value = type.getObjectProp(property);
        return value != null && value.toString().matches("-?\\d{1,9}") ? Integer.parseInt(value.toString()) : 0;
    }
}
