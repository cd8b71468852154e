package io.millrace.chaos.whole;

import java.time.Duration;

/** How much a history writes. */
enum Volume {
    /** About 30 records a second, on the machine's disk. */
    LIGHT(2, 1, 24, Duration.ofSeconds(3), Duration.ofSeconds(2)),
    /** More than 1,000 records a second, on {@link Disks} that the {@link Archive} has filled. */
    FULL(3, 25, 300, Duration.ofMillis(700), Duration.ofMillis(50));

    /** Three is the default of production servers. Two are the fewest that allow a move, and save time. */
    final int replicaGroups;

    final int keysPerPartition;
    final int kinesisKeys;
    final Duration writePause;
    final Duration receivePause;

    Volume(int replicaGroups, int keysPerPartition, int kinesisKeys, Duration writePause, Duration receivePause) {
        this.replicaGroups = replicaGroups;
        this.keysPerPartition = keysPerPartition;
        this.kinesisKeys = kinesisKeys;
        this.writePause = writePause;
        this.receivePause = receivePause;
    }
}
