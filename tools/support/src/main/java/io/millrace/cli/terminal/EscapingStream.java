package io.millrace.cli.terminal;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints text with its control characters escaped. Names, tags, records and error messages come from other people, who
 * must not move the cursor, set the title or reorder a line. The escapes are those of JSON, so JSON output keeps its
 * meaning. Bytes pass unchanged. Thread-safe.
 */
final class EscapingStream extends PrintStream {
    /** C0 and C1 controls, line separators, and the controls of bidirectional text that reorder it. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\x{2028}-\\x{202e}\\x{2066}-\\x{2069}]");

    private static final String LAYOUT = "\\r?\\n|\\t";

    private final Pattern special;

    /** @param styles the escape sequences that the program itself uses, which pass */
    EscapingStream(PrintStream out, List<String> styles) {
        super(out, true, StandardCharsets.UTF_8);
        String kept = Stream.concat(Stream.of(LAYOUT), styles.stream().map(Pattern::quote))
                .collect(Collectors.joining("|"));
        special = Pattern.compile("(" + kept + ")|" + CONTROL);
    }

    /** The text on one line, with every control character escaped. */
    static String escaped(String text) {
        return CONTROL.matcher(text).replaceAll(EscapingStream::escape);
    }

    private static String escape(MatchResult control) {
        return Matcher.quoteReplacement(
                String.format(Locale.ROOT, "\\u%04x", (int) control.group().charAt(0)));
    }

    /** In a subclass, {@code println}, {@code printf} and {@code append} print their text through these methods. */
    @Override
    public void print(@Nullable String text) {
        super.print(safe(String.valueOf(text)));
    }

    /** The inherited method would make a second system call for the line's end. */
    @Override
    public void println(@Nullable String text) {
        super.print(safe(String.valueOf(text)) + System.lineSeparator());
    }

    private String safe(String text) {
        return isPlain(text)
                ? text
                : special.matcher(text).replaceAll(found -> found.group(1) == null ? escape(found) : "$1");
    }

    /** A quick test that spares most lines the regular expression. */
    private static boolean isPlain(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if ((Character.isISOControl(c) && c != '\n') || (c >= 0x2028 && c <= 0x2069)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void print(@Nullable Object value) {
        print(String.valueOf(value));
    }
}
