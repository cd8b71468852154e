package io.millrace.controller.group.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A lease has one taker: of all who expect the same of an item, one writes it, and the others are told. */
class LeaseRaceSimTest {

    private static final int WRITERS = 100;
    private static final int ROUNDS = 500;

    @Test
    void oneWriterWinsEachRoundWhileLeadersCrash() {
        race(1);
    }

    @Test
    @Tag("long")
    void oneWriterWinsEachOfAHundredThousandRounds() {
        for (long seed = 2; seed < 202; seed++) {
            race(Seeds.shifted(seed));
        }
    }

    private static void race(long seed) {
        LeaseRace race = new LeaseRace(seed, WRITERS);
        for (int round = 1; round <= ROUNDS; round++) {
            assertThat(race.round(round))
                    .as("winners of round %d, seed %d", round, seed)
                    .hasSize(1);
        }
        assertThat(race.uncertain()).as("answers that were lost with a leader").isPositive();
    }
}
