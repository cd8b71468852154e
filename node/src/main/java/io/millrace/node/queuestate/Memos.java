package io.millrace.node.queuestate;

import com.google.protobuf.ByteString;
import io.millrace.proto.storage.v1.MemoRow;
import io.millrace.proto.storage.v1.QueueRow;
import java.util.Optional;

/**
 * What a queue remembers for a limited time about deduplication IDs and receive attempt IDs, by their hashes. Memos expire by a time
 * of their own, which leaves out the jumps of the cluster's. Otherwise a jump ahead would let a retry through, and after a jump back
 * the queue would drop new messages until the time had caught up.
 */
final class Memos {

    private final RowBuffer rows;
    private final QueueRow.Builder counters;
    private final byte[] prefix;
    private final byte[] expiriesPrefix;
    private final RankedIndex expiries;

    Memos(RowBuffer rows, QueueKeys keys, QueueRow.Builder counters) {
        this.rows = rows;
        this.counters = counters;
        prefix = keys.memos();
        expiriesPrefix = keys.memoExpiries();
        expiries = new RankedIndex(rows, expiriesPrefix);
    }

    /** Leaves out a jump since the last step. Any queue can see one that went back, but only the leader one that went ahead. */
    void noteTime(long now, long jumpMillis, long jumpedToMillis) {
        counters.setMemoOffsetMillis(counters.getMemoOffsetMillis() - leftOut(now, jumpMillis, jumpedToMillis))
                .setLastStepMillis(now);
    }

    /** Returns how much a step at this time would leave out. */
    long leftOut(long now, long jumpMillis, long jumpedToMillis) {
        long last = counters.getLastStepMillis();
        return Math.min(last > 0 && last < jumpedToMillis ? jumpMillis : 0, now - last);
    }

    /** Returns the time of the memos at a time of the cluster. */
    long timeAt(long now) {
        return now + counters.getMemoOffsetMillis();
    }

    Optional<MemoRow> find(ByteString hash, long now) {
        return hash.isEmpty()
                ? Optional.empty()
                : stored(hash.toByteArray()).filter(memo -> memo.getExpiresMillis() > timeAt(now));
    }

    void put(ByteString hash, MemoRow memo) {
        byte[] bytes = hash.toByteArray();
        stored(bytes).ifPresent(old -> expiries.remove(old.getExpiresMillis(), bytes));
        rows.put(QueueKeys.key(prefix, bytes), memo.toByteArray());
        expiries.add(memo.getExpiresMillis(), bytes);
    }

    void clear() {
        rows.deletePrefix(prefix);
        rows.deletePrefix(expiriesPrefix);
    }

    boolean hasExpired(long now) {
        return !expiries.first(timeAt(now), 1).isEmpty();
    }

    void deleteExpired(long now, int limit) {
        for (RankedIndex.Entry entry : expiries.first(timeAt(now), limit)) {
            rows.delete(QueueKeys.key(prefix, entry.rest()));
            expiries.remove(entry.rank(), entry.rest());
        }
    }

    private Optional<MemoRow> stored(byte[] hash) {
        return Optional.ofNullable(rows.get(QueueKeys.key(prefix, hash)))
                .map(row -> QueueKeys.parse(MemoRow.parser(), row));
    }
}
