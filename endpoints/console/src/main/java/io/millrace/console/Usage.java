package io.millrace.console;

import io.millrace.common.env.TimeSource;
import io.millrace.proto.internal.v1.DescribeUsageResponse;
import io.millrace.proto.internal.v1.ShardCounters;
import io.millrace.proto.internal.v1.ShardSize;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The sizes and the traffic of streams and shards, computed from the reports of the nodes. Thread-safe. */
final class Usage {

    static final Duration HISTORY = Duration.ofHours(1);
    /** A node starts to count a little before the console of its server starts. */
    private static final Duration START_TOLERANCE = Duration.ofMinutes(1);

    private final TimeSource time;
    // All guarded by this.
    private final Rates streams = new Rates(HISTORY);
    private final Rates shards = new Rates(Rates.CURRENT);
    private final Map<String, Counters> counters = new HashMap<>();
    private Map<Long, Size> shardSizes = Map.of();
    private Map<Long, Size> streamSizes = Map.of();
    private List<String> silent = List.of();
    private long latestNanos;

    /** The last report of a node. */
    private record Counters(long id, Map<Long, Traffic> byShard) {}

    /**
     * What one replica retains.
     *
     * @param records an upper bound, because it counts offsets, including those of erased, compacted and aborted records
     * @param hasBytes false while the bytes of a shard have not been measured
     */
    record Size(long records, long bytes, boolean hasBytes) {
        Size plus(Size other) {
            return new Size(records + other.records, bytes + other.bytes, hasBytes && other.hasBytes);
        }
    }

    Usage(TimeSource time) {
        this.time = time;
        latestNanos = time.monotonicNanos();
    }

    /**
     * Adds a sample. The traffic of a node that misses samples is counted when it reports again.
     *
     * @param reports for each node of the cluster, by its ID; empty if it has not responded
     */
    synchronized void add(Map<String, Optional<DescribeUsageResponse>> reports) {
        long nowNanos = time.monotonicNanos();
        Map<Long, Traffic> byStream = new HashMap<>();
        Map<Long, Traffic> byShard = new HashMap<>();
        Map<Long, ShardSize> sizes = new HashMap<>();
        counters.keySet().retainAll(reports.keySet());
        reports.forEach((node, response) -> response.ifPresent(report -> {
            Map<Long, Traffic> now = new HashMap<>();
            report.getCountersList().forEach(shard -> now.put(shard.getShardUid(), Traffic.of(shard)));
            Map<Long, Traffic> before = baseline(
                            counters.put(node, new Counters(report.getCountersId(), now)), report, nowNanos)
                    .orElse(now);
            for (ShardCounters shard : report.getCountersList()) {
                Traffic increase = Traffic.of(shard).since(before.getOrDefault(shard.getShardUid(), Traffic.NONE));
                if (!increase.equals(Traffic.NONE)) {
                    byStream.merge(shard.getStreamUid(), increase, Traffic::plus);
                    byShard.merge(shard.getShardUid(), increase, Traffic::plus);
                }
            }
            // Two nodes may report a shard while its leader changes.
            report.getSizesList().forEach(size -> sizes.put(size.getShardUid(), size));
        }));
        streams.add(latestNanos, nowNanos, byStream);
        shards.add(latestNanos, nowNanos, byShard);
        latestNanos = nowNanos;
        shardSizes = sizes.values().stream().collect(Collectors.toMap(ShardSize::getShardUid, Usage::size));
        streamSizes =
                sizes.values().stream().collect(Collectors.toMap(ShardSize::getStreamUid, Usage::size, Size::plus));
        silent = reports.entrySet().stream()
                .filter(report -> report.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Returns empty for counters that began long before this interval, because their traffic has no known time. */
    private Optional<Map<Long, Traffic>> baseline(
            @Nullable Counters previous, DescribeUsageResponse report, long nowNanos) {
        if (previous != null) {
            return Optional.of(previous.id() == report.getCountersId() ? previous.byShard() : Map.of());
        }
        boolean isNew = Duration.ofMillis(report.getCountingMillis())
                        .compareTo(START_TOLERANCE.plusNanos(nowNanos - latestNanos))
                <= 0;
        return isNew ? Optional.of(Map.of()) : Optional.empty();
    }

    private static Size size(ShardSize size) {
        return new Size(size.getRecords(), size.getBytes(), size.hasBytes());
    }

    synchronized List<Rates.Point> history(Collection<Long> streamUids) {
        return streams.history(streamUids, time.monotonicNanos());
    }

    synchronized Rates.Point current(Collection<Long> streamUids) {
        return streams.current(streamUids, time.monotonicNanos());
    }

    synchronized Rates.Point currentOfShard(long uid) {
        return shards.current(List.of(uid), time.monotonicNanos());
    }

    synchronized Optional<Size> size(Collection<Long> streamUids) {
        return streamUids.stream()
                .flatMap(uid -> Stream.ofNullable(streamSizes.get(uid)))
                .reduce(Size::plus);
    }

    synchronized Optional<Size> sizeOfShard(long uid) {
        return Optional.ofNullable(shardSizes.get(uid));
    }

    /** Returns the time since the latest sample. */
    synchronized Duration age() {
        return Duration.ofNanos(time.monotonicNanos() - latestNanos);
    }

    /** Returns the nodes that are missing from the latest sample. */
    synchronized List<String> silentNodes() {
        return silent;
    }
}
