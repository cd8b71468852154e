package io.millrace.common.text;

import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Durations as people write them: {@code 7d}, {@code 1h30m}, {@code 500ms}. */
public final class DurationText {

    private static final Pattern PART = Pattern.compile("(\\d{1,12})\\s*(ms|s|m|h|d|w)\\s*");
    private static final Duration LONGEST = Duration.ofMillis(Long.MAX_VALUE);

    private DurationText() {}

    /** @throws IllegalArgumentException if the text is not a duration, or its milliseconds overflow a long */
    public static Duration parse(String text) {
        String parts = text.strip().toLowerCase(Locale.ROOT);
        Matcher part = PART.matcher(parts);
        Duration sum = Duration.ZERO;
        do {
            if (!part.lookingAt()) {
                throw new IllegalArgumentException(
                        "'" + text + "' is not a duration; use a number with ms, s, m, h, d or w, such as 7d or 1h30m");
            }
            sum = sum.plus(of(Long.parseLong(part.group(1)), part.group(2)));
            if (sum.compareTo(LONGEST) > 0) {
                throw new IllegalArgumentException("'" + text + "' is too long; use a shorter duration");
            }
            part.region(part.end(), parts.length());
        } while (part.regionStart() < parts.length());
        return sum;
    }

    private static Duration of(long amount, String unit) {
        return switch (unit) {
            case "ms" -> Duration.ofMillis(amount);
            case "s" -> Duration.ofSeconds(amount);
            case "m" -> Duration.ofMinutes(amount);
            case "h" -> Duration.ofHours(amount);
            case "d" -> Duration.ofDays(amount);
            default -> Duration.ofDays(7 * amount);
        };
    }

    /** In the largest unit that fits without a remainder. */
    public static String format(Duration duration) {
        long millis = duration.toMillis();
        if (millis % 1000 != 0 || millis == 0) {
            return millis + "ms";
        }
        long seconds = millis / 1000;
        if (seconds % 86_400 == 0) {
            return seconds / 86_400 + "d";
        }
        if (seconds % 3600 == 0) {
            return seconds / 3600 + "h";
        }
        return seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
    }
}
