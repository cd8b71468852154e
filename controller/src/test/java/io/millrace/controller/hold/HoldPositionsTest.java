package io.millrace.controller.hold;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.internal.v1.ExchangeHoldsRequest;
import io.millrace.proto.internal.v1.HolderPositions;
import io.millrace.proto.internal.v1.QueueStanding;
import io.millrace.proto.internal.v1.ShardHold;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.QueueCommand;
import io.millrace.proto.storage.v1.StartOffsets;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The holds of a function that no worker has started yet, and of a queue. */
class HoldPositionsTest {
    private final World world = World.withGroups().stream("s", 1);
    private final FunctionSpec.Builder spec = FunctionSpec.newBuilder();
    private final DefinitionState.Builder function =
            DefinitionState.newBuilder().setKind("function").setName("f").setStreamName("s");

    @BeforeEach
    void split() {
        world.accept(MetadataCommands.splitShard(
                "s", new ShardId(0), world.shard("s", 0).range().middle()));
        world.finishReshard("s").wait(Duration.ofHours(1));
    }

    @Test
    void aStartAtLatestHoldsWhatFollowsTheCreation() {
        long created = world.nowMillis();
        function.setCreatedMillis(created);
        assertThat(holds()).containsExactly("1 0 " + created, "2 0 " + created);

        function.setStartOffsets(StartOffsets.newBuilder()
                .addClosedShards(world.shard("s", 0).uid())
                .putOpenShards(world.shard("s", 1).uid(), 7));
        assertThat(holds()).containsExactly("1 7 0", "2 0 0");
    }

    @Test
    void aMaximumAgeLimitsTheHoldAndAReleaseEndsIt() {
        spec.getStartBuilder().setType(StartType.TRIM_HORIZON);
        assertThat(holds()).containsExactly("0 0 0", "1 0 0", "2 0 0");

        spec.setMaxAgeSeconds(60);
        long oldest = world.nowMillis() - 60_000;
        assertThat(holds()).containsExactly("1 0 " + oldest, "2 0 " + oldest);

        function.setHoldReleased(true);
        assertThat(holds()).isEmpty();
    }

    @Test
    void recordsBeyondTheMaximumAgeAreHeldForAFailureDestination() {
        spec.getStartBuilder().setType(StartType.TRIM_HORIZON);
        spec.setMaxAgeSeconds(60).getOnFailureBuilder().setStreamName("failed");

        assertThat(holds()).containsExactly("0 0 0", "1 0 0", "2 0 0");
    }

    @Test
    void aQueueHoldsTheShardsThatItsLeaderHasNotReportedOn() {
        QueueHolders.Holds holds = new QueueHolders.Holds(List.of(), Optional.of("dead-letters.q"));
        StreamInfo stream = world.image().stream("s").orElseThrow();
        assertThat(QueuePositions.of(holds, stream, null))
                .singleElement()
                .returns(true, HolderPositions::getPresumed)
                .returns(3, HolderPositions::getShardsCount);

        QueueStanding.Builder standing = QueueStanding.newBuilder();
        assertThat(QueuePositions.of(holds, stream, standing.build())).isEmpty();

        standing.setHasDeadLetters(true)
                .addShardsBuilder()
                .setShardUid(world.shard("s", 0).uid())
                .setFromOffset(7);
        assertThat(QueuePositions.of(holds, stream, standing.build()).getFirst().getShardsList())
                .extracting(ShardHold::getFromOffset)
                .containsExactly(7L, 0L, 0L);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 3600})
    void anOldReportDoesNotShowThatAQueueHasNoDeadLetters(int intervalSeconds) {
        world.accept(MetadataEntry.newBuilder()
                .setQueue(QueueCommand.newBuilder()
                        .setName("q")
                        .setId("q")
                        .setCreate(QueueSpec.newBuilder()
                                .setStreamName("s")
                                .build()
                                .toByteString()))
                .build());
        SimulatedEnvironment env = new SimulatedEnvironment(1);
        RetentionHolds holds = new RetentionHolds(() -> CoordinationState.EMPTY, node -> true, env.time());
        ExchangeHoldsRequest ofQueue = ExchangeHoldsRequest.newBuilder()
                .setNodeId("n1")
                .addQueues(QueueStanding.newBuilder().setQueueId("q"))
                .build();
        ExchangeHoldsRequest ofShard = ExchangeHoldsRequest.newBuilder()
                .setNodeId("n2")
                .addStreamUids(world.image().stream("s").orElseThrow().uid())
                .build();
        for (int run = 0; run < 3; run++) {
            var unused = holds.exchange(world.image(), ofQueue);
            env.skip(Duration.ofSeconds(intervalSeconds));
        }
        assertThat(holds.exchange(world.image(), ofShard).getHoldersList()).isEmpty();

        // Another controller leads for a day, and then this one hears from the shard's leader first.
        env.skip(Duration.ofDays(1));
        assertThat(holds.exchange(world.image(), ofShard).getHoldersList())
                .singleElement()
                .returns("dead-letters.q", HolderPositions::getHolder)
                .returns(true, HolderPositions::getPresumed);

        // That day is not the node's interval.
        var unused = holds.exchange(world.image(), ofQueue);
        env.skip(Duration.ofSeconds(Math.max(60, 2L * intervalSeconds)));
        assertThat(holds.exchange(world.image(), ofShard).getHoldersList()).hasSize(1);
    }

    private List<String> holds() {
        return HoldPositions.of(
                        function.setSpec(spec.build().toByteString()).build(),
                        world.image(),
                        CoordinationState.EMPTY,
                        world.nowMillis())
                .stream()
                .map(held -> held.shard().id().number() + " " + held.hold().getFromOffset() + " "
                        + held.hold().getFromMillis())
                .toList();
    }
}
