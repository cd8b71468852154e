package io.millrace.client;

import io.millrace.common.record.SequenceNumber;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The position at which reading starts. The kinds correspond to {@code ShardIteratorType} in the Kinesis API.
 *
 * @param kind the kind of position
 * @param sequenceNumber the sequence number in decimal for the two SEQUENCE_NUMBER kinds, otherwise {@code null}
 * @param timestampMillis the time in milliseconds since the epoch for AT_TIMESTAMP, otherwise 0
 */
public record StartPosition(Kind kind, @Nullable String sequenceNumber, long timestampMillis) {

    /** The kind of position. */
    public enum Kind {
        /** Starts at the oldest retained record. */
        TRIM_HORIZON,
        /** Starts with the records that are written after the call. */
        LATEST,
        /** Starts at the record with the given sequence number. */
        AT_SEQUENCE_NUMBER,
        /** Starts after the record with the given sequence number. */
        AFTER_SEQUENCE_NUMBER,
        /** Starts at the first record that arrived at or after the given time. */
        AT_TIMESTAMP
    }

    /**
     * Creates a position and checks that the values are consistent.
     *
     * @param kind the kind of position
     * @param sequenceNumber the sequence number in decimal for the two SEQUENCE_NUMBER kinds, otherwise {@code null}
     * @param timestampMillis the time in milliseconds since the epoch for AT_TIMESTAMP, otherwise 0
     * @throws IllegalArgumentException if the kind requires a sequence number and none is given, or if one is given for
     *     any other kind
     */
    public StartPosition {
        boolean needsNumber = kind == Kind.AT_SEQUENCE_NUMBER || kind == Kind.AFTER_SEQUENCE_NUMBER;
        if (needsNumber != Optional.ofNullable(sequenceNumber).isPresent()) {
            throw new IllegalArgumentException(
                    kind + (needsNumber ? " needs a sequence number" : " takes no sequence number"));
        }
    }

    /** {@return the position of the oldest retained record} */
    public static StartPosition trimHorizon() {
        return new StartPosition(Kind.TRIM_HORIZON, null, 0);
    }

    /** {@return the position at the tip of the shard, from which only records written after the call are read} */
    public static StartPosition latest() {
        return new StartPosition(Kind.LATEST, null, 0);
    }

    /**
     * Returns the position of the given record.
     *
     * @param number the sequence number of the first record to read
     * @return the position, which applies to one shard only
     */
    public static StartPosition at(SequenceNumber number) {
        return new StartPosition(Kind.AT_SEQUENCE_NUMBER, number.toString(), 0);
    }

    /**
     * Returns the position immediately after the given record.
     *
     * @param number the sequence number of the last record to skip
     * @return the position, which applies to one shard only
     */
    public static StartPosition after(SequenceNumber number) {
        return new StartPosition(Kind.AFTER_SEQUENCE_NUMBER, number.toString(), 0);
    }

    /**
     * Returns the position for the given time.
     *
     * @param time the earliest arrival time, in whole milliseconds
     * @return the position of the first record that arrived at or after that time
     */
    public static StartPosition at(Instant time) {
        return new StartPosition(Kind.AT_TIMESTAMP, null, time.toEpochMilli());
    }
}
