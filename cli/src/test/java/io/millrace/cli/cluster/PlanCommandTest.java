package io.millrace.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.ObjectArrays;
import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PlanCommandTest {

    private final CommandLineHarness cli = new CommandLineHarness();

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void plansTheGuidesExample() throws IOException {
        assertThat(cli.run("plan", "--write", "50MB/s", "--shards", "200", "--retention", "7d", "--consumers", "5"))
                .isZero();
        assertThat(cli.out)
                .contains("3, 1 in each of three zones")
                .contains("disk per server")
                .contains("50 TB, written at 105 MB/s")
                .contains("200 can accept 200 MB/s");
        String guide = Files.readString(Path.of("..", "docs", "operate", "sizing.md"));
        cli.out.lines().forEach(line -> assertThat(guide).contains(line.stripTrailing()));
    }

    @Test
    void moreServersWhenTheDisksAreSmall() {
        assertThat(cli.run("plan", "--write", "50MB/s", "--retention", "7d", "--disk", "20TB", "-o", "json"))
                .isZero();
        assertThat(cli.out).contains("\"servers\" : 9").contains("\"shardsNeeded\" : 50");
    }

    @Test
    void moreServersWhenTheCoresAreFew() {
        CapacityPlan few = plan(400e6, 4);
        CapacityPlan many = plan(400e6, 32);
        assertThat(few.servers()).isEqualTo(9);
        assertThat(many.servers()).isEqualTo(3);
        assertThat(few.cores()).isCloseTo(many.cores(), org.assertj.core.data.Percentage.withPercentage(5));
    }

    @Test
    void moreGroupsWhenOneServerCannotLeadAll() {
        assertThat(plan(5e6, 4).groupsPerThreeServers()).isEqualTo(1);
        assertThat(plan(35e6, 4).groupsPerThreeServers()).as("its network").isEqualTo(3);
        assertThat(plan(300e6, 32).groupsPerThreeServers()).isEqualTo(9);
    }

    /** The expected figures are those of benchmarks.md. */
    @Test
    void agreesWithTheMeasuredHeapOfAnAgedCluster() throws IOException {
        assertThat(json("--write", "1MB/s", "--retention", "3355443s", "--shards", "16")
                        .get("stateHeapBytesPerServer")
                        .asDouble())
                .as("200,000 log files")
                .isBetween(110e6 / 1.5, 110e6 * 1.5);
        assertThat(json("--write", "1kB/s", "--shards", "1000", "--consumer-groups", "1000")
                        .get("stateHeapBytesPerServer")
                        .asDouble())
                .as("a million offsets")
                .isBetween(171e6 / 1.5, 171e6 * 1.5);
    }

    @Test
    void asksForAHeapInWhichTheMetadataCausesNoWarning() throws IOException {
        double metadata = 10_000 * 1_000 * 200.0;
        double memory = json("--write", "1kB/s", "--shards", "10000", "--consumer-groups", "1000")
                .get("memoryBytesPerServer")
                .asDouble();
        assertThat(memory / 2 / 3 * 0.8).isGreaterThan(metadata);
    }

    @Test
    void countsEachProducerOfADayInEachShard() throws IOException {
        assertThat(json("--write", "1kB/s", "--shards", "10000", "--producers", "1000")
                        .get("stateHeapBytesPerServer")
                        .asDouble())
                .isBetween(50e6, 100e6);
    }

    @Test
    void saysHowLongADiskReplacementTakesOrThatItNeverEnds() throws IOException {
        assertThat(json("--write", "10MB/s", "--retention", "10h", "--copy-rate", "100MB/s")
                        .get("diskReplacementSeconds")
                        .asLong())
                .isEqualTo(3600);
        assertThat(cli.run("plan", "--write", "10MB/s", "--copy-rate", "10MB/s"))
                .isZero();
        assertThat(cli.out).contains("never ends at a raft.copy-rate of 10 MB/s");
    }

    private JsonNode json(String... options) throws IOException {
        assertThat(cli.run(ObjectArrays.concat(new String[] {"plan", "-o", "json"}, options, String.class)))
                .isZero();
        return new ObjectMapper().readTree(cli.out);
    }

    @Test
    void saysWhenThereAreTooFewShards() {
        assertThat(cli.run("plan", "--write", "50MB/s", "--shards", "10")).isZero();
        assertThat(cli.out).contains("at least 50 in the default profile (1 MB/s each); 10 are too few");
    }

    @Test
    void refusesWhatIsNoRate() {
        assertThat(cli.run("plan", "--write", "fast")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("'fast' is not a size; use a value such as 50MB/s, 2TB or 512MiB");
        assertThat(cli.run("plan", "--write", "0MB/s")).isEqualTo(ExitCode.USAGE);
    }

    private static CapacityPlan plan(double writeBytes, int cores) {
        return CapacityPlan.of(
                new CapacityPlan.Load(writeBytes, 0, Duration.ofHours(24), 1, cores, 0, 10, 1, 100 << 20));
    }
}
