package io.millrace.controller.group.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.SeedSearch;
import io.millrace.testkit.Seeds;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Consumer groups under random interleavings, each from one seed: workers with different failover times join, leave, crash, pause and lose connections; controllers
 * crash, are deposed, cut off and stand still; clocks jump; calls and answers are lost or late; shards split, merge and expire;
 * stopped groups are reset and deleted. INV-7 (also in time: no two workers act on a shard), INV-8, parents before children
 * (INV-3) and no record skipped (INV-9) are checked at every event; once the faults stop, no shard is unowned for longer than two
 * lease times, all is read, and leases are spread evenly.
 *
 * <p>That the checks find something is shown by planting {@linkplain PlantedBug bugs} at ports and around pure decisions, none in
 * the product: an epoch not raised at takeover, a child leased early, a checkpoint that goes back, a stale token accepted, leases
 * that the dead keep, a double assignment after failover, a takeover too early, a lease leaked on leave, a revocation that never
 * times out, and a snapshot without the groups.
 *
 * <p>{@code -Dgroups.seeds=N} runs N seeds, {@code -Dgroups.first=S} begins at another seed, {@code -Dgroups.seed=S} runs only that
 * one.
 */
class GroupSimTest {

    private static final long FIRST = Long.getLong("groups.first", Seeds.shifted(1));
    private static final long SEEDS = Seeds.count("groups.seeds", 20, 400);
    private static final long SEEDS_TO_FIND_A_BUG = 300;
    private static final long SEEDS_THAT_SHOW_EVERYTHING = 300;

    private final Map<String, AtomicLong> counts = new ConcurrentSkipListMap<>();

    private record Failure(long seed, Throwable cause, String trace) {}

    @Test
    void invariantsHoldInEverySeed() {
        Long only = Long.getLong("groups.seed");
        Optional<Failure> failure = only == null
                ? SeedSearch.firstFailure(FIRST, SEEDS, seed -> run(seed, PlantedBug.NONE))
                : run(only, PlantedBug.NONE);
        failure.ifPresent(GroupSimTest::report);
        if (only == null && SEEDS >= SEEDS_THAT_SHOW_EVERYTHING) {
            checkEverythingHappened();
        }
    }

    /** A run in which little happens proves little. */
    private void checkEverythingHappened() {
        assertThat(counts.keySet())
                .contains(
                        "DELETE_GROUP",
                        "FORGET_LEASES",
                        "JOIN_GROUP",
                        "MOVE_LEASES",
                        "RELEASE_LEASES",
                        "RESET_GROUP",
                        "STORE_CHECKPOINTS",
                        "leases kept over a session",
                        "revocations not heeded",
                        "sessions expired",
                        "stale checkpoints refused",
                        "terms");
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("planted-bugs")
    void plantedBugIsFound(PlantedBug bug) {
        Optional<Failure> found = SeedSearch.firstFailure(1, SEEDS_TO_FIND_A_BUG, seed -> run(seed, bug));
        assertThat(found)
                .as("%s is found within %d seeds", bug, SEEDS_TO_FIND_A_BUG)
                .isPresent();
        System.out.println(bug + " is found by seed " + found.get().seed());
        assertThat(found.get().cause()).isInstanceOf(Violation.class);
        assertThat(found.get().cause().getMessage()).matches("(?s)" + bug.found() + ".*");
    }

    /**
     * In this one a controller that had stood still took a lease away whose return, sent in time, was waiting in its queue, so the last
     * checkpoint was forgotten.
     */
    @ParameterizedTest
    @ValueSource(longs = {15724})
    void seedThatHasFailedPasses(long seed) {
        run(seed, PlantedBug.NONE).ifPresent(GroupSimTest::report);
    }

    @Test
    void oneSeedRunsTheSameTwice() {
        assertThat(traceOf(7)).isEqualTo(traceOf(7)).contains("settled");
    }

    private static String traceOf(long seed) {
        GroupWorld world = new GroupWorld(seed, PlantedBug.NONE);
        world.run();
        return world.trace() + world.history().newest() + world.history().counts();
    }

    private Optional<Failure> run(long seed, PlantedBug bug) {
        GroupWorld world = null;
        try {
            world = new GroupWorld(seed, bug);
            world.run();
            world.history()
                    .counts()
                    .forEach((event, count) -> counts.computeIfAbsent(event, it -> new AtomicLong())
                            .addAndGet(count));
            return Optional.empty();
        } catch (RuntimeException | AssertionError e) {
            return Optional.of(new Failure(seed, e, world == null ? "" : world.trace()));
        }
    }

    private static void report(Failure failure) {
        throw new AssertionError(
                "seed " + failure.seed() + ": " + failure.cause().getMessage()
                        + "\nreplay: ./mvnw -pl controller -am test -Dtest=GroupSimTest#invariantsHoldInEverySeed"
                        + " -Dsurefire.failIfNoSpecifiedTests=false -Dgroups.seed=" + failure.seed() + "\n"
                        + failure.trace(),
                failure.cause());
    }
}
