package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.store.index.ForgedPacks;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores that are too large, too old or too wide to be written for real. Each test logs its figures. */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class LargeStoreTest {

    private static final Logger LOG = LoggerFactory.getLogger(LargeStoreTest.class);
    private static final long MIB = 1 << 20;

    @TempDir
    Path directory;

    private record Start(long readBytes, long heapBytes) {}

    @Test
    void tenTerabytesStartLikeFifteenGigabytes() throws IOException {
        // The first start loads the classes.
        var unused = start(1);
        Start small = start(56);
        Start large = start(40_000);

        LOG.warn("15 GB: {}; 10 TB: {}", small, large);
        assertThat(large.readBytes).isLessThan(small.readBytes + 64_000_000);
        assertThat(large.heapBytes).isLessThan(small.heapBytes + 16_000_000);
    }

    /** Opens a store, runs its background work, and asks for what a new leader needs. */
    private Start start(int packs) throws IOException {
        Path base = directory.resolve("packs-" + packs);
        long[] shards =
                IntStream.range(0, 256).mapToLong(i -> PackingReplica.uid(1, i)).toArray();
        try (PackingReplica replica = new PackingReplica(base, 1, 256 * MIB, stream -> TopicInfo.FOREVER)) {
            replica.rig.apply(PackingReplica.open(shards));
            replica.rig.persist();
        }
        ForgedPacks.generate(base.resolve("store/db"), shards, packs);
        long heap = usedHeap();
        long read = StoreCostTest.counted("rchar");
        try (PackingReplica replica = new PackingReplica(base, 2, 256 * MIB, stream -> TopicInfo.FOREVER)) {
            replica.settle();
            for (long uid : shards) {
                assertThat(replica.rig.replica.maintenance().storedBytes(uid)).isEqualTo(packs * MIB);
                assertThat(replica.rig.replica.records().offsetAt(uid, 1)).isEqualTo(1000);
            }
            assertThat(replica.metric("packs")).isEqualTo(packs);
            LOG.warn(
                    "{} bytes in packs have an index of {} bytes",
                    replica.metric("pack_bytes"),
                    replica.metric("keys_bytes"));
            return new Start(StoreCostTest.counted("rchar") - read, usedHeap() - heap);
        }
    }

    /** Packs have a thousandth of their size. Streams keep their records for 1, 7, 30 and 90 days, and one is replaced each month. */
    @Test
    void filesAndRowsLevelOffWithinAYear() throws IOException {
        long[] days = {1, 7, 30, 90};
        LongFunction<Duration> lifetimes = stream -> Duration.ofDays(days[(int) (stream % 4)]);
        long[] shards = IntStream.range(0, 32)
                .mapToLong(i -> PackingReplica.uid(1 + i / 4, i))
                .toArray();
        List<long[]> months = new ArrayList<>();
        Random random = new Random(1);
        long written = 0;
        try (PackingReplica replica = new PackingReplica(directory, 1, 256 << 10, lifetimes)) {
            replica.rig.apply(PackingReplica.open(shards));
            for (int hour = 3; hour <= 360 * 24; hour += 3) {
                long now = replica.environment.time().wallMillis();
                GroupCommand.Builder append = Commands.append(now).toBuilder();
                GroupCommand.Builder trim = GroupCommand.newBuilder();
                for (long uid : shards) {
                    for (int i = uid / 1_000_000 == 2 ? 40 : 1; i > 0; i--) {
                        byte[] block = Commands.random(random.nextLong(), 1, 100);
                        append.getAppendBuilder().addBlocks(Commands.block(uid, block));
                        written += block.length;
                    }
                    trim.getTrimShardsBuilder()
                            .addTrimsBuilder()
                            .setShardUid(uid)
                            .setFirstOffset(replica.rig
                                    .replica
                                    .records()
                                    .offsetAt(
                                            uid,
                                            now
                                                    - lifetimes
                                                            .apply(uid / 1_000_000)
                                                            .toMillis()));
                }
                replica.rig.apply(append.build());
                replica.rig.apply(trim.build());
                replica.settle();
                if (hour % (30 * 24) == 0) {
                    Path copy = LiveCopy.of(replica.rig.directory, directory.resolve("month-" + hour));
                    months.add(new long[] {
                        replica.files("").size(),
                        ForgedPacks.countRows(copy.resolve("db")),
                        replica.metric("pack_bytes")
                    });
                    assertThat(replica.metric("pack_bytes")).isLessThan(replica.metric("pack_live_bytes") * 135 / 100);
                    replica.rig.apply(Commands.drop(Arrays.copyOfRange(shards, 8, 12)));
                    replica.rig.apply(PackingReplica.open(Arrays.copyOfRange(shards, 8, 12)));
                }
            }
            LOG.warn(
                    "Files, rows and bytes by month: {}; {} bytes were written and {} packed",
                    months.stream().map(Arrays::toString).toList(),
                    written,
                    replica.metric("packed_bytes_total"));
            assertThat(replica.metric("packed_bytes_total")).isLessThan(2 * written);
        }
        for (int figure = 0; figure < 3; figure++) {
            assertThat(months.get(11)[figure]).isLessThan(months.get(4)[figure] * 12 / 10);
        }
    }

    @Test
    void aHundredThousandSlowShardsArePackedMergedCopiedAndTrimmed() throws Exception {
        List<Long> shards = IntStream.range(0, 100_000)
                .mapToObj(i -> PackingReplica.uid(1 + i / 10, i))
                .toList();
        try (PackingReplica replica =
                        new PackingReplica(directory.resolve("a"), 1, 256 * MIB, stream -> TopicInfo.FOREVER);
                PackingReplica other =
                        new PackingReplica(directory.resolve("b"), 2, 256 * MIB, stream -> TopicInfo.FOREVER)) {
            replica.rig.apply(PackingReplica.open(Longs.toArray(shards)));
            for (int pass = 0; pass < 16; pass++) {
                byte[] block = Commands.records("record " + pass);
                for (List<Long> some : Lists.partition(shards, 5000)) {
                    replica.rig.apply(Commands.append(
                            replica.environment.time().wallMillis(),
                            some.stream().map(uid -> Commands.block(uid, block)).toArray(BlockAppend[]::new)));
                }
                replica.settle();
                LOG.warn("Pass {} has left {} packs", pass, replica.metric("packs"));
            }
            assertThat(replica.files("packs")).hasSize(1);
            other.copyFrom(replica, Integer.MAX_VALUE, staging -> {});
            long first = other.downloadedBytes;
            other.copyFrom(replica, Integer.MAX_VALUE, staging -> {});
            assertThat(other.downloadedBytes).isEqualTo(first);
            LOG.warn("The store was copied twice");
            GroupCommand.Builder trim = GroupCommand.newBuilder();
            for (long uid : shards) {
                assertThat(other.rig.payloads(uid, 0)).hasSize(16).endsWith("record 15");
                trim.getTrimShardsBuilder().addTrimsBuilder().setShardUid(uid).setFirstOffset(16);
            }
            replica.rig.apply(trim.build());
            replica.settle();
            assertThat(replica.files("packs")).isEmpty();
        }
    }

    private static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
