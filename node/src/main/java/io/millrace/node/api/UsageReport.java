package io.millrace.node.api;

import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.ShardSizes;
import io.millrace.proto.internal.v1.DescribeUsageResponse;
import io.millrace.proto.internal.v1.ShardCounters;
import io.millrace.proto.internal.v1.ShardSize;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Reports this node's traffic counters and the sizes of the shards that it leads. Thread-safe; reads from disk. */
public final class UsageReport {

    /** Shards that are not measured within this time are left to later calls. */
    private static final Duration MAX_MEASURING = Duration.ofMillis(250);

    private final ClusterView view;
    private final TrafficMetrics traffic;
    private final TimeSource time;
    private final long countersId;
    private final long startNanos;
    private final ShardSizes sizes;

    public UsageReport(ClusterView view, TrafficMetrics traffic, Environment environment) {
        this.view = view;
        this.traffic = traffic;
        time = environment.time();
        countersId = environment.random("usage-counters").nextLong();
        startNanos = time.monotonicNanos();
        sizes = new ShardSizes(time, MAX_MEASURING);
    }

    DescribeUsageResponse describe() {
        long nowNanos = time.monotonicNanos();
        DescribeUsageResponse.Builder response = DescribeUsageResponse.newBuilder()
                .setCountersId(countersId)
                .setCountingMillis(TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos));
        for (TrafficMetrics.ShardTraffic shard : traffic.shards()) {
            response.addCounters(ShardCounters.newBuilder()
                    .setStreamUid(shard.streamUid())
                    .setShardUid(shard.shardUid())
                    .setWrittenBytes((long) shard.inBytes().get())
                    .setWrittenRecords((long) shard.inRecords().get())
                    .setReadBytes((long) shard.outBytes().get())
                    .setReadRecords((long) shard.outRecords().get()));
        }
        for (ShardSizes.Size measured : sizes.of(led())) {
            ShardSize.Builder size = response.addSizesBuilder()
                    .setStreamUid(measured.shard().streamUid())
                    .setShardUid(measured.shard().uid())
                    .setRecords(measured.shard().offsets().retained())
                    .setCompacted(view.image().stream(measured.shard().streamUid())
                            .filter(stream -> stream.topic().isCompacted())
                            .isPresent());
            measured.bytes().ifPresent(size::setBytes);
        }
        return response.build();
    }

    private List<GroupReplica> led() {
        return view.image().groups().keySet().stream()
                .filter(group -> view.leader(group).filter(view.self()::equals).isPresent())
                .flatMap(group -> view.replica(group).stream())
                .toList();
    }
}
