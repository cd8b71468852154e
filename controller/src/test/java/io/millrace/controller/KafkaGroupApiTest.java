package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.controller.coordination.job.Coordination;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.KafkaStartPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** KafkaGroupService on three controllers. */
class KafkaGroupApiTest {

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void create() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private KafkaGroupServiceGrpc.KafkaGroupServiceBlockingStub groups(int controller) {
        return KafkaGroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c" + controller)));
    }

    private KafkaGroupResponse commit(String group) {
        return groups(2)
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroupName(group)
                        .setGeneration(-1)
                        .addOffsets(KafkaOffset.newBuilder().setTopicName("s").setMetadata("note"))
                        .addOffsets(KafkaOffset.newBuilder().setTopicName("missing"))
                        .build());
    }

    private void createStream() {
        createStream(1);
    }

    private void createStream(int shards) {
        var unused = cluster.admin(1)
                .createStream(CreateStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setShardCount(shards)
                        .build());
    }

    @Test
    void everyControllerServesOffsetsAndTheLeaderReportsTheLag() throws IOException {
        cluster.ready();
        createStream();
        commit("g");
        cluster.nodes.unreadSinceMillis = cluster.env.time().wallMillis();
        cluster.env.runFor(Coordination.MEASURE);

        assertThat(groups(3)
                        .fetchOffsets(FetchOffsetsRequest.newBuilder()
                                .setGroupName("g")
                                .setAll(true)
                                .build())
                        .getOffsetsList())
                .extracting(KafkaOffset::getMetadata)
                .containsExactly("note");
        assertThat(cluster.registries
                        .get(0)
                        .getSampleValue(
                                "millrace_consumer_group_lag_records", new String[] {"group"}, new String[] {"g"}))
                .isEqualTo(1);
    }

    @Test
    void aGroupThatWouldJumpToTheEndContinuesWithTheOldestRecordAfterItsOwnHasExpired() throws IOException {
        cluster.ready();
        createStream();
        begin("late", KafkaStartPosition.KAFKA_START_LATEST);
        begin("unknown", KafkaStartPosition.KAFKA_START_OTHER);
        cluster.nodes.nextOffset = 10;
        cluster.env.runFor(Duration.ofMinutes(6));
        assertThat(toRead("late", 0)).containsExactly(3L);

        cluster.nodes.firstOffset = 7;
        assertThat(toRead("late", 0)).containsExactly(7L);
        assertThat(toRead("unknown", 0)).containsExactly(3L);

        cluster.nodes.lacksShards = true;
        assertThat(toRead("late", 0)).containsExactly(3L);
    }

    @Test
    void anUnavailablePartitionHoldsUpOnlyGroupsThatCouldSkipItsRecords() throws IOException {
        cluster.ready();
        createStream(2);
        begin("early", KafkaStartPosition.KAFKA_START_EARLIEST);
        begin("late", KafkaStartPosition.KAFKA_START_LATEST);
        cluster.nodes.lacksShards = true;

        assertThat(toRead("early", 1)).containsExactly(3L, 0L);
        assertThat(GrpcErrors.fromStatus(catchThrowable(() -> toRead("late", 1))))
                .hasMessageContaining("partition 1 of s");
        assertThat(groups(3)
                        .fetchOffsets(reading("late", 1).setRequireStable(true).build())
                        .getUnstableList())
                .extracting(KafkaOffset::getPartition)
                .containsExactly(1);
    }

    @Test
    void aDeletedOffsetBecomesTheStartWhileTheGroupHasAnotherInTheTopic() throws IOException {
        cluster.ready();
        createStream(2);
        begin("g", KafkaStartPosition.KAFKA_START_OTHER);
        KafkaOffset.Builder second =
                KafkaOffset.newBuilder().setTopicName("s").setPartition(1).setOffset(5);
        groups(2)
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroupName("g")
                        .setGeneration(-1)
                        .addOffsets(second)
                        .build());

        deleteOffset("g", 0);
        assertThat(toRead("g", 0)).containsExactlyInAnyOrder(5L, 0L);

        deleteOffset("g", 1);
        assertThat(toRead("g", 0)).isEmpty();
    }

    private void deleteOffset(String group, int partition) {
        assertThat(groups(2)
                        .deleteOffsets(DeleteOffsetsRequest.newBuilder()
                                .setGroupName(group)
                                .addOffsets(KafkaOffset.newBuilder()
                                        .setTopicName("s")
                                        .setPartition(partition))
                                .build())
                        .getResultsList())
                .containsExactly("NONE");
    }

    /** Commits offset 3 in partition 0. */
    private void begin(String group, KafkaStartPosition position) {
        assertThat(groups(2)
                        .commitOffsets(CommitOffsetsRequest.newBuilder()
                                .setGroupName(group)
                                .setGeneration(-1)
                                .addOffsets(KafkaOffset.newBuilder()
                                        .setTopicName("s")
                                        .setOffset(3)
                                        .setStartMillis(1)
                                        .setStartPosition(position))
                                .build())
                        .getResultsList())
                .containsExactly("NONE");
    }

    private static FetchOffsetsRequest.Builder reading(String group, int partition) {
        return FetchOffsetsRequest.newBuilder()
                .setGroupName(group)
                .addTopicNames("s")
                .addToRead(KafkaOffset.newBuilder().setTopicName("s").setPartition(partition));
    }

    private List<Long> toRead(String group, int partition) {
        return groups(3).fetchOffsets(reading(group, partition).build()).getOffsetsList().stream()
                .map(KafkaOffset::getOffset)
                .toList();
    }

    @Test
    void namesThatLogsAndTerminalsWouldInterpretAreRejected() throws IOException {
        cluster.ready();
        for (String name : List.of("", "two\nlines", "\u001b[2J", "x".repeat(256))) {
            assertThat(commit(name).getError().getCode()).isEqualTo("INVALID_GROUP_ID");
        }
    }
}
