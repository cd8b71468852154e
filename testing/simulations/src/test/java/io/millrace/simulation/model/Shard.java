package io.millrace.simulation.model;

import java.util.ArrayList;
import java.util.List;

/**
 * A replica's state of the only shard of a group.
 *
 * @param open whether the shard has been opened
 * @param sealed whether it has stopped accepting records
 * @param records its records, in order
 */
record Shard(boolean open, boolean sealed, List<String> records) {

    static final Shard NONE = new Shard(false, false, List.of());
    static final Shard EMPTY = new Shard(true, false, List.of());
    static final String OPEN = "open";
    static final String SEAL = "seal";

    /** The result of a log entry. */
    enum Answer {
        DONE,
        STORED,
        CLOSED,
        NOT_HERE
    }

    Answer answer(String entry, Mistake mistake) {
        if (entry.equals(OPEN) || entry.equals(SEAL)) {
            return Answer.DONE;
        }
        if (!open) {
            return Answer.NOT_HERE;
        }
        boolean isKnown = records.contains(entry) && !(sealed && mistake == Mistake.SEALED_SHARD_FORGETS);
        if (isKnown || !sealed || mistake == Mistake.SEALED_SHARD_ACCEPTS) {
            return Answer.STORED;
        }
        return Answer.CLOSED;
    }

    Shard apply(String entry, Mistake mistake) {
        if (entry.equals(OPEN)) {
            return open ? this : EMPTY;
        }
        if (entry.equals(SEAL)) {
            return new Shard(open, open, records);
        }
        if (answer(entry, mistake) != Answer.STORED || records.contains(entry)) {
            return this;
        }
        List<String> more = new ArrayList<>(records);
        more.add(entry);
        return new Shard(true, sealed, List.copyOf(more));
    }
}
