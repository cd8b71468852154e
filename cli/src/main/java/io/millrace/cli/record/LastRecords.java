package io.millrace.cli.record;

import io.millrace.cli.input.Start;
import io.millrace.client.ReadRecord;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.SequenceNumber;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The last records of a stream. A busy stream has them in its last second, and reading all ten minutes would take about as
 * long, so the search begins with a short time and widens it.
 *
 * @param records in the order of their arrival
 * @param start where the last read began
 * @param positions where it ended in each shard
 */
record LastRecords(List<ReadRecord> records, StartPosition start, Map<String, SequenceNumber> positions) {
    private static final Duration FIRST_WINDOW = Duration.ofSeconds(2);
    private static final int GROWTH = 8;
    private static final Duration POLL = Duration.ofMillis(500);

    /** @param readers opens a reader that ends at the tip */
    static LastRecords find(
            int count,
            Duration maxAge,
            Instant now,
            Predicate<ReadRecord> filter,
            Function<StartPosition, StreamReader> readers) {
        if (count == 0) {
            return new LastRecords(List.of(), StartPosition.latest(), Map.of());
        }
        for (Duration window = FIRST_WINDOW; ; window = window.multipliedBy(GROWTH)) {
            boolean widest = window.compareTo(maxAge) >= 0;
            StartPosition start = Start.ago(widest ? maxAge : window).from(now);
            try (StreamReader reader = readers.apply(start)) {
                LastRecords found = read(count, start, filter, reader);
                if (widest || found.records().size() == count) {
                    return found;
                }
            } catch (MillraceException e) {
                // If this machine's clock is ahead, a short window begins in the cluster's future, which is rejected.
                if (widest || e.code() != ErrorCode.INVALID_ARGUMENT) {
                    throw e;
                }
            }
        }
    }

    private static LastRecords read(int count, StartPosition start, Predicate<ReadRecord> filter, StreamReader reader) {
        List<ReadRecord> last = new ArrayList<>();
        Map<String, SequenceNumber> positions = new HashMap<>();
        while (!reader.isFinished()) {
            for (ReadRecord record : reader.poll(POLL)) {
                if (filter.test(record)) {
                    last.add(record);
                }
                positions.put(record.shardId(), record.sequenceNumber());
            }
            if (last.size() / 2 > count) {
                keepNewest(count, last);
            }
        }
        keepNewest(count, last);
        return new LastRecords(last, start, positions);
    }

    /** Shards are read in any order. The sort is stable, so records of one moment keep theirs. */
    private static void keepNewest(int count, List<ReadRecord> records) {
        records.sort(Comparator.comparingLong(ReadRecord::arrivalMillis));
        records.subList(0, Math.max(0, records.size() - count)).clear();
    }

    /** Returns whether a record that is read from {@link #start} arrived after the search. */
    boolean isFollowedBy(ReadRecord record) {
        SequenceNumber last = positions.get(record.shardId());
        return last == null || record.sequenceNumber().compareTo(last) > 0;
    }
}
