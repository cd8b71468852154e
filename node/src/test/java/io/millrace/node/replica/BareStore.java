package io.millrace.node.replica;

import io.millrace.common.file.SpaceBudget;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.node.store.reclaim.SpaceReclaimer;
import io.millrace.node.store.reclaim.StoredShards;
import io.millrace.node.store.reclaim.plan.PackRules;
import io.millrace.testkit.SimulatedEnvironment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.LongConsumer;

/** A store with one shard and without its replica, so that a test can hold its locks and give its background work wrong facts. */
final class BareStore implements StoredShards, AutoCloseable {

    static final long SHARD = 1;

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final Deque<Runnable> tasks = new ConcurrentLinkedDeque<>();
    private final RocksShared shared;

    final GroupStore store;
    final SpaceReclaimer reclaimer;
    volatile long floor;
    volatile long applied = Long.MAX_VALUE;
    volatile boolean packsAllowed = true;
    volatile LongConsumer onCorrupt = baseOffset -> {
        throw new AssertionError("The block at " + baseOffset + " is corrupt.");
    };

    /** Opens the store that a {@link ReplicaRig} has left in a directory. */
    BareStore(Path directory, Disk disk) {
        shared = new RocksShared(
                new StoreConfig(1 << 20, 16 << 20, 4 << 20, 0, 64, 1, 0, 4096, Duration.ofHours(1)), disk, environment);
        store = new GroupStore(directory, shared);
        store.open();
        PackRules rules = new PackRules(1 << 20, Duration.ofDays(1), () -> packsAllowed, stream -> TopicInfo.FOREVER);
        reclaimer = store.reclaimer(new Reclaiming(rules, SpaceBudget.UNLIMITED, tasks::add), this, () -> applied);
    }

    /** Lets time pass, and examines all files. */
    void round(Duration later) {
        reclaimer.filesAdded();
        environment.runFor(later);
        runTasks();
    }

    void round() {
        round(Duration.ofHours(1));
    }

    void runTasks() {
        for (int steps = 0; !tasks.isEmpty() && steps < 10_000; steps++) {
            tasks.remove().run();
        }
    }

    @Override
    public List<Long> uids() {
        return List.of(SHARD);
    }

    @Override
    public long streamUid(long shardUid) {
        return 1;
    }

    @Override
    public long garbageBelow(long shardUid) {
        return shardUid == SHARD ? floor : Long.MAX_VALUE;
    }

    @Override
    public long firstInLog(long shardUid) {
        return garbageBelow(shardUid);
    }

    @Override
    public void corrupt(long shardUid, long baseOffset) {
        onCorrupt.accept(baseOffset);
    }

    @Override
    public void close() {
        reclaimer.close();
        store.close();
        shared.close();
    }
}
