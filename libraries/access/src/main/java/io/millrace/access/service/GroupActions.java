package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.BeginOutputRequest;
import io.millrace.proto.api.v1.CheckpointRequest;
import io.millrace.proto.api.v1.CommitOutputRequest;
import io.millrace.proto.api.v1.DeleteGroupRequest;
import io.millrace.proto.api.v1.DeleteIdleGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.ExplainGroupRequest;
import io.millrace.proto.api.v1.GroupLagRequest;
import io.millrace.proto.api.v1.GroupOffset;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.ResetGroupOffsetsRequest;
import io.millrace.proto.api.v1.ResetGroupRequest;
import io.millrace.proto.api.v1.WorkerMessage;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Declares GroupService: consumer groups. */
final class GroupActions {

    private static final List<String> JOIN = List.of("millrace:JoinGroup");

    private static final String SEARCH = "kinesis:GetShardIterator";

    private static final String DESCRIBE = "kinesis:DescribeStreamSummary";

    private static final List<ActionRule<?>> RULES = List.of(
            group("Work", "millrace:JoinGroup", GroupActions::joinedGroup)
                    .choosing(JOIN, message -> message.hasJoin() ? JOIN : List.of()),
            group("Checkpoint", "millrace:Checkpoint", CheckpointRequest::getGroupName),
            group("BeginOutput", "millrace:Checkpoint", BeginOutputRequest::getGroupName),
            group("CommitOutput", "millrace:Checkpoint", CommitOutputRequest::getGroupName),
            rule("ListGroups", "millrace:ListGroups", (request, names) -> names.group("*")),
            group("DescribeGroup", "millrace:DescribeGroup", DescribeGroupRequest::getGroupName),
            group("GroupLag", "millrace:GroupLag", GroupLagRequest::getGroupName),
            group("ExplainGroup", "millrace:ExplainGroup", ExplainGroupRequest::getGroupName),
            group("ResetGroup", "millrace:ResetGroup", ResetGroupRequest::getGroupName)
                    .also(DESCRIBE, (request, names) -> toSeeOffsets(request.getStreamsList(), List.of(), names)),
            group("ResetGroupOffsets", "millrace:ResetGroup", ResetGroupOffsetsRequest::getGroupName)
                    .also(SEARCH, GroupActions::toSearchTimestamps)
                    .also(
                            DESCRIBE,
                            (request, names) ->
                                    toSeeOffsets(request.getStreamsList(), request.getOffsetsList(), names)),
            group("DeleteGroup", "millrace:DeleteGroup", DeleteGroupRequest::getGroupName),
            rule("ListIdleGroups", "millrace:ListGroups", (request, names) -> names.group("*")),
            group("DeleteIdleGroup", "millrace:DeleteGroup", DeleteIdleGroupRequest::getGroupName));

    static final PublicService SERVICE = new PublicService(
            GroupServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            RULES,
            Set.of("Work", "Checkpoint", "BeginOutput", "CommitOutput"));

    private GroupActions() {}

    private static <M extends Message> ActionRule<M> group(String method, String action, Function<M, String> name) {
        return rule(method, action, (request, names) -> names.group(name.apply(request)));
    }

    /** A search by timestamp tells something about records, so it needs what ListPartitionOffsets needs. */
    private static List<Permission> toSearchTimestamps(ResetGroupOffsetsRequest request, ResourceNames names) {
        return request.getStreamsList().stream()
                .filter(stream -> request.getByTimestamp())
                .map(stream -> new Permission(SEARCH, names.stream(stream.getStreamName())))
                .toList();
    }

    /** The response, or the group afterward, shows the ends of any stream that the request names. Released callers have only ResetGroup, so only a Deny counts. */
    private static List<Permission> toSeeOffsets(
            List<GroupStream> streams, List<GroupOffset> offsets, ResourceNames names) {
        return Stream.concat(
                        streams.stream().map(GroupStream::getStreamName),
                        offsets.stream().map(GroupOffset::getStreamName))
                .distinct()
                .map(stream -> Permission.unlessDenied(DESCRIBE, names.stream(stream)))
                .toList();
    }

    private static String joinedGroup(WorkerMessage message) {
        return message.getJoin().getGroupName();
    }
}
