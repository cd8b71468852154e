package io.millrace.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What keeps the records of a stream beyond its configured limits.
 *
 * @param graceEnd until when the former limits apply after a change that makes more records expire; empty if they do not
 * @param holds one hold for each delivery and function that reads the stream
 * @param rejectsWrites whether writes are rejected because the holds keep records on a disk that is filling
 */
public record RetentionDescription(Optional<Instant> graceEnd, List<Hold> holds, boolean rejectsWrites) {
    /**
     * Keeps its own copy of the holds.
     *
     * @param graceEnd until when the former limits apply
     * @param holds the holds
     * @param rejectsWrites whether writes are rejected
     */
    public RetentionDescription {
        holds = List.copyOf(holds);
    }

    /**
     * The hold of a delivery or function on the records that it has not read.
     *
     * @param holder {@code delivery.NAME} or {@code function.NAME}
     * @param enabled {@code false} if the hold was given up
     * @param heldRecords an upper bound of the records beyond the stream's limits that it has kept in the last seconds
     */
    public record Hold(String holder, boolean enabled, long heldRecords) {}
}
