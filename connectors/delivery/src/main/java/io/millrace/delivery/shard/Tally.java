package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.Mark;
import org.jspecify.annotations.Nullable;

/**
 * Counts the stream's records by what became of their payloads, which come in order. A record that was split has failed if any part has, and is
 * dropped if all are. One thread at a time.
 */
final class Tally {

    /** What became of a payload; a later one outweighs an earlier one. */
    enum Fate {
        DROPPED,
        DELIVERED,
        FAILED
    }

    private final long[] counts = new long[Fate.values().length];
    private @Nullable Mark last;
    private Fate ofLast = Fate.DROPPED;

    @SuppressWarnings("EnumOrdinal") // an index that is never stored
    void add(ConsumerRecord record, Fate fate) {
        Mark mark = Mark.of(record);
        if (mark.equals(last)) {
            if (fate.compareTo(ofLast) <= 0) {
                return;
            }
            counts[ofLast.ordinal()]--;
        }
        last = mark;
        ofLast = fate;
        counts[fate.ordinal()]++;
    }

    @SuppressWarnings("EnumOrdinal") // as above
    long count(Fate fate) {
        return counts[fate.ordinal()];
    }
}
