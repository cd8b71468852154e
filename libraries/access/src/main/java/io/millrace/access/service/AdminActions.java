package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;
import static io.millrace.access.service.IndirectPermissions.UPDATE_DESTINATION;

import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.RetentionDirection;
import io.millrace.proto.api.v1.UpdateRetentionRequest;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import java.util.List;
import java.util.Map;

/** Declares AdminService: streams, their consumers, tags and resource policies. */
final class AdminActions {

    private static final String INCREASE = "kinesis:IncreaseStreamRetentionPeriod";

    private static final String SUMMARY = "kinesis:DescribeStreamSummary";
    private static final String DECREASE = "kinesis:DecreaseStreamRetentionPeriod";

    private static final List<String> RETENTION = List.of(INCREASE, DECREASE);

    private static final List<String> TAG = List.of("kinesis:AddTagsToStream", "kinesis:TagResource");
    private static final List<String> UNTAG = List.of("kinesis:RemoveTagsFromStream", "kinesis:UntagResource");
    private static final List<String> LIST_TAGS = List.of("kinesis:ListTagsForStream", "kinesis:ListTagsForResource");

    private static final List<String> SETTINGS = List.of(
            "kinesis:UpdateMaxRecordSize",
            "kinesis:EnableEnhancedMonitoring",
            "kinesis:DisableEnhancedMonitoring",
            "kinesis:StartStreamEncryption",
            "kinesis:StopStreamEncryption",
            "kinesis:UpdateStreamWarmThroughput",
            "kinesis:UpdateStreamRecordDistributionStrategy");

    static final PublicService SERVICE = new PublicService(
            AdminServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            harmless(AdminServiceGrpc.getCreateStreamMethod())
                    .needsOnStream("kinesis:CreateStream", it -> it.getStreamName())
                    .needsToTakeName(it -> it.getStreamName())
                    .settingTags(it -> it.getTagsMap())
                    .logs("stream_name shard_count retention_seconds tags max_record_size_kib mode")
                    .logs("warm_throughput_mibps record_distribution"),
            call(AdminServiceGrpc.getDeleteStreamMethod(), Effect.DESTROYS)
                    .needsOnStream("kinesis:DeleteStream", it -> it.getStreamName())
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name enforce_consumer_deletion stream_uid"),
            harmless(AdminServiceGrpc.getDescribeStreamMethod())
                    .needsOnStream("kinesis:DescribeStream", it -> it.getStreamName())
                    .logs("stream_name limit exclusive_start_shard_id")
                    .routine(),
            harmless(AdminServiceGrpc.getDescribeStreamSummaryMethod())
                    .needsComputed(
                            QueueRules.concat(List.of(SUMMARY), QueueAdminActions.DESCRIBE.standalone()),
                            (it, names) -> it.getForHolds()
                                    ? QueueRules.onStreamOrOwner(
                                            it.getStreamName(), SUMMARY, QueueAdminActions.DESCRIBE, names)
                                    : QueueRules.each(List.of(SUMMARY), names.stream(it.getStreamName())))
                    .logs("stream_name !for_holds")
                    .routine(),
            harmless(AdminServiceGrpc.getListStreamsMethod())
                    .needs("kinesis:ListStreams", (it, names) -> "*")
                    .logs("limit exclusive_start_stream_name !omit_delivery_streams")
                    .routine(),
            harmless(AdminServiceGrpc.getListShardsMethod())
                    .needsOnStream("kinesis:ListShards", it -> it.getStreamName())
                    .logs("stream_name exclusive_start_shard_id max_results filter filter_shard_id !next_token")
                    .logs("!filter_timestamp_millis")
                    .routine(),
            harmless(AdminServiceGrpc.getSplitShardMethod())
                    .needsOnStream("kinesis:SplitShard", it -> it.getStreamName())
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name shard_id new_starting_hash_key"),
            harmless(AdminServiceGrpc.getMergeShardsMethod())
                    .needsOnStream("kinesis:MergeShards", it -> it.getStreamName())
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name shard_id adjacent_shard_id"),
            harmless(AdminServiceGrpc.getUpdateShardCountMethod())
                    .needsOnStream("kinesis:UpdateShardCount", it -> it.getStreamName())
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name target_shard_count"),
            harmless(AdminServiceGrpc.getUpdateStreamModeMethod())
                    .needsOnStream("kinesis:UpdateStreamMode", it -> it.getStreamName())
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name mode"),
            call(AdminServiceGrpc.getDescribeStreamLoadMethod(), Effect.QUOTES)
                    .needsOnStream("millrace:DescribeStreamLoad", it -> it.getStreamName())
                    .logs("stream_name limit")
                    .routine(),
            call(AdminServiceGrpc.getUpdateRetentionMethod(), Effect.DESTROYS)
                    .affectingOnlyIf(it -> it.getDirection() != RetentionDirection.INCREASE)
                    .needsSome(RETENTION, AdminActions::retention, (it, names) -> names.stream(it.getStreamName()))
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name retention_seconds direction"),
            call(AdminServiceGrpc.getEndRetentionGraceMethod(), Effect.DESTROYS)
                    .needsOnStream(DECREASE, it -> it.getStreamName())
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .since(FeatureLevels.RETENTION_GRACE, "grace periods of retention changes")
                    .logs("stream_name"),
            call(AdminServiceGrpc.getSetRetentionHoldMethod(), Effect.DESTROYS)
                    .affectingOnlyIf(it -> it.getReleased())
                    .needsComputed(
                            QueueRules.concat(RETENTION, QueueAdminActions.UPDATE.standalone()),
                            (it, names) -> QueueRules.onStreamOrOwner(
                                    it.getStreamName(),
                                    it.getReleased() ? DECREASE : INCREASE,
                                    QueueAdminActions.UPDATE,
                                    names))
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .since(FeatureLevels.RELEASED_HOLDS, "changes of holds")
                    .logs("stream_name holder released"),
            harmless(AdminServiceGrpc.getUpdateStreamSettingsMethod())
                    .needsSome(SETTINGS, AdminActions::setting, (it, names) -> names.stream(it.getStreamName()))
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name max_record_size_kib encryption_key_id warm_throughput_mibps")
                    .logs("record_distribution")
                    .logsIn("ShardMetrics", "metrics"),
            // The tags of a consumer cannot lift a Deny on its stream.
            call(AdminServiceGrpc.getTagStreamMethod(), Effect.RETAGS)
                    .affectingOnlyIf(it -> it.getConsumerName().isEmpty())
                    .needsSome(
                            TAG,
                            it -> ofTags(TAG, it.getConsumerName()),
                            (it, names) -> names.consumer(it.getStreamName(), it.getConsumerName()))
                    .settingTags(it -> it.getTagsMap())
                    .logs("stream_name tags consumer_name"),
            call(AdminServiceGrpc.getUntagStreamMethod(), Effect.RETAGS)
                    .affectingOnlyIf(it -> it.getConsumerName().isEmpty())
                    .needsSome(
                            UNTAG,
                            it -> ofTags(UNTAG, it.getConsumerName()),
                            (it, names) -> names.consumer(it.getStreamName(), it.getConsumerName()))
                    .changingTags(it -> Map.of(), it -> it.getKeysList())
                    .logs("stream_name keys consumer_name"),
            harmless(AdminServiceGrpc.getListTagsMethod())
                    .needsSome(
                            LIST_TAGS,
                            it -> ofTags(LIST_TAGS, it.getConsumerName()),
                            (it, names) -> names.consumer(it.getStreamName(), it.getConsumerName()))
                    .logs("stream_name consumer_name")
                    .routine(),
            harmless(AdminServiceGrpc.getRegisterConsumerMethod())
                    .needsOnStream("kinesis:RegisterStreamConsumer", it -> it.getStreamName())
                    .settingTags(it -> it.getTagsMap())
                    .logs("stream_name consumer_name tags"),
            harmless(AdminServiceGrpc.getDeregisterConsumerMethod())
                    .needs(
                            "kinesis:DeregisterStreamConsumer",
                            (it, names) -> names.consumer(it.getStreamName(), it.getConsumerName()))
                    .logs("stream_name consumer_name"),
            harmless(AdminServiceGrpc.getListConsumersMethod())
                    .needsOnStream("kinesis:ListStreamConsumers", it -> it.getStreamName())
                    .logs("stream_name max_results exclusive_start_consumer_name")
                    .routine(),
            harmless(AdminServiceGrpc.getDescribeConsumerMethod())
                    .needs(
                            "kinesis:DescribeStreamConsumer",
                            (it, names) -> names.consumer(it.getStreamName(), it.getConsumerName()))
                    .logs("stream_name consumer_name")
                    .routine(),
            call(AdminServiceGrpc.getPutResourcePolicyMethod(), Effect.GRANTS_ACCESS)
                    .needs("kinesis:PutResourcePolicy", (it, names) -> arn(it.getResource(), names))
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getResource().getStreamName())
                    .logs("policy")
                    .logsIn("Resource", "stream_name consumer_name"),
            harmless(AdminServiceGrpc.getGetResourcePolicyMethod())
                    .needs("kinesis:GetResourcePolicy", (it, names) -> arn(it.getResource(), names))
                    .routine(),
            call(AdminServiceGrpc.getDeleteResourcePolicyMethod(), Effect.GRANTS_ACCESS)
                    .needs("kinesis:DeleteResourcePolicy", (it, names) -> arn(it.getResource(), names))
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getResource().getStreamName()),
            harmless(AdminServiceGrpc.getDescribeLimitsMethod())
                    .needs("kinesis:DescribeLimits", (it, names) -> "*")
                    .routine(),
            harmless(AdminServiceGrpc.getClusterStatusMethod())
                    .needsOnCluster("millrace:ClusterStatus")
                    .routine());

    private AdminActions() {}

    /** A request without a direction requires both actions, because a shorter retention deletes records. */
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
            // A change that this version does not know is rejected later; until then it requires all actions.
            case CHANGE_NOT_SET -> SETTINGS;
        };
    }

    private static String arn(Resource resource, ResourceNames names) {
        return names.consumer(resource.getStreamName(), resource.getConsumerName());
    }

    /** Kinesis has one operation for tags of streams, and one for those of any resource. */
    private static List<String> ofTags(List<String> both, String consumer) {
        return List.of(both.get(consumer.isEmpty() ? 0 : 1));
    }
}
