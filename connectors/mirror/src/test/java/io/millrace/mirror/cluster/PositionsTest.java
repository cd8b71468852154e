package io.millrace.mirror.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.LeaseDescription;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListGroupsResponse;
import io.millrace.proto.api.v1.StreamLayout;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Positions are read by the stream's name, which another stream may have got since the records were copied. */
class PositionsTest {

    private static final StreamLayout COPY = StreamLayout.newBuilder()
            .setStreamName("s")
            .setStreamUid(7)
            .setLineage(Lineage.newBuilder().setOrigin("east/1"))
            .putIdlePartitions(0, 100)
            .build();

    private final List<Object> written = new ArrayList<>();

    @Test
    void positionsAreCopiedForTheCopyThatWasRead() {
        copyFrom(COPY, COPY);

        assertThat(written).hasExactlyElementsOfTypes(CommitOffsetsRequest.class, ImportCheckpointsRequest.class);
        assertThat(((CommitOffsetsRequest) written.get(0)).getOffsets(0).getStreamUid())
                .isEqualTo(7);
    }

    @Test
    void thoseOfASourceThatWasCreatedAgainAreNot() {
        copyFrom(
                COPY.toBuilder()
                        .setLineage(Lineage.newBuilder().setOrigin("east/2"))
                        .build(),
                COPY);

        assertThat(written).isEmpty();
    }

    @Test
    void theyAreNotStoredInACopyThatWasReplacedWhileTheyWaited() {
        copyFrom(COPY, COPY.toBuilder().setStreamUid(8).build());

        assertThat(written).isEmpty();
    }

    @Test
    void theyDoNotOverwriteThoseOfAPromotionThatBeganWhileTheyWaited() {
        copyFrom(COPY.toBuilder().setSuccessor("west").build(), COPY);
        copyFrom(
                COPY.toBuilder()
                        .setLineage(COPY.getLineage().toBuilder().setPromotions(2))
                        .build(),
                COPY);

        assertThat(written).isEmpty();
    }

    @Test
    void aLateMirrorLeavesThePositionsOfACopyAloneThatWasPromotedByForce() {
        ClusterCalls source = cluster(request -> ofSource(request, COPY));
        ClusterCalls destination = cluster(request -> {
            if (request instanceof CommitOffsetsRequest
                    || request instanceof DeleteOffsetsRequest
                    || request instanceof ImportCheckpointsRequest) {
                written.add(request);
            }
            return request instanceof FetchOffsetsRequest
                    ? FetchOffsetsResponse.newBuilder()
                            .addOffsets(
                                    KafkaOffset.newBuilder().setTopicName("s").setPartition(1))
                            .build()
                    : request instanceof DescribeLayoutRequest ? COPY : null;
        });
        List<StreamState> before =
                List.of(new StreamState(COPY.toBuilder().setOwner("mirror").build(), Map.of(), Map.of()));
        Positions positions = new Positions(new Site(source), new Site(destination), Map.of(), before, false);

        assertThat(positions.store(before, new GroupConfigMirror(source, destination), notice -> {}))
                .isEmpty();
        assertThat(written).isEmpty();
    }

    @Test
    void anOffsetThatAnotherCopierHasStoredSinceTheyWereReadIsNotDeleted() {
        FetchOffsetsResponse.Builder original = FetchOffsetsResponse.newBuilder();
        KafkaOffset newer = KafkaOffset.newBuilder().setTopicName("s").build();
        KafkaOffset rehearsed = newer.toBuilder().setPartition(1).build();
        ClusterCalls source =
                cluster(request -> request instanceof FetchOffsetsRequest ? original.build() : ofSource(request, COPY));
        ClusterCalls destination = cluster(request -> {
            if (request instanceof DeleteOffsetsRequest deletion) {
                deletion.getOffsetsList().forEach(offset -> written.add(offset.getPartition()));
            }
            return request instanceof FetchOffsetsRequest
                    ? FetchOffsetsResponse.newBuilder()
                            .addOffsets(newer)
                            .addOffsets(rehearsed)
                            .build()
                    : null;
        });
        List<StreamState> copies = List.of(new StreamState(COPY, Map.of(), Map.of()));
        Positions positions = new Positions(new Site(source), new Site(destination), Map.of(), copies, false);
        original.addOffsets(newer);

        assertThat(positions.store(copies, new GroupConfigMirror(source, destination), notice -> {}))
                .isEmpty();
        assertThat(written).containsExactly(1);
    }

    private void copyFrom(StreamLayout original, StreamLayout later) {
        ClusterCalls source = cluster(request -> ofSource(request, original));
        ClusterCalls destination = cluster(request -> {
            if (request instanceof CommitOffsetsRequest || request instanceof ImportCheckpointsRequest) {
                written.add(request);
            }
            return null;
        });
        Positions positions = new Positions(
                new Site(source),
                new Site(destination),
                Map.of(),
                List.of(new StreamState(COPY, Map.of(), Map.of())),
                false);
        List<StreamState> copies = List.of(new StreamState(later, Map.of(), Map.of()));

        assertThat(positions.store(copies, new GroupConfigMirror(source, destination), notice -> {}))
                .isEmpty();
    }

    private static @Nullable Message ofSource(Object request, StreamLayout original) {
        if (request instanceof ListGroupsRequest) {
            GroupSummary group = GroupSummary.newBuilder()
                    .setGroupName("g")
                    .addStreamNames("s")
                    .build();
            return ListGroupsResponse.newBuilder()
                    .addGroups(group.toBuilder().setGroupName("k").setKafkaProtocol("classic"))
                    .addGroups(group)
                    .build();
        } else if (request instanceof FetchOffsetsRequest) {
            return FetchOffsetsResponse.newBuilder()
                    .addOffsets(KafkaOffset.newBuilder().setTopicName("s").setOffset(50))
                    .build();
        } else if (request instanceof DescribeGroupRequest) {
            return DescribeGroupResponse.newBuilder()
                    .addLeases(LeaseDescription.newBuilder().setStreamName("s").setShardId("shardId-000000000000"))
                    .build();
        } else if (request instanceof DescribeLayoutRequest) {
            return original;
        }
        return null;
    }

    /** Where the function has no response, the response is empty. MirrorIT has real clusters. */
    static ClusterCalls cluster(Function<Object, @Nullable Message> responses) {
        return new ClusterCalls(new ClusterCalls.Transport() {
            @Override
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                Message response = responses.apply(request);
                return method.parseResponse(
                        response == null
                                ? InputStream.nullInputStream()
                                : response.toByteString().newInput());
            }

            @Override
            public void pause(Duration time) {}
        });
    }
}
