package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.proto.api.v1.AwaitAncestorsRequest;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.ReportOffsetLookupsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Declares KafkaGroupService. Kafka groups have the same actions and resource names as other consumer groups. */
final class KafkaGroupActions {

    static final String JOIN = "millrace:JoinGroup";

    private static final String PUT = "kinesis:PutRecords";
    private static final String PUT_TO_OWNER = "firehose:PutRecordBatch";
    private static final String DESCRIBE = "millrace:DescribeGroup";

    private static final List<Call<?>> CALLS = List.of(
            harmless(KafkaGroupServiceGrpc.getJoinKafkaGroupMethod())
                    .needsOnGroup(JOIN, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name client_id !client_host !session_timeout_millis !rebalance_timeout_millis")
                    .logs("!protocol_type !confirm_id !can_skip_assignment")
                    .logsIn("KafkaMemberId", "!member_id !instance_id")
                    .logsIn("KafkaProtocol", "!name"),
            harmless(KafkaGroupServiceGrpc.getSyncKafkaGroupMethod())
                    .needsOnGroup(JOIN, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name !generation !protocol_type !protocol_name !assignments"),
            harmless(KafkaGroupServiceGrpc.getClassicHeartbeatMethod())
                    .needsOnGroup(JOIN, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name !generation"),
            harmless(KafkaGroupServiceGrpc.getLeaveKafkaGroupMethod())
                    .needsOnGroup(JOIN, it -> it.getGroupName())
                    .logs("group_name"),
            harmless(KafkaGroupServiceGrpc.getConsumerHeartbeatMethod())
                    .needsOnGroup(JOIN, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name client_id !epoch !client_host !rack !rebalance_timeout_millis !regex")
                    .logs("!matched_topics !assignor")
                    .logsIn("KafkaTopicNames", "!names")
                    .logsIn("KafkaTopicPartitions", "topic_name partitions"),
            harmless(KafkaGroupServiceGrpc.getShareHeartbeatMethod())
                    .needsOnGroup(JOIN, it -> it.getGroupName())
                    .carriesData(),
            call(KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(), Effect.READS)
                    // A group may read any stream later. The configs therefore name their author, whose Denies are
                    // checked for each copy.
                    .affecting((request, names) -> Stream.empty())
                    .needsOnGroup("millrace:ConfigureGroup", it -> it.getGroupName())
                    .needsComputed(List.of(PUT, PUT_TO_OWNER), KafkaGroupActions::toWriteDeadLetters)
                    .logs("group_name set reset replace validate_only"),
            harmless(KafkaGroupServiceGrpc.getDescribeGroupConfigsMethod())
                    .needsOnGroup("millrace:DescribeGroupConfigs", it -> it.getGroupName())
                    .routine(),
            harmless(KafkaGroupServiceGrpc.getUpdateMatchedTopicsMethod())
                    .needsOnGroup(JOIN, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name !member_id !regex !matched_topics"),
            harmless(KafkaGroupServiceGrpc.getCommitOffsetsMethod())
                    .needsOnGroup("millrace:Checkpoint", it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name !generation !retention_millis !share !connection_micros !sequence !client_id")
                    .logsIn("CopyFence", "!stream_uid !owner !promotions")
                    .logsIn("KafkaOffset", "topic_name partition offset !leader_epoch !metadata !lag !stream_uid")
                    .logsIn("KafkaOffset", "!start_millis !start_position"),
            harmless(KafkaGroupServiceGrpc.getFetchOffsetsMethod())
                    .needsOnGroup(DESCRIBE, it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name topic_names !all !member_id !epoch !require_stable !share !client_id"),
            harmless(KafkaGroupServiceGrpc.getReportOffsetLookupsMethod())
                    .needsComputed(
                            List.of(PartitionActions.SEARCH),
                            (it, names) -> PartitionActions.toSearch(
                                    it.getLookupsList(), ReportOffsetLookupsRequest.Lookup::getTopicName, names))
                    .carriesData()
                    .since(FeatureLevels.TOPIC_STARTS, "the starts of Kafka groups")
                    .logs("!client_id")
                    .logsIn("ReportOffsetLookupsRequest.Lookup", "topic_name !position"),
            harmless(KafkaGroupServiceGrpc.getAwaitAncestorsMethod())
                    .needsComputed(
                            List.of(PartitionActions.READ),
                            (it, names) -> PartitionActions.toRead(
                                    it.getShardsList(), AwaitAncestorsRequest.Shard::getTopicName, names))
                    .carriesData()
                    .since(FeatureLevels.ORDERED_GROUPS, "the order of Kafka groups")
                    .logs("!client_id")
                    .logsIn("AwaitAncestorsRequest.Shard", "topic_name !shard_number !offset"),
            harmless(KafkaGroupServiceGrpc.getDeleteOffsetsMethod())
                    .needsOnGroup("millrace:ResetGroup", it -> it.getGroupName())
                    .logs("group_name share"),
            harmless(KafkaGroupServiceGrpc.getDescribeKafkaGroupMethod())
                    .needsOnGroup(DESCRIBE, it -> it.getGroupName())
                    .logs("group_name")
                    .routine(),
            harmless(KafkaGroupServiceGrpc.getListKafkaGroupsMethod())
                    .needsOnGroup("millrace:ListGroups", it -> "*")
                    .routine(),
            harmless(KafkaGroupServiceGrpc.getDeleteKafkaGroupMethod())
                    .needsOnGroup("millrace:DeleteGroup", it -> it.getGroupName()));

    static final PublicService SERVICE =
            new PublicService(KafkaGroupServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, CALLS);

    private KafkaGroupActions() {}

    /** The servers write dead letters, so whoever names their topic must be allowed to write there. */
    private static List<Permission> toWriteDeadLetters(ConfigureKafkaGroupRequest request, ResourceNames names) {
        String topic =
                request.getSetOrDefault(GroupConfigs.DEAD_LETTER_TOPIC, "").strip();
        if (topic.isEmpty()) {
            return List.of();
        }
        List<Permission> needed = new ArrayList<>(List.of(new Permission(PUT, names.stream(topic))));
        needed.addAll(IndirectPermissions.onOwner(PUT_TO_OWNER, topic, names));
        return needed;
    }
}
