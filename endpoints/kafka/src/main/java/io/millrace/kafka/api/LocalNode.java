package io.millrace.kafka.api;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.ShardInfo;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What the node on this server knows by itself. It checks no permissions, so handlers must. Thread-safe. */
public interface LocalNode {

    /** The node that leads a replica group in a Raft term. */
    record Leader(NodeId node, long term) {}

    /**
     * The node's disk.
     *
     * @param totalBytes the size of the file system; 0 before it is first measured
     * @param shardBytes the size of each shard that has a replica here, by its UID
     */
    record Storage(String directory, long totalBytes, long freeBytes, Map<Long, Long> shardBytes) {}

    /**
     * Waits until {@link Backend#image} has every change that was acknowledged before this call.
     *
     * @return false if no controller confirms that within a few seconds; never fails
     */
    CompletableFuture<Boolean> refreshImage();

    /**
     * Waits until {@link Backend#image} has at least this version.
     *
     * @return false if that takes more than a second; never fails
     */
    CompletableFuture<Boolean> awaitImage(long version);

    /** Returns the latest leader that this node has heard of. */
    Optional<Leader> leader(GroupId group);

    /** Returns whether a replica on this node is following a leader or is one, so that the node is not cut off. */
    boolean reachesALeader();

    /** Returns what this node's replica of a group knows of its leader, which is nothing if there is no replica. */
    Leadership leadership(GroupId group);

    /**
     * Runs a task after each change of a shard on this node. The task runs on the apply thread, so it must only hand work to another.
     *
     * @return what ends the watch
     */
    Runnable watch(ShardInfo shard, Runnable changed);

    /** Measures the disk on another thread. */
    CompletableFuture<Storage> storage();
}
