package io.millrace.controller.liveness;

import io.millrace.common.clock.ClockReading;
import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.controller.status.Finding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a node said in a heartbeat.
 *
 * @param node who
 * @param incarnation random number of its process
 * @param replicas one entry per replica on it
 * @param diskUsedBytes bytes used under the data directory
 * @param diskFreeBytes bytes free on its file system
 * @param metadataVersion highest metadata version it has applied; 0 before it has applied any
 * @param diskFill part of its file system that is used, 0 to 1; 0 before it was measured
 * @param featureLevel highest feature level that its version knows
 * @param intent whether it goes on or is about to stop
 * @param clock what its clocks showed; empty when its version does not say, or it has only announced itself
 * @param roles that the server has, as its settings name them; empty when its version does not say
 * @param missingKeys the data keys that it needs and does not have
 * @param cores the number of processors that it may use; 0 when its version does not say
 * @param cleanerStalls why its cleaner keeps failing, by the UID of the stream
 * @param drainedGrowths the processes that add partitions, and need not wait for the producers on its Kafka port
 * @param jobStalls a sentence for everything else that makes no progress there
 * @param tier what it knows of the tier; empty when it has not looked yet, or its version has no tier
 * @param findings what is wrong with its certificates and its heap, and what its clients have filled
 */
public record NodeReport(
        NodeId node,
        long incarnation,
        List<Replica> replicas,
        long diskUsedBytes,
        long diskFreeBytes,
        long metadataVersion,
        double diskFill,
        int featureLevel,
        Intent intent,
        Optional<ClockReading> clock,
        List<String> roles,
        MissingKeys missingKeys,
        int cores,
        Map<Long, String> cleanerStalls,
        Set<Long> drainedGrowths,
        List<String> jobStalls,
        Optional<TierReport> tier,
        List<Finding> findings) {

    public NodeReport {
        replicas = List.copyOf(replicas);
        roles = List.copyOf(roles);
        cleanerStalls = Map.copyOf(cleanerStalls);
        drainedGrowths = Set.copyOf(drainedGrowths);
        jobStalls = List.copyOf(jobStalls);
        findings = List.copyOf(findings);
    }

    /** Of a server that does not say what its roles are. */
    public NodeReport(
            NodeId node,
            long incarnation,
            List<Replica> replicas,
            long diskUsedBytes,
            long diskFreeBytes,
            long metadataVersion,
            double diskFill,
            int featureLevel,
            Intent intent,
            Optional<ClockReading> clock) {
        this(
                node,
                incarnation,
                replicas,
                diskUsedBytes,
                diskFreeBytes,
                metadataVersion,
                diskFill,
                featureLevel,
                intent,
                clock,
                List.of(),
                MissingKeys.NONE,
                0,
                Map.of(),
                Set.of(),
                List.of(),
                Optional.empty(),
                List.of());
    }

    /** What is known of a node that has just announced itself. */
    public static NodeReport ofNew(NodeId node, long incarnation, int featureLevel, int cores) {
        return new NodeReport(
                node,
                incarnation,
                List.of(),
                0,
                0,
                0,
                0,
                featureLevel,
                Intent.GOES_ON,
                Optional.empty(),
                List.of(),
                MissingKeys.NONE,
                cores,
                Map.of(),
                Set.of(),
                List.of(),
                Optional.empty(),
                List.of());
    }

    /** False for {@link #ofNew}, which does not know of the node's replicas. */
    public boolean isHeartbeat() {
        return metadataVersion > 0;
    }

    /** What a node is about to do. */
    public enum Intent {
        GOES_ON,
        /** It hands its leaders over and ends. Final for this incarnation. */
        STOPS
    }

    /** Who a replica says it is. */
    public enum Role {
        LEADER,
        FOLLOWER
    }

    /**
     * One replica.
     *
     * @param group its group
     * @param role whether it leads and is ready for writes
     * @param term Raft term
     * @param appliedIndex applied log index
     * @param commitIndex committed log index as it knows it
     * @param problem why it cannot be relied on now, as the predicate of a sentence; empty if it can
     * @param lostRecords how many records no replica has intact, by the uid of their stream
     * @param failingDisk whether its disk keeps failing reads
     */
    public record Replica(
            GroupId group,
            Role role,
            long term,
            long appliedIndex,
            long commitIndex,
            String problem,
            Map<Long, Long> lostRecords,
            boolean failingDisk) {
        public Replica {
            lostRecords = Map.copyOf(lostRecords);
        }

        /** A replica without problems. */
        public Replica(GroupId group, Role role, long term, long appliedIndex, long commitIndex) {
            this(group, role, term, appliedIndex, commitIndex, "", Map.of(), false);
        }
    }
}
