package io.millrace.node.replica.read;

import io.millrace.node.shard.TimeIndex;
import io.millrace.node.store.GroupStore;
import java.util.Optional;
import java.util.function.Predicate;

/** Joins the closed spans of a time index, which are on disk, and its open span. */
final class TimeSpans implements Predicate<TimeIndex.Span> {
    private final Predicate<TimeIndex.Span> visitor;
    private long reached;
    private boolean stopped;

    private TimeSpans(long afterOffset, Predicate<TimeIndex.Span> visitor) {
        this.reached = afterOffset;
        this.visitor = visitor;
    }

    /** See {@link ReplicaRecords#visitTimeSpans}. */
    static void visit(GroupStore store, PublishedShard shard, long afterOffset, Predicate<TimeIndex.Span> visitor) {
        // In this order, a span that closes in the meantime is found on disk.
        long end = shard.view().offsets().end();
        Optional<TimeIndex> index = shard.timeIndex();
        if (index.isEmpty()) {
            return;
        }
        TimeSpans spans = new TimeSpans(afterOffset, visitor);
        if (afterOffset < index.get().spanFrom()) {
            store.visitTimeSpans(shard.view().uid(), afterOffset, spans);
        }
        if (!spans.stopped && Math.max(spans.reached, index.get().spanFrom()) < end) {
            var unused = visitor.test(index.get().openSpan(end));
        }
    }

    @Override
    public boolean test(TimeIndex.Span span) {
        reached = span.to();
        stopped = !visitor.test(span);
        return !stopped;
    }
}
