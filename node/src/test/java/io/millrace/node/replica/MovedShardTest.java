package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.ProducerId;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MoveShards;
import io.millrace.proto.storage.v1.MoveShards.Step;
import io.millrace.proto.storage.v1.ShardBackfill;
import io.millrace.testkit.Await;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MovedShardTest {
    private static final long UID = 7;

    @TempDir
    Path directory;

    @Test
    void copiedBlocksDoNotStayInTheLogFilesToo() {
        try (ReplicaRig source = new ReplicaRig(directory.resolve("source"));
                ReplicaRig target = new ReplicaRig(directory.resolve("target"))) {
            source.apply(Commands.open(UID));
            source.append(1, Commands.block(UID, Commands.random(1, 20, 100_000)));
            handOver(source, target);
            target.append(2, Commands.block(UID, Commands.records("new")));
            ShardBackfill part = source.replica
                    .moves()
                    .orElseThrow()
                    .nextPart(
                            UID,
                            ReadFrozenRequest.Backfill.newBuilder()
                                    .setBelowOffset(20)
                                    .setMaxBytes(1)
                                    .build());
            apply(target, step(Step.BACKFILL).setBackfill(part));
            target.persist();

            Await.until(
                    "the log file is deleted",
                    () -> target.replica.maintenance().diskBytes() < 3_000_000);
            assertThat(target.payloads(UID, 0)).hasSize(21).endsWith("new");
        }
    }

    /** The target's log is shorter than the source's, and the least recent of a thousand producers is forgotten. */
    @Test
    void producersOfTheFormerGroupAreForgottenFirst() {
        try (ReplicaRig source = new ReplicaRig(directory.resolve("source"));
                ReplicaRig target = new ReplicaRig(directory.resolve("target"))) {
            source.applyAt(5000, Commands.open(UID));
            source.apply(Commands.append(
                    1,
                    IntStream.rangeClosed(1, 1000)
                            .mapToObj(MovedShardTest::firstBlock)
                            .toArray(BlockAppend[]::new)));
            handOver(source, target);
            target.append(2, firstBlock(1001));
            target.append(2, firstBlock(1002));

            assertThat(target.append(3, firstBlock(1001))).isEqualTo(Commands.stored(UID, 1000, 2, true));
        }
    }

    private static BlockAppend firstBlock(int producer) {
        return Commands.block(UID, new ProducerId(1, producer), 0, Commands.records("x"));
    }

    private static void handOver(ReplicaRig source, ReplicaRig target) {
        GroupResult.Frozen frozen = (GroupResult.Frozen) apply(source, step(Step.FREEZE));
        apply(target, step(Step.ADOPT).addAllHandovers(frozen.shards()));
        apply(target, step(Step.ACTIVATE));
    }

    private static MoveShards.Builder step(Step step) {
        return MoveShards.newBuilder()
                .setMoveId(1)
                .setSourceGroup(1)
                .setStep(step)
                .addShardUids(UID);
    }

    private static GroupResult apply(ReplicaRig rig, MoveShards.Builder step) {
        return rig.apply(GroupCommand.newBuilder().setMoveShards(step).build());
    }
}
