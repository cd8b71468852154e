package io.millrace.common.metadata;

/** Names the streams in which a mirror's rejoin saves the records that a promoted stream lacks. */
public final class DivergedStreams {
    private static final int MAX_NAME = 200;

    private DivergedStreams() {}

    /** Returns what the names begin with. The number of the promotion follows. */
    public static String prefix(String stream) {
        return (stream.length() > MAX_NAME
                        ? stream.substring(0, MAX_NAME) + "-" + Integer.toHexString(stream.hashCode())
                        : stream)
                + ".diverged-";
    }
}
