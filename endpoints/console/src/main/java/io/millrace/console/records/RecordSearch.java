package io.millrace.console.records;

import io.millrace.client.ReadRecord;
import io.millrace.client.kpl.KplDeaggregator;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.search.RecordFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Predicate;

/**
 * Looks for records in many shards at once, in the order in which they came. A step ends after some seconds or megabytes, so that
 * nobody who searches harms those who read; the next one goes on where it was. Blocks.
 */
public final class RecordSearch {

    /** What one step may cost. */
    public record Budget(Duration time, long bytes) {
        public static final Budget DEFAULT = new Budget(Duration.ofSeconds(5), 50L << 20);
    }

    private static final int MIN_LOADED = 8;

    private final ShardReader reader;
    private final TimeSource time;
    private final Budget budget;

    public RecordSearch(ShardReader reader, TimeSource time, Budget budget) {
        this.reader = reader;
        this.time = time;
        this.budget = budget;
    }

    /** Where a search begins in each shard. */
    public Map<Integer, Long> begin(List<SearchedShard> shards, SearchStart start) {
        List<Long> offsets = reader.offsets(shards, start);
        Map<Integer, Long> positions = new HashMap<>();
        for (int i = 0; i < shards.size(); i++) {
            positions.put(shards.get(i).number(), offsets.get(i));
        }
        return positions;
    }

    /**
     * Takes a step.
     *
     * @param positions from {@link #begin} or the last step; shards without one are not looked at
     * @param most records to find
     */
    public Found step(
            List<SearchedShard> shards,
            Direction direction,
            Map<Integer, Long> positions,
            RecordFilter filter,
            int most) {
        return step(shards, direction, positions, Map.of(), filter, most, record -> true);
    }

    /**
     * Takes a step that a consumer of the records may end early.
     *
     * @param bounds going forward, the offsets that must be reached before all records count as searched; going backward, the
     *     oldest offsets to search. The default is 0.
     * @param wantsMore gets each record that is found. Once it returns false, it gets only the rest of the current aggregate.
     */
    public Found step(
            List<SearchedShard> shards,
            Direction direction,
            Map<Integer, Long> positions,
            Map<Integer, Long> bounds,
            RecordFilter filter,
            int most,
            Predicate<ReadRecord> wantsMore) {
        int loaded = Math.max(MIN_LOADED, Math.min(most, 2 * most / Math.max(1, shards.size())));
        List<ShardCursor> cursors = shards.stream()
                .filter(shard -> positions.containsKey(shard.number()))
                .map(shard -> new ShardCursor(
                        shard,
                        direction,
                        positions.getOrDefault(shard.number(), 0L),
                        bounds.getOrDefault(shard.number(), 0L),
                        loaded))
                .toList();
        Step step = new Step(cursors, direction, time.monotonicNanos(), wantsMore);
        Found.End end;
        try {
            end = step.run(filter, most);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.THROUGHPUT_EXCEEDED) {
                throw e;
            }
            end = Found.End.BUSY;
        }
        return step.found(end, positions);
    }

    private final class Step {

        private final List<ShardCursor> cursors;
        private final PriorityQueue<ShardCursor> heads;
        private final long startNanos;
        private final Predicate<ReadRecord> wantsMore;
        private final List<ReadRecord> records = new ArrayList<>();
        private long lookedAt;
        private long lookedAtBytes;
        private long loadedBytes;
        private long reachedMillis;
        private long skipped;
        private String skipReason = "";
        private boolean isEnough;

        Step(List<ShardCursor> cursors, Direction direction, long startNanos, Predicate<ReadRecord> wantsMore) {
            this.wantsMore = wantsMore;
            this.cursors = cursors;
            this.startNanos = startNanos;
            heads = new PriorityQueue<>(Math.max(1, cursors.size()), ShardCursor.inOrder(direction));
        }

        Found.End run(RecordFilter filter, int most) {
            if (!load(cursors)) {
                return Found.End.BUSY;
            }
            while (!heads.isEmpty()) {
                if (records.size() >= most || isEnough) {
                    return Found.End.ENOUGH;
                }
                // Decompressing and filtering one record can take long.
                if (lookedAt > 0 && hasTaken(budget.time())) {
                    return Found.End.BUDGET;
                }
                ShardCursor next = heads.remove();
                look(next.next(), filter);
                if (next.hasNext()) {
                    heads.add(next);
                } else if (next.mayHaveMore()) {
                    if (isSpent()) {
                        return Found.End.BUDGET;
                    }
                    if (!load(List.of(next))) {
                        return Found.End.BUSY;
                    }
                }
            }
            return Found.End.ALL;
        }

        Found found(Found.End end, Map<Integer, Long> before) {
            Map<Integer, Long> positions = new HashMap<>(before);
            cursors.forEach(cursor -> positions.put(cursor.shardNumber(), cursor.position()));
            return new Found(
                    List.copyOf(records), positions, end, lookedAt, lookedAtBytes, reachedMillis, skipped, skipReason);
        }

        /** Until each has a record, or no more of them. Returns false if a replica has to catch up first. */
        private boolean load(List<ShardCursor> empty) {
            List<ShardCursor> waiting =
                    empty.stream().filter(ShardCursor::mayHaveMore).toList();
            while (!waiting.isEmpty()) {
                List<ShardReader.Page> parts =
                        reader.read(waiting.stream().map(ShardCursor::wanted).toList());
                for (int i = 0; i < parts.size(); i++) {
                    if (waiting.get(i).isBehind(parts.get(i))) {
                        return false;
                    }
                    parts.get(i).records().forEach(record -> loadedBytes += record.data().length);
                    waiting.get(i).load(parts.get(i));
                }
                waiting.stream().filter(ShardCursor::hasNext).forEach(heads::add);
                waiting = waiting.stream()
                        .filter(cursor -> !cursor.hasNext() && cursor.mayHaveMore())
                        .toList();
            }
            return true;
        }

        private void look(ReadRecord stored, RecordFilter filter) {
            lookedAt++;
            lookedAtBytes += stored.data().length;
            reachedMillis = stored.arrivalMillis();
            List<ReadRecord> users = KplDeaggregator.deaggregate(stored);
            for (ReadRecord user : users) {
                // A position cannot point into an aggregate, so the rest of a slow one is skipped.
                RecordFilter.Verdict verdict =
                        users.size() > 1 && hasTaken(budget.time().multipliedBy(2))
                                ? RecordFilter.Verdict.skipped("filtering its aggregate takes too long")
                                : filter.test(user);
                if (verdict.matches()) {
                    records.add(user);
                    isEnough |= !wantsMore.test(user);
                } else if (!verdict.problem().isEmpty()) {
                    skipReason = skipped == 0 ? verdict.problem() : skipReason;
                    skipped++;
                }
            }
        }

        private boolean isSpent() {
            return loadedBytes >= budget.bytes() || hasTaken(budget.time());
        }

        private boolean hasTaken(Duration limit) {
            return time.monotonicNanos() - startNanos >= limit.toNanos();
        }
    }
}
