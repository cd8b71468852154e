package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.explore.Event;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/** A server that takes the first shard with unread records, and gives them to the real writer as a {@link DeliveryWorker} would. */
final class ModelHolder {

    /** Unless the schedule says otherwise, a range ends with this record. */
    private static final int END_OF_RANGE = 2;

    private final DeliveryWorld world;
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final DeliveryParts parts;
    private final int lastRecord;

    /** Whether the holder waits for its tasks, which then cannot wait for it. */
    private boolean isFinishing;

    /** @param lastRecord the holder reads no further */
    ModelHolder(DeliveryWorld world, Target target, int lastRecord) {
        this.lastRecord = lastRecord;
        this.world = world;
        parts = world.parts(target, this::execute, world.cluster.overlap());
    }

    private void execute(Runnable task) {
        if (isFinishing) {
            task.run();
        } else {
            tasks.add(task);
        }
    }

    void hold() throws InterruptedException {
        List<ConsumerRecord> all = world.cluster.unread();
        int number = ModelCluster.shard(all.get(0));
        List<ConsumerRecord> unread = all.stream()
                .filter(it -> ModelCluster.shard(it) == number && Numbers.of(it.data()) <= lastRecord)
                .toList();
        boolean isClosed = world.cluster.isClosed(number);
        Lease lease = world.cluster.acquire(number);
        Optional<TableWriter> table =
                world.table(parts).map(sink -> new TableWriter(sink, parts, this::execute, () -> true));
        ShardOutput shard = table.isPresent()
                ? table.get().add("s/" + number, lease)
                : new ShardDelivery("s/" + number, parts, lease, world.cluster.prepared(number), world.steps::finish);
        DeliveryMemory.Holder writer = table.isPresent() ? table.get() : (ShardDelivery) shard;
        work();
        for (int i = 0; i < unread.size(); i++) {
            if (!shard.take(unread.get(i))) {
                return;
            }
            if (i == unread.size() - 1 ? !isClosed : endsRange(unread.get(i))) {
                writer.cutEarly();
            }
            work();
        }
        if (isClosed) {
            isFinishing = true;
            shard.hurry();
            world.run.note(shard.finish() ? "finishes the shard" : "leaves the shard unfinished");
        }
    }

    private boolean endsRange(ConsumerRecord record) {
        return (Numbers.of(record.data()) == END_OF_RANGE) != world.run.flips(Event.CUT, "take");
    }

    /** Leaves time for a few retries, but not for the freshness. */
    private void work() {
        for (int i = 0; i < 5; i++) {
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
            ((SimulatedEnvironment) parts.environment()).runFor(Duration.ofSeconds(2));
        }
    }
}
