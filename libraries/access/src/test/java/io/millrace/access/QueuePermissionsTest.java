package io.millrace.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.millrace.access.ResourceNames.Lookup;
import io.millrace.access.service.PublicServices;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.SetRetentionHoldRequest;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.storage.v1.DefinitionState;
import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

class QueuePermissionsTest {

    private static final Definitions QUEUES = new Definitions(TreePMap.<String, DefinitionState>empty()
            .plus("queue/jobs", queue("jobs", QueueSpec.newBuilder().setDeadLetterQueue("dead")))
            .plus("queue/dead", queue("dead", QueueSpec.newBuilder()))
            .plus("queue/reader", queue("reader", QueueSpec.newBuilder().setStreamName("s"))));

    /** Calls on queues must need nothing but the definitions and the names of streams. */
    private static final Lookup LOOKUP = (Lookup) Proxy.newProxyInstance(
            Lookup.class.getClassLoader(),
            new Class<?>[] {Lookup.class},
            (proxy, method, arguments) -> method.getName().equals("definitions") ? QUEUES : List.of("s", "t"));

    private static DefinitionState queue(String name, QueueSpec.Builder spec) {
        return DefinitionState.newBuilder()
                .setKind(Queues.KIND)
                .setName(name)
                .setId("id-" + name)
                .setStreamName(spec.getStreamName())
                .setOwnsStream(spec.getStreamName().isEmpty())
                .setSpec(spec.build().toByteString())
                .build();
    }

    private static List<String> needs(String method, Message.Builder request) {
        return PublicServices.neededBy(
                        "millrace.api.v1." + method, request.build(), new ResourceNames("r", "1", "c", LOOKUP))
                .stream()
                .map(it -> (it.needsAllow() ? "" : "no Deny of ") + it.action() + " "
                        + it.resource().replaceFirst("^arn:aws:\\w+:r:1:", ""))
                .toList();
    }

    @Test
    void theKindOfQueueSelectsTheActionAndAnUnknownQueueNeedsBoth() {
        ReceiveMessagesRequest.Builder receive = ReceiveMessagesRequest.newBuilder();
        String method = "QueueService/ReceiveMessages";
        assertThat(needs(method, receive.setQueueName("jobs"))).containsExactly("sqs:ReceiveMessage jobs");
        assertThat(needs(method, receive.setQueueName("new")))
                .containsExactly(
                        "sqs:ReceiveMessage new",
                        "kinesis:ReceiveQueueRecords queue/*",
                        "no Deny of kinesis:GetRecords stream/s",
                        "no Deny of kinesis:GetRecords stream/t");
        assertThat(needs(method, receive.setQueueName("reader").setDeadLetters(true)))
                .containsExactly(
                        "kinesis:ReceiveDeadLetterQueueRecords queue/id-reader",
                        "no Deny of kinesis:GetRecords stream/s");
    }

    @Test
    void theActionsOfAStandaloneQueueProtectItsHolds() {
        assertThat(needs(
                        "AdminService/SetRetentionHold",
                        SetRetentionHoldRequest.newBuilder()
                                .setStreamName("queue.jobs")
                                .setReleased(true)))
                .containsExactly("sqs:SetQueueAttributes jobs");
        DescribeStreamSummaryRequest.Builder summary =
                DescribeStreamSummaryRequest.newBuilder().setStreamName("queue.jobs");
        assertThat(needs("AdminService/DescribeStreamSummary", summary))
                .containsExactly("kinesis:DescribeStreamSummary stream/queue.jobs");
        assertThat(needs("AdminService/DescribeStreamSummary", summary.setForHolds(true)))
                .containsExactly("sqs:GetQueueAttributes jobs");
    }

    @Test
    void anIdTakesPrecedenceOverAName() {
        assertThat(needs(
                        "QueueAdminService/DescribeQueue",
                        DescribeQueueRequest.newBuilder().setName("jobs").setId("id-reader")))
                .containsExactly("kinesis:DescribeQueue queue/id-reader");
    }

    @Test
    void whatServersDoForTheCallerNeedsTheCallersPermission() {
        CreateQueueRequest.Builder create = CreateQueueRequest.newBuilder().setName("q");
        assertThat(needs(
                        "QueueAdminService/CreateQueue",
                        create.setSpec(QueueSpec.newBuilder().setStreamName("s"))))
                .containsExactly(
                        "kinesis:CreateQueue queue/*",
                        "kinesis:AssociateStreamsWithQueue stream/s",
                        "kinesis:GetRecords stream/s");
        assertThat(needs(
                        "QueueAdminService/CreateQueue",
                        create.setSpec(QueueSpec.newBuilder().setDeadLetterQueue("dead"))))
                .containsExactly("sqs:CreateQueue q", "sqs:SendMessage dead");
        assertThat(needs(
                        "QueueService/StartMoveTask",
                        StartMoveTaskRequest.newBuilder().setQueueName("dead")))
                .containsExactly(
                        "sqs:StartMessageMoveTask dead",
                        "sqs:ReceiveMessage dead",
                        "sqs:DeleteMessage dead",
                        "sqs:SendMessage jobs");
    }
}
