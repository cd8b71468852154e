package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The rules of Raft hold under delayed, repeated and lost messages, stalled disks, kills, power failures, transfers of leadership
 * and changes of members. {@link RaftRules} checks them at each message, and that no term has two leaders. A run continues until it
 * has seen a truncation, an installation and a change of members.
 *
 * <p>A seed repeats the choice of faults, but not the order of Ratis' threads. To reproduce a failure reliably, write its sequence
 * of messages as a test with {@code ScriptedGroup}.
 */
class RaftRulesIT {

    private static final Set<String> EVENTS = Set.of(
            "records",
            "acknowledgments",
            "responses on sockets",
            "votes",
            "delays",
            "repeats",
            "losses",
            "stalls",
            "failed sends",
            "reads of the log",
            "reads during a renaming",
            "crashes",
            "truncations",
            "installations",
            "changes of members");

    @TempDir
    private Path directory;

    @Test
    void oneSeed() throws IOException {
        run(Seeds.shifted(1));
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("seeds")
    void manySeeds(int seed) throws IOException {
        run(seed);
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("raft.seeds", 40)).map(seed -> Seeds.shifted(100 + seed));
    }

    private void run(int seed) throws IOException {
        try (FaultyRun run = new FaultyRun(directory, seed)) {
            Map<String, Long> covered = run.run(EVENTS);
            System.out.println("Seed " + seed + " has covered " + covered);
            assertThat(covered.keySet()).containsAll(EVENTS);
        }
    }
}
