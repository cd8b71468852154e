package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.log.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ratis takes heap for each entry of its log, so small entries must not stay until they reach the limits in bytes. */
class SmallEntriesIT {
    @Test
    void theLogIsDividedFlushedAndCutByTheNumberOfItsEntries(@TempDir Path directory) throws IOException {
        RaftTuning tuning = RaftCluster.TUNING
                .withSizes(RaftTuning.Sizes.DEFAULT)
                .withFlush(new RaftTuning.FlushPolicy(1L << 30, Duration.ofDays(1), 1L << 30, Duration.ofDays(1)));
        // The groups share the number of entries that are kept.
        List<GroupId> groups =
                IntStream.rangeClosed(1, 4).mapToObj(GroupId::new).toList();
        try (RaftCluster cluster = new RaftCluster(directory, tuning, groups, null, 1)) {
            NodeId node = cluster.nodes().get(0);
            cluster.write(RaftCluster.GROUP, "first");
            for (int batch = 0; batch < 104; batch++) {
                CompletableFuture.allOf(IntStream.range(0, 500)
                                .mapToObj(i -> cluster.log(node).propose(ByteBuffer.wrap(new byte[] {'x'})))
                                .toArray(CompletableFuture[]::new))
                        .join();
            }

            cluster.await("the log is cut", () -> cluster.log(node).status().firstLogIndex() > 0);

            assertThat(cluster.log(node).status().firstLogIndex())
                    .as("the group's share of entries stays for members that are a little behind")
                    .isLessThan(52_000 - 25_000);
            assertThat(LogFiles.list(cluster.log(node, RaftCluster.GROUP, "")).segments())
                    .filteredOn(LogFiles.Segment::closed)
                    .isNotEmpty()
                    .allMatch(segment -> segment.last() - segment.first() < 16_384);
        }
    }
}
