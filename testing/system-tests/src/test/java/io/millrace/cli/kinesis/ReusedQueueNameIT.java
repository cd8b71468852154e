package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DeleteQueueRequest;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStart;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** A request that names a queue by its ID, as a Kinesis ARN does, never reaches a later queue of the same name. */
class ReusedQueueNameIT {
    @SharedCluster
    private static TestCluster cluster;

    @Test
    void requestsForTheDeletedQueueLeaveTheNewOneAlone() {
        MillraceClient client = cluster.client();
        client.topics().create("orders", 1, Map.of());
        ManagedChannel channel = Grpc.newChannelBuilder(cluster.endpoint(), InsecureChannelCredentials.create())
                .build();
        try {
            var admin = QueueAdminServiceGrpc.newBlockingStub(channel);
            var messages = QueueServiceGrpc.newBlockingStub(channel);
            CreateQueueRequest creation = CreateQueueRequest.newBuilder()
                    .setName("jobs")
                    .setSpec(QueueSpec.newBuilder()
                            .setStreamName("orders")
                            .setStart(QueueStart.QUEUE_START_TRIM_HORIZON))
                    .build();
            String former = admin.createQueue(creation).getId();
            DeleteQueueRequest deletion = DeleteQueueRequest.newBuilder()
                    .setName("jobs")
                    .setId(former)
                    .build();
            assertThat(admin.deleteQueue(deletion).getId()).isEqualTo(former);
            String current = admin.createQueue(creation).getId();
            ReceiveMessagesRequest.Builder receive =
                    ReceiveMessagesRequest.newBuilder().setQueueName("jobs").setWaitMillis(0);
            Await.until(
                    "the node to know the new queue",
                    () -> catchThrowable(() -> messages.receiveMessages(
                                    receive.setQueueId(current).build()))
                            == null);

            assertNotFound(
                    () -> messages.receiveMessages(receive.setQueueId(former).build()));
            assertNotFound(() -> admin.updateQueue(UpdateQueueRequest.newBuilder()
                    .setName("jobs")
                    .setId(former)
                    .setSpec(QueueSpec.newBuilder().setVisibilityTimeoutSeconds(1))
                    .build()));
            assertNotFound(() -> admin.deleteQueue(deletion));
        } finally {
            channel.shutdownNow();
        }
    }

    private static void assertNotFound(ThrowingCallable call) {
        assertThat(GrpcErrors.fromStatus(catchThrowable(call)).code()).isEqualTo(ErrorCode.RESOURCE_NOT_FOUND);
    }
}
