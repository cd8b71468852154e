package io.millrace.node.queue.leader;

import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.World;

/** A queue with its dead-letter queue. */
enum MoveWorlds implements World {
    /** Standard queues, whose redrive moves all messages in one batch. */
    STANDARD,
    /** Ordered queues, whose senders repeat their calls, and whose redrive moves one message a second. */
    ORDERED,
    /** Standard queues that hold their dead letters, which are redriven after the end of their retention. */
    HELD;

    @Override
    public void play(Run run) {
        MoveWorld world = new MoveWorld(run, this == ORDERED);
        if (this == HELD) {
            world.playHeld();
        } else {
            world.play();
        }
    }
}
