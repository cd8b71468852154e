package io.millrace.node.replica;

import io.millrace.common.id.GroupId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.node.replica.read.MoveReader;
import io.millrace.node.replica.read.ReplicaRecords;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.BlockOffer;
import io.millrace.node.store.index.ShareRows;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.GroupCommand;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One replica of a replica group on this node. Thread-safe. */
public interface GroupReplica {

    GroupId group();

    /** Returns the group's log. */
    CommandLog<GroupResult> log();

    /** Proposes a command to the group's log, at the cluster's feature level. It fails as {@link CommandLog#propose} does. */
    CompletableFuture<Committed<GroupResult>> propose(GroupCommand command);

    Optional<ShardView> shard(long shardUid);

    /** Returns all shards of the group on this replica. */
    Collection<ShardView> shards();

    /**
     * Returns what a sealed shard responds to a block: that an earlier attempt stored it, or a rejection. No entry changes
     * that after the one that sealed the shard, so it needs no log entry.
     *
     * @return empty if the shard is open or unknown here
     */
    Optional<AppendOutcome> answerIfSealed(long shardUid, BlockOffer offer);

    /** Returns the stored blocks. Only the shard reader and the audits may use them. */
    ReplicaRecords records();

    /** Returns the operations that check and repair the stored blocks. */
    ReplicaMaintenance maintenance();

    /** Returns the state of the queues in this group. */
    ReplicaQueues queues();

    /** Returns the rows of the objects that hold tiered records. Their methods read from disk. */
    default TierRows tier() {
        return TierRows.NONE;
    }

    /** Returns the progress of share groups. */
    default ShareRows shares() {
        return ShareRows.NONE;
    }

    /** Returns the holds that stop removals in this group now. */
    default ReplicaHolds holds() {
        return ReplicaHolds.NONE;
    }

    /** Returns the open transactions of this group. */
    ReplicaTransactions transactions();

    /** Returns what moves of shards read, or empty for a replica that has no disk. */
    default Optional<MoveReader> moves() {
        return Optional.empty();
    }
}
