package io.millrace.node.comparison;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Selects the records that a pass compares.
 *
 * <p>A shard's offsets are cut into stripes, which are dealt in turn to {@value #SLICES} slices. Periods are numbered from the
 * epoch, and each has one slice. An incremental pass stands for an interval of time: it compares what changed in that interval,
 * and the slices of the periods that began in it. A record never changes its slice, so passes whose intervals adjoin cover
 * everything, whichever servers run them.
 *
 * <p>At the default rate, a whole pass takes 33 hours for each terabyte, so the periodic passes of a replica group above 1 GiB
 * are incremental. They also compare the shards that were rewritten or moved, and the records in which a difference is already
 * known. An audit that an operator requests compares everything.
 *
 * <p>A leader needs only the time of the last pass, which its followers learn with every request. If all replicas restart and
 * forget it, the next pass covers the last three periods. A replicated position for each shard would need a feature level, and
 * audits would write to the log that they check. Taking a thirtieth of each shard's current range would miss records, because
 * appends and trims move its bounds.
 *
 * <p>Corruption in records that nobody reads can go unnoticed for 30 periods. The leader tracks rewritten shards only in
 * memory, so blocks that were replaced before its last start wait for their slice, as do records that are imported with old
 * arrival times.
 *
 * @param sinceMillis the start of the interval
 * @param untilMillis its end, at which the pass first began
 * @param periodMillis the length of a period, or 0 if the pass compares all records
 */
public record AuditScope(long sinceMillis, long untilMillis, long periodMillis) {

    static final int SLICES = 30;
    static final long STRIPE_OFFSETS = 1 << 14;

    public static AuditScope everything(long nowMillis) {
        return new AuditScope(0, nowMillis, 0);
    }

    public boolean isIncremental() {
        return periodMillis > 0;
    }

    /** Returns the arrival time from which records are new. It allows for writes in flight and for clocks that differ. */
    public long newSinceMillis() {
        return sinceMillis - periodMillis / 100;
    }

    /**
     * Returns the first part of a range that an incremental pass compares.
     *
     * @param changedFrom the offset from which the shard's records are new or replaced
     * @param undecided the known differences, which every pass compares again
     */
    public Optional<AuditRange> firstPart(AuditRange range, long changedFrom, List<UndecidedRange> undecided) {
        Stream<AuditRange> known = undecided.stream()
                .filter(difference -> difference.shardUid() == range.shardUid())
                .flatMap(difference -> part(range, difference.from(), difference.to()));
        long first = range.from() / STRIPE_OFFSETS;
        Stream<AuditRange> stripes = LongStream.range(first, first + SLICES)
                .filter(stripe -> isDue(range.shardUid(), stripe))
                .boxed()
                .flatMap(stripe -> part(range, stripe * STRIPE_OFFSETS, (stripe + 1) * STRIPE_OFFSETS));
        return Stream.concat(part(range, changedFrom, range.to()), Stream.concat(known, stripes))
                .min(Comparator.comparingLong(AuditRange::from));
    }

    private boolean isDue(long shardUid, long stripe) {
        long last = Math.floorDiv(untilMillis, periodMillis);
        long periods = last - Math.floorDiv(sinceMillis, periodMillis);
        // Shards begin with different slices, so that the many that have only one stripe are spread too.
        long slice = stripe + ((shardUid * 0x9E3779B97F4A7C15L) >>> 32);
        return Math.floorMod(last - slice, SLICES) < periods;
    }

    private static Stream<AuditRange> part(AuditRange range, long from, long to) {
        long start = Math.max(from, range.from());
        long end = Math.min(to, range.to());
        return start < end ? Stream.of(new AuditRange(range.shardUid(), start, end)) : Stream.empty();
    }
}
