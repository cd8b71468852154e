package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.GroupOffset;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.ResetGroupOffsetsRequest;
import java.util.List;
import java.util.stream.Stream;

/** Declares GroupService: consumer groups. */
final class GroupActions {

    private static final List<String> JOIN = List.of("millrace:JoinGroup");

    private static final String SEARCH = "kinesis:GetShardIterator";

    private static final String DESCRIBE = "kinesis:DescribeStreamSummary";

    static final PublicService SERVICE = new PublicService(
            GroupServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            harmless(GroupServiceGrpc.getWorkMethod())
                    .needsSome(
                            JOIN,
                            it -> it.hasJoin() ? JOIN : List.of(),
                            (it, names) -> names.group(it.getJoin().getGroupName()))
                    .carriesData()
                    .logsIn("JoinGroup", "group_name worker_id host read_mode !failover_millis !drain_millis")
                    .logsIn("JoinGroup", "!max_leases !definition_id")
                    .logsIn("GroupStream", "stream_name")
                    .logsIn("LeaseToken", "!shard_uid !epoch")
                    .logsIn("WorkerHeartbeat", "!number")
                    .logsIn("LeaseProgress", "!sequence_number !millis_behind_latest !records !processing_millis")
                    .logsIn("LeaseFailure", "!step !sequence_number !record_count !exception_class !since_millis")
                    .logsIn("LeaseFailure", "!retrying")
                    .logsIn("ProcessedRecord", "!sequence_number !sub_sequence_number"),
            harmless(GroupServiceGrpc.getCheckpointMethod())
                    .needsOnGroup("millrace:Checkpoint", it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name"),
            harmless(GroupServiceGrpc.getBeginOutputMethod())
                    .needsOnGroup("millrace:Checkpoint", it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name"),
            harmless(GroupServiceGrpc.getCommitOutputMethod())
                    .needsOnGroup("millrace:Checkpoint", it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name !producer_id !epoch"),
            harmless(GroupServiceGrpc.getListGroupsMethod())
                    .needsOnGroup("millrace:ListGroups", it -> "*")
                    .logs("limit exclusive_start_group_name")
                    .routine(),
            harmless(GroupServiceGrpc.getDescribeGroupMethod())
                    .needsOnGroup("millrace:DescribeGroup", it -> it.getGroupName())
                    .logs("group_name")
                    .routine(),
            harmless(GroupServiceGrpc.getGroupLagMethod())
                    .needsOnGroup("millrace:GroupLag", it -> it.getGroupName())
                    .logs("group_name")
                    .routine(),
            harmless(GroupServiceGrpc.getExplainGroupMethod())
                    .needsOnGroup("millrace:ExplainGroup", it -> it.getGroupName())
                    .logs("group_name"),
            harmless(GroupServiceGrpc.getResetGroupOffsetsMethod())
                    .needsOnGroup("millrace:ResetGroup", it -> it.getGroupName())
                    .needsComputed(List.of(SEARCH), GroupActions::toSearchTimestamps)
                    .needsComputed(List.of(DESCRIBE), GroupActions::toSeeOffsets)
                    .logs("group_name by_timestamp dry_run create")
                    .logsIn("GroupOffset", "stream_name partition shard offset !metadata !stream_id"),
            harmless(GroupServiceGrpc.getDeleteGroupMethod())
                    .needsOnGroup("millrace:DeleteGroup", it -> it.getGroupName())
                    .logs("group_name"),
            harmless(GroupServiceGrpc.getListIdleGroupsMethod())
                    .needsOnGroup("millrace:ListGroups", it -> "*")
                    .logs("idle_millis exclusive_start_group_name")
                    .routine(),
            harmless(GroupServiceGrpc.getDeleteIdleGroupMethod())
                    .needsOnGroup("millrace:DeleteGroup", it -> it.getGroupName())
                    .logs("group_name idle_millis dry_run"));

    private GroupActions() {}

    /** A search by timestamp tells something about records, so it needs what ListPartitionOffsets needs. */
    private static List<Permission> toSearchTimestamps(ResetGroupOffsetsRequest request, ResourceNames names) {
        return request.getStreamsList().stream()
                .filter(stream -> request.getByTimestamp())
                .map(stream -> new Permission(SEARCH, names.stream(stream.getStreamName())))
                .toList();
    }

    /** The response, or the group afterward, shows the ends of any stream that the request names. Released callers have only ResetGroup, so only a Deny counts. */
    private static List<Permission> toSeeOffsets(ResetGroupOffsetsRequest request, ResourceNames names) {
        return Stream.concat(
                        request.getStreamsList().stream().map(GroupStream::getStreamName),
                        request.getOffsetsList().stream().map(GroupOffset::getStreamName))
                .distinct()
                .map(stream -> Permission.unlessDenied(DESCRIBE, names.stream(stream)))
                .toList();
    }
}
