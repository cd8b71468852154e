package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Runs all features together under faults, and accounts for every record in every output.
 *
 * <p>The regular test plays one round with a light load, in which a server freezes during a split, a move and a backup.
 * The long part {@code whole-light} plays four fixed rounds, in which servers also join, leave and lose a disk, and the
 * bucket and the key service fail. The part {@code upgrade-last} starts on the jars of the previous
 * release, and upgrades under load before the first round.
 *
 * <p>The part {@code whole} has the full load, and three replica groups instead of two. The writers offer more than
 * 1,000 records a second, and a share group reads them too. Each server has a disk of 1 GiB in memory. Two more topics
 * fill it to 60% at the start, and one of them expires during the history. Disks become slow. Servers are restarted or
 * killed, or stay away until the logs no longer reach back to them. Operators create data keys, erase keys, run audits,
 * delete and undelete a topic, and set and lift a Deny. Any of the backups may be the one that is restored. Finally,
 * the cluster is lost again, and the two tiered streams are recovered from the bucket alone.
 */
@Needs(Tool.POSTGRESQL)
@EnabledOnOs(OS.LINUX)
class WholeProductIT {
    private static final long SEED = Long.getLong("whole.seed", Seeds.shifted(1));
    private static final Duration DURATION = Duration.ofMinutes(Long.getLong("whole.minutes", 20));

    @Test
    void shortHistory() throws IOException {
        assertThat(WholeHistory.run(fixed("whole-short", Round.SHORT))).isEmpty();
    }

    @Test
    @Tag("long")
    void historyWithChangingServers() throws IOException {
        assertThat(WholeHistory.run(fixed("whole-changing", Round.CHANGING_SERVERS)))
                .isEmpty();
    }

    @Test
    @Tag("long")
    void longHistory() throws IOException {
        assertThat(WholeHistory.run(seeded("whole-long", Optional.empty()))).isEmpty();
    }

    @Test
    @Tag("long")
    @EnabledIfSystemProperty(named = "upgrade.class-path", matches = ".+")
    void upgradeHistory() throws IOException {
        Optional<String> release = Optional.of(System.getProperty("upgrade.class-path"));

        assertThat(WholeHistory.run(seeded("whole-upgrade", release))).isEmpty();
    }

    private static WholeHistory.Plan fixed(String name, List<Round> rounds) {
        return new WholeHistory.Plan(
                name, SEED, Volume.LIGHT, rounds.iterator(), Duration.ofHours(1), Optional.empty());
    }

    private static WholeHistory.Plan seeded(String name, Optional<String> release) {
        Random random = new Random(SEED);
        Iterator<Round> rounds = Stream.generate(() -> Round.shuffled(random))
                .flatMap(List::stream)
                .iterator();
        return new WholeHistory.Plan(name, SEED, Volume.FULL, rounds, DURATION, release);
    }
}
