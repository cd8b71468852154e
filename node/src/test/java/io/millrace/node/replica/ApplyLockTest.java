package io.millrace.node.replica;

import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.Detail;
import io.millrace.node.replica.repair.StoredRanges;
import io.millrace.node.replica.state.StoredBlock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever changes a replica, or compares its state with its store, waits until the entry that is being applied is complete. */
class ApplyLockTest {

    private static final byte[] BLOCK = Commands.records("a");

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "apply",
                "advance",
                "flush",
                "open",
                "close",
                "install",
                "repair",
                "replace",
                "audit",
                "digest",
                "producers"
            })
    void anOperationWaitsForTheLock(String name) {
        try (ReplicaRig rig = new ReplicaRig(directory, 0, 4 << 20, Duration.ofDays(1))) {
            rig.apply(Commands.open(1));
            rig.append(0, Commands.block(1, BLOCK));
            try (Checkpoint checkpoint = rig.replica.checkpoint()) {
                Runnable operation = operation(name, rig, checkpoint);

                // A question about a queue is answered under the lock.
                rig.replica
                        .queues()
                        .ask(1, queue -> new Contender(operation).assertWaiting())
                        .join();
            }
        }
    }

    private static Runnable operation(String name, ReplicaRig rig, Checkpoint checkpoint) {
        RocksGroupReplica replica = rig.replica;
        ReplicaMaintenance maintenance = replica.maintenance();
        return switch (name) {
            case "apply" -> () -> rig.apply(Commands.trim(1, 1));
            case "advance" -> () -> replica.advance(new LogPosition(1, 9));
            case "flush" -> replica::flush;
            case "open" -> replica::open;
            case "close" -> replica::close;
            case "install" -> () -> replica.install(checkpoint);
            case "repair" -> () -> maintenance.repair(1, 0, 0, BLOCK);
            case "replace" ->
                () -> maintenance
                        .ranges()
                        .replace(1, 0, List.of(StoredBlock.verified(0, BLOCK)), StoredRanges.ReplaceReason.DAMAGED);
            case "audit" -> () -> maintenance.ranges().read(new AuditRange(1, 0, 1), Detail.DIGEST);
            case "digest" -> () -> maintenance.digest(1);
            default -> () -> replica.transactions().producers(1);
        };
    }
}
