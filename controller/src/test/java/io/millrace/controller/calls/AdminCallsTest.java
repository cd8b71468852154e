package io.millrace.controller.calls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Response;
import io.millrace.controller.liveness.Liveness;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.pcollections.HashTreePMap;
import org.pcollections.TreePMap;

class AdminCallsTest implements AdminBackend {

    private final CompletableFuture<KafkaGroupResponse> stored = new CompletableFuture<>();
    private int pressures;
    private final AdminCalls calls = new AdminCalls(
            this,
            new Forwarding(endpoint -> {
                throw new AssertionError("The leader forwards nothing.");
            }),
            new ReadTurns(this::upToDate, Runnable::run, new SimulatedEnvironment(1).time(), () -> {}),
            () -> pressures++);

    @Test
    void aFloodOfCommitsIsBoundedAndLeavesRoomForOthers() throws Exception {
        for (int i = 0; i < AdminCalls.MAX_IN_PROGRESS / 2; i++) {
            assertThat(commit("careless").isDone()).isFalse();
        }
        CompletableFuture<KafkaGroupResponse> excess = commit("careless");
        CompletableFuture<KafkaGroupResponse> ofOther = commit("other");
        stored.complete(KafkaGroupResponse.getDefaultInstance());

        assertThat(excess).isCompletedExceptionally();
        assertThat(GrpcErrors.fromStatus(excess.exceptionNow()).code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(pressures).isOne();
        assertThat(ofOther).isCompleted();
        assertThat(commit("careless")).isCompleted();
    }

    private CompletableFuture<KafkaGroupResponse> commit(String user) throws Exception {
        return Callers.contextOf(
                        Callers.ANONYMOUS.toBuilder().setPrincipal(user).build())
                .call(() -> Reply.<KafkaGroupResponse>to(caller -> calls.later(
                        KafkaGroupServiceGrpc.getCommitOffsetsMethod(),
                        CommitOffsetsRequest.getDefaultInstance(),
                        caller,
                        request -> stored)));
    }

    @Override
    public MetadataImage image() {
        ClusterInfo cluster = new ClusterInfo("id", "", 1, FeatureLevels.KNOWN);
        return new MetadataImage(
                1, cluster, TreePMap.empty(), HashTreePMap.empty(), TreePMap.empty(), TreePMap.empty());
    }

    @Override
    public Liveness liveness() {
        return Liveness.startingAt(0, 1);
    }

    @Override
    public CompletableFuture<Void> upToDate() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public boolean leads() {
        return true;
    }

    @Override
    public Optional<String> otherLeaderEndpoint() {
        return Optional.empty();
    }

    @Override
    public CompletableFuture<Response> propose(MetadataEntry command) {
        throw new UnsupportedOperationException();
    }
}
