package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.Checkpoint;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.GroupStore;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the bytes and calls of the jobs on packs. */
@EnabledOnOs(OS.LINUX)
class PackCostTest {

    private static final long MIB = 1 << 20;
    private static final long FIRST = PackingReplica.uid(1, 0);
    private static final long SECOND = PackingReplica.uid(2, 0);

    @TempDir
    Path directory;

    @Test
    void aColdReadTakesFewCalls() throws IOException {
        try (PackingReplica replica = replica("a", 16 * MIB)) {
            fill(6000, 4000, replica);
            read(replica, SECOND);
            long calls = StoreCostTest.counted("syscr");
            long bytes = StoreCostTest.counted("rchar");

            long size = read(replica, FIRST);

            assertThat(StoreCostTest.counted("rchar") - bytes).isBetween(size, size * 12 / 10);
            assertThat(StoreCostTest.counted("syscr") - calls)
                    .as("calls for 3,000 blocks")
                    .isLessThan(300);
            assertThat(replica.metric("packed_bytes_total")).isEqualTo(replica.metric("pack_live_bytes"));
            assertThat(replica.rig.replica.maintenance().storedBytes(FIRST)).isEqualTo(size);
            try (Checkpoint checkpoint = replica.rig.replica.checkpoint()) {
                assertThat(checkpoint.files().stream()
                                .filter(file -> !GroupStore.isPack(file.name()))
                                .mapToLong(Checkpoint.File::size)
                                .sum())
                        .isLessThan(200_000);
            }
        }
    }

    @Test
    void deletingOrErasingOneStreamLeavesTheOtherAlone() throws IOException {
        try (PackingReplica replica = replica("a", MIB)) {
            fill(1000, 4000, replica);
            long written = replica.metric("packed_bytes_total");
            replica.rig.apply(Commands.gap(FIRST, 0, 10, 11, 0));
            replica.rig.apply(Commands.gap(SECOND, 0, 10, 11, 0));
            List<Path> before = new ArrayList<>(replica.files("packs"));

            replica.purge(1, entry -> false);

            assertThat(before).filteredOn(Files::notExists).hasSize(1);
            replica.settle();
            long rewritten = replica.metric("packed_bytes_total");
            replica.rig.apply(Commands.drop(FIRST));
            replica.settle();
            assertThat(replica.metric("pack_bytes")).isBetween(written * 49 / 100, written * 51 / 100);
            assertThat(replica.metric("packed_bytes_total")).isEqualTo(rewritten);
        }
    }

    @Test
    void aFileThatWaitsForSpareSpaceDoesNotStopTheOthers() throws IOException {
        try (PackingReplica replica = replica("a", MIB)) {
            replica.allowed = false;
            fill(20, 1000, replica);
            Path waiting = replica.files("entries").get(0);
            Files.createLink(directory.resolve("link"), waiting);
            fill(1600, 5000, replica);
            replica.rig.diskBytes = replica.rig.usedBytes() * 100 / 84;
            replica.allowed = true;
            replica.settle();

            assertThat(replica.files("entries")).containsExactly(waiting);
        }
    }

    @Test
    void nothingIsPackedThatExpiresSoonOrBeforeTheMetadataHasLoaded() throws IOException {
        try (PackingReplica brief =
                        new PackingReplica(directory.resolve("brief"), 1, MIB, stream -> Duration.ofHours(2));
                PackingReplica old = replica("old", MIB)) {
            brief.rig.apply(PackingReplica.open(FIRST, SECOND));
            old.allowed = false;
            fill(500, 4000, brief, old);
            assertThat(brief.files("packs")).isEmpty();
            assertThat(old.files("packs")).isEmpty();

            old.allowed = true;
            old.settle();
            assertThat(old.files("entries")).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStoreIsPackedOnADiskThatIsSeventyPercentFull(boolean inDatabase) {
        try (PackingReplica replica = replica("a", MIB)) {
            if (inDatabase) {
                replica.rig.storingWhole();
            }
            replica.allowed = false;
            for (int i = 0; i < 20; i++) {
                fill(140, 5000, replica);
                replica.rig.replica.flush();
            }
            long size = read(replica, FIRST);
            replica.rig.diskBytes = replica.rig.usedBytes() * 100 / 70;
            replica.allowed = true;

            // RocksDB deletes its files in the background.
            Await.until(
                    "all is packed",
                    () -> {
                        for (int i = 0; i < 20; i++) {
                            replica.step();
                            assertThat(replica.rig.usedBytes()).isLessThan(replica.rig.diskBytes * 97 / 100);
                        }
                        return replica.metric("unpacked_bytes") == 0;
                    },
                    () -> replica.metric("unpacked_bytes") + " bytes are left");

            assertThat(read(replica, FIRST)).isEqualTo(size);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReturningReplicaDownloadsWhatItHasMissedEvenIfItBreaksOff(boolean packs) throws Exception {
        try (PackingReplica sender = replica("sender", MIB);
                PackingReplica away = replica("away", 3 * MIB / 4)) {
            away.allowed = packs;
            fill(2000, 4000, sender, away);
            long before = sender.metric("pack_bytes");
            sender.rig.apply(Commands.gap(FIRST, 0, 500, 501, 0));
            sender.rig.apply(Commands.trim(SECOND, 333));
            fill(600, 4000, sender);

            assertThat(away.copyFrom(sender, 4, staging -> {})).isFalse();
            away.copyFrom(sender, Integer.MAX_VALUE, staging -> {});

            long missed = before * 600 / 2000;
            assertThat(away.downloadedBytes).isBetween(missed * 99 / 100, missed * 11 / 10);
            away.crash(List.of());
            long read = StoreCostTest.counted("rchar");
            assertThat(away.repairFrom(sender.rig)).isZero();
            assertThat(StoreCostTest.counted("rchar") - read < 2 * missed)
                    .as("only new packs are verified")
                    .isEqualTo(packs);
            assertThat(away.rig.payloads(SECOND, 333)).isEqualTo(sender.rig.payloads(SECOND, 333));
            assertThat(read(away, FIRST)).isEqualTo(read(sender, FIRST));
        }
    }

    @Test
    void aDownloadContinuesWithAnotherSender() throws Exception {
        try (PackingReplica first = replica("first", MIB);
                PackingReplica second = replica("second", 3 * MIB / 4);
                PackingReplica empty = replica("empty", MIB)) {
            fill(2000, 4000, first, second);
            long all = first.metric("pack_bytes");

            assertThat(empty.copyFrom(first, 12, staging -> {})).isFalse();
            assertThat(empty.downloadedBytes).isGreaterThan(all / 2);
            empty.copyFrom(second, Integer.MAX_VALUE, staging -> {});

            assertThat(empty.downloadedBytes).isLessThan(all * 105 / 100);
            assertThat(empty.rig.payloads(FIRST, 0)).isEqualTo(first.rig.payloads(FIRST, 0));
        }
    }

    private PackingReplica replica(String name, long packBytes) {
        PackingReplica replica =
                new PackingReplica(directory.resolve(name), name.hashCode(), packBytes, stream -> TopicInfo.FOREVER);
        replica.rig.apply(PackingReplica.open(FIRST, SECOND));
        return replica;
    }

    private static void fill(int blocks, int bytes, PackingReplica... replicas) {
        for (PackingReplica replica : replicas) {
            for (int i = 0; i < blocks; i += 2) {
                replica.rig.apply(Commands.append(
                        i,
                        Commands.block(FIRST, Commands.random(i, 1, bytes)),
                        Commands.block(SECOND, Commands.random(i + 1, 1, bytes))));
            }
            replica.settle();
        }
    }

    private static long read(PackingReplica replica, long uid) {
        long bytes = 0;
        for (long at = 0;
                at < replica.rig.replica.shard(uid).orElseThrow().offsets().end(); ) {
            for (StoredBlock block :
                    replica.rig.replica.records().read(uid, at, 10_000, 900_000).blocks()) {
                bytes += block.bytes().length;
                at = block.endOffset();
            }
        }
        return bytes;
    }
}
