package io.millrace.cli.terminal;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;

/** Moments as people read them, in the local time zone. */
public final class Times {

    private static final DateTimeFormatter SECOND =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss").withZone(ZoneId.systemDefault());
    private static final DateTimeFormatter MILLISECOND =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS").withZone(ZoneId.systemDefault());

    private Times() {}

    public static String of(Instant moment) {
        return SECOND.format(moment);
    }

    /** With milliseconds. */
    public static String exactly(long epochMillis) {
        return MILLISECOND.format(Instant.ofEpochMilli(epochMillis));
    }
}
