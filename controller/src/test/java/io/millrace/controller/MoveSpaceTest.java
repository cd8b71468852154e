package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.placement.ReplicaHealth;
import io.millrace.controller.placement.ShardBalancer;
import io.millrace.controller.placement.Usage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Group 1 takes all writes, in four partitions. Every disk has room for 1,000 more bytes before it is too full for a move. */
class MoveSpaceTest {

    private static final GroupId BUSY = new GroupId(1);

    private final World world = World.withGroups();
    private final Map<Long, Long> sizes = new HashMap<>();

    @BeforeEach
    void createStream() {
        world.stream("s", 12);
        assertThat(shards()).hasSize(4);
    }

    @Test
    void aPartitionThatIsLargerThanItsWritesSuggestStays() {
        measure(1500, 10, 10, 10);

        assertThat(plan().moves())
                .isNotEmpty()
                .noneMatch(move -> move.getPartition() == shards().get(0).id().number());
    }

    @Test
    void copiesCountForEveryGroupOnTheSameDisks() {
        measure(600, 600, 600, 600);
        assertThat(plan().moves()).hasSize(1);

        world.accept(BalanceCommands.planned(plan().moves()));

        assertThat(plan().moves()).isEmpty();
        assertThat(plan().obstacles()).anyMatch(it -> it.contains("too full"));
    }

    @Test
    void aPartitionOfUnknownSizeCountsAsItsWholeGroup() {
        assertThat(plan().moves()).isEmpty();
    }

    private List<ShardInfo> shards() {
        return world.stream("s").allShards().stream()
                .filter(shard -> shard.group().equals(BUSY))
                .toList();
    }

    private void measure(long... bytes) {
        for (int i = 0; i < bytes.length; i++) {
            sizes.put(shards().get(i).uid(), bytes[i]);
        }
    }

    private ShardBalancer.Plan plan() {
        Map<NodeId, Usage.Disk> disks = new HashMap<>();
        world.image().nodes().keySet().forEach(node -> disks.put(node, new Usage.Disk(2750, 2250, 0.55)));
        return new ShardBalancer(
                        world.image(),
                        new AllWell(),
                        new Usage(
                                disks,
                                Map.of(BUSY, 2400L),
                                Map.of(BUSY, 4e6),
                                Map.of(),
                                Set.of(),
                                Usage.DEFAULT_SLOW_AT),
                        (group, uid) -> sizes.containsKey(uid) ? OptionalLong.of(sizes.get(uid)) : OptionalLong.empty(),
                        shard -> 1e6,
                        world.nowMillis())
                .plan(true);
    }

    private static final class AllWell implements ReplicaHealth {
        @Override
        public boolean isAlive(NodeId node) {
            return true;
        }

        @Override
        public boolean isWell(GroupId group, NodeId node) {
            return true;
        }

        @Override
        public boolean isFree(GroupId group, NodeId node) {
            return false;
        }

        @Override
        public String complaint(GroupId group, NodeId node) {
            return "";
        }
    }
}
