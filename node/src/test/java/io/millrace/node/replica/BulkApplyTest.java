package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.rig.StorageEvent;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a replica divides its log into bulks changes no result and no row, with or without a power failure. */
class BulkApplyTest {

    /** At this level, a shard remembers only a thousand producers. */
    private static final int FEW_PRODUCERS = FeatureLevels.PRODUCERS_BY_TIME - 1;

    @TempDir
    Path directory;

    @Test
    void bulksBetweenPowerFailuresGiveWhatSingleEntriesGive() {
        List<GroupCommand> log = CrashReplayTest.log(144, 500, 2_000);
        Random random = new Random(144);
        try (ReplicaRig single = new ReplicaRig(directory.resolve("single"));
                PackingReplica bulk =
                        new PackingReplica(directory.resolve("bulk"), 144, 16 << 10, stream -> TopicInfo.FOREVER)) {
            bulk.damageIsInjected = false;
            List<GroupResult> expected = log.stream().map(single::apply).toList();
            for (int from = 0, round = 1; from < log.size(); from = (int) bulk.rig.index() + 1, round++) {
                int to = Math.min(log.size(), from + 1 + random.nextInt(40));
                assertThat(bulk.rig.applyInBulk(log.subList(from, to))).isEqualTo(expected.subList(from, to));
                bulk.work();
                if (round % 5 == 0) {
                    bulk.crash();
                }
            }

            assertThat(bulk.events).contains(StorageEvent.CRASH_THAT_REPLAYED_ENTRIES);
            assertThat(bulk.rig.digests()).isEqualTo(single.digests());
        }
    }

    @Test
    void anAbortFindsTheBlocksOfItsOwnBulk() {
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            rig.applyInBulk(List.of(
                    Commands.open(1),
                    Commands.append(1, Commands.inTransaction(block("aborted"), 7)),
                    Commands.append(2, block("kept")),
                    Commands.abort(7)));

            assertThat(rig.replica.records().allHidden(1, new OffsetRange(0, 2)))
                    .containsExactly(new OffsetRange(0, 1));
        }
    }

    @Test
    void wholeAndPlacedBlocksShareABulk() {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            GroupCommand whole = Commands.append(1, block("whole")).toBuilder()
                    .setFeatureLevel(FeatureLevels.BLOCKS_IN_THE_LOG - 1)
                    .build();
            rig.applyInBulk(List.of(Commands.open(1), whole, Commands.append(2, block("placed")), whole));

            assertThat(rig.payloads(1, 0)).containsExactly("whole", "placed", "whole");
        }
    }

    /** Within a bulk, the producers that were added or forgotten are not in the rows yet. */
    @Test
    void theSameProducersAreForgotten() {
        Random random = new Random(1);
        List<GroupCommand> log = new ArrayList<>(List.of(Commands.open(1)));
        for (int entry = 1; entry <= 30; entry++) {
            int known = 200 * entry;
            log.add(Commands.append(
                    entry,
                    IntStream.range(0, 200)
                            .mapToObj(i -> new ProducerId(1, i % 10 == 0 ? random.nextInt(known) : known + i))
                            .map(producer -> Commands.block(1, producer, 0, Commands.records("x")))
                            .toArray(BlockAppend[]::new)));
        }
        try (ReplicaRig single = new ReplicaRig(directory.resolve("single")).atLevel(FEW_PRODUCERS);
                ReplicaRig bulk = new ReplicaRig(directory.resolve("bulk")).atLevel(FEW_PRODUCERS)) {
            List<GroupResult> results = new ArrayList<>(bulk.applyInBulk(log.subList(0, 10)));
            results.addAll(bulk.applyInBulk(log.subList(10, log.size())));

            assertThat(results).isEqualTo(log.stream().map(single::apply).toList());
            assertThat(bulk.digests()).isEqualTo(single.digests());
        }
    }

    @Test
    void aReplicaMayLagOnlyWithoutReadersOfItsNewestRecords() throws Exception {
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            rig.apply(Commands.open(1));
            rig.append(1, block("unread"));
            assertThat(rig.replica.mayLag()).isTrue();

            AutoCloseable waiting = rig.replica.records().listen(1, shard -> {});
            assertThat(rig.replica.mayLag()).isFalse();
            waiting.close();
            assertThat(rig.replica.mayLag()).isTrue();

            assertThat(rig.payloads(1, 0)).hasSize(1);
            rig.append(1, block("awaited"));
            assertThat(rig.replica.mayLag()).isFalse();
        }
    }

    private static BlockAppend block(String payload) {
        return Commands.block(1, Commands.records(payload));
    }
}
