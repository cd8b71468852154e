package io.millrace.flink.json;

import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.EpochUnit;
import io.millrace.formats.value.Conversion;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RowConversion;
import io.millrace.formats.value.TimeConversion;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.flink.table.data.DecimalData;
import org.apache.flink.table.data.GenericArrayData;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.logical.ArrayType;
import org.apache.flink.table.types.logical.DecimalType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.MapType;
import org.apache.flink.table.types.logical.MultisetType;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.utils.LogicalTypeChecks;
import org.jspecify.annotations.Nullable;

/** Builds the shared conversions for the types of one table, and wraps their results as Flink's internal values. Not thread-safe. */
final class ColumnConversions {
    private static final int NANO_DIGITS = 9;

    private final JsonTimes times;
    /** The columns with a unit that have not been found yet. */
    private final Set<String> unknownTimes;

    private ColumnConversions(JsonTimes times) {
        this.times = times;
        unknownTimes = new TreeSet<>(times.units().keySet());
    }

    /** @throws IllegalArgumentException if a column's type cannot be read, or if a unit names no column */
    static RowConversion of(RowType type, JsonTimes times) {
        ColumnConversions columns = new ColumnConversions(times);
        RowConversion row = columns.members(type, "");
        if (!columns.unknownTimes.isEmpty()) {
            throw new IllegalArgumentException("'time-units' names " + columns.unknownTimes
                    + ", but the table has no such timestamp or date column");
        }
        return row;
    }

    /** Returns a row of converted values, which may be followed by unset fields. */
    static GenericRowData row(RowType type, List<@Nullable Object> values, int arity) throws MisfitException {
        GenericRowData row = new GenericRowData(arity);
        for (int i = 0; i < values.size(); i++) {
            if (values.get(i) == null && !type.getTypeAt(i).isNullable()) {
                throw new MisfitException("column '" + type.getFieldNames().get(i) + "' is NOT NULL but has no value");
            }
            row.setField(i, values.get(i));
        }
        return row;
    }

    private RowConversion members(RowType type, String prefix) {
        return new RowConversion(
                type.getFieldNames(),
                type.getFields().stream()
                        .map(field -> column(field.getType(), prefix + field.getName()))
                        .toList());
    }

    private Conversion column(LogicalType type, String path) {
        return switch (type.getTypeRoot()) {
            case CHAR, VARCHAR -> shared(Plain.TEXT).then(text -> StringData.fromString((String) text));
            case BINARY, VARBINARY -> shared(Plain.BINARY).then(bytes -> ((ByteBuffer) bytes).array());
            case BOOLEAN -> shared(Plain.BOOLEAN);
            case TINYINT -> shared(Plain.TINYINT).then(number -> ((Integer) number).byteValue());
            case SMALLINT -> shared(Plain.SMALLINT).then(number -> ((Integer) number).shortValue());
            case INTEGER -> shared(Plain.INT);
            case BIGINT -> shared(Plain.INTEGER);
            case FLOAT -> shared(Plain.FLOAT);
            case DOUBLE -> shared(Plain.DOUBLE);
            case DECIMAL -> decimal(((DecimalType) type).getPrecision(), ((DecimalType) type).getScale());
            case DATE -> {
                EpochUnit unit = unit(path);
                yield shared(unit == null ? Plain.DATE : new ColumnType.NumericTime(Plain.DATE, unit))
                        .then(date -> Math.toIntExact(((LocalDate) date).toEpochDay()));
            }
            case TIME_WITHOUT_TIME_ZONE ->
                Conversions.optional(
                        (value, budget) -> TimeConversion.timeOfDay(value).get(ChronoField.MILLI_OF_DAY));
            case TIMESTAMP_WITHOUT_TIME_ZONE -> timestamp(type, times.zone().normalized(), unit(path));
            case TIMESTAMP_WITH_LOCAL_TIME_ZONE -> timestamp(type, ZoneOffset.UTC, unit(path));
            case ROW -> {
                RowType object = (RowType) type;
                RowConversion members = members(object, path + ".");
                yield Conversions.optional(
                        (value, budget) -> row(object, members.convert(value, budget), object.getFieldCount()));
            }
            case ARRAY ->
                Conversions.list(column(((ArrayType) type).getElementType(), path))
                        .then(list -> new GenericArrayData(((List<?>) list).toArray()));
            case MAP -> map(((MapType) type).getKeyType(), column(((MapType) type).getValueType(), path));
            case MULTISET -> map(((MultisetType) type).getElementType(), count());
            default -> throw new IllegalArgumentException("a column of type " + type + " cannot be read from JSON");
        };
    }

    private static Conversion shared(ColumnType type) {
        return Conversions.FINITE.of(type);
    }

    private static Conversion count() {
        Conversion number = shared(Plain.INT);
        return (value, budget) -> Optional.ofNullable(number.convert(value, budget))
                .orElseThrow(() -> new MisfitException(value, "is not a number"));
    }

    private static Conversion decimal(int precision, int scale) {
        return shared(new ColumnType.Decimal(precision, scale))
                .then(number -> DecimalData.fromBigDecimal((BigDecimal) number, precision, scale));
    }

    private Conversion map(LogicalType key, Conversion values) {
        return Conversions.map(column(key, ""), values).then(map -> new GenericMapData((Map<?, ?>) map));
    }

    /** @param zone where an instant is converted to a local time, or UTC for a column of instants */
    private static Conversion timestamp(LogicalType type, ZoneId zone, @Nullable EpochUnit unit) {
        int step = BigInteger.TEN
                .pow(NANO_DIGITS - LogicalTypeChecks.getPrecision(type))
                .intValueExact();
        return Conversions.optional((value, budget) -> {
            Instant time = TimeConversion.instant(value, unit);
            int offset = zone.equals(ZoneOffset.UTC) || TimeConversion.isLocal(value, unit)
                    ? 0
                    : zone.getRules().getOffset(time).getTotalSeconds();
            return TimestampData.fromInstant(
                    time.minusNanos(time.getNano() % step).plusSeconds(offset));
        });
    }

    private @Nullable EpochUnit unit(String path) {
        unknownTimes.remove(path);
        return times.units().get(path);
    }
}
