package io.millrace.mirror;

import io.millrace.mirror.cluster.ForcedPromotion;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.mirror.cluster.PlannedPromotion;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;

/** Explores how a mirror copies records and positions, and how its copies are promoted. */
class MirrorExplorationTest extends ExplorationTest {
    private static final Class<?> POSITIONS = Movers.named("cluster.Positions");
    private static final Class<?> SHARD = Movers.named("cluster.ShardCopy");

    @Override
    protected Exploration exploration() {
        Exploration exploration = new Exploration(
                POSITIONS,
                Movers.named("cluster.HeldPositions"),
                Movers.named("cluster.LeaseTableCopy"),
                Movers.named("cluster.OwnGroups"),
                Movers.named("cluster.CopiedPositions"),
                SHARD,
                MirrorRun.class,
                PlannedPromotion.class,
                ForcedPromotion.class);
        for (MirrorWorlds world : MirrorWorlds.values()) {
            exploration.world(world, 0, 100);
        }
        return exploration
                .world(TableWorld.TABLE, 2, 0)
                .lacks("A mirror has no error output, and no files.", Event.RETRY_ERRORS, Event.FILE_OPERATION)
                .lacks("A mirror sees these only as calls that fail.", Event.DENY, Event.LEADER_CHANGE)
                .lacks(
                        "The model replaces no stream. MirrorIT and PositionsTest have these cases.",
                        Event.RECREATE,
                        Event.BACKUP,
                        Event.RESTORE)
                .finds(PlantedBug.in(TableWorld.TABLE, "a mirror trusts configs that have just changed")
                        .replacing(SHARD, "route.steadySinceMillis() <= sinceMillis()", "true"))
                .finds(PlantedBug.in(TableWorld.TABLE, "a barrier hides what the copy knew of the shards before it")
                        .replacing(SHARD, "return isMerge &&", "return false &&"))
                .finds(PlantedBug.in(MirrorWorlds.KAFKA_FORCED, "positions overtake the outputs that precede them")
                        .replacing(
                                Movers.named("cluster.HeldPositions"),
                                "return !step.copy().hasAllOf(goal);",
                                "return false;"))
                .finds(PlantedBug.in(MirrorWorlds.KAFKA_PLANNED, "a promotion ignores open transactions")
                        .replacing(PlannedPromotion.class, "&& step.isEqual()", "&& step.isCaughtUp()"))
                .finds(PlantedBug.in(
                                MirrorWorlds.KCL_PLANNED,
                                "a promotion leaves out a KCL application whose stream is not known")
                        .replacing(POSITIONS, "if (isUnknown) {", "if (false) {"))
                .finds(PlantedBug.in(
                                MirrorWorlds.GROUP_PLANNED,
                                "a mirror overwrites the positions of the standby's own group")
                        .replacing(POSITIONS, "own.hasRunOn(group.name(), copy.layout())", "false"))
                .finds(PlantedBug.in(
                                MirrorWorlds.KAFKA_PLANNED, "a mirror knows only the groups that it has seen running")
                        .replacing(POSITIONS, "copied.hasOwn(group.name(), copy.layout())", "false"));
    }
}
