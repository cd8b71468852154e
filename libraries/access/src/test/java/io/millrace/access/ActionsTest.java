package io.millrace.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import io.millrace.access.ResourceNames.Lookup;
import io.millrace.access.service.PublicServices;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CheckpointRequest;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.CreateAccessKeyRequest;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.DeleteIdentityRequest;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStreamOptions;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DrainNodeRequest;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.GetCallerRequest;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemQuery;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.PutResourcePolicyRequest;
import io.millrace.proto.api.v1.PutToDeliveryRequest;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ResetGroupOffsetsRequest;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.RetentionDirection;
import io.millrace.proto.api.v1.RetryErrorsRequest;
import io.millrace.proto.api.v1.SetPartitioningRequest;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.proto.api.v1.UpdateRetentionRequest;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.proto.api.v1.WorkerHeartbeat;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ActionsTest {

    private static final String KINESIS = " arn:aws:kinesis:us-east-1:123456789012:stream/";
    private static final String FIREHOSE = " arn:aws:firehose:us-east-1:123456789012:deliverystream/";
    private static final String TABLE = " arn:aws:dynamodb:us-east-1:123456789012:table/";
    private static final String OWN = " arn:aws:millrace:us-east-1:123456789012:";

    private static final ResourceNames NAMES = new ResourceNames("us-east-1", "123456789012", "c1", new Lookup() {
        @Override
        public String streamOf(String shardIterator) {
            return "stream-of-" + shardIterator;
        }

        @Override
        public long registeredSeconds(String stream, String consumer) {
            return 1_700_000_000;
        }

        @Override
        public String deliveryId(String name) {
            return "id-of-" + name;
        }

        @Override
        public boolean isDeliveryStream(String name) {
            return name.startsWith("fh");
        }

        @Override
        public Optional<String> sourceOf(String delivery) {
            return Optional.of("source-of-" + delivery);
        }

        @Override
        public boolean isOwnedByDelivery(String stream) {
            return stream.startsWith("firehose.fh");
        }

        @Override
        public String ownerOfKey(String accessKeyId) {
            return "user/owner-of-" + accessKeyId;
        }
    });

    /** Who adds a method to the public API says here what it needs. */
    @Test
    void haveALineForEachMethodOfThePublicApi() {
        List<MethodDescriptor<?, ?>> methods = publicMethods();
        assertThat(methods).hasSizeGreaterThan(40);
        assertThat(PublicServices.methods().stream().map(MethodDescriptor::getFullMethodName))
                .containsExactlyInAnyOrderElementsOf(methods.stream()
                        .map(MethodDescriptor::getFullMethodName)
                        .toList());
        for (MethodDescriptor<?, ?> method : methods) {
            Object request = ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype();
            assertThat(PublicServices.neededBy(method.getFullMethodName(), (Message) request, NAMES))
                    .as(method.getFullMethodName())
                    .allSatisfy(
                            permission -> assertThat(PublicServices.actions()).contains(permission.action()));
        }
    }

    private static List<MethodDescriptor<?, ?>> publicMethods() {
        return new ClassFileImporter()
                        .withImportOption(location -> location.contains("ServiceGrpc.class"))
                        .importPackages("io.millrace.proto.api.v1")
                        .stream()
                        .map(JavaClass::reflect)
                        .<MethodDescriptor<?, ?>>flatMap(type -> service(type).getMethods().stream())
                        .toList();
    }

    private static ServiceDescriptor service(Class<?> generated) {
        try {
            return (ServiceDescriptor)
                    generated.getMethod("getServiceDescriptor").invoke(null);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aResetRespectsADenyOnItsStreams() {
        ResetGroupOffsetsRequest.Builder request =
                ResetGroupOffsetsRequest.newBuilder().setGroupName("g");
        request.addStreamsBuilder().setStreamName("payroll");

        assertThat(PublicServices.neededBy("millrace.api.v1.GroupService/ResetGroupOffsets", request.build(), NAMES))
                .contains(Permission.unlessDenied("kinesis:DescribeStreamSummary", NAMES.stream("payroll")));
    }

    @Test
    void aCallForManyPartitionsNeedsItsActionOnEveryStream() {
        AppendBatchesRequest.Builder request = AppendBatchesRequest.newBuilder();
        Stream.of("a", "b", "a", "firehose.fh1")
                .forEach(name -> request.addBatchesBuilder().setStreamName(name));

        assertThat(PublicServices.neededBy("millrace.api.v1.PartitionService/AppendBatches", request.build(), NAMES))
                .extracting(permission -> permission.action() + " " + permission.resource())
                .containsExactly(
                        "kinesis:PutRecords" + KINESIS + "a",
                        "kinesis:PutRecords" + KINESIS + "b",
                        "kinesis:PutRecords" + KINESIS + "firehose.fh1",
                        "firehose:PutRecordBatch" + FIREHOSE + "fh1");
    }

    static Stream<Arguments> calls() {
        return Stream.of(
                arguments(
                        "TopicService/DescribeTopics",
                        DescribeTopicsRequest.newBuilder()
                                .addNames("a")
                                .addNames("b")
                                .setAll(true)
                                .build(),
                        List.of(
                                "kinesis:ListShards" + KINESIS + "a",
                                "kinesis:ListShards" + KINESIS + "b",
                                "kinesis:ListStreams *")),
                arguments(
                        "TopicService/DescribeTopics",
                        DescribeTopicsRequest.newBuilder()
                                .addIds(ByteString.EMPTY)
                                .build(),
                        List.of("kinesis:ListStreams *")),
                arguments(
                        "TopicService/SetPartitioning",
                        SetPartitioningRequest.newBuilder().setName("a").build(),
                        List.of("kinesis:UpdateStreamMode" + KINESIS + "a")),
                arguments(
                        "TopicService/SetPartitioning",
                        SetPartitioningRequest.newBuilder()
                                .setName("firehose.fh1")
                                .setFirstWrite(true)
                                .build(),
                        List.of(
                                "kinesis:PutRecords" + KINESIS + "firehose.fh1",
                                "firehose:UpdateDestination" + FIREHOSE + "fh1")),
                arguments(
                        "StreamService/AppendBlocks",
                        AppendBlocksRequest.newBuilder().setStreamName("a").build(),
                        List.of("kinesis:PutRecords" + KINESIS + "a")),
                arguments(
                        "StreamService/GetRecords",
                        GetRecordsRequest.newBuilder().setShardIterator("i").build(),
                        List.of("kinesis:GetRecords" + KINESIS + "stream-of-i")),
                arguments(
                        "StreamService/Subscribe",
                        SubscribeRequest.newBuilder().setStreamName("a").build(),
                        List.of("kinesis:SubscribeToShard" + KINESIS + "a")),
                arguments(
                        "StreamService/Subscribe",
                        SubscribeRequest.newBuilder()
                                .setStreamName("a")
                                .setConsumerName("c")
                                .build(),
                        List.of(
                                "kinesis:SubscribeToShard" + KINESIS + "a/consumer/c:1700000000",
                                "kinesis:SubscribeToShard" + KINESIS + "a")),
                arguments(
                        "AdminService/ListStreams",
                        ListStreamsRequest.getDefaultInstance(),
                        List.of("kinesis:ListStreams *")),
                arguments(
                        "AdminService/UpdateRetention",
                        UpdateRetentionRequest.newBuilder()
                                .setStreamName("a")
                                .setDirection(RetentionDirection.DECREASE)
                                .build(),
                        List.of("kinesis:DecreaseStreamRetentionPeriod" + KINESIS + "a")),
                arguments(
                        "AdminService/UpdateRetention",
                        UpdateRetentionRequest.newBuilder().setStreamName("a").build(),
                        List.of(
                                "kinesis:IncreaseStreamRetentionPeriod" + KINESIS + "a",
                                "kinesis:DecreaseStreamRetentionPeriod" + KINESIS + "a")),
                arguments(
                        "AdminService/UpdateStreamSettings",
                        UpdateStreamSettingsRequest.newBuilder()
                                .setStreamName("a")
                                .setEncryptionKeyId("")
                                .build(),
                        List.of("kinesis:StopStreamEncryption" + KINESIS + "a")),
                arguments(
                        "AdminService/UpdateStreamSettings",
                        UpdateStreamSettingsRequest.newBuilder()
                                .setStreamName("a")
                                .setWarmThroughputMibps(5)
                                .build(),
                        List.of("kinesis:UpdateStreamWarmThroughput" + KINESIS + "a")),
                arguments(
                        "AdminService/TagStream",
                        TagStreamRequest.newBuilder().setStreamName("a").build(),
                        List.of("kinesis:AddTagsToStream" + KINESIS + "a")),
                arguments(
                        "AdminService/TagStream",
                        TagStreamRequest.newBuilder()
                                .setStreamName("a")
                                .setConsumerName("c")
                                .build(),
                        List.of("kinesis:TagResource" + KINESIS + "a/consumer/c:1700000000")),
                arguments(
                        "AdminService/PutResourcePolicy",
                        PutResourcePolicyRequest.newBuilder()
                                .setResource(Resource.newBuilder().setStreamName("a"))
                                .build(),
                        List.of("kinesis:PutResourcePolicy" + KINESIS + "a")),
                arguments(
                        "AdminService/ClusterStatus",
                        ClusterStatusRequest.getDefaultInstance(),
                        List.of("millrace:ClusterStatus" + OWN + "cluster/c1")),
                arguments(
                        "AccountService/CreateAccessKey",
                        CreateAccessKeyRequest.getDefaultInstance(),
                        List.of(
                                "millrace:CreateAccessKey" + OWN + "user/admin",
                                "millrace:CreateAdministratorKey" + OWN + "cluster/c1")),
                arguments(
                        "DeliveryErrorService/RetryErrors",
                        RetryErrorsRequest.newBuilder().setName("fh").build(),
                        List.of(
                                "millrace:RetryDeliveryErrors" + FIREHOSE + "fh",
                                "kinesis:GetRecords" + KINESIS + "source-of-fh")),
                arguments(
                        "StreamService/AppendBlocks",
                        AppendBlocksRequest.newBuilder()
                                .setStreamName("firehose.fh")
                                .build(),
                        List.of(
                                "kinesis:PutRecords" + KINESIS + "firehose.fh",
                                "firehose:PutRecordBatch" + FIREHOSE + "fh")),
                arguments(
                        "StreamService/AppendBlocks",
                        AppendBlocksRequest.newBuilder()
                                .setStreamName("firehose.plain")
                                .build(),
                        List.of("kinesis:PutRecords" + KINESIS + "firehose.plain")),
                arguments("AccessService/GetCaller", GetCallerRequest.getDefaultInstance(), List.of()),
                arguments(
                        "AccessService/DeleteIdentity",
                        DeleteIdentityRequest.newBuilder().setName("user/alice").build(),
                        List.of("millrace:DeleteIdentity" + OWN + "user/alice")),
                arguments(
                        "GroupService/Work",
                        WorkerMessage.newBuilder()
                                .setJoin(JoinGroup.newBuilder().setGroupName("g"))
                                .build(),
                        List.of("millrace:JoinGroup" + OWN + "group/g")),
                arguments(
                        "GroupService/Work",
                        WorkerMessage.newBuilder()
                                .setHeartbeat(WorkerHeartbeat.getDefaultInstance())
                                .build(),
                        List.of()),
                arguments(
                        "GroupService/Checkpoint",
                        CheckpointRequest.newBuilder().setGroupName("g").build(),
                        List.of("millrace:Checkpoint" + OWN + "group/g")),
                arguments(
                        "GroupService/ListGroups",
                        ListGroupsRequest.getDefaultInstance(),
                        List.of("millrace:ListGroups" + OWN + "group/*")),
                arguments(
                        "DeliveryService/CreateDelivery",
                        CreateDeliveryRequest.newBuilder()
                                .setName("decoded")
                                .setSpec(DeliverySpec.newBuilder()
                                        .setStreamName("a")
                                        .setSchemaName("a-value")
                                        .setDecoding(Decoding.getDefaultInstance()))
                                .build(),
                        List.of(
                                "kinesis:CreateChannel" + KINESIS + "a",
                                "kinesis:AssociateStreamsWithChannel" + KINESIS + "a",
                                "kinesis:GetRecords" + KINESIS + "a",
                                "millrace:DescribeSchema" + OWN + "schema/*",
                                "millrace:DescribeSchema" + OWN + "schema/a-value")),
                arguments(
                        "DeliveryService/CreateDelivery",
                        CreateDeliveryRequest.newBuilder()
                                .setName("d")
                                .setSpec(DeliverySpec.newBuilder().setStreamName("a"))
                                .build(),
                        List.of(
                                "kinesis:CreateChannel" + KINESIS + "a",
                                "kinesis:AssociateStreamsWithChannel" + KINESIS + "a",
                                "kinesis:GetRecords" + KINESIS + "a")),
                arguments(
                        "DeliveryService/CreateDelivery",
                        CreateDeliveryRequest.newBuilder()
                                .setName("fh")
                                .setSpec(DeliverySpec.newBuilder()
                                        .setStreamName("a")
                                        .setDeliveryStream(DeliveryStreamOptions.getDefaultInstance()))
                                .build(),
                        List.of(
                                "firehose:CreateDeliveryStream" + FIREHOSE + "fh",
                                "kinesis:GetRecords" + KINESIS + "a")),
                arguments(
                        "DeliveryService/DeleteDelivery",
                        DeleteDeliveryRequest.newBuilder().setName("fh").build(),
                        List.of("firehose:DeleteDeliveryStream" + FIREHOSE + "fh")),
                arguments(
                        "StreamService/PutToDelivery",
                        PutToDeliveryRequest.newBuilder().setDeliveryName("fh").build(),
                        List.of("firehose:PutRecord" + FIREHOSE + "fh")),
                arguments(
                        "DeliveryService/DeleteDelivery",
                        DeleteDeliveryRequest.newBuilder().setName("d").build(),
                        List.of("kinesis:DeleteChannel arn:aws:kinesis:us-east-1:123456789012:channel/id-of-d")),
                arguments(
                        "TableService/ReadItems",
                        ReadItemsRequest.newBuilder()
                                .setTableName("t")
                                .setQuery(ItemQuery.newBuilder().setIndexName("i"))
                                .build(),
                        List.of("dynamodb:Query" + TABLE + "t/index/i")),
                arguments(
                        "TableService/WriteItems",
                        WriteItemsRequest.newBuilder()
                                .setTableName("t")
                                .addWrites(ItemWrite.newBuilder().setPut(Attributes.getDefaultInstance()))
                                .addWrites(ItemWrite.newBuilder().setDelete(ItemKey.getDefaultInstance()))
                                .build(),
                        List.of("dynamodb:PutItem" + TABLE + "t", "dynamodb:DeleteItem" + TABLE + "t")),
                arguments(
                        "FunctionService/CreateFunction",
                        CreateFunctionRequest.newBuilder()
                                .setName("f")
                                .setSpec(FunctionSpec.newBuilder()
                                        .setStreamName("in")
                                        .setOnFailure(
                                                FailureDestination.newBuilder().setStreamName("out")))
                                .build(),
                        List.of(
                                "lambda:CreateEventSourceMapping arn:aws:lambda:us-east-1:123456789012:event-source-mapping:f",
                                "kinesis:GetRecords arn:aws:kinesis:us-east-1:123456789012:stream/in",
                                "kinesis:PutRecord arn:aws:kinesis:us-east-1:123456789012:stream/out")),
                arguments(
                        "FunctionService/ResumeFunction",
                        FunctionRequest.newBuilder().setName("unknown").build(),
                        List.of(
                                "lambda:UpdateEventSourceMapping arn:aws:lambda:us-east-1:123456789012:event-source-mapping:unknown",
                                "kinesis:GetRecords arn:aws:kinesis:us-east-1:123456789012:stream/*")),
                arguments(
                        "OperationsService/DrainNode",
                        DrainNodeRequest.newBuilder().setNodeId("n1").build(),
                        List.of("millrace:DrainNode" + OWN + "node/n1")));
    }

    @ParameterizedTest(name = "{0} {2}")
    @MethodSource("calls")
    void nameActionAndResource(String method, Message request, List<String> expected) {
        assertThat(PublicServices.neededBy("millrace.api.v1." + method, request, NAMES))
                .extracting(permission -> permission.action() + " " + permission.resource())
                .isEqualTo(expected);
    }

    @Test
    void refuseAMethodOfNobody() {
        assertThatThrownBy(() -> PublicServices.neededBy("a.B/C", ListStreamsRequest.getDefaultInstance(), NAMES))
                .hasMessage("a.B/C is not a method of the public API");
    }
}
