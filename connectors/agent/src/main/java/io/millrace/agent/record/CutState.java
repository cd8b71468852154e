package io.millrace.agent.record;

/**
 * Where in a file's structure a position is.
 *
 * @param headerLeft lines of the header that are still to come
 * @param skipping the rest of a record that was too long is left out
 * @param open the last record had no line end; one that follows belongs to it
 * @param ended the footer was met: nothing more is read
 */
public record CutState(int headerLeft, boolean skipping, boolean open, boolean ended) {

    /** Between two records. */
    public static final CutState PLAIN = new CutState(0, false, false, false);

    /** At a file's beginning. */
    public static CutState begin(int headerLines) {
        return new CutState(headerLines, false, false, false);
    }
}
