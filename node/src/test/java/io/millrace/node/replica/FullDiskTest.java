package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.TopicInfo;
import io.millrace.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Six streams share their files, and one of them is deleted. That is worth a rewrite of all files only if the disk is nearly full. */
class FullDiskTest {

    private static final long[] SHARDS = LongStream.rangeClosed(1, 6)
            .map(stream -> PackingReplica.uid(stream, 0))
            .toArray();

    @TempDir
    Path directory;

    enum Layout {
        PACKS,
        SHORT_LIVED_LOG_FILES,
        UNPACKED_LOG_FILES
    }

    @ParameterizedTest
    @EnumSource
    void deletingOneStreamFreesItsShareOfAFullDisk(Layout layout) {
        try (PackingReplica replica = filled(layout)) {
            List<String> kept = replica.rig.payloads(SHARDS[1], 0);
            long disk = replica.rig.usedBytes() * 100 / 92;
            replica.rig.diskBytes = disk;

            replica.rig.apply(Commands.drop(SHARDS[0]));
            // RocksDB deletes its files in the background.
            Await.until(
                    "the space is free",
                    () -> {
                        for (int i = 0; i < 50; i++) {
                            replica.step();
                            assertThat(replica.rig.usedBytes()).isLessThan(disk * 97 / 100);
                        }
                        return replica.rig.usedBytes() < disk * 80 / 100;
                    },
                    () -> 100 * replica.rig.usedBytes() / disk + "% are used");

            assertThat(replica.rig.payloads(SHARDS[1], 0).equals(kept)).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource
    void aRoomyDiskShowsTheGarbageAndKeepsItUntilItFills(Layout layout) {
        try (PackingReplica replica = filled(layout)) {
            long used = replica.rig.usedBytes();
            long written = replica.metric("packed_bytes_total");
            replica.rig.diskBytes = 2 * used;
            assertThat(replica.metric("reclaimable_bytes")).isZero();

            replica.rig.apply(Commands.drop(SHARDS[0]));
            replica.settle();
            assertThat(replica.metric("packed_bytes_total")).isEqualTo(written);
            assertThat(replica.metric("reclaimable_bytes")).isBetween(used / 7, used / 6);

            replica.rig.diskBytes = used * 100 / 90;
            replica.settle();
            assertThat(replica.metric("reclaimable_bytes")).isLessThan(used / 15);
        }
    }

    private PackingReplica filled(Layout layout) {
        Duration lifetime = layout == Layout.SHORT_LIVED_LOG_FILES ? Duration.ofHours(2) : TopicInfo.FOREVER;
        PackingReplica replica = new PackingReplica(directory, 1, 4 << 20, stream -> lifetime);
        replica.allowed = layout != Layout.UNPACKED_LOG_FILES;
        replica.rig.apply(PackingReplica.open(SHARDS));
        for (int file = 0; file < 60; file++) {
            for (int i = 0; i < 2 * SHARDS.length; i++) {
                replica.rig.append(
                        0, Commands.block(SHARDS[i % SHARDS.length], Commands.random(100L * file + i, 1, 12_000)));
            }
            replica.settle();
        }
        assertThat(replica.files(layout == Layout.PACKS ? "entries" : "packs")).isEmpty();
        return replica;
    }
}
