package io.millrace.node.queuestate;

import io.millrace.proto.storage.v1.MovedRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The messages that have recently moved to a queue in another replica group. A backup may have copied that group before the
 * move and this one after it, and a restore then returns them to this queue.
 *
 * <p>The old queue keeps the row and the record for 24 hours, together with the position of the new record. A restore cuts
 * each queue back to the ends of the shards in the backup. If the new record lies beyond such an end, the message returns:
 * as a dead letter, which then moves again, or at the start of its message group. A backup thus needs no help from the
 * cluster.
 *
 * <p>Copying sources before destinations would not work, because dead letters and redrives move in opposite directions.
 * Moves are not suspended during a backup, because it can take hours, and one that fails must not leave them suspended.
 *
 * <p>Moved messages use disk space in both queues for a day. If a destination was deleted in the day before a backup, a
 * restore returns the messages that had moved there during that day.
 */
final class TransferredMessages {

    /** A backup that takes longer than this can miss moved messages. It is a rule of the log. */
    static final long KEPT_MILLIS = 24 * 3_600_000L;

    private final RowBuffer rows;
    private final byte[] prefix;

    /** No row has a lower sequence. It affects only speed. */
    private long lowest;

    TransferredMessages(RowBuffer rows, QueueKeys keys) {
        this.rows = rows;
        prefix = keys.moved();
    }

    void add(long sequence, MovedRow row) {
        lowest = Math.min(lowest, sequence);
        rows.put(QueueKeys.key(prefix, sequence), row.toByteArray());
    }

    void delete(long sequence) {
        rows.delete(QueueKeys.key(prefix, sequence));
    }

    Optional<Moved> oldest() {
        Optional<Moved> first = page(lowest, 1).stream().findFirst();
        lowest = first.map(Moved::sequence).orElse(Long.MAX_VALUE);
        return first;
    }

    /**
     * Returns the first rows that no backup needs any longer.
     *
     * @param expiredBeforeMillis 0, except below level 11. A message is new in its destination, however old it was here.
     */
    List<Moved> expired(long now, long expiredBeforeMillis, int limit) {
        return oldest().filter(first -> first.isExpired(now, expiredBeforeMillis)).stream()
                .flatMap(first -> page(first.sequence(), limit).stream())
                .takeWhile(moved -> moved.isExpired(now, expiredBeforeMillis))
                .toList();
    }

    /** Returns rows in the order of their sequences. */
    List<Moved> page(long fromSequence, int limit) {
        List<Moved> found = new ArrayList<>();
        for (Rows.Row row : rows.scan(QueueKeys.key(prefix, fromSequence), QueueKeys.end(prefix), limit)) {
            found.add(new Moved(QueueKeys.lastNumber(row.key()), QueueKeys.parse(MovedRow.parser(), row.value())));
        }
        return found;
    }

    record Moved(long sequence, MovedRow row) {

        StoredMessage message() {
            return new StoredMessage(sequence, row.getMessage());
        }

        private boolean isExpired(long now, long expiredBeforeMillis) {
            return now - row.getMovedMillis() >= KEPT_MILLIS
                    || row.getMessage().getArrivalMillis() < expiredBeforeMillis;
        }
    }
}
