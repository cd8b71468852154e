package io.millrace.node.partition;

import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordCursor;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.TimeIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Finds a partition's records by their Kafka timestamps (ADR 0059). It reads from disk, and waits for blocks that are not local or are
 * corrupt. One search, on one thread.
 */
public final class TimestampSearch {
    /** What a read gets beyond the match is wasted, so reads begin small and double. */
    private static final int FIRST_READ_BYTES = 8 << 10;

    private static final int MAX_READ_BYTES = 128 << 10;

    /** The number of spans with the highest timestamps that one pass over a time index selects. */
    private static final int MAX_CANDIDATES = 64;

    private static final Comparator<TimeIndex.Span> BY_TIMESTAMP =
            Comparator.comparingLong(TimeIndex.Span::maxTimestampMillis).thenComparingLong(TimeIndex.Span::from);

    /** A record's offset in its partition, and its timestamp. */
    public record Match(long offset, long timestampMillis) {}

    private final ShardReader reader;
    private final LedPartition partition;
    private final GroupReplica replica;
    private final boolean uncommitted;
    private final List<Part> parts = new ArrayList<>();

    /** The retained records of one shard, from {@code from} to before {@code to}; the time index covers those from {@code indexed}. */
    private record Part(long uid, long baseOffset, long from, long indexed, long to) {}

    /** @param uncommitted whether the search also covers open and aborted transactions, and what follows an open one */
    public TimestampSearch(ShardReader reader, LedPartition partition, boolean uncommitted) {
        this.uncommitted = uncommitted;
        this.reader = reader;
        this.partition = partition;
        replica = partition.replica();
        long start = partition.startOffset();
        long end = partition.readableEnd(uncommitted);
        for (PartitionInfo.Link link : partition.info().links()) {
            replica.shard(partition.shard(link).uid()).ifPresent(view -> {
                long from = view.offsets().startOfRead(start - link.baseOffset());
                long to = Math.min(view.offsets().end(), end - link.baseOffset());
                if (from < to) {
                    long indexed =
                            Math.min(Math.max(from, reader.positions().timeIndexedFrom(replica, view.uid())), to);
                    parts.add(new Part(view.uid(), link.baseOffset(), from, indexed, to));
                }
            });
        }
    }

    /** Returns the first record with this timestamp or a later one. */
    public Optional<Match> firstFrom(long millis) {
        for (Part part : parts) {
            Optional<Match> match = part.from() < part.indexed()
                    ? scan(
                            part,
                            Math.max(
                                    part.from(),
                                    reader.seek(replica, part.uid(), millis).join()),
                            part.indexed(),
                            millis)
                    : Optional.empty();
            for (long from = part.indexed(); match.isEmpty() && from < part.to(); ) {
                TimeIndex.Span span =
                        firstSpan(part, from, millis).orElse(new TimeIndex.Span(part.to(), part.to(), -1));
                match = scan(part, Math.max(from, span.from()), Math.min(part.to(), span.to()), millis);
                from = span.to();
            }
            if (match.isPresent()) {
                return match;
            }
        }
        return Optional.empty();
    }

    /** Returns the first record with the highest timestamp. */
    Optional<Match> highest() {
        long highest = -1;
        for (Part part : parts) {
            if (part.from() < part.indexed()) {
                highest = Math.max(highest, lastArrival(part));
            }
            if (part.indexed() < part.to()) {
                highest = highestIndexed(part, highest);
            }
        }
        // The index may already include records that arrived after this search began.
        return highest < 0 ? Optional.empty() : new TimestampSearch(reader, partition, uncommitted).firstFrom(highest);
    }

    /** Before the index, timestamps are arrival times, which rise. The range is widened until it reaches past any gaps. */
    private long lastArrival(Part part) {
        long highest = -1;
        for (long to = part.indexed(), width = 1; highest < 0 && to > part.from(); to -= width, width *= 2) {
            highest = highest(part, Math.max(part.from(), to - width), to);
        }
        return highest;
    }

    /** The timestamp of a span is only an upper bound, so spans are read, highest first, while they could exceed the result. */
    private long highestIndexed(Part part, long atLeast) {
        long highest = atLeast;
        TimeIndex.Span bound = new TimeIndex.Span(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
        NavigableSet<TimeIndex.Span> candidates;
        do {
            candidates = highestBelow(part, bound);
            for (TimeIndex.Span span : candidates.descendingSet()) {
                if (span.maxTimestampMillis() <= highest) {
                    return highest;
                }
                highest = Math.max(
                        highest, highest(part, Math.max(span.from(), part.indexed()), Math.min(span.to(), part.to())));
                bound = span;
            }
        } while (candidates.size() == MAX_CANDIDATES);
        return highest;
    }

    private NavigableSet<TimeIndex.Span> highestBelow(Part part, TimeIndex.Span bound) {
        NavigableSet<TimeIndex.Span> highest = new TreeSet<>(BY_TIMESTAMP);
        reader.positions().visitTimeSpans(replica, part.uid(), part.indexed(), span -> {
            if (BY_TIMESTAMP.compare(span, bound) < 0 && highest.add(span) && highest.size() > MAX_CANDIDATES) {
                highest.pollFirst();
            }
            return span.to() < part.to();
        });
        return highest;
    }

    private Optional<TimeIndex.Span> firstSpan(Part part, long from, long millis) {
        List<TimeIndex.Span> found = new ArrayList<>(1);
        reader.positions()
                .visitTimeSpans(
                        replica, part.uid(), from, span -> span.maxTimestampMillis() < millis || !found.add(span));
        return found.stream().findFirst();
    }

    private long highest(Part part, long from, long to) {
        long[] highest = {-1};
        visit(part, from, to, 0, match -> {
            highest[0] = Math.max(highest[0], match.timestampMillis());
            return true;
        });
        return highest[0];
    }

    private Optional<Match> scan(Part part, long from, long to, long millis) {
        List<Match> found = new ArrayList<>(1);
        long start = from < to
                ? reader.positions()
                        .skipOlder(replica, part.uid(), from, millis)
                        .join()
                : from;
        visit(part, start, to, millis, match -> !found.add(match));
        return found.stream().findFirst();
    }

    /** Visits the records in a range that have this timestamp or a later one, while the visitor returns true. */
    private void visit(Part part, long from, long to, long millis, Predicate<Match> visitor) {
        long offset = from;
        for (int bytes = FIRST_READ_BYTES; offset < to; bytes = Math.min(2 * bytes, MAX_READ_BYTES)) {
            ReadLimit limit = new ReadLimit((int) Math.min(Integer.MAX_VALUE, to - offset), bytes, uncommitted, true);
            Page page = reader.read(replica, part.uid(), offset, limit).join();
            if (!page.advances() || page.from() > offset) {
                throw PartitionException.retry("records of " + partition + " were deleted during the search");
            }
            for (BlockSlice slice : page.slices()) {
                if (slice.startOffset() >= to || !visit(part, slice.block(), slice.startOffset(), millis, visitor)) {
                    return;
                }
            }
            offset = page.next();
        }
    }

    private static boolean visit(Part part, StoredBlock block, long from, long millis, Predicate<Match> visitor) {
        RecordBatch batch = block.header().isBatch() ? BatchBlocks.batchOf(ByteBuffer.wrap(block.bytes())) : null;
        if (batch == null || batch.hasLogAppendTime()) {
            long arrival = block.header().arrivalMillis();
            return arrival < millis || visitor.test(new Match(part.baseOffset() + from, arrival));
        }
        if (batch.maxTimestampMillis() < millis) {
            return true;
        }
        RecordCursor records = batch.records();
        while (records.next()) {
            long offset = block.baseOffset() + records.index();
            if (offset >= from
                    && records.timestampMillis() >= millis
                    && !visitor.test(new Match(part.baseOffset() + offset, records.timestampMillis()))) {
                return false;
            }
        }
        return true;
    }
}
