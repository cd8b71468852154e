package io.millrace.common.schema;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Points in time as records have them: texts as standards, databases and web servers write them, and numbers since 1970. */
public final class Moments {

    private static final String ZONE =
            " ?(?:Z|UTC|GMT)? ?(?<offset>[+-]\\d\\d(?::?\\d\\d){0,2})?" + "(?: UTC|GMT|UTC|\\[(?<region>[\\w/+-]+)])?";
    private static final String FRACTION = "(?:[.,](?<fraction>\\d*))?";
    private static final String TIME = "(?<hour>\\d\\d?):(?<minute>\\d\\d?)(?::(?<second>\\d\\d?)" + FRACTION + ")?";

    /** Only those in which day and month cannot be confused. */
    private static final List<Pattern> NOTATIONS = List.of(
            // 2026-05-17T10:05:03.123+02:00, 2026-5-17 9:05, 2026/05/17
            notation("(?<year>\\d{4})(?<mark>[-/.])(?<month>\\d\\d?)\\k<mark>(?<day>\\d\\d?)(?:T? {0,2}" + TIME + ")?"
                    + ZONE),
            // 20260517, 20260517T100503Z, 20260517100503
            notation("(?<year>(?:19|2[01])\\d\\d)(?<month>\\d\\d)(?<day>\\d\\d)"
                    + "(?:[T ]?(?<hour>\\d\\d):?(?<minute>\\d\\d):?(?<second>\\d\\d)" + FRACTION + ")?" + ZONE),
            // Apache's [17/May/2026:10:05:03 +0200], and HTTP's Sun, 17 May 2026 10:05:03 GMT
            notation("\\[?(?:[a-z]{3}, )?(?<day>\\d\\d?)[-/ ](?<month>[a-z]{3})[-/ ](?<year>\\d{4})(?:[: ]" + TIME
                    + ")?" + ZONE + "]?"));

    private static final Pattern UTC_SUFFIX = Pattern.compile("(?i)(Z|UTC|GMT) ?]?$");

    private static final List<String> MONTHS =
            List.of("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec");

    private static final String UTC_SHAPE = "0000-00-00T00:00:00.000000000";

    /** Where the numbers of {@link #UTC_SHAPE} end. */
    private static final int[] PART_ENDS = {4, 7, 10, 13, 16, 19, 29};

    private static final int MAX_YEAR = 9999;
    private static final int MAX_TEXT_LENGTH = 100;
    private static final int NANO_DIGITS = 9;
    private static final int LAST_SECOND = 59;

    private static final BigDecimal MAX_SECONDS = BigDecimal.TEN.pow(11);
    private static final int THOUSAND = 3;
    private static final int LONGEST_NUMBER = 40;

    private Moments() {}

    private static Pattern notation(String pattern) {
        return Pattern.compile(pattern, Pattern.CASE_INSENSITIVE);
    }

    /** Reads a text, which is in UTC unless it has a zone; empty: it is no point in time. */
    public static Optional<Instant> parse(String text) {
        return parseUtc(text).or(() -> read(text).map(OffsetDateTime::toInstant));
    }

    /** Reads the most common notation, such as 2026-05-17T10:05:03.123Z, several times as fast as the patterns do. */
    private static Optional<Instant> parseUtc(String text) {
        int last = text.length() - 1;
        if (last < UTC_SHAPE.indexOf('.') || last > UTC_SHAPE.length() || text.charAt(last) != 'Z') {
            return Optional.empty();
        }
        int[] parts = new int[7];
        int at = 0;
        for (int part = 0; part < parts.length; part++) {
            int number = 0;
            for (; at < PART_ENDS[part]; at++) {
                int digit = at < last ? text.charAt(at) - '0' : 0;
                if (digit < 0 || digit > 9) {
                    return Optional.empty();
                }
                number = number * 10 + digit;
            }
            if (at < last && text.charAt(at) != UTC_SHAPE.charAt(at)) {
                return Optional.empty();
            }
            parts[part] = number;
            at++;
        }
        try {
            return Optional.of(LocalDateTime.of(parts[0], parts[1], parts[2], parts[3], parts[4], parts[5], parts[6])
                    .toInstant(ZoneOffset.UTC));
        } catch (DateTimeException impossibleOrLeapSecond) {
            return Optional.empty();
        }
    }

    /** Returns whether a text names its time zone or offset. */
    public static boolean hasZone(String text) {
        return match(text)
                .filter(parts -> parts.group("offset") != null
                        || parts.group("region") != null
                        || UTC_SUFFIX.matcher(parts.group()).find())
                .isPresent();
    }

    /** Returns the same text as {@link Instant#toString}, several times as fast. */
    public static String format(Instant time) {
        LocalDateTime utc = LocalDateTime.ofEpochSecond(time.getEpochSecond(), time.getNano(), ZoneOffset.UTC);
        if (utc.getYear() < 0 || utc.getYear() > MAX_YEAR) {
            return time.toString();
        }
        byte[] text = (UTC_SHAPE + "Z").getBytes(StandardCharsets.ISO_8859_1);
        int[] parts = {
            utc.getYear(),
            utc.getMonthValue(),
            utc.getDayOfMonth(),
            utc.getHour(),
            utc.getMinute(),
            utc.getSecond(),
            utc.getNano()
        };
        for (int part = 0; part < parts.length; part++) {
            int at = PART_ENDS[part];
            for (int rest = parts[part]; rest > 0; rest /= 10) {
                text[--at] = (byte) ('0' + rest % 10);
            }
        }
        int end = utc.getNano() == 0 ? UTC_SHAPE.indexOf('.') : UTC_SHAPE.length();
        for (int rest = utc.getNano(); rest != 0 && rest % 1000 == 0; rest /= 1000) {
            end -= THOUSAND;
        }
        text[end] = 'Z';
        return new String(text, 0, end + 1, StandardCharsets.ISO_8859_1);
    }

    /** The day that a text names, whatever its time and zone are; empty: it names none. */
    public static Optional<LocalDate> date(String text) {
        return read(text).map(OffsetDateTime::toLocalDate);
    }

    /** Returns whether a text has a time of day other than midnight. */
    public static boolean isAfterMidnight(String text) {
        return text.length() > UTC_SHAPE.indexOf('T')
                && read(text)
                        .filter(time -> !time.toLocalTime().equals(LocalTime.MIDNIGHT))
                        .isPresent();
    }

    /** Whether a text is written like a date, even an impossible one such as {@code 20261340}. It is then no number since 1970. */
    public static boolean looksLikeDate(String text) {
        return match(text).isPresent();
    }

    private static Optional<Matcher> match(String text) {
        String stripped = text.strip();
        if (stripped.length() <= MAX_TEXT_LENGTH) {
            for (Pattern notation : NOTATIONS) {
                Matcher parts = notation.matcher(stripped);
                if (parts.matches()) {
                    return Optional.of(parts);
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<OffsetDateTime> read(String text) {
        try {
            return match(text)
                    .map(parts ->
                            date(parts).atTime(time(parts)).atZone(zone(parts)).toOffsetDateTime());
        } catch (DateTimeException impossible) {
            return Optional.empty();
        }
    }

    private static LocalDate date(Matcher parts) {
        String month = parts.group("month").toLowerCase(Locale.ROOT);
        return LocalDate.of(
                number(parts.group("year")),
                Character.isDigit(month.charAt(0)) ? number(month) : MONTHS.indexOf(month) + 1,
                number(parts.group("day")));
    }

    /** A leap second counts as the second before it. */
    private static LocalTime time(Matcher parts) {
        String fraction = parts.group("fraction");
        int nanos = fraction == null ? 0 : number((fraction + "0".repeat(NANO_DIGITS)).substring(0, NANO_DIGITS));
        int second = number(parts.group("second"));
        return LocalTime.of(
                number(parts.group("hour")),
                number(parts.group("minute")),
                second == LAST_SECOND + 1 ? LAST_SECOND : second,
                nanos);
    }

    private static ZoneId zone(Matcher parts) {
        String offset = parts.group("offset");
        String region = parts.group("region");
        if (offset != null) {
            return ZoneOffset.of(offset);
        }
        return region == null ? ZoneOffset.UTC : ZoneId.of(region);
    }

    private static int number(@Nullable String digits) {
        return digits == null ? 0 : Integer.parseInt(digits);
    }

    /**
     * Reads a number since 1970: of seconds, and of milliseconds, microseconds or nanoseconds when it would otherwise be later than the year 5100.
     * Empty: it is too large for any of them.
     */
    public static Optional<Instant> of(BigDecimal sinceEpoch) {
        if (sinceEpoch.precision() > LONGEST_NUMBER || Math.abs((long) sinceEpoch.scale()) > LONGEST_NUMBER) {
            return Optional.empty();
        }
        BigDecimal seconds = sinceEpoch;
        for (int unit = 0; unit < 4; unit++) {
            if (seconds.abs().compareTo(MAX_SECONDS) < 0) {
                BigDecimal whole = seconds.setScale(0, RoundingMode.FLOOR);
                long nanos = seconds.subtract(whole).movePointRight(9).longValue();
                return Optional.of(Instant.ofEpochSecond(whole.longValueExact(), nanos));
            }
            seconds = seconds.movePointLeft(THOUSAND);
        }
        return Optional.empty();
    }
}
