package io.millrace.chaos.accounting;

import io.millrace.chaos.history.Outcome;

/**
 * A record that a writer has sent. All times in this package are milliseconds since the history began.
 *
 * @param id a number that is unique in the history, and that grows with each record of a key
 * @param unit a number that the records of one transaction share, and that no other record has
 * @param sends how often the writer has sent it without an ID by which the stream could recognize a repetition; otherwise 1
 * @param position the sequence number in the acknowledgment, or empty if it has none
 * @param outcome OK if the record was acknowledged, FAIL if it was aborted or rejected, and INFO if that is unknown
 */
public record Write(
        int id,
        int unit,
        String stream,
        String key,
        int checksum,
        int sends,
        String position,
        Outcome outcome,
        long began,
        long ended) {}
