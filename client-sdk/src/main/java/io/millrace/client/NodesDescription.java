package io.millrace.client;

import java.time.Instant;
import java.util.List;

/**
 * The nodes of a cluster and the replicas that are being moved between them.
 *
 * @param nodes the nodes, sorted by ID
 * @param moves the replica moves in progress, sorted by group
 */
public record NodesDescription(List<Node> nodes, List<Move> moves) {

    /**
     * Creates a description, copying the lists.
     *
     * @param nodes the nodes, sorted by ID
     * @param moves the replica moves in progress, sorted by group
     */
    public NodesDescription {
        nodes = List.copyOf(nodes);
        moves = List.copyOf(moves);
    }

    /**
     * A node and whether it is being drained.
     *
     * @param status the state of the node
     * @param draining whether the replicas of the node are being moved elsewhere; a draining node receives no new
     *     replicas
     */
    public record Node(ClusterDescription.Node status, boolean draining) {}

    /**
     * A replica that is being moved to another node.
     *
     * @param group the number of the replica group
     * @param from the node that currently holds the replica
     * @param to the node that will hold the replica
     * @param started the time at which the move started
     * @param entriesBehind the number of log entries that the new replica is missing, as last reported
     * @param abandoned whether the move was abandoned and the previous members are being restored
     */
    public record Move(int group, String from, String to, Instant started, long entriesBehind, boolean abandoned) {}
}
