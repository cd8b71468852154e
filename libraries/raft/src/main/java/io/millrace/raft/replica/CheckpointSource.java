package io.millrace.raft.replica;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.checkpoint.FetchedCheckpoint;
import java.util.concurrent.CompletableFuture;

/** Brings a checkpoint of a group from another member. */
public interface CheckpointSource {

    /**
     * Fetches until it is complete on this disk; retries by itself.
     *
     * @param minIndex log index that the checkpoint must hold at least
     */
    CompletableFuture<FetchedCheckpoint> fetch(GroupId group, NodeId from, long minIndex);
}
