package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A round in which every partition expires records must cost the same for each partition, however many there are. */
class TrimCostTest {
    @TempDir
    Path directory;

    @Test
    void tenTimesTheShardsTakeAboutTenTimesTheCpuTime() {
        var unused = trimMillis(499);
        long few = trimMillis(500);
        long many = trimMillis(5000);

        LoggerFactory.getLogger(getClass()).warn("500 shards took {} ms of CPU, and 5,000 took {} ms", few, many);
        assertThat(many).isLessThan(25 * few);
    }

    private long trimMillis(int count) {
        long[] shards = IntStream.range(0, count)
                .mapToLong(i -> PackingReplica.uid(1, i))
                .toArray();
        try (PackingReplica replica =
                new PackingReplica(directory.resolve("of-" + count), 1, 256 << 20, stream -> TopicInfo.FOREVER)) {
            replica.allowed = false;
            replica.rig.apply(PackingReplica.open(shards));
            for (String payload : List.of("expired", "kept")) {
                replica.rig.apply(Commands.append(
                        1,
                        Arrays.stream(shards)
                                .mapToObj(uid -> Commands.block(uid, Commands.records(payload)))
                                .toArray(BlockAppend[]::new)));
            }
            GroupCommand.Builder trim = GroupCommand.newBuilder();
            for (long uid : shards) {
                trim.getTrimShardsBuilder().addTrimsBuilder().setShardUid(uid).setFirstOffset(1);
            }
            replica.rig.apply(trim.build());
            long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            replica.finishRound();
            long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
            assertThat(replica.rig.payloads(shards[count - 1], 1)).containsExactly("kept");
            return nanos / 1_000_000;
        }
    }
}
