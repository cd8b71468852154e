package io.millrace.formats.value;

import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Decimal;
import io.millrace.common.schema.ColumnType.Plain;
import java.util.Map;
import java.util.Set;

/** The table of what a column does with the values of each type. A pair that it does not list is {@link Verdict#UNKNOWN}. Pure. */
public final class TypePairs {
    /** What is known about a pair of types. */
    public enum Verdict {
        /** The column keeps every value. */
        EXACT,
        /** The column keeps the meaning of the values that it can hold, and {@link Conversions} finds those that it cannot. */
        CHECKED,
        /** A destination must convert each value back, or report the column. */
        UNKNOWN
    }

    /** For each column, the other types that it always holds. Decimals depend on their digits, and text holds all but bytes. */
    private static final Map<Plain, Set<Plain>> EXACT = Map.of(
            Plain.SMALLINT, Set.of(Plain.TINYINT),
            Plain.INT, Set.of(Plain.TINYINT, Plain.SMALLINT),
            Plain.INTEGER, Set.of(Plain.TINYINT, Plain.SMALLINT, Plain.INT),
            Plain.FLOAT, Set.of(Plain.TINYINT, Plain.SMALLINT),
            Plain.DOUBLE, Set.of(Plain.TINYINT, Plain.SMALLINT, Plain.INT, Plain.FLOAT),
            Plain.TIMESTAMP, Set.of(Plain.DATE));

    private static final Map<Plain, Integer> INTEGER_DIGITS =
            Map.of(Plain.TINYINT, 3, Plain.SMALLINT, 5, Plain.INT, 10, Plain.INTEGER, 19);

    private TypePairs() {}

    public static Verdict of(ColumnType value, ColumnType column) {
        ColumnType from = withoutUnit(value);
        ColumnType to = withoutUnit(column);
        if (isExact(from, to)) {
            return Verdict.EXACT;
        }
        return isChecked(from, to) ? Verdict.CHECKED : Verdict.UNKNOWN;
    }

    public static boolean isNumber(ColumnType type) {
        return type.widened() == Plain.INTEGER || type.widened() == Plain.DOUBLE || type instanceof Decimal;
    }

    private static ColumnType withoutUnit(ColumnType type) {
        return type instanceof ColumnType.NumericTime time ? time.type() : type;
    }

    private static boolean isExact(ColumnType value, ColumnType column) {
        if (column instanceof Decimal target) {
            int wholeDigits = target.precision() - target.scale();
            return value instanceof Decimal source
                    ? source.scale() <= target.scale() && source.precision() - source.scale() <= wholeDigits
                    : value instanceof Plain plain
                            && INTEGER_DIGITS.getOrDefault(plain, Integer.MAX_VALUE) <= wholeDigits;
        }
        return value.equals(column)
                || (column == Plain.TEXT && value != Plain.BINARY)
                || (column instanceof Plain to
                        && value instanceof Plain from
                        && EXACT.getOrDefault(to, Set.of()).contains(from));
    }

    private static boolean isChecked(ColumnType value, ColumnType column) {
        if (column.widened() == Plain.INTEGER) {
            return (isNumber(value) && value.widened() != Plain.DOUBLE)
                    || value == Plain.TEXT
                    || value == Plain.DATE
                    || value == Plain.TIMESTAMP;
        } else if (column == Plain.DOUBLE || column instanceof Decimal) {
            return isNumber(value) || value == Plain.TEXT;
        }
        return (column == Plain.TIMESTAMP || column == Plain.DATE) && value == Plain.TEXT;
    }
}
