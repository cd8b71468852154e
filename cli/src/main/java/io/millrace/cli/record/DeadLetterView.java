package io.millrace.cli.record;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.DeadLetter;
import io.millrace.client.ReadRecord;
import io.millrace.common.error.MillraceException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A dead letter of the Millrace SDK, shown as the record that it holds. Pure.
 *
 * @param record the original's key, value and headers, at the position of the letter
 */
record DeadLetterView(ReadRecord record, DeadLetter letter) {

    private static final String START = "{\"version\":1,\"application\":";

    /** Returns empty if the record is not a dead letter. */
    static Optional<DeadLetterView> of(ReadRecord stored) {
        try {
            ConsumerRecord original = DeadLetter.original(stored);
            return Optional.of(new DeadLetterView(
                    new ReadRecord(
                            stored.shardId(),
                            stored.sequenceNumber(),
                            stored.subSequenceNumber(),
                            original.partitionKey(),
                            original.explicitHashKey().orElse(null),
                            original.data(),
                            stored.arrivalMillis(),
                            original.details()),
                    DeadLetter.parse(stored.data())));
        } catch (IllegalArgumentException | MillraceException other) {
            return Optional.empty();
        }
    }

    /** Returns whether data is the envelope of a dead letter. Other data is rejected by its first bytes. */
    static boolean isEnvelope(byte[] data) {
        String start = new String(data, 0, Math.min(data.length, START.length()), StandardCharsets.UTF_8);
        try {
            return start.equals(START)
                    && !DeadLetter.parse(data).sequenceNumber().isEmpty();
        } catch (IllegalArgumentException other) {
            return false;
        }
    }
}
