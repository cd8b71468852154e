package io.millrace.sql;

import io.millrace.flink.source.ShardLineage;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;

/** The connector's enumerator, readers and committer within a model of Flink, and the state directory. */
class SqlExplorationTest extends ExplorationTest {
    private static final Class<?> ENUMERATOR = connectorClass("source.ShardEnumerator");
    private static final Class<?> READER = connectorClass("source.ShardsReader");
    private static final Class<?> COMMITTER = connectorClass("sink.BatchCommitter");

    private static Class<?> connectorClass(String name) {
        try {
            return Class.forName("io.millrace.flink." + name);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    protected Exploration exploration() {
        return new Exploration(ENUMERATOR, ShardLineage.class, READER, COMMITTER, StateDirectory.class)
                .world(SqlWorlds.CONTINUOUS, 1, 1000)
                .world(SqlWorlds.BOUNDED, 1, 1000)
                .world(SqlWorlds.LATEST, 1, 200)
                .world(SqlWorlds.UNSPLIT, 1, 200)
                .world(SqlWorlds.WITHOUT_CHECKPOINTS, 1, 200)
                .world(SqlWorlds.STATE_DIRECTORY, 2, 0)
                .replays(SqlWorlds.UNSPLIT, "job1: list #1=fail; job2: after a checkpoint #1=expire", "the job fails")
                .lacks(
                        "Flink fences earlier attempts, and a lock keeps a second process from the state directory.",
                        Event.FREEZE,
                        Event.RESUME,
                        Event.SECOND_RUN)
                .lacks(
                        "A query has no error output, and calls no other system.",
                        Event.RETRY_ERRORS,
                        Event.OTHER_ANSWER)
                .lacks("A query's state is not in a backup of the cluster.", Event.BACKUP, Event.RESTORE)
                .lacks(
                        "The SDK's reader and producer hide these, or fail as any call does.",
                        Event.COMPACT,
                        Event.LEADER_CHANGE,
                        Event.DENY)
                .lacks("No other program uses the state directory.", Event.FILE_OPERATION)
                .lacks("The source and the committer use monotonic clocks.", Event.CLOCK_AHEAD, Event.CLOCK_BACK)
                .finds(PlantedBug.in(SqlWorlds.WITHOUT_CHECKPOINTS, "children wait for a checkpoint that never comes")
                        .replacing(READER, "hasAllSplits || !hasCheckpoints", "hasAllSplits"))
                .finds(PlantedBug.in(SqlWorlds.CONTINUOUS, "records expire unnoticed while a child waits")
                        .replacing(ENUMERATOR, "listing.startOffsets.forEach(", "Map.<String, Long>of().forEach("))
                .finds(PlantedBug.in(SqlWorlds.UNSPLIT, "records expire unnoticed before a shard's first response")
                        .replacing(READER, "splits.values().forEach(split -> split.isProvisional = false);", ""))
                .finds(PlantedBug.in(SqlWorlds.CONTINUOUS, "a shard expires unnoticed before it is listed")
                        .replacing(ShardLineage.class, "isFirst ? shards : withExpiredParents(shards)", "shards"))
                .finds(PlantedBug.in(SqlWorlds.STATE_DIRECTORY, "a query resumes from a checkpoint that is not synced")
                        .replacing(StateDirectory.class, "sync.of(checkpoint.get());", ""))
                .finds(PlantedBug.in(SqlWorlds.STATE_DIRECTORY, "the checkpoints are deleted before the end is noted")
                        .replacing(
                                StateDirectory.class,
                                "markFinished(Path.of(directory));",
                                "Files.size(Path.of(directory));"));
    }
}
