package io.millrace.access.service;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.proto.api.v1.ClassicHeartbeatRequest;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.ConsumerHeartbeatRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.JoinKafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.LeaveKafkaGroupRequest;
import io.millrace.proto.api.v1.SyncKafkaGroupRequest;
import io.millrace.proto.api.v1.UpdateMatchedTopicsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Declares KafkaGroupService. Kafka groups have the same actions and resource names as other consumer groups. */
final class KafkaGroupActions {

    static final String JOIN = "millrace:JoinGroup";

    private static final String PUT = "kinesis:PutRecords";
    private static final String PUT_TO_OWNER = "firehose:PutRecordBatch";
    private static final String DESCRIBE = "millrace:DescribeGroup";

    private static final List<ActionRule<?>> RULES = List.of(
            group("JoinKafkaGroup", JOIN, JoinKafkaGroupRequest::getGroupName),
            group("SyncKafkaGroup", JOIN, SyncKafkaGroupRequest::getGroupName),
            group("ClassicHeartbeat", JOIN, ClassicHeartbeatRequest::getGroupName),
            group("LeaveKafkaGroup", JOIN, LeaveKafkaGroupRequest::getGroupName),
            group("ConsumerHeartbeat", JOIN, ConsumerHeartbeatRequest::getGroupName),
            group("ShareHeartbeat", JOIN, ConsumerHeartbeatRequest::getGroupName),
            group("ConfigureKafkaGroup", "millrace:ConfigureGroup", ConfigureKafkaGroupRequest::getGroupName)
                    .and(List.of(PUT, PUT_TO_OWNER), KafkaGroupActions::toWriteDeadLetters),
            group("DescribeGroupConfigs", "millrace:DescribeGroupConfigs", KafkaGroupRequest::getGroupName),
            group("UpdateMatchedTopics", JOIN, UpdateMatchedTopicsRequest::getGroupName),
            group("CommitOffsets", "millrace:Checkpoint", CommitOffsetsRequest::getGroupName),
            group("FetchOffsets", DESCRIBE, FetchOffsetsRequest::getGroupName),
            group("DeleteOffsets", "millrace:ResetGroup", DeleteOffsetsRequest::getGroupName),
            group("DescribeKafkaGroup", DESCRIBE, KafkaGroupRequest::getGroupName),
            ActionRules.rule("ListKafkaGroups", "millrace:ListGroups", (request, names) -> names.group("*")),
            group("DeleteKafkaGroup", "millrace:DeleteGroup", KafkaGroupRequest::getGroupName));

    static final PublicService SERVICE = new PublicService(
            KafkaGroupServiceGrpc.getServiceDescriptor(),
            PublicService.Handler.CONTROLLER,
            RULES,
            Set.of(
                    "JoinKafkaGroup",
                    "SyncKafkaGroup",
                    "ClassicHeartbeat",
                    "ConsumerHeartbeat",
                    "ShareHeartbeat",
                    "UpdateMatchedTopics",
                    "CommitOffsets",
                    "FetchOffsets"));

    private KafkaGroupActions() {}

    private static <M extends Message> ActionRule<M> group(String method, String action, Function<M, String> name) {
        return ActionRules.rule(method, action, (request, names) -> names.group(name.apply(request)));
    }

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
