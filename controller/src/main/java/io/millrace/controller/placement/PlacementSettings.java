package io.millrace.controller.placement;

import java.time.Duration;

/**
 * How replica groups are created and placed.
 *
 * @param replicas replicas of a group: 1, 3 or 5
 * @param groupsPerReplicaSet the number of groups for every {@code replicas} nodes
 * @param zones whether replicas of one group may share a zone
 * @param groupPerLargeNode whether each node with at least {@link #LARGE_NODE_CORES} cores adds a whole group instead
 * @param replaceAfter how long a node is silent before its replicas are rebuilt elsewhere; zero for never
 * @param assumesSingleServer whether nobody chose {@code replicas}, which is 1 because the server seemed to be alone
 */
public record PlacementSettings(
        int replicas,
        int groupsPerReplicaSet,
        ZoneRule zones,
        boolean groupPerLargeNode,
        Duration replaceAfter,
        boolean assumesSingleServer) {

    /** More groups make a light load more expensive (ADR 0001), which only nodes with this many cores can afford. */
    public static final int LARGE_NODE_CORES = 4;

    private static final int MAX_REPLICAS_PER_NODE = 8;

    /** Three replicas in three zones, three groups for three nodes. */
    public static final PlacementSettings DEFAULT = new PlacementSettings(3, 3, ZoneRule.ONE_REPLICA_PER_ZONE);

    /** Whether replicas of one group may share a zone. */
    public enum ZoneRule {
        /** No group is made while there are fewer zones than replicas. */
        ONE_REPLICA_PER_ZONE,
        /** Different zones where possible; the loss of a zone may lose a majority. */
        SHARED_ZONES
    }

    public PlacementSettings {
        if (replicas != 1 && replicas != 3 && replicas != 5) {
            throw new IllegalArgumentException("replicas is " + replicas + "; it must be 1, 3 or 5");
        }
        if (groupsPerReplicaSet < 1 || groupsPerReplicaSet > 1000) {
            throw new IllegalArgumentException(
                    "groups per replica set is " + groupsPerReplicaSet + "; it must be 1 to 1000");
        }
    }

    /** Creates settings with a fixed number of groups, which replace a node after 30 minutes. */
    public PlacementSettings(int replicas, int groupsPerReplicaSet, ZoneRule zones) {
        this(replicas, groupsPerReplicaSet, zones, false, Duration.ofMinutes(30), false);
    }

    /** Returns how many replicas a node may hold, unless it must take those of a drained or dead node. */
    public int maxReplicasPerNode() {
        return Math.max(MAX_REPLICAS_PER_NODE, 2 * groupsPerReplicaSet);
    }
}
