package io.millrace.node.replica;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the shards on this node's disk, and remembers the results. Thread-safe; reads from disk. */
public final class ShardSizes {

    private static final Logger LOG = LoggerFactory.getLogger(ShardSizes.class);
    /** A shard is measured again once this share of its records has been added or has left the disk. */
    private static final double MAX_CHANGE = 0.05;

    private final TimeSource time;
    private final Duration maxMeasuring;
    /** By the uid of the shard. Guarded by this. */
    private Map<Long, Measured> measured = Map.of();

    /** @param bytes empty if the shard has not been measured yet */
    public record Size(ShardView shard, OptionalLong bytes) {}

    private record Measured(long localOffset, long nextOffset, long generation, long bytes) {
        boolean isCloseTo(ShardView shard) {
            long changed = Math.abs(shard.offsets().local() - localOffset)
                    + Math.abs(shard.offsets().end() - nextOffset);
            return generation == shard.generation() && changed <= MAX_CHANGE * (nextOffset - localOffset);
        }

        long scaledTo(long records) {
            return Math.round((double) bytes / (nextOffset - localOffset) * records);
        }
    }

    /** @param maxMeasuring shards that one call does not measure within this time are left to later calls */
    public ShardSizes(TimeSource time, Duration maxMeasuring) {
        this.time = time;
        this.maxMeasuring = maxMeasuring;
    }

    /** Returns the sizes of all shards of these replicas, and forgets those of other shards. */
    public synchronized List<Size> of(Collection<GroupReplica> replicas) {
        long begunNanos = time.monotonicNanos();
        List<Map.Entry<GroupReplica, ShardView>> shards = replicas.stream()
                .flatMap(replica -> replica.shards().stream().map(shard -> Map.entry(replica, shard)))
                // Shards without any size get the time first.
                .sorted(Comparator.comparing(
                        entry -> measured.containsKey(entry.getValue().uid())))
                .toList();
        Map<Long, Measured> kept = new HashMap<>();
        List<Size> sizes = new ArrayList<>(shards.size());
        for (Map.Entry<GroupReplica, ShardView> entry : shards) {
            ShardView shard = entry.getValue();
            long records = shard.offsets().end() - shard.offsets().local();
            if (records == 0) {
                sizes.add(new Size(shard, OptionalLong.of(0)));
                continue;
            }
            Optional<Measured> known = measure(entry.getKey(), shard, begunNanos);
            known.ifPresent(it -> kept.put(shard.uid(), it));
            sizes.add(new Size(
                    shard,
                    known.map(it -> OptionalLong.of(it.scaledTo(records))).orElse(OptionalLong.empty())));
        }
        measured = kept;
        return sizes;
    }

    private Optional<Measured> measure(GroupReplica replica, ShardView shard, long begunNanos) {
        Optional<Measured> known = Optional.ofNullable(measured.get(shard.uid()));
        if (known.filter(it -> it.isCloseTo(shard)).isPresent()
                || time.monotonicNanos() - begunNanos > maxMeasuring.toNanos()) {
            return known;
        }
        try {
            return Optional.of(new Measured(
                    shard.offsets().local(),
                    shard.offsets().end(),
                    shard.generation(),
                    replica.maintenance().storedBytes(shard.uid())));
        } catch (MillraceException | DamagedStoreException | UnreadableStoreException e) {
            LOG.debug("The size of shard {} cannot be measured", shard.uid(), e);
            return known;
        }
    }
}
