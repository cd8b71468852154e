package io.millrace.agent.record;

import java.util.List;
import java.util.Optional;

/**
 * The records in a piece of a file.
 *
 * @param records in file order
 * @param consumed the index after the records and any skipped lines
 * @param state the state at that index
 * @param warning why a pattern could not be applied to a line, which then counted as not matching
 */
public record Cut(List<Slice> records, int consumed, CutState state, Optional<String> warning) {

    /** The maximum number of records in a cut. It bounds memory when conversions make short lines much longer. */
    public static final int MAX_RECORDS = 4096;

    /** Whether the piece may contain more records than these. */
    public boolean isFull() {
        return records.size() >= MAX_RECORDS;
    }

    /**
     * One record.
     *
     * @param start the index of its first byte
     * @param end the index after its last byte
     */
    public record Slice(int start, int end, Part part) {}

    /** How a record relates to a line that is too long for one. */
    public enum Part {
        /** The record has whole lines. */
        WHOLE,
        /** The line continues in the next record. */
        CONTINUED,
        LAST
    }
}
