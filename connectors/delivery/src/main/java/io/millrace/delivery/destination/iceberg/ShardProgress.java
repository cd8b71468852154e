package io.millrace.delivery.destination.iceberg;

import io.millrace.common.metadata.RestoreInfo;
import io.millrace.delivery.destination.TableException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The records of one shard that a table has. That is one run up to a position, and a further run after the gap of each restore. The
 * gaps are kept, because the restore of another backup can have its records in them. Not thread-safe.
 */
final class ShardProgress {

    /** The end of each run, by its first offset. */
    private final NavigableMap<Long, Position> runs = new TreeMap<>();

    /**
     * Reads the results of {@link #last} and {@link #gaps}.
     *
     * @param gaps empty if there is only one run, which begins at offset 0
     */
    static ShardProgress parse(Position last, String gaps) {
        ShardProgress progress = new ShardProgress();
        String[] parts = (gaps.isEmpty() ? "0" : gaps).split(",", -1);
        try {
            for (int i = 0; i < parts.length; i += 2) {
                progress.runs.put(Long.parseLong(parts[i]), i + 1 < parts.length ? Position.parse(parts[i + 1]) : last);
            }
        } catch (NumberFormatException e) {
            throw new TableException(
                    "a property of the table has '" + gaps + "' in place of a shard's gaps; restore its previous value",
                    e);
        }
        return progress;
    }

    boolean isEmpty() {
        return runs.isEmpty();
    }

    boolean contains(Position record) {
        Map.Entry<Long, Position> run = runs.floorEntry(record.sequence().offset());
        return run != null && !record.isAfter(run.getValue()) && !isReused(run, record);
    }

    /**
     * Returns whether a later restore, which has continued below a run, has reached its offsets with a new record. The record's time
     * alone would not tell, because arrival times decrease where they were corrected.
     */
    private boolean isReused(Map.Entry<Long, Position> run, Position record) {
        long end = run.getValue().arrivalMillis();
        Map.Entry<Long, Position> below = runs.lowerEntry(run.getKey());
        return below != null && below.getValue().arrivalMillis() > end && record.arrivalMillis() > end;
    }

    /**
     * Adds a record that is not contained. The table must have all earlier records of the stream.
     *
     * @param restoredMillis tells a short gap of the last restore from the gaps of compaction and transactions
     */
    void add(Position record, long restoredMillis) {
        long offset = record.sequence().offset();
        Map.Entry<Long, Position> run = runs.floorEntry(offset);
        long previous = run == null ? 0 : run.getValue().sequence().offset();
        long first = run == null ? 0 : run.getKey();
        boolean followsRestore = run != null
                && run.getValue().arrivalMillis() < restoredMillis
                && restoredMillis <= record.arrivalMillis();
        runs.put(offset - previous > (followsRestore ? 1 : RestoreInfo.MIN_SKIPPED_OFFSETS) ? offset : first, record);
    }

    /** Returns the highest position, which must exist. */
    Position last() {
        return Objects.requireNonNull(runs.lastEntry()).getValue();
    }

    long latestArrivalMillis() {
        return runs.values().stream().mapToLong(Position::arrivalMillis).max().orElse(0);
    }

    /** Returns the beginning and the end of each run, without the last end. */
    String gaps() {
        StringBuilder text = new StringBuilder();
        runs.headMap(runs.lastKey())
                .forEach((first, end) ->
                        text.append(first).append(',').append(end).append(','));
        return runs.lastKey() == 0 ? "" : text.append(runs.lastKey()).toString();
    }
}
