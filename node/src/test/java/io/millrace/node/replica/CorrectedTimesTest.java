package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.proto.storage.v1.CorrectTimes;
import io.millrace.proto.storage.v1.GroupCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shard some of whose records were stamped by a clock that was 400 days ahead. */
class CorrectedTimesTest {

    private static final long AHEAD = 1_000_000;

    @TempDir
    Path directory;

    private static void fill(ReplicaRig rig) {
        rig.apply(Commands.open(1, 2));
        append(rig, 1000);
        append(rig, 1100);
        append(rig, AHEAD);
        append(rig, 1300); // Stamped as the one before.
        correct(rig, 1400);
        append(rig, 1350); // Not before the correction.
        append(rig, 1500);
        append(rig, 1600);
    }

    private static AppendOutcome append(ReplicaRig rig, long millis) {
        return rig.append(millis, Commands.block(1, Commands.records("a", "b")));
    }

    private static void correct(ReplicaRig rig, long millis) {
        rig.apply(GroupCommand.newBuilder()
                .setCorrectTimes(CorrectTimes.newBuilder()
                        .setNowMillis(millis)
                        .addShardUids(1)
                        .addShardUids(77))
                .setFeatureLevel(5)
                .build());
    }

    @Test
    void whatComesNextHasTheRightTimeAndIsFoundByIt() {
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            fill(rig);
            checkOffsets(rig);
        }
        try (ReplicaRig again = new ReplicaRig(directory)) {
            checkOffsets(again);
            assertThat(append(again, 1700)).isEqualTo(Commands.stored(1, 14, 1700, false));
        }
    }

    private static void checkOffsets(ReplicaRig rig) {
        assertThat(rig.replica.records().offsetAt(1, 900)).isZero();
        assertThat(rig.replica.records().offsetAt(1, 1100)).isEqualTo(2);
        assertThat(rig.replica.records().offsetAt(1, 1101))
                .as("counts as arrived by 1400")
                .isEqualTo(4);
        assertThat(rig.replica.records().offsetAt(1, 1400)).isEqualTo(4);
        assertThat(rig.replica.records().offsetAt(1, 1401))
                .as("what was stamped wrongly expires with it")
                .isEqualTo(10);
        assertThat(rig.replica.records().offsetAt(1, 1501)).isEqualTo(12);
        assertThat(rig.replica.records().offsetAt(1, 1601)).isEqualTo(14);
        StoredBlock wrong = rig.replica.records().peek(1, 4).first().orElseThrow();
        assertThat(wrong.header().arrivalMillis()).as("records never change").isEqualTo(AHEAD);
        assertThat(rig.replica.records().arrivedBy(1, wrong)).isEqualTo(1400);
        assertThat(rig.replica
                        .records()
                        .arrivedBy(1, rig.replica.records().peek(1, 0).first().orElseThrow()))
                .isEqualTo(1000);
    }

    @Test
    void aShardThatGetsNothingMoreExpiresToo() {
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            rig.apply(Commands.open(1, 2));
            append(rig, AHEAD);
            assertThat(rig.replica.records().offsetAt(1, 1401)).isZero();
            correct(rig, 1400);
            assertThat(rig.replica.records().offsetAt(1, 1400)).isZero();
            assertThat(rig.replica.records().offsetAt(1, 1401)).isEqualTo(2);
        }
    }

    /** A second correction forgets the first: what lies between may be found too early, and never expires too early. */
    @Test
    void afterTwoCorrectionsNothingIsFoundTooLate() {
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            fill(rig);
            append(rig, AHEAD);
            correct(rig, 1800);
            append(rig, 1900);
            long[] arrived = {1000, 1100, 1400, 1400, 1400, 1500, 1600, 1800, 1900};
            for (int time = 900; time < 1900; time += 50) {
                int block = 0;
                while (arrived[block] < time) {
                    block++;
                }
                assertThat(rig.replica.records().offsetAt(1, time))
                        .as("at %s", time)
                        .isLessThanOrEqualTo(2L * block);
            }
            assertThat(rig.replica.records().offsetAt(1, 1801)).isEqualTo(16);
        }
    }

    /** Their headers are unreadable, so that the neighbours' times decide whether a copy fits. */
    @Test
    void damagedBlocksAreReplacedOnBothSidesOfACorrection() throws IOException {
        long[] times = {1000, AHEAD, AHEAD, 1500, 1600};
        List<StoredBlock> blocks;
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            rig.apply(Commands.open(1));
            for (int i = 0; i < times.length; i++) {
                if (i == 3) {
                    correct(rig, 1400);
                }
                rig.append(times[i], Commands.block(1, Commands.random(i, 2, 5000)));
            }
            blocks = rig.replica
                    .records()
                    .read(1, 0, Integer.MAX_VALUE, Integer.MAX_VALUE)
                    .blocks();
            rig.replica.flush();
        }
        for (int damaged : new int[] {2, 3}) {
            new DamagedFiles(directory).flipIn(Commands.random(damaged, 2, 5000), 22);
            try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
                StoredBlock right = blocks.get(damaged);
                assertThat(rig.replica.maintenance().repair(1, 0, right.baseOffset(), right.bytes()))
                        .as("block %s", damaged)
                        .isTrue();
                rig.replica.flush();
            }
        }
    }
}
