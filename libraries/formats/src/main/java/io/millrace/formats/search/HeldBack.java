package io.millrace.formats.search;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.record.SequenceNumber;
import io.millrace.proto.api.v1.EndOfWrites;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The stored records of a stream that no reader gets yet, because they belong to an open transaction or follow one. Immutable.
 *
 * @param shards only those that have such records
 */
public record HeldBack(List<Range> shards) {

    public static final HeldBack NONE = new HeldBack(List.of());

    private static final int MAX_NAMES = 5;

    /**
     * The offsets that are held back in one shard.
     *
     * @param producerId of the oldest open transaction; empty if the server is too old to report it
     */
    public record Range(String shardId, long from, long end, OptionalLong producerId) {}

    /** Asks the leaders of some shards. */
    public static HeldBack in(ShardCalls calls, Collection<String> shardIds) {
        return before(calls, Maps.toMap(shardIds, id -> Long.MAX_VALUE));
    }

    /** Asks only about the records before an offset in each shard, so that a wait ends although new transactions keep beginning. */
    public static HeldBack before(ShardCalls calls, Map<String, Long> ends) {
        return new HeldBack(ends.entrySet().stream()
                .map(shard -> range(calls, shard.getKey(), shard.getValue()))
                .filter(range -> range.from() < range.end())
                .toList());
    }

    private static Range range(ShardCalls calls, String shardId, long limit) {
        GetShardIteratorResponse latest = calls.latest(shardId);
        if (latest.getSequenceNumber().isEmpty()) {
            // Servers that omit it have no transactions.
            return new Range(shardId, 0, 0, OptionalLong.empty());
        }
        SequenceNumber stable = SequenceNumber.parse(latest.getSequenceNumber());
        EndOfWrites reported = latest.getEnd();
        long end = latest.hasEnd() ? reported.getOffset() : searchEnd(calls, stable);
        if (!latest.hasEnd() && end > stable.offset()) {
            // The search may have found records that were written since.
            stable = SequenceNumber.parse(calls.latest(shardId).getSequenceNumber());
        }
        return new Range(
                shardId,
                stable.offset(),
                Math.min(end, limit),
                reported.hasProducerId() ? OptionalLong.of(reported.getProducerId()) : OptionalLong.empty());
    }

    /** A server that does not report the end of a shard still accepts exactly the positions up to it. */
    private static long searchEnd(ShardCalls calls, SequenceNumber stable) {
        long end = stable.offset();
        for (long step = 1; step > 0; ) {
            try {
                var unused = calls.at(stable, end + step);
                end += step;
                step *= 2;
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.INVALID_ARGUMENT) {
                    throw e;
                }
                step /= 2;
            }
        }
        return end;
    }

    public boolean isEmpty() {
        return shards.isEmpty();
    }

    /** Returns the argument of {@link #before} that asks about these records again. */
    public Map<String, Long> ends() {
        return shards.stream().collect(Collectors.toMap(Range::shardId, Range::end));
    }

    /**
     * Returns a clause that names the transactions.
     *
     * @param transactionalIds lists the unfinished transactions by producer ID; it may fail, as without the permission
     */
    public String describe(Supplier<Map<Long, String>> transactionalIds) {
        Map<Long, String> ids = listed(transactionalIds);
        List<String> names = shards.stream()
                .flatMap(range -> range.producerId().stream().boxed())
                .distinct()
                .map(id ->
                        ids.containsKey(id) ? "'" + QuotedText.shortened(ids.get(id), 100) + "'" : "of producer " + id)
                .toList();
        String some =
                String.join(", ", Iterables.limit(names, MAX_NAMES)) + (names.size() > MAX_NAMES ? " and others" : "");
        long count =
                shards.stream().mapToLong(range -> range.end() - range.from()).sum();
        return switch (names.size()) {
                    case 0 -> "an open transaction, which `millrace transaction list` shows, holds";
                    case 1 -> "the open transaction " + some + " holds";
                    default -> "the open transactions " + some + " hold";
                }
                + " back about " + count + (count == 1 ? " record" : " records");
    }

    private static Map<Long, String> listed(Supplier<Map<Long, String>> transactionalIds) {
        try {
            return transactionalIds.get();
        } catch (MillraceException unnamed) {
            return Map.of();
        }
    }
}
