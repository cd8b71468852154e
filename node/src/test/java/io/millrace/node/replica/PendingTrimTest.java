package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Trimmed blocks are deleted later, and the shard may have been replaced by then. */
class PendingTrimTest {

    @TempDir
    Path directory;

    @Test
    void aTrimDoesNotDeleteTheBlocksOfAShardThatACheckpointReplaced() throws Exception {
        try (PackingReplica sender = replica("sender");
                PackingReplica receiver = replica("receiver")) {
            for (PackingReplica replica : List.of(sender, receiver)) {
                replica.rig.apply(Commands.open(1));
                replica.rig.append(1, Commands.block(1, Commands.records("a", "b", "c")));
                replica.rig.apply(Commands.trim(1, 3));
            }
            sender.rig.apply(Commands.drop(1));
            sender.rig.apply(Commands.open(1));
            sender.rig.append(2, Commands.block(1, Commands.records("d")));
            sender.rig.append(3, Commands.block(1, Commands.records("e")));

            assertThat(receiver.copyFrom(sender, Integer.MAX_VALUE, staging -> {}))
                    .isTrue();
            receiver.finishRound();

            assertThat(receiver.rig.payloads(1, 0)).containsExactly("d", "e");
        }
    }

    private PackingReplica replica(String name) {
        return new PackingReplica(directory.resolve(name), 1, 32 << 10, stream -> Duration.ofDays(1));
    }
}
