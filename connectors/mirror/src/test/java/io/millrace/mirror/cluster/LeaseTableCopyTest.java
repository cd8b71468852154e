package io.millrace.mirror.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.ShardId;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.WriteItemsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The copy has the closed shard 0 and its open child 1, for which only the copy's table has a lease. */
class LeaseTableCopyTest {
    private static final StreamState COPY = new StreamState(
            StreamLayout.getDefaultInstance(),
            Map.of(0, LayoutShard.newBuilder().setClosed(true).build(), 1, LayoutShard.getDefaultInstance()),
            Map.of());

    @Test
    void aRehearsalLeavesNoLeaseOfAShardThatTheSourceHasNotReached() {
        assertThat(deletedIfTheSourceReads(0, true)).containsExactly(new ShardId(1).toString());
    }

    @Test
    void theLeaseOfAShardThatTheSourceHasFinishedStaysWhileItsCopyIsOpen() {
        assertThat(deletedIfTheSourceReads(2, true)).isEmpty();
    }

    @Test
    void aLeaseStaysIfTheCopyWasPromotedBeforeItWasRead() {
        assertThat(deletedIfTheSourceReads(0, false)).isEmpty();
    }

    private static List<String> deletedIfTheSourceReads(int shard, boolean follows) {
        List<ItemWrite> writes = new ArrayList<>();
        ClusterCalls destination = PositionsTest.cluster(request -> {
            if (request instanceof WriteItemsRequest write) {
                writes.addAll(write.getWritesList());
            }
            return request instanceof ReadItemsRequest
                    ? ReadItemsResponse.newBuilder().addItems(lease(1, "77")).build()
                    : null;
        });
        CreateTableRequest table =
                CreateTableRequest.newBuilder().setKeyAttribute("leaseKey").build();
        new LeaseTableCopy(destination, table, List.of(COPY)).copy(List.of(lease(shard, "5")), copy -> follows);
        return writes.stream()
                .filter(ItemWrite::hasDelete)
                .map(write -> write.getDelete().getValue())
                .toList();
    }

    private static Attributes lease(int shard, String checkpoint) {
        return Attributes.newBuilder()
                .putValues("leaseKey", text(new ShardId(shard).toString()))
                .putValues("checkpoint", text(checkpoint))
                .build();
    }

    private static AttributeValue text(String value) {
        return AttributeValue.newBuilder().setS(value).build();
    }
}
