package io.millrace.access.service;

import static io.millrace.access.service.EffectRule.ownStreams;
import static io.millrace.access.service.EffectRule.streams;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.EffectRule.Reach;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.function.Functions;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.ConfigureTopicRequest;
import io.millrace.proto.api.v1.DeliveryErrorServiceGrpc;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.EncryptionServiceGrpc;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.MetricServiceGrpc;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.RetentionDirection;
import io.millrace.proto.api.v1.SchemaServiceGrpc;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.api.v1.UndeleteStreamRequest;
import io.millrace.proto.api.v1.UntagStreamRequest;
import io.millrace.proto.api.v1.UpdateRetentionRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Declares the {@link Effect effects} of all public methods. Every protocol is translated into these methods, so this is the whole list
 * of ways to a stream's records. {@link PublicServices} rejects a method that has neither an effect nor a place among the harmless ones.
 */
final class MethodEffects {

    private static final List<EffectRule<?>> ON_STREAMS = List.of(
            // Reads
            reads(StreamServiceGrpc.getGetRecordsMethod(), ownStreams()),
            reads(StreamServiceGrpc.getSubscribeMethod(), ownStreams()),
            reads(PartitionServiceGrpc.getFetchBatchesMethod(), ownStreams()),
            reads(PartitionServiceGrpc.getShareRecordsMethod(), ownStreams()),
            reads(QueueAdminServiceGrpc.getCreateQueueMethod(), ownStreams()),
            reads(
                    QueueServiceGrpc.getReceiveMessagesMethod(),
                    streams((request, names) -> ofQueue(request.getQueueName(), names))),
            reads(
                    QueueServiceGrpc.getPeekMessagesMethod(),
                    streams((request, names) -> ofQueue(request.getQueueName(), names))),
            reads(DeliveryServiceGrpc.getCreateDeliveryMethod(), ownStreams()),
            reads(DeliveryServiceGrpc.getUpdateDeliveryMethod(), ownStreams()),
            reads(DeliveryServiceGrpc.getResumeDeliveryMethod(), ownStreams()),
            reads(DeliveryErrorServiceGrpc.getListErrorsMethod(), ownStreams()),
            reads(DeliveryErrorServiceGrpc.getRetryErrorsMethod(), ownStreams()),
            reads(
                    FunctionServiceGrpc.getCreateFunctionMethod(),
                    streams((request, names) -> ofFunction(request.getSpec(), names))),
            reads(
                    FunctionServiceGrpc.getUpdateFunctionMethod(),
                    streams((request, names) -> ofFunction(request.getSpec(), names))),
            reads(
                    FunctionServiceGrpc.getResumeFunctionMethod(),
                    streams((request, names) -> ofFunction(request.getName(), names))),
            reads(KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(), streams(MethodEffects::ofDeadLetters)),
            // Another name takes the records away from the rules for the old one.
            reads(OperationsServiceGrpc.getUndeleteStreamMethod(), MethodEffects::renamed),
            // A demoted stream takes the tags and retention of its source, and a rejoin saves its records under another
            // name.
            reads(MirrorStreamServiceGrpc.getDemoteStreamMethod(), ownStreams()),
            reads(MirrorStreamServiceGrpc.getFollowSourceMethod(), ownStreams()),

            // Removals
            destroys(AdminServiceGrpc.getDeleteStreamMethod(), ownStreams()),
            destroys(
                    AdminServiceGrpc.getUpdateRetentionMethod(),
                    EffectRule.<UpdateRetentionRequest>ownStreams()
                            .when(request -> request.getDirection() != RetentionDirection.INCREASE)),
            destroys(
                    TopicServiceGrpc.getConfigureTopicMethod(),
                    EffectRule.<ConfigureTopicRequest>ownStreams().when(ConfigEffects::destroys)),
            destroys(PartitionServiceGrpc.getTrimPartitionsMethod(), ownStreams()),
            destroys(ErasureServiceGrpc.getEraseKeysMethod(), ownStreams()),
            destroys(OperationsServiceGrpc.getPurgeStreamMethod(), ownStreams()),
            destroys(MirrorStreamServiceGrpc.getFollowSourceMethod(), ownStreams()),
            destroys(ImportServiceGrpc.getImportBlocksMethod(), ownStreams()),

            // The tags of a consumer cannot lift a Deny on its stream.
            retags(
                    AdminServiceGrpc.getTagStreamMethod(),
                    EffectRule.<TagStreamRequest>ownStreams()
                            .when(request -> request.getConsumerName().isEmpty())),
            retags(
                    AdminServiceGrpc.getUntagStreamMethod(),
                    EffectRule.<UntagStreamRequest>ownStreams()
                            .when(request -> request.getConsumerName().isEmpty())));

    private static final List<EffectRule<?>> OTHERS = Stream.of(
                    have(
                            Effect.QUOTES,
                            DeliveryServiceGrpc.SERVICE_NAME,
                            "CreateDelivery UpdateDelivery DescribeDelivery ListDeliveries PauseDelivery"
                                    + " ResumeDelivery DeleteDelivery ReportDelivery TagDelivery"),
                    have(
                            Effect.QUOTES,
                            FunctionServiceGrpc.SERVICE_NAME,
                            "CreateFunction UpdateFunction DescribeFunction ListFunctions PauseFunction"
                                    + " ResumeFunction DeleteFunction TagFunction"),
                    have(Effect.QUOTES, AdminServiceGrpc.SERVICE_NAME, "DescribeStreamLoad"),
                    have(Effect.WRITES, StreamServiceGrpc.SERVICE_NAME, "PutRecord PutRecords AppendBlocks"),
                    have(Effect.WRITES, PartitionServiceGrpc.SERVICE_NAME, "AppendBatches"),
                    have(Effect.OWNED_RECORDS, DeliveryServiceGrpc.SERVICE_NAME, "UpdateDelivery DeleteDelivery"),
                    have(
                            Effect.OWNED_RECORDS,
                            QueueServiceGrpc.SERVICE_NAME,
                            "ReceiveMessages PeekMessages DeleteMessages PurgeQueue StartMoveTask"),
                    have(Effect.OWNED_RECORDS, QueueAdminServiceGrpc.SERVICE_NAME, "UpdateQueue DeleteQueue"),
                    have(
                            Effect.GRANTS_ACCESS,
                            AccessServiceGrpc.SERVICE_NAME,
                            "PutIdentity PutRole DeleteIdentity PutPolicy DeletePolicy CreateAcls DeleteAcls"
                                    + " AlterPasswords"),
                    have(Effect.GRANTS_ACCESS, AccountServiceGrpc.SERVICE_NAME, "CreateAccessKey"),
                    have(Effect.GRANTS_ACCESS, AdminServiceGrpc.SERVICE_NAME, "PutResourcePolicy DeleteResourcePolicy"))
            .flatMap(List::stream)
            .toList();

    /** These neither reveal nor remove a record, and give nobody more access. */
    private static final List<String> HARMLESS = Stream.of(
                    methods(
                            AccessServiceGrpc.SERVICE_NAME,
                            "GetCaller ListIdentities ListPolicies SimulatePolicy EndSession DescribeAcls AlterQuota"
                                    + " AlterClientQuota DescribeQuotas ListPasswords"),
                    methods(
                            AccountServiceGrpc.SERVICE_NAME,
                            "ListAccessKeys DeleteAccessKey DescribeAccount UpdateAccount"),
                    methods(
                            AdminServiceGrpc.SERVICE_NAME,
                            "CreateStream DescribeStream DescribeStreamSummary ListStreams ListShards SplitShard"
                                    + " MergeShards UpdateShardCount UpdateStreamMode UpdateStreamSettings ListTags"
                                    + " RegisterConsumer DeregisterConsumer ListConsumers DescribeConsumer GetResourcePolicy"
                                    + " DescribeLimits ClusterStatus"),
                    methods(
                            EncryptionServiceGrpc.SERVICE_NAME,
                            "DescribeEncryption RotateMasterKey RewrapStreamKeys SetDeliveryEncryption"),
                    methods(FunctionServiceGrpc.SERVICE_NAME, "ReportFunction"),
                    methods(
                            GroupServiceGrpc.SERVICE_NAME,
                            "Work Checkpoint BeginOutput CommitOutput ListGroups DescribeGroup GroupLag ExplainGroup"
                                    + " ResetGroup ResetGroupOffsets DeleteGroup ListIdleGroups DeleteIdleGroup"),
                    methods(ImportServiceGrpc.SERVICE_NAME, "DescribeImports"),
                    methods(
                            KafkaGroupServiceGrpc.SERVICE_NAME,
                            "JoinKafkaGroup SyncKafkaGroup ClassicHeartbeat LeaveKafkaGroup ConsumerHeartbeat"
                                    + " UpdateMatchedTopics CommitOffsets FetchOffsets DeleteOffsets DescribeKafkaGroup"
                                    + " ListKafkaGroups DeleteKafkaGroup ShareHeartbeat DescribeGroupConfigs"),
                    methods(MetricServiceGrpc.SERVICE_NAME, "PutMetrics"),
                    methods(
                            MirrorStreamServiceGrpc.SERVICE_NAME,
                            "DescribeLayout PromoteStream ImportCheckpoints ReportMirror ListMirrors"),
                    methods(
                            OperationsServiceGrpc.SERVICE_NAME,
                            "ListNodes DrainNode RemoveNode CanStopNode FinalizeUpgrade DescribeControllers"
                                    + " DescribeTier AdoptTier ListDeletedStreams DescribeBalance PauseBalancer MovePartition"),
                    methods(PartitionServiceGrpc.SERVICE_NAME, "ListPartitionOffsets ListPartitionProducers"),
                    methods(QueueAdminServiceGrpc.SERVICE_NAME, "DescribeQueue ListQueues TagQueue"),
                    methods(
                            QueueServiceGrpc.SERVICE_NAME,
                            "SendMessages ChangeVisibility RestoreMessages RestoreDeadLetters GetQueueStats"
                                    + " CancelMoveTask ListMoveTasks"),
                    methods(
                            RegistryServiceGrpc.SERVICE_NAME,
                            "RegisterSchema FindSchemaVersion GetRegisteredSchema GetSchemaVersion ListSubjects"
                                    + " DescribeSubject CheckSchema DeleteSubject GetRegistryConfig UpdateRegistryConfig"),
                    methods(SchemaServiceGrpc.SERVICE_NAME, "PutSchema DescribeSchema ListSchemas DeleteSchema"),
                    methods(StreamServiceGrpc.SERVICE_NAME, "PutToDelivery GetShardIterator WatchStreamMap"),
                    methods(
                            TableServiceGrpc.SERVICE_NAME,
                            "CreateTable UpdateTable DeleteTable DescribeTable ListTables ReadItems WriteItems"),
                    methods(
                            TopicServiceGrpc.SERVICE_NAME,
                            "DescribeBrokers DescribeTopics CreateTopic GrowTopic SetPartitioning AllocateProducerIds"),
                    methods(
                            TransactionServiceGrpc.SERVICE_NAME,
                            "InitTransactions AddPartitionsToTransaction AddOffsetsToTransaction"
                                    + " CommitOffsetsInTransaction EndTransaction ListTransactions DescribeTransaction"
                                    + " AbortTransaction"))
            .flatMap(List::stream)
            .toList();

    private MethodEffects() {}

    /** Returns the effects by the full name of each declared method. */
    static Map<String, List<EffectRule<?>>> byMethod() {
        Map<String, List<EffectRule<?>>> all = new HashMap<>(
                Stream.concat(ON_STREAMS.stream(), OTHERS.stream()).collect(Collectors.groupingBy(EffectRule::method)));
        for (String method : HARMLESS) {
            if (all.put(method, List.of()) != null) {
                throw new IllegalStateException(method + " is listed as harmless, and a second time");
            }
        }
        return Map.copyOf(all);
    }

    /** A queue that this server does not know may be over any stream, because the server that handles the call may know more. */
    static Stream<String> ofQueue(String name, ResourceNames names) {
        return names.lookup()
                .definitions()
                .find(Queues.KIND, name)
                .map(queue -> queue.getOwnsStream() ? Stream.<String>empty() : Stream.of(queue.getStreamName()))
                .orElseGet(() -> names.lookup().streamsOfUsers().stream());
    }

    static Stream<String> ofFunction(FunctionSpec spec, ResourceNames names) {
        return spec.getQueueName().isEmpty() ? Stream.of(spec.getStreamName()) : ofQueue(spec.getQueueName(), names);
    }

    private static Stream<String> ofFunction(String name, ResourceNames names) {
        return Functions.find(names.lookup().definitions(), name)
                .map(function -> ofFunction(Functions.spec(function), names))
                .orElseGet(() -> names.lookup().streamsOfUsers().stream());
    }

    /**
     * A group may read any stream later. The configs therefore name their author, whose Denies are checked for each copy. Until the
     * cluster can store that, any Deny counts.
     */
    private static Stream<String> ofDeadLetters(ConfigureKafkaGroupRequest request, ResourceNames names) {
        return ConfigEffects.copying(request.getSetMap()).isEmpty()
                        || names.lookup().allows(FeatureLevels.CONFIG_AUTHORS)
                ? Stream.empty()
                : names.lookup().streamsOfUsers().stream();
    }

    private static List<Permission> renamed(
            UndeleteStreamRequest request, ResourceNames names, List<Permission> needed) {
        String old = request.getStreamName();
        return request.getNewName().isEmpty() || request.getNewName().equals(old)
                ? List.of()
                : needed.stream()
                        .filter(own -> own.resource().equals(names.stream(old)))
                        .toList();
    }

    private static <M extends Message> EffectRule<M> reads(MethodDescriptor<M, ?> method, Reach<M> reach) {
        return new EffectRule<>(method.getFullMethodName(), Effect.READS, reach);
    }

    private static <M extends Message> EffectRule<M> destroys(MethodDescriptor<M, ?> method, Reach<M> reach) {
        return new EffectRule<>(method.getFullMethodName(), Effect.DESTROYS, reach);
    }

    private static <M extends Message> EffectRule<M> retags(MethodDescriptor<M, ?> method, Reach<M> reach) {
        return new EffectRule<>(method.getFullMethodName(), Effect.RETAGS, reach);
    }

    private static List<EffectRule<?>> have(Effect effect, String service, String names) {
        return methods(service, names).stream()
                .<EffectRule<?>>map(
                        method -> new EffectRule<Message>(method, effect, (request, all, needed) -> List.of()))
                .toList();
    }

    /** @param names separated by spaces */
    private static List<String> methods(String service, String names) {
        return Stream.of(names.split(" ", -1))
                .map(name -> MethodDescriptor.generateFullMethodName(service, name))
                .toList();
    }
}
