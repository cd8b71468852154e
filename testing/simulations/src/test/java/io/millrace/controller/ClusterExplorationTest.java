package io.millrace.controller;

import io.millrace.controller.balance.StalledMoves;
import io.millrace.controller.balance.command.RelocationHandlers;
import io.millrace.controller.cluster.TimeKeeper;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.log.LatestOffsets;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.controller.stream.command.DeleteStreamHandler;
import io.millrace.node.api.MembershipApi;
import io.millrace.raft.member.Admission;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;

/** Explores a whole controller under wrong clocks, late metadata, and changes of leaders and members. */
class ClusterExplorationTest extends ExplorationTest {
    @Override
    protected Exploration exploration() {
        return new Exploration(
                        Admission.class,
                        StalledMoves.class,
                        RelocationHandlers.class,
                        MembershipApi.class,
                        LatestOffsets.class,
                        TimeKeeper.class)
                .world(ClusterWorlds.STARTS, 1, 20)
                .world(ClusterWorlds.NAMES, 1, 20)
                .world(ClusterWorlds.PURGES, 1, 10)
                .world(ClusterWorlds.COMMITS, 1, 10)
                .world(ClusterWorlds.GROWTH, 1, 30)
                .world(ClusterWorlds.DRAIN, 0, 50)
                .world(ClusterWorlds.DEAD_SOURCE, 0, 50)
                .lacks(
                        "The drain and the new stream of a name are parts of the scenarios.",
                        Event.UPDATE,
                        Event.RECREATE)
                .lacks("A restore makes a new cluster, and ends every move.", Event.BACKUP, Event.RESTORE)
                .lacks("A controller's successor is a change of leader.", Event.SECOND_RUN)
                .lacks(
                        "The controller neither reads nor removes records.",
                        Event.EXPIRE,
                        Event.COMPACT,
                        Event.CUT,
                        Event.RETRY_ERRORS)
                .lacks("The controller calls only its own nodes.", Event.OTHER_ANSWER, Event.FILE_OPERATION, Event.DENY)
                .finds(PlantedBug.in(ClusterWorlds.STARTS, "LATEST is stored as a time")
                        .replacing(LatestOffsets.class, "start.hasLatest()", "false"))
                .finds(PlantedBug.in(ClusterWorlds.NAMES, "deleted streams are ordered by their times")
                        .replacing(
                                DeleteStreamHandler.class,
                                "image.cluster().allows(FeatureLevels.NUMBERED_DELETIONS)",
                                "false"))
                .finds(PlantedBug.in(ClusterWorlds.NAMES, "a new stream does not fence its name against late metadata")
                        .replacing(ProcessSteps.class, "calls.addAll(fences(former, deletion(former, it.id())))", "{}"))
                .finds(PlantedBug.in(ClusterWorlds.COMMITS, "a late commit replaces a later one")
                        .replacing(KafkaGroupHandler.class, "fenceLaterOffsets(existing(name), commit);", ""))
                .finds(PlantedBug.in(ClusterWorlds.GROWTH, "an empty voter waits for a leader that needs its vote")
                        .replacing(Admission.class, "floor.isPresent()", "false"))
                .finds(PlantedBug.in(ClusterWorlds.DEAD_SOURCE, "an abandoned move waits for its dead source")
                        .replacing(StalledMoves.class, "Optional.of(move.from())", "Optional.empty()"));
    }
}
