package io.millrace.common.text;

import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses bytes or bytes per second with a decimal or binary unit: 50MB/s, 2TB, 512MiB. */
public final class ByteCounts {
    private static final Pattern FORM = Pattern.compile("(\\d+(?:\\.\\d+)?)\\s*([a-z]+)(?:/s)?");

    private static final Map<String, Double> UNITS = Map.of(
            "b", 1.0,
            "kb", 1e3,
            "mb", 1e6,
            "gb", 1e9,
            "tb", 1e12,
            "kib", 1024.0,
            "mib", 1024.0 * 1024,
            "gib", 1024.0 * 1024 * 1024,
            "tib", 1024.0 * 1024 * 1024 * 1024);

    private ByteCounts() {}

    /** Returns the number of bytes, or nothing if the text is not a size. */
    public static OptionalDouble parse(String text) {
        Matcher matcher = FORM.matcher(text.strip().toLowerCase(Locale.ROOT));
        Double unit = matcher.matches() ? UNITS.get(matcher.group(2)) : null;
        return unit == null ? OptionalDouble.empty() : OptionalDouble.of(Double.parseDouble(matcher.group(1)) * unit);
    }
}
