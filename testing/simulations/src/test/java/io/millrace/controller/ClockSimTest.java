package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.controller.ClockWorld.Server;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a wrong clock on any server deletes no records, and that the cluster recovers once the clock is
 * corrected.
 */
class ClockSimTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);
    private static final List<Duration> JUMPS = List.of(DAY.negated(), HOUR, DAY.multipliedBy(400));

    @TempDir
    Path directory;

    @Test
    void clocksOfOneAndOfAllThatAreWrongForAMinuteChangeNothing() {
        try (ClockWorld world = world(WrongTime.NONE)) {
            world.pass(DAY.plus(HOUR));
            wrongForAMinute(world);
            checkAllIsWell(world);
            assertThat(world.firstOffset()).as("old ones have expired").isPositive();
        }
    }

    /** Sets the clock of one server wrong, and then the clocks of all servers. */
    private static void wrongForAMinute(ClockWorld world) {
        for (List<Server> whose : List.of(List.of(world.server(1)), world.servers())) {
            for (Duration jump : JUMPS) {
                boolean all = whose.size() > 1;
                long before = world.firstOffset();
                set(whose, jump);
                world.pass(MINUTE);
                if (all) {
                    assertThat(world.firstOffset())
                            .as("nothing expires while %s is watched", jump)
                            .isEqualTo(before);
                }
                set(whose, Duration.ZERO);
                world.pass(MINUTE.multipliedBy(10));
                assertThat(world.errorOfLastTime()).isLessThan(Duration.ofSeconds(1));
            }
        }
    }

    /**
     * The clocks stay wrong beyond the ten minutes after which they are followed. No record is deleted within a day of
     * the jump.
     */
    @ParameterizedTest
    @ValueSource(longs = {-24, 1, 24 * 400})
    void clocksOfAllThatAreWrongForAnHourDeleteNothing(long hours) {
        try (ClockWorld world = world(WrongTime.NONE)) {
            world.pass(DAY.plus(HOUR));
            wrongForAnHour(world, Duration.ofHours(hours));
            assertThat(world.errorOfLastTime()).isLessThan(Duration.ofSeconds(1));
            world.pass(DAY.multipliedBy(2).plus(HOUR.multipliedBy(2)));
            checkAllIsWell(world);
        }
    }

    private static void wrongForAnHour(ClockWorld world, Duration jump) {
        set(world.servers(), jump);
        world.pass(HOUR);
        set(world.servers(), Duration.ZERO);
        // Ten minutes, plus one minute for the next record and the next retention run.
        world.pass(MINUTE.multipliedBy(12));
    }

    @Test
    void aClusterThatWasOffForAMonthComesRightByItself() {
        try (ClockWorld world = world(WrongTime.NONE)) {
            world.pass(HOUR);
            long before = world.nextOffset();
            world.beOff(DAY.multipliedBy(30));
            world.pass(MINUTE.multipliedBy(2));
            assertThat(world.nextOffset()).isGreaterThan(before);
            assertThat(world.errorOfLastTime()).isLessThan(Duration.ofSeconds(1));
            world.pass(DAY.minus(HOUR));
            assertThat(world.firstOffset())
                    .as("what the month alone has expired stays another day")
                    .isZero();
            world.pass(HOUR.multipliedBy(2));
            checkAllIsWell(world);
        }
    }

    @Test
    void aServerThatStartsWithAWrongClockStampsNothingWithIt() {
        try (ClockWorld world = world(WrongTime.NONE)) {
            world.pass(DAY.plus(HOUR));
            Server wrong = world.server(2);
            wrong.machine.ahead(DAY.multipliedBy(400).toMillis());
            wrong.restart();
            world.leadShard(2);
            world.leadControllers(2);
            for (int minute = 0; minute < 20; minute++) {
                world.pass(MINUTE);
                assertThat(world.errorOfLastTime()).isLessThan(Duration.ofSeconds(1));
            }
            world.beOff(MINUTE);
            world.pass(HOUR);
            checkAllIsWell(world);
        }
    }

    /**
     * Regression test: twelve seconds of a wrong clock dated every later record of the shard to 2027, so that it never
     * expired.
     */
    @Test
    void whatAnEarlierVersionStampedWronglyExpires() {
        try (ClockWorld world = new ClockWorld(1, directory, WrongTime.NONE)) {
            world.pass(HOUR);
            world.putAhead(DAY.multipliedBy(400));
            assertThat(world.errorOfLastTime()).isGreaterThan(DAY);
            world.pass(MINUTE.multipliedBy(2));
            assertThat(world.errorOfLastTime()).isLessThan(Duration.ofSeconds(1));
            world.pass(DAY.plus(HOUR));
            checkAllIsWell(world);
        }
    }

    /** Clocks fail and recover, servers restart, and leaders change. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void nothingIsDeletedEarlyWhateverHappens(long seed) {
        Random random = new Random(seed);
        try (ClockWorld world = new ClockWorld(seed, directory, WrongTime.NONE)) {
            world.pass(HOUR);
            for (int step = 0; step < 60; step++) {
                int who = random.nextInt(3);
                switch (random.nextInt(6)) {
                    case 0 -> set(world.servers(), JUMPS.get(random.nextInt(3)));
                    case 1 -> set(List.of(world.server(who)), JUMPS.get(random.nextInt(3)));
                    case 2 -> world.server(who).restart();
                    case 3 -> world.leadControllers(who);
                    case 4 -> world.leadShard(who);
                    default -> set(world.servers(), Duration.ZERO);
                }
                world.pass(MINUTE.multipliedBy(random.nextInt(60)));
            }
            set(world.servers(), Duration.ZERO);
            world.pass(DAY.multipliedBy(2).plus(HOUR.multipliedBy(2)));
            checkAllIsWell(world);
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("planted-bugs")
    void plantedBugIsFound(WrongTime bug) {
        assertThatThrownBy(() -> {
                    try (ClockWorld world = world(bug)) {
                        world.pass(DAY.plus(HOUR));
                        wrongForAMinute(world);
                        wrongForAnHour(world, DAY.multipliedBy(400));
                    }
                })
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(bug.found());
    }

    private ClockWorld world(WrongTime bug) {
        return new ClockWorld(1, directory, bug);
    }

    private static void set(List<Server> servers, Duration ahead) {
        servers.forEach(server -> server.machine.ahead(ahead.toMillis()));
    }

    /** Checks that new records have the correct time and that old records have expired. */
    private static void checkAllIsWell(ClockWorld world) {
        assertThat(world.errorOfLastTime()).isLessThan(Duration.ofSeconds(1));
        assertThat(world.oldest()).isLessThan(ClockWorld.RETENTION.plus(MINUTE.multipliedBy(3)));
    }
}
