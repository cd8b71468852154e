package io.millrace.access.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.millrace.access.RequestTags;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.MetricServiceGrpc;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.TagQueueRequest;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PublicServicesTest {

    private static final ServerServiceDefinition STREAMS =
            new StreamServiceGrpc.StreamServiceImplBase() {}.bindService();

    @Test
    void acceptsTheDeclaredServicesOfARole() {
        assertThatCode(() -> PublicServices.verify(
                        List.of(
                                STREAMS,
                                new ImportServiceGrpc.ImportServiceImplBase() {}.bindService(),
                                new ErasureServiceGrpc.ErasureServiceImplBase() {}.bindService(),
                                new PartitionServiceGrpc.PartitionServiceImplBase() {}.bindService(),
                                new QueueServiceGrpc.QueueServiceImplBase() {}.bindService()),
                        Handler.NODE::equals))
                .doesNotThrowAnyException();
    }

    @Test
    void rejectsAServiceWithoutADeclaration() {
        ServerServiceDefinition internal = new NodeServiceGrpc.NodeServiceImplBase() {}.bindService();

        assertThatThrownBy(() -> PublicServices.verify(List.of(STREAMS, internal), Handler.NODE::equals))
                .hasMessageContainingAll("NodeService/Propose", "not declared");
    }

    @Test
    void rejectsADeclarationWithoutAnImplementation() {
        assertThatThrownBy(() -> PublicServices.verify(List.of(), Handler.GATEWAY::equals))
                .hasMessageContainingAll("MetricService/PutMetrics", "no implementation");
    }

    @Test
    void eachMethodNeedsExactlyOneDeclaration() {
        Call<?> foreign = Call.harmless(StreamServiceGrpc.getPutRecordMethod()).forAnyCaller();

        assertThatThrownBy(() -> metrics()).hasMessageContainingAll("MetricService/PutMetrics", "exactly once");
        assertThatThrownBy(
                        () -> metrics(putMetrics().forAnyCaller(), putMetrics().forAnyCaller()))
                .hasMessageContainingAll("MetricService/PutMetrics", "exactly once");
        assertThatThrownBy(() -> metrics(putMetrics().forAnyCaller(), foreign))
                .hasMessageContainingAll("StreamService/PutRecord", "its own service");
    }

    @Test
    void aDeclarationWithoutPermissionsIsRejected() {
        assertThatThrownBy(() -> metrics(putMetrics())).hasMessageContaining("does not say who may call it");
    }

    @Test
    void aLevelThatNobodyWouldCheckIsRejected() {
        assertThatThrownBy(() -> metrics(putMetrics().forAnyCaller().since(2, "metrics")))
                .hasMessageContaining("only controllers check");
        assertThatThrownBy(() -> metrics(putMetrics().forAnyCaller().since(2, "metrics")))
                .hasMessageContaining("only controllers check");
    }

    @Test
    void aDeclarationMustHaveTheTagsOfItsRequests() {
        for (Call<?> untagged : List.of(
                Call.harmless(QueueAdminServiceGrpc.getCreateQueueMethod()).forAnyCaller(),
                Call.harmless(QueueAdminServiceGrpc.getTagQueueMethod()).forAnyCaller())) {
            List<Call<?>> calls = QueueAdminActions.SERVICE.calls().stream()
                    .<Call<?>>map(call -> call.method().equals(untagged.method()) ? untagged : call)
                    .toList();

            assertThatThrownBy(
                            () -> new PublicService(QueueAdminActions.SERVICE.descriptor(), Handler.CONTROLLER, calls))
                    .hasMessageContainingAll(untagged.method().getFullMethodName(), "settingTags");
        }
    }

    @Test
    void theTagsOfARequestComeFromItsDeclaration() {
        TagQueueRequest request = TagQueueRequest.newBuilder()
                .putSet("team", "a")
                .addRemove("old")
                .build();

        assertThat(PublicServices.tagsOf("millrace.api.v1.QueueAdminService/TagQueue", request))
                .isEqualTo(new RequestTags(Map.of("team", "a"), List.of("old")));
    }

    /** The access log omits these calls if they come with the cluster's secret, so none of them may be an operator's change. */
    @Test
    void onlyLookupsAndReportsAreRoutine() {
        assertThat(PublicServices.methods())
                .filteredOn(method -> !PublicServices.isDataMethod(method.getFullMethodName()))
                .allSatisfy(method -> assertThat(PublicServices.isRoutine(method.getFullMethodName()))
                        .as(method.getFullMethodName())
                        .isEqualTo(method.getFullMethodName()
                                .matches(".*/((Describe|List|Get|Report)\\w+|ClusterStatus|CanStopNode|GroupLag)")));
    }

    /** The access log omits the successful calls of these methods, so an addition has to be deliberate. */
    @Test
    void onlyCallsAboutRecordsAreDataMethods() {
        assertThat(PublicServices.methods())
                .filteredOn(method -> PublicServices.isDataMethod(method.getFullMethodName()))
                .extracting(MethodDescriptor::getBareMethodName)
                .containsExactlyInAnyOrder(
                        "PutRecord",
                        "PutRecords",
                        "AppendBatches",
                        "FetchBatches",
                        "ShareRecords",
                        "ShareHeartbeat",
                        "ListPartitionOffsets",
                        "DescribeBrokers",
                        "DescribeTopics",
                        "DescribeLayout",
                        "ImportCheckpoints",
                        "ReportMirror",
                        "ListMirrors",
                        "ImportBlocks",
                        "DescribeImports",
                        "JoinKafkaGroup",
                        "SyncKafkaGroup",
                        "ClassicHeartbeat",
                        "ConsumerHeartbeat",
                        "UpdateMatchedTopics",
                        "CommitOffsets",
                        "FetchOffsets",
                        "ReportOffsetLookups",
                        "AwaitAncestors",
                        "InitTransactions",
                        "AddPartitionsToTransaction",
                        "AddOffsetsToTransaction",
                        "CommitOffsetsInTransaction",
                        "EndTransaction",
                        "FindSchemaVersion",
                        "GetRegisteredSchema",
                        "GetSchemaVersion",
                        "ListSchemaVersions",
                        "PutToDelivery",
                        "SendMessages",
                        "ReceiveMessages",
                        "DeleteMessages",
                        "ChangeVisibility",
                        "GetQueueStats",
                        "AppendBlocks",
                        "GetShardIterator",
                        "GetRecords",
                        "Subscribe",
                        "WatchStreamMap",
                        "Work",
                        "Checkpoint",
                        "BeginOutput",
                        "CommitOutput",
                        "ReadItems",
                        "WriteItems",
                        "PutMetrics");
    }

    private static Call<?> putMetrics() {
        return Call.harmless(MetricServiceGrpc.getPutMetricsMethod());
    }

    private static PublicService metrics(Call<?>... calls) {
        return new PublicService(MetricServiceGrpc.getServiceDescriptor(), Handler.GATEWAY, calls);
    }
}
