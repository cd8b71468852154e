package io.millrace.client;

import java.util.List;

/**
 * Manages nodes and upgrades. This interface is intended for cluster operators.
 *
 * <p>Every method blocks until the response arrives or the client's admin timeout expires, and reports failures by
 * throwing {@link io.millrace.common.error.MillraceException}. Instances are thread-safe.
 */
public interface OperationsClient {

    /** {@return the nodes and the replica moves in progress} */
    NodesDescription nodes();

    /**
     * Starts moving all replicas of a node to other nodes. The node receives no new replicas.
     *
     * @param node the ID of the node
     * @return the number of replicas that the node currently holds
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if a replica group would lose its
     *     majority or its distribution across zones; the message names the problem and the remedy
     */
    int drain(String node);

    /**
     * Allows a node to receive replicas again. Replicas that were already moved stay where they are.
     *
     * @param node the ID of the node
     */
    void undrain(String node);

    /**
     * Removes a node from the cluster. The node must hold no replicas and must not be running, which means that it was
     * shut down gracefully or has been unresponsive for several seconds.
     *
     * @param node the ID of the node
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the node holds replicas or is running
     */
    void remove(String node);

    /**
     * Checks whether the cluster would continue to accept records if a node stopped now.
     *
     * @param node the ID of the node
     * @return a sentence for each reason not to stop the node, or an empty list if it is safe to stop
     */
    List<String> objectionsToStopping(String node);

    /**
     * Performs the same check as {@link #objectionsToStopping} and, if there are no objections, reserves the right to
     * stop for this node. No other node may stop until this one has returned or one minute has passed.
     *
     * @param node the ID of the node
     * @return a sentence for each reason not to stop the node, or an empty list if it is safe to stop
     */
    List<String> claimStop(String node);

    /**
     * Finalizes an upgrade. The cluster then uses the new features of this version, and servers of the previous version
     * can no longer run in it. This method has no effect if the upgrade is already finalized.
     *
     * @return the resulting feature level of the cluster
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if a server is down or runs an earlier
     *     version; the message names the server
     */
    int finalizeUpgrade();

    /** {@return the state of tiered storage} */
    TierDescription tier();

    /**
     * Lets a restored cluster delete the objects of the cluster that was backed up, once their records expire.
     *
     * @param force whether to adopt the objects even if another cluster has recently used the tier
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if another cluster may use the objects
     */
    void adoptTier(boolean force);

    /** {@return the load of the replica groups, and the partitions that move between them} */
    BalanceDescription balance();

    /**
     * Pauses or resumes the balancer. Moves that have begun continue.
     *
     * @param paused false to resume
     */
    void pauseBalancer(boolean paused);

    /**
     * Begins to move a partition to another replica group, unless it is there or on its way there. {@link #balance} shows the progress.
     *
     * @param stream the name of the stream
     * @param partition the number of the partition; in a stream that was never resharded, that of the shard
     * @param toGroup the number of the group
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the partition cannot move now; the message says why
     */
    void movePartition(String stream, int partition, int toGroup);

    /** {@return the deleted streams that can be brought back, in the order of their deletion} */
    List<DeletedStream> deletedStreams();

    /**
     * Brings a deleted stream back with its records, settings and consumer offsets.
     *
     * @param name the name that it had
     * @param uid its UID, or 0 if only one deleted stream had that name
     * @param newName the name under which it returns, which may be the same
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if it is not kept, or RESOURCE_IN_USE if the name is taken
     */
    void undeleteStream(String name, long uid, String newName);

    /**
     * Begins to remove the records of a deleted stream for good.
     *
     * @param name the name that it had
     * @param uid its UID, or 0 for all deleted streams with that name
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if none is kept
     */
    void purgeStream(String name, long uid);
}
