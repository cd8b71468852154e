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
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.TagQueueRequest;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PublicServicesTest {

    private static final ServerServiceDefinition STREAMS =
            new StreamServiceGrpc.StreamServiceImplBase() {}.bindService();
    private static final ActionRule<?> PUT_METRICS = ActionRules.rule("PutMetrics", "a:B", (request, names) -> "*");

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
    void eachMethodNeedsExactlyOneRule() {
        assertThatThrownBy(() -> metrics(List.of(), Set.of())).hasMessageContaining("one rule for each method");
        assertThatThrownBy(() -> metrics(List.of(PUT_METRICS, PUT_METRICS), Set.of()))
                .hasMessageContaining("one rule for each method");
        assertThatThrownBy(() -> metrics(List.of(PUT_METRICS), Set.of("PutMetric")))
                .hasMessageContaining("[PutMetric]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CreateQueue", "TagQueue"})
    void aRuleMustDeclareTheTagsOfItsRequests(String method) {
        List<ActionRule<?>> rules = QueueAdminActions.SERVICE.rules().values().stream()
                .<ActionRule<?>>map(rule ->
                        rule.method().equals(method) ? ActionRules.rule(method, "a:B", (request, names) -> "*") : rule)
                .toList();

        assertThatThrownBy(() -> new PublicService(QueueAdminActions.SERVICE.descriptor(), Handler.CONTROLLER, rules))
                .hasMessageContainingAll("QueueAdminService/" + method, "settingTags");
    }

    @Test
    void theTagsOfARequestComeFromItsRule() {
        TagQueueRequest request = TagQueueRequest.newBuilder()
                .putSet("team", "a")
                .addRemove("old")
                .build();

        assertThat(PublicServices.tagsOf("millrace.api.v1.QueueAdminService/TagQueue", request))
                .isEqualTo(new RequestTags(Map.of("team", "a"), List.of("old")));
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
                        "InitTransactions",
                        "AddPartitionsToTransaction",
                        "AddOffsetsToTransaction",
                        "CommitOffsetsInTransaction",
                        "EndTransaction",
                        "FindSchemaVersion",
                        "GetRegisteredSchema",
                        "GetSchemaVersion",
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

    private static PublicService metrics(List<ActionRule<?>> rules, Set<String> dataMethods) {
        return new PublicService(MetricServiceGrpc.getServiceDescriptor(), Handler.GATEWAY, rules, dataMethods);
    }
}
