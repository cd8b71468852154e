package io.millrace.delivery.destination;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.record.SequenceNumber;
import java.util.Comparator;

/**
 * Place of a record in its shard.
 *
 * @param sequence of the stored record
 * @param sub index in an aggregated record
 */
public record Mark(SequenceNumber sequence, int sub) implements Comparable<Mark> {

    private static final Comparator<Mark> ORDER =
            Comparator.comparing(Mark::sequence).thenComparingInt(Mark::sub);

    public static Mark of(ConsumerRecord record) {
        return new Mark(record.sequenceNumber(), record.subSequenceNumber());
    }

    /** Reads the result of {@link #text}. */
    public static Mark parse(String text) {
        String[] parts = text.split("/", 2);
        return new Mark(SequenceNumber.parse(parts[0]), Integer.parseInt(parts[1]));
    }

    /** Returns the form in which it is stored. */
    public String text() {
        return sequence + "/" + sub;
    }

    /** Returns the number of the record's shard. */
    public int shard() {
        return sequence.shardNumber();
    }

    public boolean isBefore(Mark other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(Mark other) {
        return ORDER.compare(this, other);
    }
}
