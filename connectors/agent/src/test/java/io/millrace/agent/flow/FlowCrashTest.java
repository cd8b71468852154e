package io.millrace.agent.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.agent.flow.FlowWorld.Rotation;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each line once and in order, whenever the process ends and however the log is rotated. */
class FlowCrashTest {

    private static final String FROM_START = ", \"initialPosition\": \"START_OF_FILE\"";

    @ParameterizedTest
    @EnumSource
    void aCrashAtAnyCallLosesAndDoublesNothing(Rotation rotation) throws IOException {
        long calls = run(rotation, -1).calls.calls();
        assertThat(calls).isGreaterThan(100);
        for (long crashAt = 1; crashAt < calls; crashAt++) {
            FlowWorld world = run(rotation, crashAt);
            assertThat(world.fault())
                    .as("%s, crash at call %s", rotation, crashAt)
                    .isEmpty();
        }
    }

    private static FlowWorld run(Rotation rotation, long crashAt) throws IOException {
        FlowWorld world = new FlowWorld(1, FROM_START);
        world.calls.crashIn(crashAt);
        world.write(30);
        while (!world.isLogKnown()) {
            world.step();
        }
        world.write(30);
        world.rotate(rotation);
        world.write(30);
        for (int i = 0; i < 10; i++) {
            world.step();
            world.write(3);
        }
        world.settle();
        return world;
    }

    /** The program that writes the log is back before the agent is. */
    @ParameterizedTest
    @ValueSource(ints = {3, 200})
    void aPowerLossAtAnyCallLosesAndDoublesNothingThatTheFileHas(int linesAfterBoot) throws IOException {
        for (int crashAt = 1; crashAt < 80; crashAt++) {
            FlowWorld world = new FlowWorld(1, FROM_START);
            world.write(100);
            world.settle();
            world.disk.look(FlowWorld.LOG).sync();
            world.calls.crashIn(crashAt);
            do {
                world.write(10);
            } while (world.step());
            world.disk.losePower();
            world.write(linesAfterBoot);
            world.settle();
            assertThat(String.join("", world.stream.stored()))
                    .as("power loss at call %s", crashAt)
                    .isEqualTo(world.disk.text(FlowWorld.LOG));
        }
    }

    @Test
    void linesThatWereSkippedAtTheFirstStartStaySkippedAfterAPowerLoss() throws IOException {
        FlowWorld world = new FlowWorld(1, ", \"maxFiles\": 1");
        List<String> paths = List.of("/log/app-db", "/log/app-web");
        for (String path : paths) {
            world.disk.write(path, path + " synced\n");
            world.disk.look(path).sync();
            world.disk.write(path, "not synced\n");
        }
        world.settle();
        world.kill();
        world.disk.losePower();
        paths.forEach(path -> world.disk.write(path, "new\n"));
        world.settle();
        assertThat(world.stream.stored()).containsExactly("new\n", "new\n");
    }

    @Test
    void seededRunsWithManyCrashesAndRotations() throws IOException {
        for (long seed = 1; seed <= 300; seed++) {
            FlowWorld world = new FlowWorld(seed, FROM_START);
            Random random = new Random(seed);
            for (int i = 0; i < 60; i++) {
                switch (random.nextInt(6)) {
                    case 0 -> world.write(random.nextInt(40));
                    case 1 -> world.calls.crashIn(random.nextInt(30));
                    case 2 -> {
                        if (world.isLogKnown()) {
                            world.rotate(Rotation.values()[random.nextInt(Rotation.values().length)]);
                        }
                    }
                    default -> world.step();
                }
            }
            world.settle();
            assertThat(world.fault()).as("seed %s", seed).isEmpty();
        }
    }

    /** While the agent runs it need not have seen a log before it is rotated, and again. */
    @ParameterizedTest
    @EnumSource
    void keepsTheOrderThroughRotationsAtAnyMoment(Rotation rotation) throws IOException {
        for (long seed = 1; seed <= 1000; seed++) {
            FlowWorld world = new FlowWorld(seed, FROM_START);
            Random random = new Random(seed);
            world.write(1);
            world.step();
            for (int i = 0; i < 10; i++) {
                switch (random.nextInt(5)) {
                    case 0, 1 -> world.write(1 + random.nextInt(20));
                    case 2 -> {
                        world.rotate(rotation);
                        world.write(1);
                    }
                    default -> world.step();
                }
            }
            world.settle();
            assertThat(world.fault()).as("%s, seed %s", rotation, seed).isEmpty();
        }
    }

    @Test
    void firstStartBeginsAtTheEndAndLaterFilesAtTheirBeginning() throws IOException {
        FlowWorld world = new FlowWorld(1, "");
        world.write(10);
        world.step();
        world.write(10);
        world.rotate(Rotation.RENAME);
        world.write(10);
        world.settle();
        assertThat(world.stream.stored()).isEqualTo(world.written.subList(10, 30));
    }

    /** The agent was slow, and sees a file for the first time when it has its second name. */
    @Test
    void aFileThatWasRotatedUnseenComesBeforeTheNextOne() throws IOException {
        FlowWorld world = new FlowWorld(1, FROM_START);
        world.write(10);
        world.settle();
        world.rotate(Rotation.RENAME);
        world.write(10);
        world.rotate(Rotation.RENAME);
        world.write(10);
        world.settle();
        assertThat(world.fault()).isEmpty();
    }

    /** The first copy is found by what was read of it, the second one only by its name. */
    @Test
    void whatWasCopiedAndTruncatedTwiceUnseenKeepsItsOrder() throws IOException {
        for (long seed = 1; seed <= 100; seed++) {
            FlowWorld world = new FlowWorld(seed, FROM_START);
            for (int i = 0; i < 8; i++) {
                world.write(10); // a busy file is looked at more often than the directory
                world.step();
            }
            for (int i = 0; i < 2; i++) {
                world.rotate(Rotation.COPY_AND_TRUNCATE);
                world.write(10);
            }
            world.settle();
            assertThat(world.fault()).as("seed %s", seed).isEmpty();
        }
    }

    @Test
    void theLastLinesOfAQuietLogComeBeforeTheNextFile() throws IOException {
        FlowWorld world = new FlowWorld(1, FROM_START);
        world.write(10);
        world.settle();
        world.write(10);
        world.rotate(Rotation.RENAME);
        world.write(10);
        world.settle();
        assertThat(world.fault()).isEmpty();
    }

    @Test
    void countsWhatWasTruncatedUnread() throws IOException {
        FlowWorld world = new FlowWorld(1, FROM_START);
        world.write(10);
        world.settle();
        world.calls.crashIn(1);
        while (world.step()) {
            // until it crashes
        }
        world.write(10);
        world.disk.truncate(FlowWorld.LOG);
        world.write(10);
        world.settle();
        assertThat(world.stream.stored()).hasSize(20).endsWith(world.written.get(29));
        assertThat(world.stats.lostFiles.get()).isEqualTo(1);
    }

    @Test
    void aLineWithoutItsEndWaitsAndIsSentWhenNothingFollows() throws IOException {
        FlowWorld world = new FlowWorld(1, FROM_START + ", \"partialLineTimeoutMillis\": 2000");
        world.disk.write(FlowWorld.LOG, "first\nsec");
        for (int i = 0; i < 5; i++) {
            world.step();
        }
        world.disk.write(FlowWorld.LOG, "ond\nthird");
        world.settle();
        world.disk.write(FlowWorld.LOG, "\nfourth\n");
        world.settle();
        assertThat(world.stream.stored()).containsExactly("first\n", "second\n", "third", "fourth\n");
    }

    @Test
    void aPlainCopyIsNotReadAndAnotherFileWithTheSameTitleIs() throws IOException {
        FlowWorld world = new FlowWorld(1, FROM_START);
        world.disk.write("/log/app-a.csv", "id,total\n");
        world.settle();
        world.disk.write("/log/app-b.csv", "id,total\n1,2\n");
        world.disk.write("/log/app-a.csv", "3,4\n");
        world.disk.copy("/log/app-a.csv", "/log/app-a.csv.bak");
        world.settle();
        assertThat(world.stream.stored()).containsExactlyInAnyOrder("id,total\n", "id,total\n", "1,2\n", "3,4\n");
    }

    @Test
    void recordsOfSeveralLinesAreWholeAcrossARotation() throws IOException {
        FlowWorld world = new FlowWorld(1, FROM_START + ", \"multiLineStartPattern\": \"\\\\[\"");
        world.disk.write(FlowWorld.LOG, "[1] a\n  at b\n[2] c\n");
        world.settle();
        world.disk.write(FlowWorld.LOG, "  at d\n");
        world.rotate(Rotation.RENAME);
        world.disk.write(FlowWorld.LOG, "[3] e\n[4] f\n");
        world.settle();
        world.environment.runFor(Duration.ofSeconds(60));
        world.settle();
        assertThat(String.join("", world.stream.stored())).isEqualTo("[1] a\n  at b\n[2] c\n  at d\n[3] e\n[4] f\n");
        assertThat(world.stream.stored()).contains("[1] a\n  at b\n", "[3] e\n");
    }

    @Test
    void byDefaultALongLineLosesNoByteAcrossRestarts() throws IOException {
        for (int seed = 0; seed < 3; seed++) {
            FlowWorld world = new FlowWorld(seed, "");
            world.look();
            String text = "before\n" + "0123456789".repeat(550_000) + "\nafter\n";
            world.disk.write(FlowWorld.LOG, text);
            for (int restart = 0; restart < 20; restart++) {
                world.look();
                world.step();
                world.kill();
            }
            world.settle();
            List<String> stored = world.stream.stored();
            assertThat(stored.stream().map(it -> it.endsWith("\\\n")))
                    .containsExactly(false, true, true, true, true, true, false, false);
            assertThat(String.join("", stored).replace("\\\n", "").equals(text)).isTrue();
        }
    }
}
