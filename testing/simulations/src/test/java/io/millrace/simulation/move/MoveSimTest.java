package io.millrace.simulation.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.FileTree;
import io.millrace.node.rig.StorageEvent;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link MoveWorld} with many seeds, and with planted bugs. */
class MoveSimTest {
    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);

    @Test
    void recordsSurviveMovesAndRestores() throws IOException {
        assertThat(run(MoveBug.NONE, 5))
                .contains(
                        "RELEASING",
                        "CANCELING",
                        "a tiered shard moves",
                        "a move ends on full disks",
                        "a transaction is open in the source");
        assertThat(events).containsAll(StorageEvent.BASIC).contains(StorageEvent.PACK_RETIRED);
    }

    @Test
    @Tag("long")
    void manySeeds() throws IOException {
        run(MoveBug.NONE, Integer.getInteger("move.seeds", 500));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("planted-bugs")
    void aPlantedBugIsFound(MoveBug bug) {
        assertThatThrownBy(() -> run(bug, 30))
                .isInstanceOf(AssertionError.class)
                .hasMessageFindingMatch(bug.finding);
    }

    private Set<String> run(MoveBug bug, int seeds) throws IOException {
        Set<String> seen = new TreeSet<>();
        for (int seed = Seeds.shifted(1); seed <= Seeds.shifted(seeds); seed++) {
            Path files = directory.resolve("seed-" + seed);
            try (MoveWorld world = new MoveWorld(seed, bug, files)) {
                world.run();
                seen.addAll(world.seen);
                events.addAll(world.events());
            } catch (AssertionError e) {
                throw new AssertionError("Seed " + seed + ": " + e.getMessage(), e);
            }
            FileTree.delete(files);
        }
        return seen;
    }
}
