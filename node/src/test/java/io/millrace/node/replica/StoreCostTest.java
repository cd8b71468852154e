package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TrimShards;
import io.millrace.testkit.Await;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Routine jobs cost what has changed, not what is stored. Linux counts the bytes that this process reads and writes. */
@EnabledOnOs(OS.LINUX)
class StoreCostTest {

    private static final long MIB = 1 << 20;
    private static final Duration NEVER = Duration.ofDays(1);

    @TempDir
    Path directory;

    @Test
    void deletingTheLargerOfTwoStreamsReadsTheSmallerOnce() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            long live = fill(rig, 1600, 3);
            byte[] digest = rig.replica.maintenance().digest(1).sha256();
            // Little spare space makes the steps small, so that there are many.
            rig.diskBytes = rig.usedBytes() * 100 / 75;
            long before = counted("rchar");

            rig.apply(Commands.drop(2));

            Await.until("the space is free", () -> rig.usedBytes() < 1.1 * live, () -> rig.usedBytes() + " bytes");
            assertThat(counted("rchar") - before)
                    .as("the blocks, and the check of their packs")
                    .isLessThan(5 * live / 2);
            assertThat(rig.replica.maintenance().digest(1).sha256()).isEqualTo(digest);
        }
    }

    @Test
    void freeingSpaceWaitsForRoomAndSaysSo() {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            long live = fill(rig, 200, 3);
            long used = rig.usedBytes();
            rig.diskBytes = used;

            rig.apply(Commands.drop(2));

            Await.until("the metric shows the stall", () -> isStalled(rig));
            assertThat(rig.usedBytes()).isBetween(used - 200_000, used + 50_000);
            rig.diskBytes = used + MIB;
            Await.until("the space is free", () -> !isStalled(rig) && rig.usedBytes() < 1.2 * live);
        }
    }

    @Test
    void aShardIsReadAfterARestartWithoutScanningItsFiles() throws IOException {
        long live;
        byte[] digest;
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            live = fill(rig, 800, 20);
            digest = rig.replica.maintenance().digest(1).sha256();
        }
        assertThat(readAfterRestart(digest)).isLessThan(2 * live);

        // The last log file has no block of the shard that is read.
        File[] positions = directory.resolve("db/positions").toFile().listFiles((in, name) -> !name.startsWith("800-"));
        List<byte[]> intact = new ArrayList<>();
        for (File file : positions) {
            intact.add(Files.readAllBytes(file.toPath()));
        }
        Files.delete(positions[0].toPath());
        Files.write(positions[1].toPath(), new byte[0]);
        Files.write(positions[2].toPath(), Files.readAllBytes(positions[3].toPath()));
        byte[] flipped = Files.readAllBytes(positions[3].toPath());
        flipped[16] ^= 1;
        Files.write(positions[3].toPath(), flipped);

        long withScans = readAfterRestart(digest);
        for (int i = 0; i < positions.length; i++) {
            assertThat(positions[i]).hasBinaryContent(intact.get(i));
        }
        assertThat(withScans).as("scans read only the heads of large entries").isLessThan(2 * live);
    }

    private long readAfterRestart(byte[] digest) throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0, 16 * MIB, NEVER)) {
            long before = counted("rchar");
            assertThat(rig.replica.maintenance().digest(1).sha256()).isEqualTo(digest);
            return counted("rchar") - before;
        }
    }

    @Test
    void trimmingManyShardsALittleLeavesTheIndexAlone() {
        long[] shards = LongStream.rangeClosed(1, 100).toArray();
        try (ReplicaRig rig = new ReplicaRig(directory, 0, 4 * MIB)) {
            rig.apply(Commands.open(shards));
            BlockAppend[] blocks = Arrays.stream(shards)
                    .mapToObj(uid -> Commands.block(uid, Commands.records("r")))
                    .toArray(BlockAppend[]::new);
            for (int i = 0; i < 400; i++) {
                rig.apply(Commands.append(i, blocks));
            }
            rig.persist();
            File[] index = directory
                    .resolve("db")
                    .toFile()
                    .listFiles(file -> file.getName().endsWith(".sst") && file.length() > MIB / 2);

            // The second file goes in a later run than the first, so the first run has ended by then.
            for (int files = 1; files <= 2; files++) {
                TrimShards.Builder trims = TrimShards.newBuilder();
                for (long uid : shards) {
                    trims.addTrimsBuilder().setShardUid(uid).setFirstOffset(40L * files);
                }
                long before = rig.usedBytes();
                rig.apply(GroupCommand.newBuilder().setTrimShards(trims).build());
                Await.until("a log file is deleted", () -> rig.usedBytes() < before - 100_000);
            }

            assertThat(index).isNotEmpty().allMatch(File::exists);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPurgeWaitsForRoomAndThenStaysWithinIt(boolean inDatabase) throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0, MIB, NEVER)) {
            (inDatabase ? rig.storingWhole() : rig).apply(Commands.open(1, 2));
            for (int i = 0; i < 600; i++) {
                rig.append(
                        i,
                        Commands.block(
                                i % 20 == 0 ? 1 : 2,
                                i % 20 == 0 ? Commands.records("personal data") : Commands.random(i, 1, 32_000)));
            }
            rig.apply(Commands.gap(1, 0, 0, 30, 580));
            rig.persist();
            assertThat(contains("personal data")).isTrue();
            byte[] digest = rig.replica.maintenance().digest(2).sha256();
            long used = rig.usedBytes();
            rig.diskBytes = used;
            List<String> activities = new CopyOnWriteArrayList<>();
            long before = counted("wchar");

            CompletableFuture<PurgedStore> purge =
                    rig.replica.maintenance().space().purge(1, entry -> true, activities::add);

            Await.until("it waits", () -> activities.stream().anyMatch(it -> it.contains("more disk space")));
            rig.diskBytes = used * 100 / 70;
            Await.until("the purge ends", purge::isDone);
            PurgedStore purged = purge.join();
            Await.until("the old files are gone", () -> purged.remaining().isEmpty());
            assertThat(activities)
                    .filteredOn(it -> it.endsWith("left)"))
                    .as("the steps")
                    .hasSizeGreaterThan(8);
            assertThat(counted("wchar") - before).isLessThan(used * 3 / 2);
            assertThat(rig.replica.maintenance().digest(2).sha256()).isEqualTo(digest);
        }
        assertThat(contains("personal data")).isFalse();
    }

    private boolean contains(String text) throws IOException {
        for (Path file : FileTree.childrenFirst(directory)) {
            try {
                if (Files.isRegularFile(file)
                        && Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                    return true;
                }
            } catch (NoSuchFileException compactedMeanwhile) {
                continue;
            }
        }
        return false;
    }

    /** Writes every nth block to shard 1 and the others to shard 2, and returns the size of shard 1. */
    private static long fill(ReplicaRig rig, int blocks, int nth) {
        rig.apply(Commands.open(1, 2));
        for (int i = 0; i < blocks; i++) {
            rig.append(i, Commands.block(i % nth == 0 ? 1 : 2, Commands.random(i, 1, 32_000)));
        }
        rig.persist();
        return rig.replica.maintenance().storedBytes(1);
    }

    private static boolean isStalled(ReplicaRig rig) {
        return rig.registry.getSampleValue("millrace_store_reclaim_stalled", new String[] {"group"}, new String[] {"3"})
                == 1;
    }

    static long counted(String name) throws IOException {
        return Files.readAllLines(Path.of("/proc/self/io")).stream()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.substring(name.length() + 2)))
                .sum();
    }
}
