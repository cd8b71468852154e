package io.millrace.controller.group.state;

import io.millrace.common.function.StoredCounts;
import io.millrace.proto.storage.v1.RecordCounts;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * A consumer group. Who its workers are is known by their leases and sessions alone; there is no list of them in the log, so
 * that a worker that comes, waits and goes costs nothing.
 *
 * @param name name
 * @param createdMillis time of the first join, milliseconds since the epoch
 * @param settings settings
 * @param streams streams it reads, by name, and where shards without a lease start
 * @param leases leases by unique number of the shard
 * @param counts for the group of a function, the counts that no lease has
 * @param creator the identity toward whose quota the group counts, or empty
 * @param usedMillis when a lease was last given up or the group was reset; 0 before feature level 10
 */
public record ConsumerGroup(
        String name,
        long createdMillis,
        GroupSettings settings,
        TreePMap<String, LeasePosition> streams,
        PMap<Long, Lease> leases,
        RecordCounts counts,
        String creator,
        long usedMillis) {

    /** A group without counts and without a creator. */
    public ConsumerGroup(
            String name,
            long createdMillis,
            GroupSettings settings,
            TreePMap<String, LeasePosition> streams,
            PMap<Long, Lease> leases) {
        this(name, createdMillis, settings, streams, leases, RecordCounts.getDefaultInstance(), "", 0);
    }

    /** A group that reads nothing yet. */
    public static ConsumerGroup empty(String name, long createdMillis) {
        return new ConsumerGroup(name, createdMillis, GroupSettings.DEFAULT, TreePMap.empty(), HashTreePMap.empty());
    }

    public Optional<Lease> lease(long shardUid) {
        return Optional.ofNullable(leases.get(shardUid));
    }

    /** True while a worker holds a lease, be it alive or not. */
    public boolean isHeld() {
        return leases.values().stream().anyMatch(Lease::isHeld);
    }

    /** Leases of each stream by the number of the shard. */
    Map<Long, Map<Integer, Lease>> leasesByStream() {
        Map<Long, Map<Integer, Lease>> byStream = new HashMap<>();
        leases.values()
                .forEach(lease -> byStream.computeIfAbsent(lease.streamUid(), stream -> new HashMap<>())
                        .put(lease.shard().number(), lease));
        return byStream;
    }

    /** The group with other settings and streams. */
    public ConsumerGroup with(GroupSettings nextSettings, TreePMap<String, LeasePosition> nextStreams) {
        return new ConsumerGroup(name, createdMillis, nextSettings, nextStreams, leases, counts, creator, usedMillis);
    }

    public ConsumerGroup createdBy(String identity) {
        return new ConsumerGroup(name, createdMillis, settings, streams, leases, counts, identity, usedMillis);
    }

    public ConsumerGroup usedAt(long millis) {
        return new ConsumerGroup(name, createdMillis, settings, streams, leases, counts, creator, millis);
    }

    /** Returns the group with higher counts. */
    public ConsumerGroup plus(RecordCounts more) {
        return new ConsumerGroup(
                name, createdMillis, settings, streams, leases, StoredCounts.sum(counts, more), creator, usedMillis);
    }

    /** Returns the counts of a function over all shards that it has ever read. */
    public RecordCounts totalCounts() {
        return StoredCounts.sum(counts, countsOf(leases.keySet()));
    }

    /** Returns the counts of a function in the shards with these unique numbers. */
    public RecordCounts countsOf(Collection<Long> shardUids) {
        return shardUids.stream()
                .flatMap(uid -> lease(uid).stream())
                .flatMap(lease -> lease
                        .prepared()
                        .filter(Prepared::kept)
                        .map(progress -> StoredCounts.in(progress.state()))
                        .map(stored -> lease.isFinished() ? StoredCounts.ended(stored) : stored)
                        .stream())
                .reduce(RecordCounts.getDefaultInstance(), StoredCounts::sum);
    }

    public ConsumerGroup with(Lease lease) {
        return withLeases(leases.plus(lease.shardUid(), lease));
    }

    public ConsumerGroup without(long shardUid) {
        return withLeases(leases.minus(shardUid));
    }

    private ConsumerGroup withLeases(PMap<Long, Lease> next) {
        return new ConsumerGroup(name, createdMillis, settings, streams, next, counts, creator, usedMillis);
    }
}
