package io.millrace.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of a cluster: its nodes, replica groups, leaders and current problems.
 *
 * @param clusterId the random ID that was generated when the cluster was created
 * @param controllerLeader the node ID of the controller leader, or empty if it is unknown
 * @param controllers all controllers
 * @param nodes the nodes, sorted by ID
 * @param groups the replica groups, sorted by number
 * @param streams the number of streams
 * @param openShards the number of open shards across all streams
 * @param problems a sentence for each current problem; empty if the cluster is healthy
 * @param metadataVersion the version of the metadata that this description reflects
 * @param featureLevel the feature level of the cluster; servers that do not support it cannot run in the cluster
 * @param knownFeatureLevel the highest feature level that the controller leader supports; greater than
 *     {@code featureLevel} until an upgrade is finalized
 * @param imbalances the warnings and notes, such as imbalances that the cluster cannot fix by itself; they do not make
 *     it unhealthy
 * @param lastBackup the successful backup that began last; empty if there is none
 */
public record ClusterDescription(
        String clusterId,
        Optional<String> controllerLeader,
        List<String> controllers,
        List<Node> nodes,
        List<Group> groups,
        int streams,
        long openShards,
        List<String> problems,
        long metadataVersion,
        int featureLevel,
        int knownFeatureLevel,
        List<String> imbalances,
        Optional<Backup> lastBackup) {

    /**
     * Creates a description, copying the lists.
     *
     * @param clusterId the random ID that was generated when the cluster was created
     * @param controllerLeader the node ID of the controller leader, or empty if it is unknown
     * @param controllers all controllers
     * @param nodes the nodes, sorted by ID
     * @param groups the replica groups, sorted by number
     * @param streams the number of streams
     * @param openShards the number of open shards across all streams
     * @param problems a sentence for each current problem; empty if the cluster is healthy
     * @param metadataVersion the version of the metadata that this description reflects
     * @param featureLevel the feature level of the cluster; servers that do not support it cannot run in the cluster
     * @param knownFeatureLevel the highest feature level that the controller leader supports; greater than
     *     {@code featureLevel} until an upgrade is finalized
     * @param imbalances the warnings and notes, such as imbalances that the cluster cannot fix by itself; they do not make
     *     it unhealthy
     * @param lastBackup the successful backup that began last; empty if there is none
     */
    public ClusterDescription {
        controllers = List.copyOf(controllers);
        nodes = List.copyOf(nodes);
        groups = List.copyOf(groups);
        problems = List.copyOf(problems);
        imbalances = List.copyOf(imbalances);
    }

    /**
     * A successful backup.
     *
     * @param started when it began
     * @param sizeBytes the size of its files
     * @param place where it was stored, without credentials
     */
    public record Backup(Instant started, long sizeBytes, String place) {}

    /**
     * The state of a node.
     *
     * @param id the configured ID of the node
     * @param zone the availability zone
     * @param endpoint the {@code host:port} of the gRPC API
     * @param alive whether the node is sending heartbeats
     * @param stopped whether the node is down because it was shut down gracefully
     * @param sinceHeartbeat the time since the last heartbeat
     * @param leaders the number of replica groups that the node leads
     * @param replicas the number of replica groups of which the node holds a replica
     * @param diskUsedBytes the bytes used by record storage and logs
     * @param diskFreeBytes the bytes available on the file system of the data directory
     * @param version the software version
     */
    public record Node(
            String id,
            String zone,
            String endpoint,
            boolean alive,
            boolean stopped,
            Duration sinceHeartbeat,
            int leaders,
            int replicas,
            long diskUsedBytes,
            long diskFreeBytes,
            String version) {}

    /**
     * The state of a replica group.
     *
     * @param number the group number
     * @param replicas the node IDs of the replicas
     * @param leader the node ID of the leader, or empty if it is unknown
     * @param term the Raft term
     * @param appliedIndex the highest applied index of each replica, in the order of {@code replicas}; 0 for a replica
     *     that has not reported
     * @param shards the number of shards in the group
     */
    public record Group(
            int number,
            List<String> replicas,
            Optional<String> leader,
            long term,
            List<Long> appliedIndex,
            int shards) {

        /**
         * Creates a description, copying the lists.
         *
         * @param number the group number
         * @param replicas the node IDs of the replicas
         * @param leader the node ID of the leader, or empty if it is unknown
         * @param term the Raft term
         * @param appliedIndex the highest applied index of each replica, in the order of {@code replicas}; 0 for a
         *     replica that has not reported
         * @param shards the number of shards in the group
         */
        public Group {
            replicas = List.copyOf(replicas);
            appliedIndex = List.copyOf(appliedIndex);
        }
    }
}
