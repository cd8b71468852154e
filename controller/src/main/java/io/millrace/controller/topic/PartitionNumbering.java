package io.millrace.controller.topic;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.controller.process.ShardEnds;
import io.millrace.controller.topic.command.TopicCommands;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives partitions to the streams that were resharded before feature level 6. Only the leading controller's serial
 * executor calls {@link #tick}.
 */
public final class PartitionNumbering {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionNumbering.class);
    private static final long INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final Supplier<MetadataImage> image;
    private final ShardEnds ends;
    private final MetadataProposer proposer;
    private final TimeSource time;
    private final Set<Long> reported = ConcurrentHashMap.newKeySet();
    private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
    private long nextNanos;

    public PartitionNumbering(
            Supplier<MetadataImage> image, ShardEnds ends, MetadataProposer proposer, TimeSource time) {
        this.image = image;
        this.ends = ends;
        this.proposer = proposer;
        this.time = time;
        nextNanos = time.monotonicNanos();
    }

    public void tick() {
        MetadataImage now = image.get();
        if (!running.isDone() || time.monotonicNanos() - nextNanos < 0) {
            return;
        }
        nextNanos = time.monotonicNanos() + INTERVAL_NANOS;
        for (StreamInfo stream : now.streams().values()) {
            if (stream.status() == StreamStatus.ACTIVE && Partitions.needNumbers(stream)) {
                running = running.thenCompose(previous -> number(stream));
            }
        }
    }

    /** Never fails, so that one stream does not hold up the others. */
    private CompletableFuture<?> number(StreamInfo stream) {
        return ends.of(stream.allShards().stream()
                        .filter(shard -> !shard.isOpen())
                        .toList())
                .thenCompose(measured -> proposer.propose(TopicCommands.numberPartitions(stream.uid(), measured)))
                .handle((done, failure) -> {
                    if (failure == null) {
                        reported.remove(stream.uid());
                    } else if (reported.add(stream.uid())) {
                        LOG.warn(
                                "Kafka clients cannot read stream {} until its partitions are numbered, which is retried"
                                        + " every second: {}",
                                SafeText.of(stream.name()),
                                failure.toString());
                    }
                    return null;
                });
    }
}
