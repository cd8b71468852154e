package io.millrace.mirror.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.record.SequenceNumber;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The stream "orders" goes back to its first two shards, after shard 0 was split into 2 and 3. */
class StaleLeasesTest {
    private static final long CREATED = 1_000;
    private static final long SPLIT = 2_000;
    private static final String RESTORED = "orders-back";
    private static final KclLease FINISHED = lease(0, "SHARD_END");

    @Test
    void aStreamWithTheSameShardsDoesNotExcuseATable() {
        List<KclLease> leases = List.of(FINISHED, lease(2, "TRIM_HORIZON"), lease(3, "TRIM_HORIZON"));

        assertThat(stale(leases, split("clicks", SPLIT))).containsExactly("app");
        assertThat(stale(leases, split("clicks", SPLIT), unsplit(RESTORED))).containsExactly("app");
    }

    @Test
    void aSequenceNumberThatBothStreamsMayHaveIssuedDoesNotExcuseATable() {
        List<KclLease> leases = List.of(FINISHED, read(1, CREATED), lease(2, "TRIM_HORIZON"));

        assertThat(stale(leases, split("clicks", SPLIT))).containsExactly("app");
    }

    @Test
    void aSequenceNumberOfALostShardExcusesATableOnlyIfAStrangerAloneHasIssuedIt() {
        List<KclLease> leases = List.of(FINISHED, read(2, SPLIT));

        assertThat(stale(leases, split("clicks", SPLIT), unsplit(RESTORED))).isEmpty();
        assertThat(stale(leases)).containsExactly("app");
        assertThat(stale(leases, split("orders", SPLIT))).containsExactly("app");
        assertThat(stale(leases, split("clicks", SPLIT + 1))).containsExactly("app");
        assertThat(stale(leases, split("clicks", SPLIT), split(RESTORED, SPLIT)))
                .containsExactly("app");
    }

    @Test
    void aStreamThatHasKeptTheLostShardsIsNoStranger() {
        List<KclLease> leases = List.of(FINISHED, read(2, SPLIT));
        StreamLayout undeleted =
                split("orders", SPLIT).toBuilder().setStreamName("orders-newer").build();

        assertThat(stale(leases, undeleted)).containsExactly("app");
        assertThat(stale(leases, split("orders.diverged-1", SPLIT))).containsExactly("app");
    }

    @Test
    void aTableThatContradictsTheStreamOrIsBehindItDoesNotCount() {
        assertThat(stale(List.of(FINISHED, read(1, CREATED + 1)))).isEmpty();
        assertThat(stale(List.of(read(0, CREATED), read(1, CREATED)))).isEmpty();
    }

    private static List<String> stale(List<KclLease> leases, StreamLayout... others) {
        return new StaleLeases(() -> Map.of("app", leases), () -> List.of(others))
                .of("orders", unsplit("orders"), other -> other.getStreamName().equals(RESTORED));
    }

    private static StreamLayout unsplit(String name) {
        return StreamLayout.newBuilder()
                .setStreamName(name)
                .setLineage(Lineage.newBuilder().setOrigin("origin of " + name))
                .addShards(shard(0, CREATED))
                .addShards(shard(1, CREATED))
                .build();
    }

    private static StreamLayout split(String name, long second) {
        return unsplit(name).toBuilder()
                .setShards(0, shard(0, CREATED).setClosed(true))
                .addShards(shard(2, second))
                .addShards(shard(3, second))
                .build();
    }

    private static LayoutShard.Builder shard(int number, long second) {
        return LayoutShard.newBuilder().setNumber(number).setEpochSeconds(second);
    }

    private static KclLease read(int shard, long second) {
        return lease(shard, new SequenceNumber(second, shard, 7).toString());
    }

    private static KclLease lease(int shard, String checkpoint) {
        Attributes item = Attributes.newBuilder()
                .putValues(
                        KclLease.CHECKPOINT,
                        AttributeValue.newBuilder().setS(checkpoint).build())
                .build();
        return new KclLease("lease of " + shard, "", shard, item);
    }
}
