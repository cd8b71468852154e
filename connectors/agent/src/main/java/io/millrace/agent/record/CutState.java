package io.millrace.agent.record;

/**
 * Where in a file's structure a position is.
 *
 * @param headerLeft lines of the header that are still to come
 * @param skipping the rest of a line is left out, unless the state is {@link #SPLIT}
 * @param open the last record had no line end; one that follows belongs to it
 * @param ended the footer was met: nothing more is read
 */
public record CutState(int headerLeft, boolean skipping, boolean open, boolean ended) {

    /** Between two records. */
    public static final CutState PLAIN = new CutState(0, false, false, false);

    /** Between two parts of a line that is too long. It has no member of its own, because earlier agents must be able to read the journal. */
    public static final CutState SPLIT = new CutState(0, true, true, false);

    /** At a file's beginning. */
    public static CutState begin(int headerLines) {
        return new CutState(headerLines, false, false, false);
    }
}
