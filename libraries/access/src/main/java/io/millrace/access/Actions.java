package io.millrace.access;

import com.google.protobuf.Message;
import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.CanStopNodeRequest;
import io.millrace.proto.api.v1.CheckpointRequest;
import io.millrace.proto.api.v1.CreateAccessKeyRequest;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteAccessKeyRequest;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.DeleteGroupRequest;
import io.millrace.proto.api.v1.DeleteIdentityRequest;
import io.millrace.proto.api.v1.DeleteResourcePolicyRequest;
import io.millrace.proto.api.v1.DeleteSchemaRequest;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.api.v1.DeleteTableRequest;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeregisterConsumerRequest;
import io.millrace.proto.api.v1.DescribeConsumerRequest;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeSchemaRequest;
import io.millrace.proto.api.v1.DescribeStreamLoadRequest;
import io.millrace.proto.api.v1.DescribeStreamRequest;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.DescribeTableRequest;
import io.millrace.proto.api.v1.DrainNodeRequest;
import io.millrace.proto.api.v1.ExplainGroupRequest;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetResourcePolicyRequest;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GroupLagRequest;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ListConsumersRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.ListTagsRequest;
import io.millrace.proto.api.v1.MergeShardsRequest;
import io.millrace.proto.api.v1.PauseDeliveryRequest;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutResourcePolicyRequest;
import io.millrace.proto.api.v1.PutSchemaRequest;
import io.millrace.proto.api.v1.PutToDeliveryRequest;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.RegisterConsumerRequest;
import io.millrace.proto.api.v1.RemoveNodeRequest;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.ResetGroupRequest;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.ResumeDeliveryRequest;
import io.millrace.proto.api.v1.RetryErrorsRequest;
import io.millrace.proto.api.v1.SplitShardRequest;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.TagDeliveryRequest;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.proto.api.v1.UntagStreamRequest;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.api.v1.UpdateRetentionRequest;
import io.millrace.proto.api.v1.UpdateShardCountRequest;
import io.millrace.proto.api.v1.UpdateStreamModeRequest;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.proto.api.v1.UpdateTableRequest;
import io.millrace.proto.api.v1.WatchStreamMapRequest;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Says which permissions each call of the public API needs. Where Kinesis has the same operation, the permission has
 * AWS' name, so policies that were written for AWS work here. All others begin with {@code millrace:}. The build fails
 * when a method has no line here.
 */
public final class Actions {

    private static final String INCREASE = "kinesis:IncreaseStreamRetentionPeriod";
    private static final String DECREASE = "kinesis:DecreaseStreamRetentionPeriod";
    private static final List<String> RETENTION = List.of(INCREASE, DECREASE);
    private static final List<String> SETTINGS = List.of(
            "kinesis:UpdateMaxRecordSize",
            "kinesis:EnableEnhancedMonitoring",
            "kinesis:DisableEnhancedMonitoring",
            "kinesis:StartStreamEncryption",
            "kinesis:StopStreamEncryption",
            "kinesis:UpdateStreamWarmThroughput",
            "kinesis:UpdateStreamRecordDistributionStrategy");
    private static final List<String> READS = List.of("dynamodb:GetItem", "dynamodb:Query", "dynamodb:Scan");
    private static final List<String> WRITES =
            List.of("dynamodb:PutItem", "dynamodb:UpdateItem", "dynamodb:DeleteItem");
    /** Amazon asks for both, on the stream. */
    private static final List<String> CREATE_CHANNEL =
            List.of("kinesis:CreateChannel", "kinesis:AssociateStreamsWithChannel");

    private static final List<String> CREATE_DELIVERY_STREAM = List.of("firehose:CreateDeliveryStream");
    private static final List<String> PUTS = List.of("firehose:PutRecord", "firehose:PutRecordBatch");
    private static final List<String> TAGS = List.of("firehose:TagDeliveryStream", "firehose:UntagDeliveryStream");
    private static final List<String> DESCRIPTIONS =
            List.of("kinesis:DescribeChannel", "firehose:DescribeDeliveryStream", "firehose:ListTagsForDeliveryStream");
    private static final String UPDATE_DESTINATION = "firehose:UpdateDestination";
    private static final List<String> READ_SOURCE = List.of(IndirectPermissions.READ_SOURCE);

    private static final List<String> JOIN = List.of("millrace:JoinGroup");

    private static final List<ActionRule<?>> STREAM_SERVICE = List.of(
            ownable("PutRecord", "kinesis:PutRecord", PUTS.get(0), PutRecordRequest::getStreamName),
            ownable("PutRecords", "kinesis:PutRecords", PUTS.get(1), PutRecordsRequest::getStreamName),
            of("PutToDelivery", PUTS.get(0), Actions::puttingTo)
                    .choosing(PUTS, request -> List.of(PUTS.get(request.getBatch() ? 1 : 0))),
            ownable("AppendBlocks", "kinesis:PutRecords", PUTS.get(1), AppendBlocksRequest::getStreamName),
            stream("GetShardIterator", "kinesis:GetShardIterator", GetShardIteratorRequest::getStreamName),
            of("GetRecords", "kinesis:GetRecords", Actions::streamOfIterator),
            consumer(
                    "Subscribe",
                    "kinesis:SubscribeToShard",
                    SubscribeRequest::getStreamName,
                    SubscribeRequest::getConsumerName),
            stream("WatchStreamMap", "kinesis:ListShards", WatchStreamMapRequest::getStreamName));

    private static final List<ActionRule<?>> ADMIN_SERVICE = List.of(
            stream("CreateStream", "kinesis:CreateStream", CreateStreamRequest::getStreamName)
                    .and(
                            CREATE_DELIVERY_STREAM,
                            (request, names) -> IndirectPermissions.takeStreamName(request.getStreamName(), names)),
            ownable("DeleteStream", "kinesis:DeleteStream", UPDATE_DESTINATION, DeleteStreamRequest::getStreamName),
            stream("DescribeStream", "kinesis:DescribeStream", DescribeStreamRequest::getStreamName),
            stream(
                    "DescribeStreamSummary",
                    "kinesis:DescribeStreamSummary",
                    DescribeStreamSummaryRequest::getStreamName),
            of("ListStreams", "kinesis:ListStreams", (request, names) -> "*"),
            stream("ListShards", "kinesis:ListShards", ListShardsRequest::getStreamName),
            ownable("SplitShard", "kinesis:SplitShard", UPDATE_DESTINATION, SplitShardRequest::getStreamName),
            ownable("MergeShards", "kinesis:MergeShards", UPDATE_DESTINATION, MergeShardsRequest::getStreamName),
            ownable(
                    "UpdateShardCount",
                    "kinesis:UpdateShardCount",
                    UPDATE_DESTINATION,
                    UpdateShardCountRequest::getStreamName),
            ownable(
                    "UpdateStreamMode",
                    "kinesis:UpdateStreamMode",
                    UPDATE_DESTINATION,
                    UpdateStreamModeRequest::getStreamName),
            stream("DescribeStreamLoad", "millrace:DescribeStreamLoad", DescribeStreamLoadRequest::getStreamName),
            stream("UpdateRetention", INCREASE, UpdateRetentionRequest::getStreamName)
                    .choosing(RETENTION, Actions::retention)
                    .and(List.of(UPDATE_DESTINATION), (request, names) -> updateOwner(request.getStreamName(), names)),
            stream("UpdateStreamSettings", SETTINGS.get(0), UpdateStreamSettingsRequest::getStreamName)
                    .choosing(SETTINGS, Actions::setting)
                    .and(List.of(UPDATE_DESTINATION), (request, names) -> updateOwner(request.getStreamName(), names)),
            tags(
                    "TagStream",
                    "kinesis:AddTagsToStream",
                    "kinesis:TagResource",
                    TagStreamRequest::getStreamName,
                    TagStreamRequest::getConsumerName),
            tags(
                    "UntagStream",
                    "kinesis:RemoveTagsFromStream",
                    "kinesis:UntagResource",
                    UntagStreamRequest::getStreamName,
                    UntagStreamRequest::getConsumerName),
            tags(
                    "ListTags",
                    "kinesis:ListTagsForStream",
                    "kinesis:ListTagsForResource",
                    ListTagsRequest::getStreamName,
                    ListTagsRequest::getConsumerName),
            stream("RegisterConsumer", "kinesis:RegisterStreamConsumer", RegisterConsumerRequest::getStreamName),
            consumer(
                    "DeregisterConsumer",
                    "kinesis:DeregisterStreamConsumer",
                    DeregisterConsumerRequest::getStreamName,
                    DeregisterConsumerRequest::getConsumerName),
            stream("ListConsumers", "kinesis:ListStreamConsumers", ListConsumersRequest::getStreamName),
            consumer(
                    "DescribeConsumer",
                    "kinesis:DescribeStreamConsumer",
                    DescribeConsumerRequest::getStreamName,
                    DescribeConsumerRequest::getConsumerName),
            policy("PutResourcePolicy", "kinesis:PutResourcePolicy", PutResourcePolicyRequest::getResource)
                    .and(
                            List.of(UPDATE_DESTINATION),
                            (request, names) ->
                                    updateOwner(request.getResource().getStreamName(), names)),
            policy("GetResourcePolicy", "kinesis:GetResourcePolicy", GetResourcePolicyRequest::getResource),
            policy("DeleteResourcePolicy", "kinesis:DeleteResourcePolicy", DeleteResourcePolicyRequest::getResource)
                    .and(
                            List.of(UPDATE_DESTINATION),
                            (request, names) ->
                                    updateOwner(request.getResource().getStreamName(), names)),
            of("DescribeLimits", "kinesis:DescribeLimits", (request, names) -> "*"),
            of("ClusterStatus", "millrace:ClusterStatus", (request, names) -> names.cluster()));

    private static final List<ActionRule<?>> ACCESS_SERVICE = List.of(
            // Everybody may ask who he is.
            new ActionRule<>("GetCaller", List.of(), (request, names) -> List.of(), (request, names) -> "*"),
            user("PutIdentity", "millrace:PutIdentity", Actions::putIdentity),
            user("DeleteIdentity", "millrace:DeleteIdentity", DeleteIdentityRequest::getName),
            of("ListIdentities", "millrace:ListIdentities", (request, names) -> names.user("*")),
            of("PutPolicy", "millrace:PutPolicy", (request, names) -> names.cluster()),
            of("DeletePolicy", "millrace:DeletePolicy", (request, names) -> names.cluster()),
            of("ListPolicies", "millrace:ListPolicies", (request, names) -> names.cluster()),
            of("SimulatePolicy", "millrace:SimulatePolicy", (request, names) -> names.cluster()),
            of("EndSession", "millrace:EndSession", (request, names) -> names.cluster()));

    private static final List<ActionRule<?>> ACCOUNT_SERVICE = List.of(
            user("CreateAccessKey", "millrace:CreateAccessKey", Actions::newKeyOwner)
                    .and(List.of(IndirectPermissions.CREATE_ADMINISTRATOR_KEY), IndirectPermissions::createKey),
            of("ListAccessKeys", "millrace:ListAccessKeys", (request, names) -> names.user("*")),
            of("DeleteAccessKey", "millrace:DeleteAccessKey", Actions::keyOwner),
            of("DescribeAccount", "kinesis:DescribeAccountSettings", (request, names) -> "*"),
            of("UpdateAccount", "kinesis:UpdateAccountSettings", (request, names) -> "*"));

    private static final List<ActionRule<?>> GROUP_SERVICE = List.of(
            group("Work", "millrace:JoinGroup", Actions::joinedGroup)
                    .choosing(JOIN, message -> message.hasJoin() ? JOIN : List.of()),
            group("Checkpoint", "millrace:Checkpoint", CheckpointRequest::getGroupName),
            of("ListGroups", "millrace:ListGroups", (request, names) -> names.group("*")),
            group("DescribeGroup", "millrace:DescribeGroup", DescribeGroupRequest::getGroupName),
            group("GroupLag", "millrace:GroupLag", GroupLagRequest::getGroupName),
            group("ExplainGroup", "millrace:ExplainGroup", ExplainGroupRequest::getGroupName),
            group("ResetGroup", "millrace:ResetGroup", ResetGroupRequest::getGroupName),
            group("DeleteGroup", "millrace:DeleteGroup", DeleteGroupRequest::getGroupName));

    private static final List<ActionRule<?>> DELIVERY_SERVICE = List.of(
            of("CreateDelivery", CREATE_CHANNEL.get(0), Actions::newDelivery)
                    .choosing(
                            both(CREATE_CHANNEL, CREATE_DELIVERY_STREAM),
                            request -> request.getSpec().hasDeliveryStream() ? CREATE_DELIVERY_STREAM : CREATE_CHANNEL)
                    .and(READ_SOURCE, (request, names) -> IndirectPermissions.readSource(request.getSpec(), names)),
            delivery("UpdateDelivery", "kinesis:UpdateChannel", UPDATE_DESTINATION, UpdateDeliveryRequest::getName)
                    .and(READ_SOURCE, Actions::updatedSource),
            delivery("DescribeDelivery", DESCRIPTIONS.get(0), DescribeDeliveryRequest::getName)
                    .choosing(DESCRIPTIONS, Actions::describing),
            of("ListDeliveries", "kinesis:ListChannels", Actions::listedDeliveries)
                    .choosing(
                            List.of("kinesis:ListChannels", "firehose:ListDeliveryStreams"),
                            request -> List.of(
                                    isOfDeliveryStreams(request)
                                            ? "firehose:ListDeliveryStreams"
                                            : "kinesis:ListChannels")),
            delivery("PauseDelivery", "millrace:PauseDelivery", PauseDeliveryRequest::getName),
            delivery("ResumeDelivery", "millrace:ResumeDelivery", ResumeDeliveryRequest::getName)
                    .and(READ_SOURCE, (request, names) -> IndirectPermissions.readSourceOf(request.getName(), names)),
            delivery(
                    "DeleteDelivery",
                    "kinesis:DeleteChannel",
                    "firehose:DeleteDeliveryStream",
                    DeleteDeliveryRequest::getName),
            delivery("ReportDelivery", "millrace:ReportDelivery", ReportDeliveryRequest::getName),
            delivery("TagDelivery", TAGS.get(0), TagDeliveryRequest::getName).choosing(TAGS, Actions::tagging));

    private static final List<ActionRule<?>> DELIVERY_ERROR_SERVICE =
            List.of(delivery("RetryErrors", "millrace:RetryDeliveryErrors", RetryErrorsRequest::getName)
                    .and(READ_SOURCE, (request, names) -> IndirectPermissions.readSourceOf(request.getName(), names)));

    private static final List<ActionRule<?>> SCHEMA_SERVICE = List.of(
            schema("PutSchema", "millrace:PutSchema", PutSchemaRequest::getName),
            schema("DescribeSchema", "millrace:DescribeSchema", DescribeSchemaRequest::getName),
            of("ListSchemas", "millrace:ListSchemas", (request, names) -> names.schema("*")),
            schema("DeleteSchema", "millrace:DeleteSchema", DeleteSchemaRequest::getName));

    private static final List<ActionRule<?>> OPERATIONS_SERVICE = List.of(
            of("ListNodes", "millrace:ListNodes", (request, names) -> names.node("*")),
            node("DrainNode", "millrace:DrainNode", DrainNodeRequest::getNodeId),
            node("RemoveNode", "millrace:RemoveNode", RemoveNodeRequest::getNodeId),
            node("CanStopNode", "millrace:CanStopNode", CanStopNodeRequest::getNodeId),
            of("FinalizeUpgrade", "millrace:FinalizeUpgrade", (request, names) -> names.cluster()));

    private static final List<ActionRule<?>> TABLE_SERVICE = List.of(
            table("CreateTable", "dynamodb:CreateTable", CreateTableRequest::getTableName),
            table("UpdateTable", "dynamodb:UpdateTable", UpdateTableRequest::getTableName),
            table("DeleteTable", "dynamodb:DeleteTable", DeleteTableRequest::getTableName),
            table("DescribeTable", "dynamodb:DescribeTable", DescribeTableRequest::getTableName),
            of("ListTables", "dynamodb:ListTables", (request, names) -> "*"),
            of("ReadItems", READS.get(0), Actions::tableOrIndex).choosing(READS, Actions::reading),
            table("WriteItems", WRITES.get(0), WriteItemsRequest::getTableName).choosing(WRITES, Actions::writing));

    private static final List<ActionRule<?>> METRIC_SERVICE =
            List.of(of("PutMetrics", "cloudwatch:PutMetricData", (request, names) -> "*"));

    private static final Map<String, ActionRule<?>> RULES = rules(Map.ofEntries(
            Map.entry("StreamService", STREAM_SERVICE),
            Map.entry("AdminService", ADMIN_SERVICE),
            Map.entry("AccessService", ACCESS_SERVICE),
            Map.entry("AccountService", ACCOUNT_SERVICE),
            Map.entry("GroupService", GROUP_SERVICE),
            Map.entry("DeliveryService", DELIVERY_SERVICE),
            Map.entry("DeliveryErrorService", DELIVERY_ERROR_SERVICE),
            Map.entry("SchemaService", SCHEMA_SERVICE),
            Map.entry("OperationsService", OPERATIONS_SERVICE),
            Map.entry("TableService", TABLE_SERVICE),
            Map.entry("MetricService", METRIC_SERVICE)));

    private Actions() {}

    private static Map<String, ActionRule<?>> rules(Map<String, List<ActionRule<?>>> services) {
        Map<String, ActionRule<?>> rules = new HashMap<>();
        services.forEach((service, ofService) ->
                ofService.forEach(rule -> rules.put("millrace.api.v1." + service + "/" + rule.method(), rule)));
        return Map.copyOf(rules);
    }

    /**
     * What a call needs; each of the permissions, not one of them. None where everybody may, and for the messages of a session after the
     * one that opened it.
     *
     * @param method full name, such as {@code millrace.api.v1.StreamService/PutRecord}
     * @param request first message of the call
     * @throws IllegalArgumentException for a method that is not of the public API
     */
    public static List<Permission> neededBy(String method, Message request, ResourceNames names) {
        ActionRule<?> rule = RULES.get(method);
        if (rule == null) {
            throw new IllegalArgumentException(method + " is no method of the public API");
        }
        return rule.permissions(request, names);
    }

    /** All actions that calls may need, in alphabetical order. */
    public static List<String> all() {
        return RULES.values().stream()
                .flatMap(rule -> rule.actions().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Full names of the methods that have a line. */
    static Set<String> methods() {
        return RULES.keySet();
    }

    private static <M extends Message> ActionRule<M> of(
            String method, String action, BiFunction<M, ResourceNames, String> resource) {
        List<String> actions = List.of(action);
        return new ActionRule<>(method, actions, (request, names) -> actions, resource);
    }

    private static <M extends Message> ActionRule<M> stream(String method, String action, Function<M, String> name) {
        return of(method, action, (request, names) -> names.stream(name.apply(request)));
    }

    /** A call on a stream that also needs an action on the delivery that owns the stream, if one does. */
    private static <M extends Message> ActionRule<M> ownable(
            String method, String action, String onOwner, Function<M, String> name) {
        return stream(method, action, name)
                .and(
                        List.of(onOwner),
                        (request, names) -> IndirectPermissions.onOwner(onOwner, name.apply(request), names));
    }

    private static List<Permission> updateOwner(String stream, ResourceNames names) {
        return IndirectPermissions.onOwner(UPDATE_DESTINATION, stream, names);
    }

    private static <M extends Message> ActionRule<M> group(String method, String action, Function<M, String> name) {
        return of(method, action, (request, names) -> names.group(name.apply(request)));
    }

    private static <M extends Message> ActionRule<M> schema(String method, String action, Function<M, String> name) {
        return of(method, action, (request, names) -> names.schema(name.apply(request)));
    }

    private static <M extends Message> ActionRule<M> delivery(String method, String action, Function<M, String> name) {
        return of(method, action, (request, names) -> names.delivery(name.apply(request)));
    }

    /** A delivery is guarded in the words of the API that it was made over. */
    private static <M extends Message> ActionRule<M> delivery(
            String method, String ofChannel, String ofDeliveryStream, Function<M, String> name) {
        return delivery(method, ofChannel, name)
                .choosing(
                        List.of(ofChannel, ofDeliveryStream),
                        (request, names) ->
                                List.of(names.isDeliveryStream(name.apply(request)) ? ofDeliveryStream : ofChannel));
    }

    private static <M extends Message> ActionRule<M> table(String method, String action, Function<M, String> name) {
        return of(method, action, (request, names) -> names.table(name.apply(request)));
    }

    private static <M extends Message> ActionRule<M> node(String method, String action, Function<M, String> name) {
        return of(method, action, (request, names) -> names.node(name.apply(request)));
    }

    /** Users have their name alone in ARNs; groups and certificates keep what they begin with. */
    private static <M extends Message> ActionRule<M> user(String method, String action, Function<M, String> identity) {
        return of(method, action, (request, names) -> userArn(identity.apply(request), names));
    }

    private static String userArn(String identity, ResourceNames names) {
        return names.user(identity.replaceFirst("^user/", ""));
    }

    private static String newKeyOwner(CreateAccessKeyRequest request) {
        return Callers.ofUser(request.getUser());
    }

    private static String keyOwner(DeleteAccessKeyRequest request, ResourceNames names) {
        return userArn(names.lookup().ownerOfKey(request.getId()), names);
    }

    private static <M extends Message> ActionRule<M> consumer(
            String method, String action, Function<M, String> stream, Function<M, String> consumer) {
        return of(method, action, (request, names) -> names.consumer(stream.apply(request), consumer.apply(request)));
    }

    private static <M extends Message> ActionRule<M> policy(
            String method, String action, Function<M, Resource> resource) {
        return consumer(
                method,
                action,
                request -> resource.apply(request).getStreamName(),
                request -> resource.apply(request).getConsumerName());
    }

    /** Kinesis has one operation for tags of streams, and one for those of any resource. */
    private static <M extends Message> ActionRule<M> tags(
            String method,
            String ofStream,
            String ofResource,
            Function<M, String> stream,
            Function<M, String> consumer) {
        return consumer(method, ofStream, stream, consumer)
                .choosing(
                        List.of(ofStream, ofResource),
                        request -> List.of(consumer.apply(request).isEmpty() ? ofStream : ofResource));
    }

    private static String streamOfIterator(GetRecordsRequest request, ResourceNames names) {
        return names.streamOf(request.getShardIterator());
    }

    private static String putIdentity(PutIdentityRequest request) {
        return request.getIdentity().getName();
    }

    private static List<String> both(List<String> some, List<String> others) {
        return Stream.concat(some.stream(), others.stream()).toList();
    }

    private static String newDelivery(CreateDeliveryRequest request, ResourceNames names) {
        return request.getSpec().hasDeliveryStream()
                ? names.deliveryStream(request.getName())
                : names.stream(request.getSpec().getStreamName());
    }

    /** The controller rejects another source than the stored one, so the request's serves while this server lags. */
    private static List<Permission> updatedSource(UpdateDeliveryRequest request, ResourceNames names) {
        List<Permission> stored = IndirectPermissions.readSourceOf(request.getName(), names);
        return stored.isEmpty() && !request.getSpec().getStreamName().isEmpty()
                ? IndirectPermissions.readSource(request.getSpec(), names)
                : stored;
    }

    private static boolean isOfDeliveryStreams(ListDeliveriesRequest request) {
        return request.getKind() == DeliveryKind.DELIVERY_KIND_DELIVERY_STREAM;
    }

    private static String listedDeliveries(ListDeliveriesRequest request, ResourceNames names) {
        return isOfDeliveryStreams(request) ? "*" : names.stream("*");
    }

    private static String puttingTo(PutToDeliveryRequest request, ResourceNames names) {
        return names.deliveryStream(request.getDeliveryName());
    }

    private static List<String> describing(DescribeDeliveryRequest request, ResourceNames names) {
        int ofDeliveryStream = request.getOnlyTags() ? 2 : 1;
        return List.of(DESCRIPTIONS.get(names.isDeliveryStream(request.getName()) ? ofDeliveryStream : 0));
    }

    private static List<String> tagging(TagDeliveryRequest request) {
        if (request.getTagsCount() == 0) {
            return request.getRemovedKeysCount() == 0 ? TAGS : TAGS.subList(1, 2);
        }
        return request.getRemovedKeysCount() == 0 ? TAGS.subList(0, 1) : TAGS;
    }

    private static String joinedGroup(WorkerMessage message) {
        return message.getJoin().getGroupName();
    }

    private static String tableOrIndex(ReadItemsRequest request, ResourceNames names) {
        String index = request.getQuery().getIndexName();
        return names.table(index.isEmpty() ? request.getTableName() : request.getTableName() + "/index/" + index);
    }

    private static List<String> reading(ReadItemsRequest request) {
        return switch (request.getWhichCase()) {
            case KEY -> List.of("dynamodb:GetItem");
            case QUERY -> List.of("dynamodb:Query");
            case SCAN -> List.of("dynamodb:Scan");
            case WHICH_NOT_SET -> READS;
        };
    }

    private static List<String> writing(WriteItemsRequest request) {
        Set<String> actions = new LinkedHashSet<>();
        for (ItemWrite write : request.getWritesList()) {
            switch (write.getChangeCase()) {
                case PUT -> actions.add("dynamodb:PutItem");
                case UPDATE -> actions.add("dynamodb:UpdateItem");
                case DELETE -> actions.add("dynamodb:DeleteItem");
                case CHANGE_NOT_SET -> actions.addAll(WRITES);
            }
        }
        return actions.isEmpty() ? WRITES : List.copyOf(actions);
    }

    /** Who does not say which way needs both: a shorter retention deletes records. */
    private static List<String> retention(UpdateRetentionRequest request) {
        return switch (request.getDirection()) {
            case INCREASE -> List.of(INCREASE);
            case DECREASE -> List.of(DECREASE);
            default -> RETENTION;
        };
    }

    private static List<String> setting(UpdateStreamSettingsRequest request) {
        return switch (request.getChangeCase()) {
            case MAX_RECORD_SIZE_KIB -> List.of("kinesis:UpdateMaxRecordSize");
            case ENABLE_METRICS -> List.of("kinesis:EnableEnhancedMonitoring");
            case DISABLE_METRICS -> List.of("kinesis:DisableEnhancedMonitoring");
            case ENCRYPTION_KEY_ID ->
                List.of(
                        request.getEncryptionKeyId().isEmpty()
                                ? "kinesis:StopStreamEncryption"
                                : "kinesis:StartStreamEncryption");
            case WARM_THROUGHPUT_MIBPS -> List.of("kinesis:UpdateStreamWarmThroughput");
            case RECORD_DISTRIBUTION -> List.of("kinesis:UpdateStreamRecordDistributionStrategy");
            // A change that this version does not know is refused later; until then it counts as any of them.
            case CHANGE_NOT_SET -> SETTINGS;
        };
    }
}
