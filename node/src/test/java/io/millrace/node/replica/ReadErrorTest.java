package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.MoreCollectors;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.log.Checkpoint;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.store.files.BadDisk;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A sector that the disk cannot read is treated like corruption. {@code BadSectorsIT} does the same to real servers. */
class ReadErrorTest {

    private static final int BLOCKS = 30;
    private static final StoreConfig CONFIG =
            new StoreConfig(1 << 20, 16 << 20, 4 << 20, 0, 64, 1, 0, 4096, Duration.ofMillis(20));

    private final BadDisk disk = new BadDisk();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"entries", "packs"})
    void onlyTheBlocksInTheSectorAreCorruptAndTheirRepairEmptiesTheFile(String folder) throws IOException {
        try (ReplicaRig rig = filled(folder)) {
            Path file = fileIn(folder);
            disk.spoil(file, Files.size(file) / 2);

            List<Long> corrupt = corruptOffsets(rig);
            assertThat(corrupt).hasSizeBetween(1, 2);
            assertThat(rig.damaged).containsAll(corrupt);
            assertThat(metric(rig, "read_errors_total")).isPositive();
            assertThat(rig.storage.problems())
                    .singleElement()
                    .asString()
                    .contains(file.getFileName().toString());
            Await.until("the other blocks have left the file", () -> isStalled(rig));
            assertThat(file).as("it may be the last copy").exists();
            assertThat(metric(rig, "packs")).isEqualTo(folder.equals("packs") ? 2 : 1);

            for (long offset : corrupt) {
                assertThat(rig.replica.maintenance().repair(1, 0, offset, block(offset)))
                        .isTrue();
            }
            Await.until("the file is gone", () -> Files.notExists(file));
            assertThat(corruptOffsets(rig)).isEmpty();
            assertThat(rig.replica.maintenance().integrity().orElseThrow().isOnFailingDisk())
                    .isFalse();
        }
    }

    @Test
    void anErrorThatPassesCostsNoBlock() throws IOException {
        try (ReplicaRig rig = filled("entries")) {
            Path file = fileIn("entries");
            disk.spoil(file, Files.size(file) / 2);
            assertThat(corruptOffsets(rig)).isNotEmpty();
            Await.until("the other blocks have left the file", () -> isStalled(rig));

            disk.heal();

            Await.until("the file is gone", () -> Files.notExists(file));
            assertThat(corruptOffsets(rig)).isEmpty();
        }
    }

    @Test
    void aBlockThatIsReadableAgainCannotBeSkippedAsLost() throws IOException {
        try (ReplicaRig rig = filled("packs")) {
            disk.spoil(fileIn("packs"), 50_000);
            ReplicaIntegrity integrity = rig.replica.maintenance().integrity().orElseThrow();
            CorruptBlocks.Id block = new CorruptBlocks.Id(1, corruptOffsets(rig).get(0));
            integrity.corrupt().lost(block, integrity.extentIfCorrupt(block).orElseThrow(), 60);
            assertThat(integrity.stillLost()).hasSize(1);

            disk.heal();

            assertThat(integrity.stillLost()).isEmpty();
        }
    }

    @Test
    void aScanThatHasMetAnErrorIsRepeatedOnlyInTheNextRound() throws IOException {
        filled("entries").close();
        FileTree.delete(directory.resolve("db/positions"));
        disk.spoil(fileIn("entries"), 0);
        try (BareStore bare = new BareStore(directory, disk)) {
            Function<Long, byte[]> read = offset -> bare.store.read(
                    1, cursor -> cursor.seek(offset).orElseThrow().bytes());
            assertThatThrownBy(() -> read.apply(0L)).isInstanceOf(DamagedStoreException.class);
            long errors = bare.store.faults().readErrors();
            assertThat(read.apply(BLOCKS - 1L)).isEqualTo(block(BLOCKS - 1));
            assertThat(bare.store.faults().readErrors()).isEqualTo(errors);

            disk.heal();
            bare.round();

            assertThat(read.apply(0L)).isEqualTo(block(0));
        }
    }

    @Test
    void aCheckpointHasZerosForBadBlocksButNoBadIndex() throws IOException {
        try (ReplicaRig rig = filled("packs");
                Checkpoint checkpoint = rig.replica.checkpoint()) {
            Path pack = fileIn("packs");
            byte[] expected = Files.readAllBytes(pack);
            Arrays.fill(expected, 8192, 12_288, (byte) 0);
            String table = checkpoint.files().stream()
                    .map(Checkpoint.File::name)
                    .filter(name -> name.endsWith(".sst"))
                    .findFirst()
                    .orElseThrow();
            disk.spoil(pack, 8192);
            disk.spoil(Path.of(table), 0);

            assertThat(read(checkpoint, "packs/" + pack.getFileName())).isEqualTo(expected);
            assertThatThrownBy(() -> read(checkpoint, table))
                    .isInstanceOfSatisfying(
                            MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT));
            assertThat(rig.replica.maintenance().integrity().orElseThrow().isOnFailingDisk())
                    .isTrue();
        }
    }

    @Test
    void aCheckpointOnAFailingDiskIsNotSentAsZeros() throws IOException {
        try (ReplicaRig rig = filled("packs");
                Checkpoint checkpoint = rig.replica.checkpoint();
                InputStream in = checkpoint.read("packs/" + fileIn("packs").getFileName(), 0)) {
            Path pack = fileIn("packs");

            assertThatThrownBy(() -> {
                        for (long position = 0; position < Files.size(pack); position += 4096) {
                            disk.spoil(pack, position);
                            in.readNBytes(4096);
                        }
                    })
                    .hasMessageContaining("too many bad sectors");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnreadableIndexIsGivenUpOnlyIfTheErrorOutlastsARestart(boolean lasts) throws IOException {
        try (ReplicaRig rig = filled("entries");
                Checkpoint checkpoint = rig.replica.checkpoint()) {
            disk.spoil(Path.of("CURRENT"), 0);
            assertThatThrownBy(() -> read(checkpoint, "CURRENT")).hasMessageContaining("Restart that server");
        }
        if (!lasts) {
            disk.heal();
        }

        try (ReplicaRig rig = new ReplicaRig(directory, CONFIG, disk)) {
            assertThat(rig.replica.shards()).hasSize(lasts ? 0 : 1);
            assertThat(Files.exists(directory.resolve("damaged"))).isEqualTo(lasts);
            assertThat(directory.resolve("db/MILLRACE_UNREADABLE")).doesNotExist();
        }
    }

    private ReplicaRig filled(String folder) {
        ReplicaRig rig = new ReplicaRig(directory, CONFIG, disk);
        rig.apply(Commands.open(1));
        for (int offset = 0; offset < BLOCKS; offset++) {
            rig.append(0, Commands.block(1, block(offset)));
        }
        rig.persist();
        if (folder.equals("packs")) {
            var unused = rig.replica
                    .maintenance()
                    .space()
                    .purge(1, entry -> true, activity -> {})
                    .join();
        }
        return rig;
    }

    private static byte[] block(long offset) {
        return Commands.random(offset, 1, 10_000);
    }

    private Path fileIn(String folder) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("db").resolve(folder))) {
            return files.collect(MoreCollectors.onlyElement());
        }
    }

    private static List<Long> corruptOffsets(ReplicaRig rig) {
        List<Long> corrupt = new ArrayList<>();
        for (long offset = 0; offset < BLOCKS; offset++) {
            try {
                assertThat(rig.replica
                                .records()
                                .peek(1, offset)
                                .first()
                                .orElseThrow()
                                .bytes())
                        .isEqualTo(block(offset));
            } catch (MillraceException e) {
                assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT);
                corrupt.add(offset);
            }
        }
        return corrupt;
    }

    private static boolean isStalled(ReplicaRig rig) {
        return metric(rig, "reclaim_stalled") == 1;
    }

    private static double metric(ReplicaRig rig, String name) {
        return rig.registry.getSampleValue("millrace_store_" + name, new String[] {"group"}, new String[] {"3"});
    }

    private static byte[] read(Checkpoint checkpoint, String name) throws IOException {
        try (InputStream in = checkpoint.read(name, 0)) {
            return in.readAllBytes();
        }
    }
}
