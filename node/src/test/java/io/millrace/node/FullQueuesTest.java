package io.millrace.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.Samples;
import io.millrace.node.fake.ServingNode;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.WatchStreamMapRequest;
import io.millrace.proto.internal.v1.DigestShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.StartAuditRequest;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Every call gets a result from a node whose queues are always full. */
@Timeout(30)
class FullQueuesTest {

    private static final ShardInfo SHARD = Samples.shard(0, 1, Samples.GROUP);
    private static final StartingPosition START =
            StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON).build();
    private static final PutRecordRequest PUT = PutRecordRequest.newBuilder()
            .setStreamName(Samples.STREAM)
            .setPartitionKey("key")
            .setData(ByteString.copyFromUtf8("data"))
            .build();

    private final ManualEnvironment env = new ManualEnvironment();
    private final ServingNode node =
            ServingNode.start(env, Limits.AWS_2026, withoutRoom(), "n1").get(0);

    @BeforeEach
    void lead() {
        ServingNode.lead(List.of(node), SHARD);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void aCommittedWriteIsAcknowledged() {
        // The answers of an entry are passed to another thread only if they are many.
        PutRecordsRequest.Builder many = PutRecordsRequest.newBuilder().setStreamName(Samples.STREAM);
        for (int i = 0; i < 100; i++) {
            many.addRecordsBuilder().setPartitionKey("key").setData(PUT.getData());
        }
        assertThat(node.calls().putRecords(many.build()).getResults(99).getSequenceNumber())
                .isEqualTo(SHARD.sequenceNumber(99).toString());
        assertThat(node.calls().getRecords(poll(0)).getBlocksCount()).isOne();
        assertThat(overflows("responses")).isOne();
        assertThat(node.pressures.count(Pressure.TASK_QUEUES)).isPositive();
    }

    @Test
    void aPutThatNeedsAnotherAttemptIsRejected() {
        node.cluster.leader(Samples.GROUP, new NodeId("unknown"));

        Future<?> put =
                StreamServiceGrpc.newFutureStub(node.calls().getChannel()).putRecord(PUT);
        Await.until("the put has a result", () -> {
            env.advance(Duration.ofMillis(1));
            return put.isDone();
        });

        assertOverloaded(put::get);
        assertThat(overflows("retries")).isOne();
    }

    @Test
    void aPollThatWouldWaitIsRejected() {
        assertOverloaded(() -> node.calls().getRecords(poll(10_000)));
    }

    @Test
    void aSubscriptionEndsAndIsForgotten() {
        SubscribeRequest request = SubscribeRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .setShardId(SHARD.id().toString())
                .setStart(START)
                .build();

        assertOverloaded(() -> node.calls().subscribe(request).next());
        assertThat(node.plane.subscriptions().size()).isZero();
    }

    @Test
    void aWatchOfTheShardMapEnds() {
        WatchStreamMapRequest request =
                WatchStreamMapRequest.newBuilder().setStreamName(Samples.STREAM).build();

        assertOverloaded(() -> node.calls().watchStreamMap(request).next());
    }

    @Test
    void requestsOfOtherServersAreRejected() {
        int group = Samples.GROUP.value();

        assertOverloaded(() -> node.internal()
                .digestShards(DigestShardsRequest.newBuilder().setGroup(group).build()));
        assertOverloaded(() -> node.internal()
                .measureShards(MeasureShardsRequest.newBuilder().setGroup(group).build()));
        assertOverloaded(() -> node.audits().startAudit(StartAuditRequest.getDefaultInstance()));
    }

    private GetRecordsRequest poll(int waitMillis) {
        GetShardIteratorRequest start = GetShardIteratorRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .setShardId(SHARD.id().toString())
                .setStart(START)
                .build();
        return GetRecordsRequest.newBuilder()
                .setShardIterator(node.calls().getShardIterator(start).getShardIterator())
                .setWaitMillis(waitMillis)
                .build();
    }

    private Double overflows(String queue) {
        return node.registry.getSampleValue(
                "millrace_queue_overflows_total", new String[] {"queue"}, new String[] {queue});
    }

    private static void assertOverloaded(ThrowingCallable call) {
        assertThatThrownBy(call)
                .satisfies(failure ->
                        assertThat(GrpcErrors.fromStatus(failure).code()).isEqualTo(ErrorCode.OVERLOADED));
    }

    private static DataPlaneSettings withoutRoom() {
        DataPlaneSettings defaults = DataPlaneSettings.DEFAULTS;
        return new DataPlaneSettings(
                defaults.batcher(),
                defaults.linger(),
                defaults.peerTimeout(),
                defaults.waitingPolls(),
                new QueueLimits(0, 0, 0, 0, 0),
                defaults.eventBytes(),
                defaults.retentionInterval(),
                defaults.audits(),
                defaults.watermarks(),
                defaults.cleaner());
    }
}
