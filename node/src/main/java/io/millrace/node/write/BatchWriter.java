package io.millrace.node.write;

import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.throttle.DiskGuard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Passes the batches of Kafka producers to the batchers of the groups that this node leads. Kafka's producers slow down instead of
 * being rejected, so a batch that exceeds the shard's rate or meets a nearly full disk is stored and leaves a debt, and a batch
 * waits for room in a full queue. Thread-safe.
 */
public final class BatchWriter {
    private final ServingContext context;
    private final LedGroups led;
    private final DiskGuard disks;
    private final TransactionJoins transactions;

    BatchWriter(ServingContext context, LedGroups led, DiskGuard disks, TransactionJoins transactions) {
        this.transactions = transactions;
        this.context = context;
        this.led = led;
        this.disks = disks;
    }

    /** Begins the appends of one request. */
    public Appends begin() {
        return new Appends();
    }

    /** The appends of one request that have not been queued yet. One thread at a time. */
    public final class Appends {
        private final Map<GroupId, List<PendingAppend>> waiting = new HashMap<>();
        private Duration debt = Duration.ZERO;

        private Appends() {}

        /**
         * Adds a batch and charges it to its shard.
         *
         * @param callback receives the outcome once, on any thread
         * @throws MillraceException STORAGE_FULL, in which case the callback is not called
         */
        public void add(CheckedBatch batch, Consumer<AppendOutcome> callback) {
            ShardInfo shard = batch.shard();
            owe(disks.pause(shard.group()));
            TrafficMetrics.ShardTraffic traffic = context.metrics().shard(batch.stream(), shard);
            Duration owed = batch.stream().topic().createdAsTopic()
                    ? Duration.ZERO
                    : context.throttles().chargeWrite(shard.uid(), batch.payloadBytes(), batch.records());
            if (!owed.isZero()) {
                traffic.writeThrottled();
                owe(owed);
            }
            context.loads().accepted(batch.stream(), shard, batch.payloadBytes(), batch.records(), batch.samples());
            waiting.computeIfAbsent(shard.group(), group -> new ArrayList<>())
                    .add(new PendingAppend.OfBlock(batch.block(), callback::accept));
        }

        private void owe(Duration pause) {
            debt = pause.compareTo(debt) > 0 ? pause : debt;
        }

        /**
         * Finds the transactions of the batches, which must be complete before {@link #submit}. The future never fails, and is
         * already complete unless the coordinator has to be asked.
         */
        public CompletableFuture<Void> joinTransactions() {
            return CompletableFuture.allOf(waiting.entrySet().stream()
                    .map(group -> transactions
                            .resolve(group.getKey(), group.getValue())
                            .thenAccept(group::setValue))
                    .toArray(CompletableFuture<?>[]::new));
        }

        /** Returns how long it takes until the shards' rates and the disks allow the next request. */
        public Duration debt() {
            return debt;
        }

        /** Queues as many batches as there is room for, in order. Returns false if some remain, which need another call. */
        public boolean submit() {
            waiting.forEach((group, appends) -> {
                Optional<LedGroups.Led> leading = led.find(group);
                if (leading.isPresent()) {
                    appends.subList(0, leading.get().batcher().offer(appends)).clear();
                } else {
                    AppendOutcome refused = AppendOutcome.Refused.of(Refusals.notLeader(context.view(), group));
                    appends.forEach(append -> append.callback().done(refused));
                    appends.clear();
                }
            });
            waiting.values().removeIf(List::isEmpty);
            return waiting.isEmpty();
        }
    }
}
