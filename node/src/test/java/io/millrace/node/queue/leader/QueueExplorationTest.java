package io.millrace.node.queue.leader;

import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;

/** Explores the moves of dead letters and redrives between queues. */
class QueueExplorationTest extends ExplorationTest {

    @Override
    protected Exploration exploration() {
        return new Exploration(MessageTransfers.class, state("TransferredMessages"), state("RedriveTasks"))
                .world(MoveWorlds.STANDARD, 1, 300)
                .world(MoveWorlds.ORDERED, 1, 300)
                .world(MoveWorlds.HELD, 1, 100)
                .replays(MoveWorlds.HELD, "old #1=backup:work; at rest #1=restore:at rest")
                .replays(
                        MoveWorlds.ORDERED,
                        "work read 6: call #1=expire; failed batch 2: call #1=clock-ahead; failed read 2: call #1=freeze")
                .replays(
                        MoveWorlds.ORDERED,
                        "work read 2: call #1=crash; work settle 2: call #1=clock-ahead; work settle 4: call #1=clock-back")
                .lacks(
                        "A standalone queue has one shard, whose compaction keeps all offsets.",
                        Event.RESHARD,
                        Event.COMPACT)
                .lacks(
                        "A queue calls no other system, and a lost key is a read that fails.",
                        Event.OTHER_ANSWER,
                        Event.DENY)
                .lacks(
                        "A queue rejects a second task, and gets a second mover only with another leader.",
                        Event.SECOND_RUN)
                .lacks("The replicated log lies beyond the queue's calls.", Event.FILE_OPERATION, Event.POWER_LOSS)
                .finds(PlantedBug.in(MoveWorlds.STANDARD, "a restore forgets the moves during its backup")
                        .replacing(state("QueueState"), "undoMoves(shardEnds);", ""))
                .finds(PlantedBug.in(MoveWorlds.HELD, "the retention ends the rows of moves")
                        .replacing(LedQueue.class, "host.allows(FeatureLevels.HELD_QUEUES)", "false")
                        .replacing(state("QueueState"), "keepsMoves ? 0 : ", ""))
                .finds(PlantedBug.in(MoveWorlds.HELD, "messages expire by old metadata")
                        .replacing(QueueHost.class, "!hasRecentMetadata()", "false"))
                .finds(PlantedBug.in(MoveWorlds.ORDERED, "a jump of the time ends deduplication")
                        .replacing(state("QueueStates"), "queue.noteTime(entry);", ""))
                .finds(PlantedBug.in(MoveWorlds.STANDARD, "a redrive is complete when it can take no message")
                        .replacing(
                                MessageTransfers.class,
                                "host.ask(view -> view.hasNoLiveMessageBefore(taskEnd))",
                                "left <= 0 || !canTake"));
    }

    private static Class<?> state(String name) {
        try {
            return Class.forName("io.millrace.node.queuestate." + name);
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException(name, e);
        }
    }
}
