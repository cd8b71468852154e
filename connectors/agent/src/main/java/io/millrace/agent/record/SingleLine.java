package io.millrace.agent.record;

import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Makes one line of a record of several.
 *
 * @param joint what becomes of the ends of lines
 */
public record SingleLine(Joint joint) implements Conversion {

    private static final Pattern LINE_END = Pattern.compile("\r?\n");

    /** What becomes of the ends of lines. */
    public enum Joint {
        /** They go, with the space around the lines. */
        TRIM,
        /** They go, and space stays. */
        NO_TRIM,
        /** Each becomes the two characters {@code \n}; space stays. */
        ESCAPE_NEW_LINE
    }

    @Override
    public String convert(String record, long nowMillis) {
        String between = joint == Joint.ESCAPE_NEW_LINE ? "\\n" : "";
        return LINE_END.splitAsStream(record)
                .map(line -> joint == Joint.TRIM ? line.strip() : line)
                .collect(Collectors.joining(between));
    }
}
