package io.millrace.node.share;

import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.node.partition.LedPartition;
import io.millrace.node.partition.PartitionException;
import io.millrace.node.partition.TimestampSearch;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.sharestate.Holder;
import io.millrace.node.sharestate.ShareRules;
import io.millrace.node.throttle.StreamLanes;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.ShareRow;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The share groups that are reading the partitions which this node leads. Thread-safe. */
final class LedShares {
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

    private final TimeSource time;
    private final ShardReader reader;
    private final ShareWriter writer;
    private final Executor callbacks;
    private final FairQueue searches;

    /** Changed only while holding the lock of this object. */
    private final Map<Key, LedShare> shares = new ConcurrentHashMap<>();

    private record Key(String group, ShareDefinition.Key partition) {}

    /**
     * Creates an empty set.
     *
     * @param callbacks runs short tasks, and must not reject them
     * @param searches runs searches by timestamp
     */
    LedShares(TimeSource time, ShardReader reader, Executor callbacks, FairQueue searches) {
        this.time = time;
        this.reader = reader;
        this.callbacks = callbacks;
        this.searches = searches;
        writer = new ShareWriter(time, callbacks);
    }

    /** Returns the time by which locks are measured. */
    long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(time.monotonicNanos());
    }

    Collection<LedShare> all() {
        return shares.values();
    }

    Optional<LedShare> find(String group, LedPartition partition) {
        return Optional.ofNullable(shares.get(new Key(group, ShareDefinition.Key.of(partition))))
                .filter(share -> share.serves(partition));
    }

    /** Returns a group's share of a partition, which is loaded or started if necessary. It may throw a {@link PartitionException}. */
    CompletableFuture<LedShare> open(ShareDefinition group, LedPartition partition) {
        KafkaOffsetState start = group.start(ShareDefinition.Key.of(partition))
                .orElseThrow(() -> new PartitionException(
                        PartitionError.PARTITION_ERROR_UNKNOWN_TOPIC_OR_PARTITION,
                        "share group " + QuotedText.shortened(group.name(), 255) + " has not subscribed to "
                                + partition));
        StoredShares.requireSettled(partition);
        Optional<LedShare> known =
                find(group.name(), partition).filter(share -> share.epoch() >= start.getShareEpoch());
        if (known.isPresent()) {
            return known.get().use(partition, ShareRules.of(group.configs(partition)), nowMillis());
        }
        // This fails if a shard that the metadata lacks has continued the partition, and may have a newer row.
        long end = partition.readableEnd(group.configs().readsUncommitted());
        return StoredShares.progress(partition, group.name(), start).isPresent()
                ? load(group, partition, start, partition.startOffset())
                : firstOffset(group.configs(), partition, end)
                        .thenCompose(offset -> load(group, partition, start, offset));
    }

    private CompletableFuture<Long> firstOffset(GroupConfigs configs, LedPartition partition, long end) {
        return configs.startAge()
                .map(age -> searches.supply(
                        StreamLanes.of(partition.stream().uid()),
                        1,
                        () -> new TimestampSearch(reader, partition, configs.readsUncommitted())
                                .firstFrom(Math.max(0, time.wallMillis() - age.toMillis()))
                                .map(TimestampSearch.Match::offset)
                                .orElse(end)))
                .orElseGet(() ->
                        CompletableFuture.completedFuture(configs.startsAtEarliest() ? partition.startOffset() : end));
    }

    /** @param firstOffset where the group starts if nothing else says so */
    private synchronized CompletableFuture<LedShare> load(
            ShareDefinition group, LedPartition partition, KafkaOffsetState start, long firstOffset) {
        Key key = new Key(group.name(), ShareDefinition.Key.of(partition));
        ShareRules rules = ShareRules.of(group.configs(partition));
        LedShare share = shares.get(key);
        if (share == null || !share.serves(partition) || share.epoch() < start.getShareEpoch()) {
            long lastUid = StoredShares.requireSettled(partition).uid();
            if (!partition.isStillLed()) {
                throw PartitionException.retry("this node no longer leads " + partition);
            }
            if (share != null) {
                share.retire();
            }
            // The version is read first. If a late write comes between the two reads, the first write of the new share
            // fails.
            long version = partition
                    .replica()
                    .shares()
                    .find(lastUid, group.name())
                    .map(ShareRow::getVersion)
                    .orElse(0L);
            ShareRow row = StoredShares.progress(partition, group.name(), start)
                    .orElseGet(() -> StoredShares.startingAt(group.name(), start, firstOffset));
            share = new LedShare(partition, row, version, rules, writer, callbacks);
            shares.put(key, share);
        }
        return share.use(partition, rules, nowMillis());
    }

    /** Ends the locks of some holders in all partitions of a group. */
    void unlock(String group, Predicate<Holder> holders, boolean failed) {
        shares.values().stream()
                .filter(share -> share.group().equals(group))
                .forEach(share -> share.update(window -> window.unlock(holders, failed, nowMillis())));
    }

    /** Notes the partitions that deliver no new records because of those that keep failing. */
    void reportStalls(JobFailures<LedShare> failures) {
        Set<LedShare> stalled =
                shares.values().stream().filter(LedShare::isStalled).collect(Collectors.toSet());
        failures.retain(stalled);
        stalled.forEach(
                share -> failures.failed(
                        share,
                        "Share group " + share.group() + " in " + share.partition(),
                        new MillraceException(
                                ErrorCode.LIMIT_EXCEEDED,
                                "It gets no new records, because those that it retries have reached share.partition.max.record.locks."
                                        + " Repair its consumers, let them reject bad records, or give the group a dead-letter topic.")));
    }

    /** Ends the locks and delays whose time is over, and forgets the shares that are no longer needed. */
    void tick() {
        long now = nowMillis();
        synchronized (this) {
            shares.values().removeIf(share -> share.retireIfUnused(now - IDLE_TIMEOUT.toMillis()));
        }
        shares.values().forEach(share -> share.update(window -> window.expire(now)));
    }
}
