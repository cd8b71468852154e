package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.ResetGroupRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.internal.v1.HeartbeatRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A start at LATEST is confirmed only when no node can stamp a record with an earlier time. */
class LatestStartTest {

    private static final GroupStream LATEST = GroupStream.newBuilder()
            .setStreamName("s")
            .setStart(StartingPosition.newBuilder().setType(StartType.LATEST))
            .build();

    @ParameterizedTest
    @CsvSource({
        "queue, 400, 0, 400",
        "function, 400, 0, 400",
        "join, 400, 0, 400",
        "reset, 400, 0, 400",
        "function, 0, 0, 0",
        "function, 0, 86400000, 100",
        "function, 86400000, 0, 3000"
    })
    void theResponseWaitsForANodeThatIsBehind(
            String reader, long timeBehind, long machineBehind, long expectedWait, @TempDir Path directory)
            throws IOException {
        try (ControllerCluster cluster = new ControllerCluster(directory, Limits.UNLIMITED).ready()) {
            cluster.createStream("s", 1);
            cluster.env.runFor(Duration.ofSeconds(1));
            Channel channel = cluster.channel(cluster.endpoint("c1"));
            if (reader.equals("reset")) {
                StreamObserver<WorkerMessage> worker = join(channel, first(cluster, new CompletableFuture<>()));
                cluster.env.runFor(Duration.ofMillis(100));
                worker.onCompleted();
                IntStream.range(0, 5).forEach(i -> cluster.pass(Duration.ZERO));
            }
            long start = cluster.env.time().wallMillis();
            report(cluster, 1, start, start);
            report(cluster, 2, start, start);
            report(cluster, 3, start - timeBehind, start - machineBehind);

            CompletableFuture<Long> answered = new CompletableFuture<>();
            switch (reader) {
                case "queue" ->
                    QueueAdminServiceGrpc.newStub(channel)
                            .createQueue(
                                    CreateQueueRequest.newBuilder()
                                            .setName("q")
                                            .setSpec(QueueSpec.newBuilder().setStreamName("s"))
                                            .build(),
                                    first(cluster, answered));
                case "function" ->
                    FunctionServiceGrpc.newStub(channel)
                            .createFunction(
                                    CreateFunctionRequest.newBuilder()
                                            .setName("f")
                                            .setSpec(FunctionSpec.newBuilder()
                                                    .setStreamName("s")
                                                    .setUrl("https://hooks.example/f"))
                                            .build(),
                                    first(cluster, answered));
                case "reset" ->
                    GroupServiceGrpc.newStub(channel)
                            .resetGroup(
                                    ResetGroupRequest.newBuilder()
                                            .setGroupName("g")
                                            .addStreams(LATEST)
                                            .build(),
                                    first(cluster, answered));
                default -> join(channel, first(cluster, answered));
            }
            cluster.env.runFor(Duration.ofSeconds(4));

            assertThat(answered).isCompletedWithValue(start + expectedWait);
        }
    }

    private static StreamObserver<WorkerMessage> join(Channel channel, StreamObserver<CoordinatorMessage> answers) {
        StreamObserver<WorkerMessage> call = GroupServiceGrpc.newStub(channel).work(answers);
        call.onNext(WorkerMessage.newBuilder()
                .setJoin(JoinGroup.newBuilder()
                        .setGroupName("g")
                        .setWorkerId("w")
                        .addStreams(LATEST))
                .build());
        return call;
    }

    private static void report(ControllerCluster cluster, int node, long clusterMillis, long machineMillis) {
        HeartbeatRequest.Builder request = ControllerCluster.request(node, node);
        request.getClockBuilder()
                .setMachineMillis(machineMillis)
                .getClusterBuilder()
                .setMillis(clusterMillis);
        var unused = cluster.internal(1).heartbeat(request.build());
    }

    /** Notes the time of the first response. */
    private static <T> StreamObserver<T> first(ControllerCluster cluster, CompletableFuture<Long> answered) {
        return new StreamObserver<>() {
            @Override
            public void onNext(T response) {
                answered.complete(cluster.env.time().wallMillis());
            }

            @Override
            public void onError(Throwable failure) {
                answered.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        };
    }
}
