package io.millrace.backup.stream;

import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;

/** Explores the restore of one stream into a running cluster. */
class StreamRestoreExplorationTest extends ExplorationTest {
    @Override
    protected Exploration exploration() {
        return new Exploration(StreamRestore.class, StreamImport.class, TargetStream.class, Successors.class)
                .world(StreamRestoreWorlds.BESIDE_THE_ORIGINAL, 1, 150)
                .world(StreamRestoreWorlds.UNDER_ITS_NAME, 1, 150)
                .replays(
                        StreamRestoreWorlds.UNDER_ITS_NAME,
                        "restore1: DescribeLayout #8=update:write; idle #1=recreate:unfinished")
                .lacks("A restore has no error output.", Event.RETRY_ERRORS)
                .lacks(
                        "A backup has an unfinished stream only as a mirror stream, whose restore goes on.",
                        Event.RESTORE)
                .lacks("Nothing is removed from an unfinished stream.", Event.EXPIRE, Event.COMPACT)
                .lacks(
                        "The files of a backup are checked against their hashes, and a refusal ends the command like a crash.",
                        Event.OTHER_ANSWER,
                        Event.FILE_OPERATION,
                        Event.DENY)
                .lacks(
                        "The command stores nothing, and sees these as failed calls.",
                        Event.POWER_LOSS,
                        Event.LEADER_CHANGE)
                .finds(PlantedBug.in(
                                StreamRestoreWorlds.BESIDE_THE_ORIGINAL, "a deleted restore does not count for the gap")
                        .replacing(Successors.class, "if (!skipsDeleted)", "if (false)"))
                .finds(PlantedBug.in(StreamRestoreWorlds.UNDER_ITS_NAME, "a promotion names no UID")
                        .replacing(
                                TargetStream.class,
                                ".setStreamUid(state.layout().getStreamUid()).putAllPromotedAt",
                                ".putAllPromotedAt"))
                .finds(PlantedBug.in(StreamRestoreWorlds.UNDER_ITS_NAME, "a change names no UID")
                        .replacing(TargetStream.class, "request.setStreamUid(state.layout().getStreamUid())", "request")
                        .replacing(
                                StreamImport.class,
                                "request().addAllCopiedShards(copied)",
                                "request().addAllCopiedShards(copied).setSettings(state.layout().getSettings())"))
                .finds(PlantedBug.in(StreamRestoreWorlds.UNDER_ITS_NAME, "a late creation goes unnoticed")
                        .replacing(StreamRestore.class, "requireFinalSettings(stream, finished);", ""));
    }
}
