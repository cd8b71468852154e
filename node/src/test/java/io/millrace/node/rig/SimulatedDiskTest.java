package io.millrace.node.rig;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.files.StoreFaults;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The simulations find a missing sync only if this disk can lose what was not synced, and nothing else. */
class SimulatedDiskTest {

    @TempDir
    Path root;

    private SimulatedDisk disk;
    private StoreDisk files;

    @BeforeEach
    void open() throws IOException {
        Files.createDirectories(root.resolve("a"));
        Files.createDirectories(root.resolve("b"));
        disk = new SimulatedDisk(root, moment -> {});
        files = new StoreDisk(disk, new StoreFaults(root, new SimulatedEnvironment(1).time()));
    }

    @Test
    void aFileAndItsNameBecomeDurableSeparately() throws IOException {
        files.sync(Files.writeString(root.resolve("a/unnamed"), "1234"));
        Files.writeString(root.resolve("b/empty"), "1234");
        files.sync(root.resolve("b"));

        assertThat(disk.cut().leave(Survival.NOTHING).sizes()).isEqualTo(Map.of("a", -1, "b", -1, "b/empty", 0));
    }

    @Test
    void anyPrefixOfTheUnsyncedBytesMaySurvive() throws IOException {
        Path file = Files.writeString(root.resolve("a/file"), "12");
        disk.writeBack();
        Files.writeString(file, "345", StandardOpenOption.APPEND);

        assertThat(randomOutcomes().map(sizes -> sizes.get("a/file"))).containsOnly(2, 3, 4, 5);
    }

    @Test
    void anySubsetOfTheChangesOfDirectoriesMaySurvive() throws IOException {
        for (String name : List.of("a/1", "a/2", "b/3")) {
            Files.createFile(root.resolve(name));
        }

        assertThat(randomOutcomes().distinct()).hasSize(8);
    }

    @Test
    void aRenameIsAtomic() throws IOException {
        Files.writeString(root.resolve("a/from"), "12");
        Files.writeString(root.resolve("a/to"), "1");
        disk.writeBack();
        files.rename(root.resolve("a/from"), root.resolve("a/to"));

        assertThat(randomOutcomes())
                .containsOnly(Map.of("a", -1, "b", -1, "a/from", 2, "a/to", 1), Map.of("a", -1, "b", -1, "a/to", 2));
    }

    @Test
    void aDeletedFileComesBackWithItsContentsAndLinks() throws IOException {
        Path first = Files.writeString(root.resolve("a/first"), "contents");
        Path second = root.resolve("b/second");
        files.link(first, second);
        disk.writeBack();
        files.discard(first);
        files.discard(second);

        disk.cut().leave(Survival.NOTHING).writeTo(root);

        assertThat(second).hasContent("contents");
        assertThat(Files.isSameFile(first, second)).isTrue();
    }

    @Test
    void theFilesOfRocksDbAreDurableUnlessTheStoreHasCopiedThem() throws IOException {
        files.createDirectories(root.resolve("staging"));
        Files.writeString(root.resolve("a/000007.sst"), "1234");
        Files.writeString(root.resolve("staging/000007.sst"), "1234");

        assertThat(disk.cut().leave(Survival.NOTHING).sizes())
                .containsEntry("a/000007.sst", 4)
                .doesNotContainKey("staging/000007.sst");
    }

    private Stream<Map<String, Integer>> randomOutcomes() {
        PowerCut cut = disk.cut();
        return IntStream.range(0, 500)
                .mapToObj(seed -> cut.leave(Survival.random(seed)).sizes());
    }
}
