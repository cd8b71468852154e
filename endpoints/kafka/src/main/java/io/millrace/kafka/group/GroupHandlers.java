package io.millrace.kafka.group;

import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.metadata.TopicDirectory;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Registers the requests of consumer groups. */
public final class GroupHandlers {

    private GroupHandlers() {}

    public static void register(Handlers handlers, TopicDirectory directory) {
        handlers.add(
                        ApiKeys.FIND_COORDINATOR,
                        0,
                        6,
                        FindCoordinatorRequestData.class,
                        (context, request) -> CoordinatorLookup.find(directory, context, request))
                .add(ApiKeys.JOIN_GROUP, 0, 9, JoinGroupRequestData.class, ClassicMembers::join)
                .add(ApiKeys.SYNC_GROUP, 0, 5, SyncGroupRequestData.class, ClassicMembers::sync)
                .add(ApiKeys.HEARTBEAT, 0, 4, HeartbeatRequestData.class, ClassicMembers::heartbeat)
                .add(ApiKeys.LEAVE_GROUP, 0, 5, LeaveGroupRequestData.class, ClassicMembers::leave)
                .add(
                        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                        0,
                        1,
                        ConsumerGroupHeartbeatRequestData.class,
                        ConsumerMembers::heartbeat)
                .add(ApiKeys.OFFSET_COMMIT, 2, 10, OffsetCommitRequestData.class, OffsetWrites::commit)
                .add(ApiKeys.OFFSET_DELETE, 0, 0, OffsetDeleteRequestData.class, OffsetWrites::delete)
                .add(ApiKeys.OFFSET_FETCH, 1, 10, OffsetFetchRequestData.class, OffsetReads::fetch)
                .add(ApiKeys.DESCRIBE_GROUPS, 0, 6, DescribeGroupsRequestData.class, GroupDescriptions::describeClassic)
                .add(
                        ApiKeys.CONSUMER_GROUP_DESCRIBE,
                        0,
                        1,
                        ConsumerGroupDescribeRequestData.class,
                        GroupDescriptions::describeConsumer)
                .add(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, 1, ShareGroupHeartbeatRequestData.class, ShareMembers::heartbeat)
                .add(
                        ApiKeys.SHARE_GROUP_DESCRIBE,
                        1,
                        1,
                        ShareGroupDescribeRequestData.class,
                        GroupDescriptions::describeShare)
                .add(
                        ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
                        0,
                        1,
                        DescribeShareGroupOffsetsRequestData.class,
                        ShareOffsets::describe)
                .add(
                        ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
                        0,
                        0,
                        AlterShareGroupOffsetsRequestData.class,
                        ShareOffsets::alter)
                .add(
                        ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
                        0,
                        0,
                        DeleteShareGroupOffsetsRequestData.class,
                        ShareOffsets::delete)
                .add(ApiKeys.LIST_GROUPS, 0, 5, ListGroupsRequestData.class, GroupAdministration::list)
                .add(ApiKeys.DELETE_GROUPS, 0, 3, DeleteGroupsRequestData.class, GroupAdministration::delete);
    }
}
