package io.millrace.controller.stream;

import static io.millrace.proto.api.v1.ShardFilterType.FILTER_AT_TRIM_HORIZON;
import static io.millrace.proto.api.v1.ShardFilterType.FILTER_FROM_TRIM_HORIZON;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.ShardFilterType;
import io.millrace.proto.storage.v1.RetentionChange;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A reader that begins with a listing finds all records that are kept. */
class ShardListingTest {
    private final World world = World.withGroups().stream("s", 1);

    private OptionalLong oldestHeld = OptionalLong.empty();

    @BeforeEach
    void split() {
        HashKey middle = world.shard("s", 0).range().middle();
        world.wait(Duration.ofHours(1)).accept(MetadataCommands.splitShard("s", new ShardId(0), middle));
        world.finishReshard("s");
    }

    @Test
    void aClosedShardIsListedWhileAJumpOfTheClocksIsOnProbation() {
        long jump = World.DAY.multipliedBy(2).toMillis();
        long now = world.nowMillis() + jump;
        ClusterTime jumped = new ClusterTime(now, ClusterTime.Doubt.NONE, new ClusterTime.Followed(jump, now + 1));

        assertThat(list(FILTER_FROM_TRIM_HORIZON, jumped)).containsExactly(0, 1, 2);
        assertThat(list(FILTER_AT_TRIM_HORIZON, jumped)).containsExactly(0);
        assertThat(list(FILTER_FROM_TRIM_HORIZON, jumped.plus(1))).containsExactly(1, 2);
    }

    @Test
    void theTrimHorizonHasShardsWhenItMovesBackBeyondAForgottenParent() {
        world.wait(World.DAY)
                .accept(MetadataCommands.forgetShards(
                        List.of(world.shard("s", 0).uid())));
        world.accept(MetadataCommands.updateRetention("s", Duration.ofDays(7), RetentionChange.RETENTION_CHANGE_ANY));

        assertThat(list(FILTER_AT_TRIM_HORIZON, ClusterTime.of(world.nowMillis())))
                .containsExactly(1, 2);
    }

    /** A delivery to a table takes a shard that is not listed for finished. */
    @Test
    void anExpiredShardIsListedWhileItIsHeld() {
        ClusterTime later = ClusterTime.of(world.nowMillis()).plus(World.DAY.toMillis() + 1);
        assertThat(list(FILTER_FROM_TRIM_HORIZON, later)).containsExactly(1, 2);

        oldestHeld = OptionalLong.of(world.shard("s", 0).closedMillis());
        assertThat(list(FILTER_FROM_TRIM_HORIZON, later)).containsExactly(0, 1, 2);
    }

    private List<Integer> list(ShardFilterType filter, ClusterTime now) {
        ListShardsRequest request = ListShardsRequest.newBuilder()
                .setStreamName("s")
                .setFilter(filter)
                .build();
        return new ShardListing(world.image(), shard -> Optional.empty(), stream -> oldestHeld, now)
                .list(request).getShardsList().stream()
                        .map(shard -> ShardId.parse(shard.getShardId()).number())
                        .toList();
    }
}
