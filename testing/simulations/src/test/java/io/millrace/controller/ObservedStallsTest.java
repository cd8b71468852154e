package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.Prepared;
import io.millrace.proto.api.v1.BlockedSource;
import io.millrace.proto.api.v1.BlockedSources;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.WorkerHeartbeat;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.storage.v1.RecordCounts;
import io.millrace.proto.storage.v1.ShardProgress;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A worker holds a shard and sends heartbeats, but neither processes the shard nor reports a stall. */
class ObservedStallsTest {

    private static final StartingPosition.Builder FROM_START =
            StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON);

    @TempDir
    Path directory;

    private ControllerCluster cluster;
    private StreamObserver<WorkerMessage> worker;
    private String group;
    private long heartbeats;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED).ready();
        var unused = cluster.admin(1)
                .createStream(CreateStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setShardCount(1)
                        .build());
        cluster.env.runFor(Duration.ofSeconds(1));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aFunctionIsStalledOnlyWhileRecordsWaitAndNoneIsFinished() {
        startFunction();
        pass(200);
        assertThat(stalls()).as("nothing is waiting").isEmpty();

        cluster.nodes.unreadSinceMillis = cluster.env.time().wallMillis();
        for (int delivered = 1; delivered <= 4; delivered++) {
            pass(60);
            assertThat(stalls()).as("a slow handler, whose checkpoint stays").isEmpty();
            storeProgress(delivered);
        }
        pass(190);
        assertThat(stalls()).singleElement().satisfies(stall -> {
            assertThat(stall.getShardId()).isEqualTo("shardId-000000000000");
            assertThat(stall.getReason()).contains("worker w1 makes no progress");
        });
        assertThat(gauge()).isGreaterThanOrEqualTo(120);

        storeProgress(5);
        assertThat(stalls()).isEmpty();
    }

    @Test
    void theReportOfAServerTakesPrecedenceAndAPausedFunctionIsNotStalled() {
        FunctionInfo function = startFunction();
        cluster.nodes.unreadSinceMillis = cluster.env.time().wallMillis();
        pass(190);
        var unusedResponse = functions()
                .reportFunction(ReportFunctionRequest.newBuilder()
                        .setName("f")
                        .setId(function.getId())
                        .setServer("a:1")
                        .setBlocked(BlockedSources.newBuilder()
                                .addSources(BlockedSource.newBuilder()
                                        .setShardId("shardId-000000000000")
                                        .setSinceMillis(1)
                                        .setReason("status 500")))
                        .build());
        assertThat(stalls()).extracting(BlockedSource::getReason).containsExactly("status 500");

        var unused = functions()
                .pauseFunction(FunctionRequest.newBuilder().setName("f").build());
        pass(60);
        assertThat(stalls()).isEmpty();
        assertThat(gauge()).isZero();
    }

    @Test
    void aDeliveryIsStalledOnceItsBufferIntervalIsOverToo() {
        var deliveries = DeliveryServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
        Delivery created = deliveries.createDelivery(CreateDeliveryRequest.newBuilder()
                .setName("d")
                .setSpec(DeliverySpec.newBuilder()
                        .setStreamName("s")
                        .setStart(FROM_START)
                        .setFormat(RecordFormat.FORMAT_JSON)
                        .setObject(ObjectDestination.newBuilder().setBucket("archive")))
                .build());
        var unused = deliveries.reportDelivery(ReportDeliveryRequest.newBuilder()
                .setName("d")
                .setId(created.getId())
                .setVersion(created.getVersion())
                .setStatus(DeliveryStatus.DELIVERY_ACTIVE)
                .build());
        join("delivery.d");
        DescribeDeliveryRequest describe =
                DescribeDeliveryRequest.newBuilder().setName("d").build();
        cluster.nodes.unreadSinceMillis = cluster.env.time().wallMillis();

        pass(400);
        assertThat(deliveries.describeDelivery(describe).getStalledSinceMillis())
                .as("records may wait 300 seconds by default")
                .isZero();
        pass(90);
        assertThat(deliveries.describeDelivery(describe).getStatusReason())
                .startsWith("Stalled since ")
                .contains("on shardId-000000000000: records are waiting, but worker w1");
        assertThat(gauge()).isGreaterThanOrEqualTo(420);
    }

    private FunctionInfo startFunction() {
        FunctionInfo created = functions()
                .createFunction(CreateFunctionRequest.newBuilder()
                        .setName("f")
                        .setSpec(FunctionSpec.newBuilder().setStreamName("s").setHandler("h"))
                        .build());
        var unused = functions()
                .reportFunction(ReportFunctionRequest.newBuilder()
                        .setName("f")
                        .setId(created.getId())
                        .setVersion(created.getVersion())
                        .setCheckFailure("")
                        .build());
        join("function.f");
        return created;
    }

    private void join(String name) {
        group = name;
        worker = GroupServiceGrpc.newStub(cluster.channel(cluster.endpoint("c1")))
                .work(new StreamObserver<CoordinatorMessage>() {
                    @Override
                    public void onNext(CoordinatorMessage message) {}

                    @Override
                    public void onError(Throwable failure) {}

                    @Override
                    public void onCompleted() {}
                });
        worker.onNext(WorkerMessage.newBuilder()
                .setJoin(JoinGroup.newBuilder()
                        .setGroupName(name)
                        .setWorkerId("w1")
                        .addStreams(GroupStream.newBuilder().setStreamName("s").setStart(FROM_START)))
                .build());
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i += 2) {
            worker.onNext(WorkerMessage.newBuilder()
                    .setHeartbeat(WorkerHeartbeat.newBuilder().setNumber(++heartbeats))
                    .build());
            cluster.env.runFor(Duration.ofSeconds(2));
        }
    }

    private void storeProgress(long delivered) {
        Controller leader = cluster.controllers.get(0);
        Lease lease = leader.stateMachine().coordination().group(group).orElseThrow().leases().values().stream()
                .findFirst()
                .orElseThrow();
        ShardInfo shard =
                leader.image().stream("s").orElseThrow().shard(lease.shard()).orElseThrow();
        Prepared progress = new Prepared(
                new LeasePosition.Processed(shard.sequenceNumber(100), 0),
                ShardProgress.newBuilder()
                        .setCounts(RecordCounts.newBuilder().setDelivered(delivered))
                        .build()
                        .toByteString(),
                true);
        var entry = MetadataEntryCodec.encode(
                new Stamp(cluster.env.time().wallMillis(), Quotas.of(Limits.UNLIMITED), Optional.empty()),
                MetadataCommands.coordination(Commands.store(
                        group,
                        StoredCheckpoint.newBuilder()
                                .setShardUid(lease.shardUid())
                                .setEpoch(lease.epoch())
                                .setPrepared(CoordinationCodec.encode(progress))
                                .build())));
        cluster.controllers.forEach(controller -> controller.stateMachine().apply(new LogPosition(0, 0), entry));
    }

    private FunctionServiceGrpc.FunctionServiceBlockingStub functions() {
        return FunctionServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }

    private List<BlockedSource> stalls() {
        return functions()
                .describeFunction(FunctionRequest.newBuilder().setName("f").build())
                .getBlockedList();
    }

    private Double gauge() {
        return cluster.registries
                .get(0)
                .getSampleValue(
                        "millrace_consumer_group_stalled_seconds", new String[] {"group"}, new String[] {group});
    }
}
