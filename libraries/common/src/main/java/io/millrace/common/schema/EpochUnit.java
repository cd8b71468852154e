package io.millrace.common.schema;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The unit of a time that a record has as a number since 1970-01-01T00:00Z. A schema names it as in {@code timestamp(micros)}. */
public enum EpochUnit {
    DAYS("86400"),
    SECONDS("1"),
    MILLIS("0.001"),
    MICROS("0.000001"),
    NANOS("0.000000001");

    private static final BigDecimal MIN_SECONDS =
            BigDecimal.valueOf(Instant.parse("-4712-01-01T00:00:00Z").getEpochSecond());
    private static final BigDecimal END_SECONDS =
            BigDecimal.valueOf(Instant.parse("+10000-01-01T00:00:00Z").getEpochSecond());
    private static final int MAX_DIGITS = 40;
    private static final int NANO_DIGITS = 9;

    private final BigDecimal seconds;

    EpochUnit(String seconds) {
        this.seconds = new BigDecimal(seconds);
    }

    /** Returns the unit with this name, in any letter case. */
    public static Optional<EpochUnit> named(String name) {
        return Arrays.stream(values())
                .filter(unit -> unit.name().equalsIgnoreCase(name))
                .findFirst();
    }

    /** Returns the time, or empty if it is not in the years 4713 BC to 9999, which usually means that the unit is wrong. */
    public Optional<Instant> instant(BigDecimal count) {
        if (count.precision() > MAX_DIGITS || Math.abs((long) count.scale()) > MAX_DIGITS) {
            return Optional.empty();
        }
        BigDecimal exact = count.multiply(seconds);
        if (exact.compareTo(MIN_SECONDS) < 0 || exact.compareTo(END_SECONDS) >= 0) {
            return Optional.empty();
        }
        BigDecimal whole = exact.setScale(0, RoundingMode.FLOOR);
        return Optional.of(Instant.ofEpochSecond(
                whole.longValueExact(),
                exact.subtract(whole).movePointRight(NANO_DIGITS).longValue()));
    }

    /** Returns the same unit in {@code java.time}. */
    public ChronoUnit toChronoUnit() {
        return switch (this) {
            case DAYS -> ChronoUnit.DAYS;
            case SECONDS -> ChronoUnit.SECONDS;
            case MILLIS -> ChronoUnit.MILLIS;
            case MICROS -> ChronoUnit.MICROS;
            case NANOS -> ChronoUnit.NANOS;
        };
    }

    /** Returns whether a time is in the years 4713 BC to 9999, which every destination can hold. */
    public static boolean isInRange(long epochSecond) {
        return epochSecond >= MIN_SECONDS.longValue() && epochSecond < END_SECONDS.longValue();
    }

    /** Returns the name that schemas use. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
