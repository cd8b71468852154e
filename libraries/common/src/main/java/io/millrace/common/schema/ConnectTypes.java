package io.millrace.common.schema;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;

/** The logical types of Kafka Connect and Debezium, by the {@code name} that a field has in a record's embedded schema. */
public final class ConnectTypes {

    /** The unscaled value in Base64. The field's {@code parameters} have the {@code scale}. */
    public static final String DECIMAL = "org.apache.kafka.connect.data.Decimal";

    /** An object with the members {@code scale} and {@code value}, which is the unscaled value in Base64. */
    public static final String VARIABLE_SCALE_DECIMAL = "io.debezium.data.VariableScaleDecimal";

    /** A string of bits as bytes, of which the lowest comes first. */
    public static final String BITS = "io.debezium.data.Bits";

    /** A JSON document in a string. */
    public static final String JSON = "io.debezium.data.Json";

    /** What Debezium writes in place of a large value that an update has left unchanged. */
    public static final String UNAVAILABLE_VALUE = "__debezium_unavailable_value";

    /** A point in time in ISO 8601. */
    public static final String ZONED_TIMESTAMP = "io.debezium.time.ZonedTimestamp";

    private static final Map<String, TimeType> TIMES = Map.ofEntries(
            entry("org.apache.kafka.connect.data.Date", TimeType.Kind.DATE, EpochUnit.DAYS),
            entry("org.apache.kafka.connect.data.Timestamp", TimeType.Kind.TIMESTAMP, EpochUnit.MILLIS),
            entry("org.apache.kafka.connect.data.Time", TimeType.Kind.TIME, EpochUnit.MILLIS),
            entry("io.debezium.time.Date", TimeType.Kind.DATE, EpochUnit.DAYS),
            entry("io.debezium.time.Timestamp", TimeType.Kind.DATABASE_TIMESTAMP, EpochUnit.MILLIS),
            entry("io.debezium.time.MicroTimestamp", TimeType.Kind.DATABASE_TIMESTAMP, EpochUnit.MICROS),
            entry("io.debezium.time.NanoTimestamp", TimeType.Kind.DATABASE_TIMESTAMP, EpochUnit.NANOS),
            entry("io.debezium.time.Time", TimeType.Kind.TIME, EpochUnit.MILLIS),
            entry("io.debezium.time.MicroTime", TimeType.Kind.TIME, EpochUnit.MICROS),
            entry("io.debezium.time.NanoTime", TimeType.Kind.TIME, EpochUnit.NANOS),
            entry("io.debezium.time.MicroDuration", TimeType.Kind.DURATION, EpochUnit.MICROS),
            entry("io.debezium.time.NanoDuration", TimeType.Kind.DURATION, EpochUnit.NANOS));

    /** Arithmetic with larger numbers would take too long. */
    private static final int MAX_DECIMAL_SIZE = 1000;

    private ConnectTypes() {}

    private static Map.Entry<String, TimeType> entry(String name, TimeType.Kind kind, EpochUnit unit) {
        return Map.entry(name, new TimeType(kind, unit));
    }

    /** Returns what the numbers of a type count, or empty if it is not a numeric time. */
    public static Optional<TimeType> time(String name) {
        return Optional.ofNullable(TIMES.get(name));
    }

    /** Decodes a decimal. Returns empty if the text is not Base64, or if its length or the scale exceeds 1,000. */
    public static Optional<BigDecimal> decimal(String base64, int scale) {
        if (base64.length() > MAX_DECIMAL_SIZE || Math.abs((long) scale) > MAX_DECIMAL_SIZE) {
            return Optional.empty();
        }
        try {
            return Optional.of(new BigDecimal(new BigInteger(Base64.getDecoder().decode(base64)), scale));
        } catch (IllegalArgumentException notBase64OrEmpty) {
            return Optional.empty();
        }
    }
}
