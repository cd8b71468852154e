package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.RandomSource;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Commits consecutive records of a shard that lie before its checkpoint, if the table has reached some positions. It needs no
 * lease. One thread at a time; calls block.
 */
final class Resender implements BiConsumer<List<Mark>, List<ConsumerRecord>> {

    private final DeliveryParts parts;
    private final Supplier<Optional<TableSink>> sinks;
    private final RandomSource random;

    /** A range that the database may have taken, and whose errors are not written yet. */
    private @Nullable Runnable unfinished;

    /** @param sinks returns a new sink, if the destination is an Iceberg table */
    Resender(DeliveryParts parts, Supplier<Optional<TableSink>> sinks) {
        this.parts = parts;
        this.sinks = sinks;
        random = parts.environment().random("delivery-resends");
    }

    /** Completes what a failure has interrupted. */
    void finish() {
        Runnable commit = unfinished;
        try {
            if (commit != null) {
                commit.run();
            }
        } catch (TableException.Behind e) {
            unfinished = null;
            throw e;
        }
        unfinished = null;
    }

    @Override
    public void accept(List<Mark> required, List<ConsumerRecord> records) {
        sinks.get().ifPresentOrElse(sink -> append(sink, required, records), () -> load(required, records));
    }

    private void append(TableSink sink, List<Mark> first, List<ConsumerRecord> records) {
        Target target = parts.target();
        RecordConverter converter =
                new RecordConverter(parts, target.steps(), sink.open().with(target.rows()));
        List<Mark> required = first;
        List<TableSink.Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < records.size(); i++) {
            ConsumerRecord record = records.get(i);
            List<TableSink.Entry> added = converter.entries(record);
            entries.addAll(added);
            bytes += TableSink.Entry.size(added);
            if (bytes >= target.route().size() || i == records.size() - 1) {
                sink.append(List.of(
                        new TableSink.Segment(entries, record, parts.overlap().arrivedBefore(), required)));
                required = List.of(Mark.of(record));
                entries = new ArrayList<>();
                bytes = 0;
            }
        }
    }

    private void load(List<Mark> first, List<ConsumerRecord> records) {
        finish();
        Target target = parts.target();
        RecordConverter converter = new RecordConverter(parts, target.steps(), target.payloads());
        List<Mark> required = first;
        Range range = null;
        for (ConsumerRecord record : records) {
            Range.Entry entry = new Range.Entry(record, converter.contents(record));
            if (range != null
                    && range.isFullFor(
                            entry,
                            parts.overlap(),
                            target.route().size(),
                            target.output().maxPayloads())) {
                commit(range, required);
                required = List.of(Mark.of(range.last()));
                range = null;
            }
            range = range == null ? new Range(target.plan(record, random.nextLong()), record) : range;
            range.add(entry);
        }
        if (range != null) {
            commit(range, required);
        }
    }

    /** The records count as restored ones, so that the database looks each of them up. */
    private void commit(Range range, List<Mark> required) {
        Overlap all = new Overlap(
                Long.MAX_VALUE,
                parts.environment().time().wallMillis(),
                parts.overlap().gaps());
        RangeCommitter committer =
                new RangeCommitter(range.last().shardId(), parts.with(all), new NoLease(required), RangePlan::finished);
        unfinished = () -> {
            parts.memory().resize(0, range.allocated());
            try {
                var unused = committer.commit(range);
            } finally {
                parts.memory().resize(range.allocated(), 0);
            }
        };
        finish();
    }

    private record NoLease(List<Mark> required) implements Lease {

        @Override
        public void prepare(ConsumerRecord last, byte[] plan) {}

        @Override
        public void checkpoint(ConsumerRecord last) {}

        @Override
        public Continuity continuity() {
            return () -> Optional.of(required);
        }
    }
}
