package io.millrace.node.replica.state;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.removal.Hold;
import io.millrace.common.removal.Removal;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.shard.MoveState;
import io.millrace.proto.storage.v1.BackupHold;
import io.millrace.proto.storage.v1.GroupCommand;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The holds that apply to a whole replica at one moment, with the rules of its state machine. Immutable.
 *
 * @param backups the IDs of the backups that hold the group
 */
public record ReplicaHolds(RemovalRules rules, Set<Long> backups) {

    public static final ReplicaHolds NONE = new ReplicaHolds(RemovalRules.STANDARD, Set.of());

    public ReplicaHolds {
        backups = Set.copyOf(backups);
    }

    /** Returns the command that places, checks or lifts the hold of a backup. */
    public static GroupCommand command(long backupId, BackupHold.Step step, long sinceIndex) {
        return GroupCommand.newBuilder()
                .setBackupHold(BackupHold.newBuilder()
                        .setBackupId(backupId)
                        .setStep(step)
                        .setSinceIndex(sinceIndex))
                .build();
    }

    /** Adds the backups that the metadata lists, which may not have placed their holds yet. */
    public ReplicaHolds withAnnounced(ClusterInfo cluster, ClusterTime now) {
        Set<Long> all = new HashSet<>(backups);
        all.addAll(cluster.backups().runningAt(now.expiryMillis()));
        return new ReplicaHolds(rules, all);
    }

    /** Returns the hold that stops a removal anywhere in a shard. Jobs ask so that they do no work that would be rejected. */
    public Optional<Hold> obstacle(Removal removal, MoveState move) {
        return rules.obstacle(removal, on(move));
    }

    Set<Hold> on(MoveState move) {
        Set<Hold> holds = backups.isEmpty() ? EnumSet.noneOf(Hold.class) : EnumSet.of(Hold.BACKUP);
        move.hold().ifPresent(holds::add);
        return holds;
    }
}
