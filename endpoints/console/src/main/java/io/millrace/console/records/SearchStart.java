package io.millrace.console.records;

/**
 * Where a search begins.
 *
 * @param millis for {@link Kind#TIME}, since the epoch
 */
public record SearchStart(Kind kind, long millis) {

    public static final SearchStart OLDEST = new SearchStart(Kind.OLDEST, 0);
    public static final SearchStart END = new SearchStart(Kind.END, 0);

    /** Kinds of positions. */
    public enum Kind {
        /** The oldest record that is kept. */
        OLDEST,
        /** After the newest record. */
        END,
        /** The first record that came at that time or later. */
        TIME
    }

    public static SearchStart time(long millis) {
        return new SearchStart(Kind.TIME, millis);
    }
}
