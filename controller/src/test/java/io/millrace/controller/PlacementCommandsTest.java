package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.balance.BalanceRounds;
import io.millrace.controller.balance.Balancing;
import io.millrace.controller.balance.LoadStamps;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.placement.Loads;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The commands with which the leading controller places shards and replica groups. */
class PlacementCommandsTest {

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final NodeLiveness liveness = new NodeLiveness(env.time(), Duration.ofSeconds(5), () -> 0.85);
    private final World world = World.withGroups();

    @Test
    void newAndReshardedStreamsAreSpread() {
        LoadStamps stamps = new LoadStamps(world::image, liveness, env.time());
        MetadataEntry create = MetadataCommands.createStream(
                "s", 6, World.DAY, 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE);
        MetadataEntry split = MetadataCommands.updateShardCount("old", 2);
        world.stream("old", 1);

        assertThat(stamps.of(create).map(Loads::spreads)).contains(true);
        assertThat(stamps.of(split).map(Loads::spreads)).contains(true);
    }

    @Test
    void largeNodesAddTheirGroups() {
        Balancing balancing = new Balancing(
                new PlacementSettings(
                        3, 1, PlacementSettings.ZoneRule.ONE_REPLICA_PER_ZONE, true, Duration.ZERO, false),
                0);
        world.accept(MetadataCommands.registerNode(World.node("n4", "zone-n1", 1)));
        world.image()
                .nodes()
                .keySet()
                .forEach(node -> liveness.heard(NodeReport.ofNew(node, 1, FeatureLevels.KNOWN, 4)));
        long now = env.time().monotonicNanos();
        world.accept(balancing.newGroups(world.image(), liveness.view(), now).orElseThrow());
        assertThat(world.image().groups()).hasSize(4);
    }

    @Test
    void surplusGroupsAreEmptied() {
        BalanceRounds rounds = new BalanceRounds(
                new PlacementSettings(3, 1, PlacementSettings.ZoneRule.ONE_REPLICA_PER_ZONE),
                () -> CompletableFuture.completedFuture((group, shard) -> OptionalLong.of(0)),
                0);
        assertThat(firstCommand(rounds)).contains(BalanceCommands.retire(List.of(1, 2)));
    }

    private Optional<MetadataEntry> firstCommand(BalanceRounds rounds) {
        Optional<MetadataEntry> command = Optional.empty();
        for (int step = 0; step < 100 && command.isEmpty(); step++) {
            env.runFor(Duration.ofSeconds(10));
            world.image()
                    .nodes()
                    .keySet()
                    .forEach(node -> liveness.heard(NodeReport.ofNew(node, 1, FeatureLevels.KNOWN, 2)));
            command = rounds.next(world.image(), liveness.view(), env.time().monotonicNanos(), world.nowMillis());
        }
        return command;
    }
}
