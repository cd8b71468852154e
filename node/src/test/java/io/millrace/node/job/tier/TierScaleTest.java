package io.millrace.node.job.tier;

import static io.millrace.node.job.tier.TieredWorld.UID;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.LogPosition;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.reader.Page;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.tier.ObjectReader;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TierCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Prints measurements of tiered storage. It runs only with {@code -Dtier.measure=true}. */
@EnabledIfSystemProperty(named = "tier.measure", matches = "true")
class TierScaleTest {
    private static final int ROWS = 1_000_000;

    @TempDir
    Path directory;

    @Test
    void heapAndStartTimeWithAMillionRows() {
        long index;
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            rig.apply(Commands.open(UID));
            rig.apply(Commands.append(1, Commands.block(UID, BlockHeader.placeholder(ROWS, 1))));
            rig.persist();
            index = 10;
        }
        open("no rows");
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            for (int row = 0; row < ROWS; row++) {
                TierCommand.Builder command = TierCommand.newBuilder();
                command.getPlanBuilder()
                        .getObjectBuilder()
                        .setClusterId("0123456789abcdef0123456789abcdef")
                        .setShardUid(UID)
                        .setFromOffset(row)
                        .setToOffset(row + 1L)
                        .setBytes(64 << 20)
                        .setLastArrivalMillis(row)
                        .setIndexSha256(ObjectReader.sha256(
                                ByteBuffer.allocate(4).putInt(row).array()));
                apply(rig, ++index, command);
                command.getStoreBuilder().setShardUid(UID).setId(index);
                apply(rig, ++index, command);
            }
            rig.persist();
            long start = System.nanoTime();
            assertThat(rig.replica
                            .tier()
                            .search(UID, 0, object -> object.getLastArrivalMillis() >= 777_777)
                            .orElseThrow()
                            .getFromOffset())
                    .isEqualTo(777_777);
            System.out.printf("A search by time takes %.1f ms.%n", (double) (System.nanoTime() - start) / 1e6);
        }
        open("a million rows");
    }

    private static void apply(ReplicaRig rig, long index, TierCommand.Builder command) {
        rig.replica.apply(
                new LogPosition(1, index),
                ByteBuffer.wrap(
                        GroupCommand.newBuilder().setTier(command).build().toByteArray()));
    }

    private void open(String what) {
        long start = System.nanoTime();
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            long objects = rig.replica.tier().shard(UID).getObjects();
            long millis = (System.nanoTime() - start) / 1_000_000;
            System.gc();
            Runtime heap = Runtime.getRuntime();
            System.out.printf(
                    "With %s (%d), the replica opens in %d ms, and the heap has %d KiB.%n",
                    what, objects, millis, (heap.totalMemory() - heap.freeMemory()) >> 10);
        }
    }

    @Test
    void speedOfACatchUpRead() {
        ExecutorService downloads = Executors.newFixedThreadPool(16);
        try (TieredWorld world = new TieredWorld(directory, 1, 64 << 20)) {
            for (int block = 0; block < 2000; block++) {
                world.append(1, "key=" + "v".repeat(100_000));
                world.expected.clear();
            }
            read(world, "the disk, to warm up");
            read(world, "the disk");
            world.tierAll();
            world.downloads = downloads;
            read(world, "a store in memory");
            world.run(Duration.ofMinutes(2));
            world.downloads = task -> CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS, downloads)
                    .execute(task);
            read(world, "a store that adds 50 ms");
        } finally {
            downloads.shutdownNow();
        }
    }

    private static void read(TieredWorld world, String source) {
        world.store.reads.set(0);
        long start = System.nanoTime();
        long bytes = 0;
        for (long offset = 0; offset < world.offsets().end(); ) {
            Page page = world.leader().page(offset, 1 << 20).join();
            bytes += page.rawBytes();
            offset = page.next();
        }
        assertThat(bytes).isGreaterThan(200_000_000);
        System.out.printf(
                "From %s: %d MiB at %d MB/s with %d requests.%n",
                source, bytes >> 20, bytes * 1000 / (System.nanoTime() - start), world.store.reads.get());
    }
}
