package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Optional;
import java.util.Set;

/** Converts values for numeric columns. JSON may have its numbers in quotes. */
final class Numbers {
    private static final int MAX_TEXT_LENGTH = 100;
    /** Far beyond all that columns hold. Calculating with a larger exponent could exhaust the memory. */
    private static final int MAX_SCALE = 1000;
    /** A program that uses binary fractions writes 0.30000000000000004 for 0.3; this many of its digits are reliable. */
    private static final MathContext RELIABLE = new MathContext(15, RoundingMode.HALF_EVEN);

    private static final int MAX_DIGITS_OF_DOUBLE = 17;

    /** A float keeps every number with this many digits. */
    private static final int DIGITS_OF_FLOAT = 6;

    // The types hold all integers below these.
    private static final double EXACT_IN_FLOAT = 0x1p24;
    private static final double EXACT_IN_DOUBLE = 0x1p53;
    /** JSON has no numbers for these, so Jackson and Protocol Buffers write them as texts. */
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    private Numbers() {}

    static long whole(JsonNode value, int bits) throws MisfitException {
        long max = Long.MAX_VALUE >> (Long.SIZE - bits);
        try {
            long number = value.isInt() || value.isLong()
                    ? value.longValue()
                    : read(value).longValueExact();
            if (number >= ~max && number <= max) {
                return number;
            }
        } catch (ArithmeticException fractionOrTooLarge) {
            // Reported below.
        }
        throw new MisfitException(
                value,
                bits == Long.SIZE ? "is not a 64-bit integer" : "is not a whole number from " + ~max + " to " + max);
    }

    static double toDouble(JsonNode value, ValueBudget budget) throws MisfitException {
        // Widening 0.1f directly would give 0.10000000149011612.
        if (value.isFloat() || isNotFinite(value)) {
            return Double.parseDouble(value.asText());
        }
        double number = value.isNumber() ? value.doubleValue() : read(value).doubleValue();
        checkFraction(value, number, Plain.DOUBLE, budget);
        return number;
    }

    static float toFloat(JsonNode value, ValueBudget budget) throws MisfitException {
        if (isNotFinite(value)) {
            return Float.parseFloat(value.asText());
        }
        float number = value.isNumber() ? value.floatValue() : read(value).floatValue();
        checkFraction(value, number, Plain.FLOAT, budget);
        return number;
    }

    private static boolean isNotFinite(JsonNode value) {
        return value.isTextual() && NOT_FINITE.contains(value.textValue());
    }

    private static void checkFraction(JsonNode value, double number, Plain type, ValueBudget budget)
            throws MisfitException {
        if (Double.isInfinite(number)) {
            throw new MisfitException(value, "is too large for a " + type);
        }
        if (value.isFloat() || ((value.isInt() || value.isLong()) && Math.abs(number) < EXACT_IN_FLOAT)) {
            return;
        }
        if (value instanceof ExactDecimal ? !readsBack(read(value), number) : losesDigits(value, number)) {
            throw new MisfitException(
                    value, "would be rounded in a " + type + "; give it a column of the type integer, decimal or text");
        }
        if (roundsFraction(value, number, type)) {
            // A subject names a float as such, but a double is also Millrace's choice for JSON Schema's numbers.
            if (type == Plain.DOUBLE && budget.expectsAllMembers()) {
                throw new MisfitException(
                        value, "would be rounded in a double; use a column list with decimal, text or double for it");
            }
            budget.addColumnLoss("rounds numbers");
        }
    }

    /** A fraction without a declared type may be a double that was printed with up to 17 digits, of which the last ones are noise. */
    private static boolean roundsFraction(JsonNode value, double number, Plain type) {
        if (value.isDouble()) {
            return number != value.doubleValue()
                    && Double.parseDouble(Float.toString((float) number)) != value.doubleValue();
        }
        Optional<BigDecimal> given = find(value);
        boolean isKept = given.isEmpty()
                || (Math.abs(number) >= Float.MIN_NORMAL
                        && Math.abs(number) < EXACT_IN_DOUBLE
                        && given.get().precision() <= (type == Plain.FLOAT ? DIGITS_OF_FLOAT : MAX_DIGITS_OF_DOUBLE));
        // The shortest notation of a power of two need not be the nearest one of its length.
        return !isKept
                && !readsBack(given.orElseThrow(), number)
                && BigDecimal.valueOf(number).compareTo(given.orElseThrow()) != 0;
    }

    private static boolean readsBack(BigDecimal given, double stored) {
        return new BigDecimal(stored, new MathContext(given.stripTrailingZeros().precision())).compareTo(given) == 0;
    }

    /** An integer must stay the same, and a decimal must read back with all its digits. Other fractions are approximate anyway. */
    private static boolean losesDigits(JsonNode value, double number) throws MisfitException {
        boolean isDecimal = JsonTrees.isDeclaredDecimal(value);
        if (value.isFloatingPointNumber() && !isDecimal) {
            return value.isBigDecimal() && Math.abs(number) >= EXACT_IN_FLOAT && losesWholeDigits(value, number);
        }
        BigDecimal stored = new BigDecimal(number);
        BigDecimal given = read(value);
        BigDecimal digits = given.stripTrailingZeros();
        if (given.scale() == 0 || (isDecimal && digits.scale() <= 0)) {
            return stored.compareTo(given) != 0;
        }
        return isDecimal ? !readsBack(given, number) : losesWholeDigits(value, number);
    }

    /** Finds 9007199254740993.0. A number such as 6.02e23 does not claim to have all its digits. */
    private static boolean losesWholeDigits(JsonNode value, double number) {
        return find(value)
                .filter(given -> given.scale() > 0
                        && given.subtract(new BigDecimal(number)).abs().compareTo(BigDecimal.ONE) >= 0)
                .isPresent();
    }

    static BigDecimal decimal(JsonNode value, ColumnType.Decimal type) throws MisfitException {
        BigDecimal number = read(value);
        BigDecimal near = number.setScale(type.scale(), RoundingMode.HALF_EVEN);
        if (near.compareTo(number) != 0 && (JsonTrees.isDeclaredDecimal(value) || !isNoise(number, near))) {
            throw new MisfitException(value, "has more than " + type.scale() + " digits after the decimal point");
        }
        if (near.precision() > type.precision()) {
            throw new MisfitException(
                    value, "has more than " + (type.precision() - type.scale()) + " digits before the decimal point");
        }
        return near;
    }

    /** Noise follows a run of zeros or nines, so a result that needs all reliable digits has been rounded. */
    private static boolean isNoise(BigDecimal number, BigDecimal near) {
        return number.precision() > RELIABLE.getPrecision()
                && number.precision() <= MAX_DIGITS_OF_DOUBLE
                && near.stripTrailingZeros().precision() < RELIABLE.getPrecision()
                && number.round(RELIABLE).compareTo(near.round(RELIABLE)) == 0;
    }

    private static BigDecimal read(JsonNode value) throws MisfitException {
        return find(value).orElseThrow(() -> new MisfitException(value, "is not a number"));
    }

    /** Returns empty if the value is not a number. */
    static Optional<BigDecimal> find(JsonNode value) {
        BigDecimal number;
        if (value.isNumber()) {
            number = value.isFloat() ? new BigDecimal(value.asText()) : value.decimalValue();
        } else if (value instanceof TimeValue time) {
            number = BigDecimal.valueOf(time.count());
        } else if (value instanceof Bits bits && bits.binaryValue().length <= MAX_TEXT_LENGTH) {
            number = new BigDecimal(Bits.number(bits.binaryValue()));
        } else if (value instanceof Symbol symbol) {
            number = BigDecimal.valueOf(symbol.number());
        } else if (value.isTextual() && value.textValue().length() <= MAX_TEXT_LENGTH) {
            try {
                number = new BigDecimal(value.textValue().strip());
            } catch (NumberFormatException none) {
                return Optional.empty();
            }
        } else {
            return Optional.empty();
        }
        return Math.abs((long) number.scale()) > MAX_SCALE ? Optional.empty() : Optional.of(number);
    }
}
