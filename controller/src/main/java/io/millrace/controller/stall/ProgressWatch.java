package io.millrace.controller.stall;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.TimeSource;
import io.millrace.common.function.Functions;
import io.millrace.common.function.StoredCounts;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.group.lag.GroupLag;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.Prepared;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.RecordCounts;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds the shards of one delivery or function that have work left and make no progress. It uses only the lag and the
 * leases, so it also finds stalls of which no worker is aware. Not thread-safe.
 *
 * <p>Workers report the stalls whose cause they know, but a worker cannot report a shard that it has lost track of, and
 * that stall lasts longest. The leading controller measures the lag every 30 seconds. The measurements are not in the
 * log, so a new leader starts the time again. It only reports a stall and does not move the lease, because that could
 * repeat a long call without end. It has no lag of queues, so a function that reads one relies on its workers' reports
 * and on the alerts for queues.
 */
final class ProgressWatch {

    /** How long a shard may make no progress beyond the time for which its settings let records wait. */
    static final Duration MARGIN = Duration.ofMinutes(2);

    /** A function's checkpoint moves once per read, so the count shows the progress of a slow handler. */
    private record Progress(LeasePosition position, long finishedRecords) {}

    private record Waiting(String shardId, Optional<Progress> progress, long sinceMillis, long sinceNanos) {}

    private final DefinitionState definition;
    private final TimeSource time;
    private final long timeoutNanos;
    private Map<Long, Waiting> waitingByShard = Map.of();
    private Map<String, String> transactionsByShardId = Map.of();

    ProgressWatch(DefinitionState definition, TimeSource time) {
        this.definition = definition;
        this.time = time;
        timeoutNanos = MARGIN.plusSeconds(bufferSeconds(definition)).toNanos();
    }

    private static long bufferSeconds(DefinitionState definition) {
        if (definition.getKind().equals(Functions.KIND)) {
            FunctionSpec spec = Functions.spec(definition);
            return (long) spec.getBatchWindowSeconds() + spec.getTumblingWindowSeconds();
        }
        DeliverySpec spec = Deliveries.spec(definition.getSpec());
        return spec.hasHttp()
                ? spec.getHttp().getFreshnessSeconds()
                : spec.getObject().getFreshnessSeconds();
    }

    /** Returns whether this watch was created for that version of the definition. */
    boolean watches(DefinitionState other) {
        return definition.getId().equals(other.getId()) && definition.getVersion() == other.getVersion();
    }

    /** Takes a measurement. A closed shard has work left until it is finished, because its children wait for that. */
    void observe(ConsumerGroup group, GroupLag lag, MetadataImage image) {
        Map<String, GroupLag.ShardLag> lags = new HashMap<>();
        Map<String, String> transactions = new HashMap<>();
        for (GroupLag.ShardLag shard : lag.shards()) {
            lags.put(shard.shardId(), shard);
            shard.blockingTransaction().ifPresent(id -> transactions.put(shard.shardId(), id));
        }
        transactionsByShardId = transactions;
        Map<Long, Waiting> next = new TreeMap<>();
        for (ShardStanding standing : ShardStandings.of(group, image)) {
            String shardId = standing.shard().id().toString();
            GroupLag.ShardLag behind = lags.get(shardId);
            if (!standing.isReadable() || behind == null) {
                continue;
            }
            Optional<Progress> progress = progress(standing.lease());
            Waiting before = waitingByShard.get(standing.shard().uid());
            boolean hasWork = behind.records() > 0 || !standing.shard().isOpen();
            if (before != null && before.progress().equals(progress) && (hasWork || !behind.known())) {
                next.put(standing.shard().uid(), before);
            } else if (hasWork) {
                next.put(
                        standing.shard().uid(),
                        new Waiting(shardId, progress, time.wallMillis(), time.monotonicNanos()));
            }
        }
        waitingByShard = next;
    }

    /** Returns the stalled shards. The group is the current one, so a stall ends without another measurement. */
    List<StalledSource> stalled(ConsumerGroup group) {
        long now = time.monotonicNanos();
        return waitingByShard.entrySet().stream()
                .filter(shard -> now - shard.getValue().sinceNanos() >= timeoutNanos
                        && shard.getValue().progress().equals(progress(group.lease(shard.getKey()))))
                .map(shard -> new StalledSource(
                        shard.getValue().shardId(),
                        shard.getValue().sinceMillis(),
                        reason(
                                shard.getValue().shardId(),
                                group.lease(shard.getKey()).filter(Lease::isHeld)),
                        ""))
                .toList();
    }

    private String reason(String shardId, Optional<Lease> held) {
        String transaction = transactionsByShardId.get(shardId);
        if (transaction != null) {
            return "blocked by the open transaction '" + transaction
                    + "'; wait for its producer to end it, or discard its"
                    + " records with `millrace transaction abort`";
        }
        return held.map(lease -> "records are waiting, but worker " + lease.owner()
                        + " makes no progress; check its server's log, or pause and resume the "
                        + definition.getKind())
                .orElse("records are waiting, but no worker holds the shard; check the servers with the delivery role");
    }

    private Optional<Progress> progress(Optional<Lease> lease) {
        return lease.map(it -> new Progress(
                it.position(),
                it.prepared()
                        .filter(Prepared::kept)
                        .map(prepared -> finished(StoredCounts.in(prepared.state())))
                        .orElse(0L)));
    }

    private static long finished(RecordCounts counts) {
        return counts.getFiltered() + counts.getDelivered() + counts.getGivenUp() + counts.getExpired();
    }
}
