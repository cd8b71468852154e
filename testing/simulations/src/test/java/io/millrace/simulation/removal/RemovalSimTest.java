package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.FileTree;
import io.millrace.common.removal.Hold;
import io.millrace.common.removal.RemovalRules;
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

/** Runs {@link RemovalWorld} with many seeds, and with each hold disabled. */
class RemovalSimTest {
    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);

    @Test
    void everyBackupIsRestorableWhileAllJobsRun() throws IOException {
        assertThat(run(RemovalRules.STANDARD, Seeds.count("removal.seeds", 1, 2)))
                .contains(
                        "a backup is restored",
                        "a node crashes",
                        "an erasure has revised an expired object",
                        "RELEASING",
                        "replicas are compared",
                        "millrace_cleaner_removed_records_total",
                        "millrace_erased_records_total",
                        "millrace_tier_uploaded_bytes_total");
        assertThat(events).containsAll(StorageEvent.BASIC).contains(StorageEvent.PACK_RETIRED);
    }

    @Test
    @Tag("long")
    void manySeeds() throws IOException {
        run(RemovalRules.STANDARD, 200);
    }

    @ParameterizedTest
    @EnumSource(Hold.class)
    @Tag("planted-bugs")
    @Tag("long")
    void eachHoldIsNeeded(Hold disabled) {
        assertThatThrownBy(() ->
                        run((hold, removal) -> hold != disabled && RemovalRules.STANDARD.stops(hold, removal), 30))
                .isInstanceOf(AssertionError.class)
                .hasMessageFindingMatch(
                        switch (disabled) {
                            case BACKUP -> "In a restore, .* (is lost|was not committed)";
                            case FROZEN, TIERING_SOURCE, ARRIVING, TIERED_RANGE ->
                                "was removed and is back|the read of";
                            case OPEN_TRANSACTION -> "was not committed";
                            case UNTIERED_RANGE -> "no other storage";
                        });
    }

    private Set<String> run(RemovalRules rules, int seeds) throws IOException {
        Set<String> seen = new TreeSet<>();
        for (int seed = Seeds.shifted(1); seed <= Seeds.shifted(seeds); seed++) {
            Path files = directory.resolve("seed-" + seed);
            try (RemovalWorld world = new RemovalWorld(seed, rules, files)) {
                world.run();
                seen.addAll(world.seen);
                events.addAll(world.cluster.events());
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("Seed " + seed + ": " + e.getMessage(), e);
            }
            FileTree.delete(files);
        }
        return seen;
    }
}
