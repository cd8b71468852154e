package io.millrace.raft.checkpoint;

import com.google.protobuf.ByteString;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.proto.internal.v1.CommittedTerm;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The replicas of this process, as other members' checkpoint calls see them. */
public interface Replicas {

    /**
     * Takes a checkpoint of a running replica; slow.
     *
     * @throws io.millrace.common.error.MillraceException RESOURCE_NOT_FOUND when the group does not run here
     */
    Checkpoint checkpoint(GroupId group);

    /**
     * Adds an empty entry to a group's log and completes with its index when it is applied here.
     *
     * @return fails with NOT_LEADER, NO_LEADER or RESOURCE_NOT_FOUND when this process does not lead the group
     */
    CompletableFuture<Long> barrier(GroupId group);

    /** How a replica is doing. */
    DescribeReplicaResponse describe(GroupId group);

    /** Puts an empty entry into the group's log if this replica leads. */
    void addEmptyEntry(GroupId group);

    /** Returns the longest that this process has recently waited for its disk or its nearest peer. */
    default Duration worstDelay() {
        return Duration.ZERO;
    }

    /** Identifies the proposal behind an entry, or returns empty if the log does not have it. This may read a file. */
    default Optional<String> origin(GroupId group, long index) {
        return Optional.empty();
    }

    /** Returns the latest terms of which a replica has applied entries. */
    default List<CommittedTerm> terms(GroupId group) {
        return List.of();
    }

    /** Returns a replica's latest Raft configuration. */
    default ByteString configuration(GroupId group) {
        return ByteString.EMPTY;
    }
}
