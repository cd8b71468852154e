package io.millrace.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.BrokerInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.StreamStage;
import io.millrace.proto.storage.v1.StreamState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.junit.jupiter.api.Test;

class ReassignmentsTest {
    @Test
    void aMovingReplicaIsAReassignmentOfEachPartitionInItsGroup() {
        List<MetadataRecord> records = new ArrayList<>();
        for (int id = 1; id <= 4; id++) {
            records.add(MetadataRecords.node(new NodeInfo(node(id), "zone", "h:1", "h:2", 1, "test")
                    .withBroker(new BrokerInfo(id, Map.of("default", "h:3")))));
        }
        records.add(MetadataRecords.stream(StreamState.newBuilder()
                .setUid(7)
                .setName("t")
                .setStage(StreamStage.STREAM_STAGE_ACTIVE)
                .setRetentionMillis(1000)
                .setMaxRecordKib(1024)));
        for (int number = 0; number < 2; number++) {
            GroupId group = new GroupId(number + 1);
            records.add(MetadataRecords.group(group, List.of(node(1), node(2), node(3))));
            records.add(TopicRecords.partition(7, new PartitionInfo(number, group, List.of(), OptionalLong.of(0))));
        }
        MetadataImage resting = MetadataDelta.next(MetadataImage.EMPTY, 1, records);
        MetadataImage moving = MetadataDelta.next(
                resting,
                2,
                List.of(MetadataRecords.process(new ProcessInfo.Relocating(
                        9, 0, new GroupId(2), node(1), node(4), ProcessInfo.MovePhase.JOINING))));

        assertThat(Reassignments.moves(resting, "t", number -> true)).isEmpty();
        assertThat(Reassignments.moves(moving, "t", number -> number == 0)).isEmpty();
        assertThat(Reassignments.moves(moving, "t", number -> true))
                .containsExactly(new OngoingPartitionReassignment()
                        .setPartitionIndex(1)
                        .setReplicas(List.of(1, 2, 3, 4))
                        .setAddingReplicas(List.of(4))
                        .setRemovingReplicas(List.of(1)));
    }

    private static NodeId node(int id) {
        return new NodeId("n" + id);
    }
}
