package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.console.Attention.Finding;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import io.millrace.proto.api.v1.GroupState;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.HotKey;
import io.millrace.proto.api.v1.ShardLoad;
import io.millrace.proto.api.v1.StreamMode;
import io.millrace.proto.api.v1.StreamSummary;
import org.junit.jupiter.api.Test;

class AttentionTest {

    private static final StreamSummary ORDERS = StreamSummary.newBuilder()
            .setStreamName("orders")
            .setOpenShardCount(4)
            .setMode(StreamMode.PROVISIONED)
            .build();

    private static DescribeStreamLoadResponse refusing(double keyShare) {
        return DescribeStreamLoadResponse.newBuilder()
                .setRefusedPerSecond(12)
                .addShards(ShardLoad.newBuilder()
                        .setShardId("shardId-000000000002")
                        .setUse(1.2)
                        .addHotKeys(HotKey.newBuilder()
                                .setPartitionKey("customer-7")
                                .setShare(keyShare)))
                .build();
    }

    @Test
    void aFullShardIsSplitUnlessOneKeyFillsIt() {
        assertThat(Attention.ofStream(ORDERS, refusing(0.2)))
                .map(Finding::command)
                .contains("stream scale orders 8");
        assertThat(Attention.ofStream(ORDERS.toBuilder().setFixed(true).build(), refusing(0.2)))
                .map(Finding::command)
                .contains("topic add-partitions orders --total 8");
        assertThat(Attention.ofStream(ORDERS, refusing(0.9))).hasValueSatisfying(finding -> {
            assertThat(finding.command()).isEmpty();
            assertThat(finding.text()).contains("customer-7");
        });
        assertThat(Attention.ofStream(
                        ORDERS.toBuilder().setMode(StreamMode.ON_DEMAND).build(), refusing(0.2)))
                .map(Finding::command)
                .contains("");
        assertThat(Attention.ofStream(ORDERS, DescribeStreamLoadResponse.getDefaultInstance()))
                .isEmpty();
    }

    @Test
    void heldRecordsPendingLimitsAndErasuresLinkToTheirPages() {
        ClusterStatusResponse cluster = ClusterStatusResponse.newBuilder()
                .addProblems("Stream a cannot be read until the servers have removed the records")
                .addImbalances("Stream b.c keeps expired records for delivery.d (3).")
                .addImbalances("The new limits of queue e delete records from 2026-05-17T10:05:00Z on.")
                .addImbalances("An erasure in stream f is not finished after an hour")
                .addImbalances("Group 3 has no leader.")
                .build();

        assertThat(Attention.ofCluster(cluster))
                .extracting(Finding::page)
                .containsExactly("/streams/a", "/streams/b.c", "/queues/e", "/streams/f", "");
    }

    @Test
    void aTableWithAWarningOrUnmergedFilesNeedsAttention() {
        Delivery.Builder delivery = Delivery.newBuilder().setName("lake");
        assertThat(Attention.ofTable(delivery.build())).isEmpty();

        delivery.getTableReportBuilder().setWarning("it is slow").setCompactionFailure("no room");

        assertThat(Attention.ofTable(delivery.build()))
                .extracting(Finding::page)
                .containsExactly("/deliveries/lake", "/deliveries/lake");
    }

    @Test
    void aDeliveryThatNoServerRunsNeedsAttention() {
        Delivery delivery = Delivery.newBuilder()
                .setName("lake")
                .setStatus(DeliveryStatus.DELIVERY_ACTIVE)
                .setStatusReason("Stalled: no running server has the role delivery")
                .build();

        assertThat(Attention.ofDelivery(delivery)).isPresent();
    }

    @Test
    void theNameOfAKafkaGroupStaysOneWordInLinksAndCommands() {
        GroupSummary group = GroupSummary.newBuilder()
                .setGroupName("a/b $(it's)")
                .setState(GroupState.GROUP_STOPPED)
                .build();

        assertThat(Attention.ofGroup(group, lag(7, 0)).orElseThrow())
                .returns("/groups/a%2Fb%20%24%28it%27s%29", Finding::page)
                .returns("group describe 'a/b $(it'\\''s)'", Finding::command);
    }

    @Test
    void aGroupWithFailingShardsIsNamedAlthoughItIsStable() {
        GroupSummary failing = GroupSummary.newBuilder()
                .setGroupName("billing")
                .setState(GroupState.GROUP_STABLE)
                .setFailingLeaseCount(2)
                .build();
        assertThat(Attention.ofGroup(failing, lag(7, 0)))
                .map(Finding::command)
                .contains("group explain billing --failing");
    }

    @Test
    void groupsThatDoNotReadAreNamed() {
        GroupSummary stopped = GroupSummary.newBuilder()
                .setGroupName("billing")
                .setState(GroupState.GROUP_STOPPED)
                .build();
        assertThat(Attention.ofGroup(stopped, lag(7, 0)))
                .map(Finding::text)
                .hasValueSatisfying(text -> assertThat(text).contains("7 records"));
        assertThat(Attention.ofGroup(stopped, lag(0, 0))).isEmpty();
        GroupSummary partly = stopped.toBuilder()
                .setState(GroupState.GROUP_STABLE)
                .setUnheldLeaseCount(2)
                .build();
        assertThat(Attention.ofGroup(partly, lag(7, 0)))
                .map(Finding::command)
                .contains("group explain billing --unheld");
        GroupSummary reading = partly.toBuilder().setUnheldLeaseCount(0).build();
        assertThat(Attention.ofGroup(reading, lag(7, 600_000)))
                .map(Finding::command)
                .contains("group lag billing");
        assertThat(Attention.ofGroup(reading, lag(7, 1_000))).isEmpty();
    }

    @Test
    void replicaGroupsAreCalledThat() {
        assertThat(Attention.ofCluster(ClusterStatusResponse.newBuilder()
                        .addProblems("Group 1 runs without [c].")
                        .build()))
                .extracting(Finding::text)
                .containsExactly("Replica group 1 runs without [c].");
    }

    private static Snapshot.Lag lag(long records, long millis) {
        return new Snapshot.Lag(records, 0, millis, 0, 0, -1);
    }
}
