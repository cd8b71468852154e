package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Compares the type of a subject's field with that of its column. PostgreSQL reads every value from text, so it would round a
 * fraction, take a number for seconds, or store bytes as their hexadecimal digits, all without an error. Pure.
 *
 * @param holds whether the column keeps the value with this text
 * @param wider a type that keeps the column's values and those of the field, if there is one
 */
record ColumnFit(Predicate<String> holds, Optional<String> wider) {
    private static final Map<String, Integer> INTEGER_BITS =
            Map.of("smallint", Short.SIZE, "integer", Integer.SIZE, "bigint", Long.SIZE);
    private static final Pattern INTEGER = Pattern.compile("\\s*[-+]?\\d{1,100}\\s*");
    private static final Pattern NUMBER = Pattern.compile("(?i)\\s*[-+]?([\\d.]+(e[-+]?\\d+)?|nan|inf|infinity)\\s*");
    private static final Pattern TRUTH = Pattern.compile("(?i)\\s*([01tfyn]|true|false|yes|no|on|off)\\s*");
    private static final Pattern NUMERIC = Pattern.compile("numeric\\((\\d+),(-?\\d+)\\)");
    private static final Optional<ColumnFit> NEVER = Optional.of(new ColumnFit(text -> false, Optional.empty()));

    /** The further digits of a double are noise, as in 0.30000000000000004. */
    private static final MathContext RELIABLE = new MathContext(15);

    /** Returns empty if the column keeps every value, or if only the database can judge them. */
    static Optional<ColumnFit> of(ColumnType field, String column) {
        String own = Table.type(field);
        if (own.equals(column)) {
            return Optional.empty();
        } else if (field == Plain.BINARY || column.equals("bytea")) {
            return NEVER;
        }
        boolean isFraction = field.widened() == Plain.DOUBLE;
        boolean isNumber = isFraction || field.widened() == Plain.INTEGER || field instanceof ColumnType.Decimal;
        Integer bits = INTEGER_BITS.get(column);
        Matcher numeric = NUMERIC.matcher(column);
        if (bits != null) {
            String wider = INTEGER_BITS.containsKey(own)
                    ? own
                    : isFraction && bits < Long.SIZE ? "double precision" : "numeric";
            return INTEGER_BITS.getOrDefault(own, Integer.MAX_VALUE) <= bits
                    ? Optional.empty()
                    : fit(
                            text -> INTEGER.matcher(text).matches() && new BigInteger(text.strip()).bitLength() < bits,
                            isNumber ? wider : null);
        } else if (!isNumber && (numeric.matches() || column.matches("numeric|real|double precision"))) {
            return fit(NUMBER.asMatchPredicate(), null);
        } else if (column.equals("boolean")) {
            return fit(TRUTH.asMatchPredicate(), null);
        } else if (field == Plain.DOUBLE && column.equals("real")) {
            return fit(ColumnFit::isFloat, own);
        } else if (field instanceof ColumnType.Decimal decimal && numeric.matches()) {
            return decimal(decimal, Integer.parseInt(numeric.group(1)), Integer.parseInt(numeric.group(2)));
        } else if (numeric.matches()) {
            int precision = Integer.parseInt(numeric.group(1));
            int scale = Integer.parseInt(numeric.group(2));
            return fit(text -> isDecimal(text, field, precision, scale), "numeric");
        } else if (!isFraction && column.matches("real|double precision")) {
            // PostgreSQL's conversion to numeric would round the values that the column already has.
            return fit(text -> readsBack(text, column.equals("real")), null);
        } else if (own.equals("timestamptz") && column.equals("date")) {
            return fit(text -> text.contains("T00:00:00Z") || text.endsWith("infinity"), null);
        }
        return isNumber && column.matches("(date|time|interval)[^\\[]*") ? NEVER : Optional.empty();
    }

    private static boolean isFloat(String text) {
        double number = Double.parseDouble(text);
        float narrow = (float) number;
        return Double.compare(narrow, number) == 0 || Double.parseDouble(Float.toString(narrow)) == number;
    }

    private static boolean readsBack(String text, boolean isReal) {
        BigDecimal number = new BigDecimal(text);
        double stored = isReal ? number.floatValue() : number.doubleValue();
        BigDecimal digits = number.stripTrailingZeros();
        MathContext compared = digits.scale() <= 0 ? MathContext.UNLIMITED : new MathContext(digits.precision());
        return new BigDecimal(stored, compared).compareTo(number) == 0;
    }

    private static boolean isDecimal(String text, ColumnType field, int precision, int scale) {
        if (text.equals("NaN") || text.endsWith("Infinity")) {
            return text.equals("NaN");
        }
        BigDecimal number =
                new BigDecimal(text, field == Plain.DOUBLE ? RELIABLE : MathContext.UNLIMITED).stripTrailingZeros();
        return number.signum() == 0
                || (number.scale() <= scale && number.precision() - number.scale() <= precision - scale);
    }

    private static Optional<ColumnFit> decimal(ColumnType.Decimal field, int precision, int scale) {
        int whole = Math.max(precision - scale, field.precision() - field.scale());
        int fraction = Math.max(scale, field.scale());
        return whole + fraction == precision
                ? Optional.empty()
                : fit(
                        text -> isDecimal(text, field, precision, scale),
                        "numeric(" + (whole + fraction) + "," + fraction + ")");
    }

    private static Optional<ColumnFit> fit(Predicate<String> holds, @Nullable String wider) {
        return Optional.of(new ColumnFit(holds, Optional.ofNullable(wider)));
    }
}
