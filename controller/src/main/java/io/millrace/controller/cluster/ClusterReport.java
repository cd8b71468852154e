package io.millrace.controller.cluster;

import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.env.TimeSource;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.liveness.CleanerStalls;
import io.millrace.controller.liveness.HeardClocks;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.HeardTier;
import io.millrace.controller.liveness.HeardUsage;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.placement.GroupPlanner;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.placement.ReplicaGrowth;
import io.millrace.controller.status.Finding;
import io.millrace.controller.status.Finding.Kind;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.GroupStatus;
import io.millrace.proto.api.v1.NodeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** ClusterStatus: what there is and what is wrong, in sentences. It changes nothing, and is meaningful on the leader. */
public final class ClusterReport {

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long SLOW_PROCESS_MILLIS = 30_000;
    private static final long SLOW_MOVE_MILLIS = 1_800_000;

    private final NodeId self;
    private final NavigableSet<NodeId> controllers;
    private final PlacementSettings placement;

    /**
     * For one controller.
     *
     * @param self this controller; it leads when it reports
     */
    public ClusterReport(NodeId self, Iterable<NodeId> controllers, PlacementSettings placement) {
        this.self = self;
        this.controllers = new TreeSet<>();
        controllers.forEach(this.controllers::add);
        this.placement = placement;
    }

    public ClusterStatusResponse report(AdminBackend backend, TimeSource time) {
        MetadataImage image = backend.image();
        Liveness liveness = backend.liveness();
        long nowNanos = time.monotonicNanos();
        ClusterStatusResponse.Builder report = ClusterStatusResponse.newBuilder()
                .setClusterId(image.cluster().clusterId())
                .setControllerLeader(self.value())
                .setStreamCount(image.visibleStreams().size())
                .setOpenShardCount(image.openShardCount())
                .setMetadataVersion(image.version())
                .setFeatureLevel(image.cluster().featureLevel())
                .setKnownFeatureLevel(FeatureLevels.KNOWN);
        controllers.forEach(controller -> report.addControllers(controller.value()));
        image.nodes().values().forEach(node -> report.addNodes(node(image, liveness, node, nowNanos)));
        image.groups().values().forEach(group -> report.addGroups(group(liveness, group)));
        image.cluster()
                .backupHistory()
                .last()
                .ifPresent(last -> report.getLastBackupBuilder()
                        .setStartedMillis(last.getStartedMillis())
                        .setSizeBytes(last.getSizeBytes())
                        .setPlace(last.getPlace()));
        for (Finding finding : findings(image, liveness, backend, time)) {
            if (finding.kind().level() == Finding.Level.PROBLEM) {
                report.addProblems(finding.text());
            } else {
                report.addImbalances(finding.text());
            }
        }
        return report.build();
    }

    static NodeStatus node(MetadataImage image, Liveness liveness, NodeInfo node, long nowNanos) {
        NodeStatus.Builder status = NodeStatus.newBuilder()
                .setNodeId(node.id().value())
                .setZone(node.zone())
                .setEndpoint(node.endpoint())
                .setAlive(liveness.isAlive(node.id(), nowNanos))
                .setMillisSinceHeartbeat((nowNanos - liveness.lastHeardNanos(node.id())) / NANOS_PER_MILLI)
                .setVersion(node.version())
                .setDraining(!node.serves())
                .setStopped(liveness.hasStopped(node.id()));
        for (GroupInfo group : image.groups().values()) {
            if (group.replicas().contains(node.id())) {
                status.setReplicaCount(status.getReplicaCount() + 1);
            }
            if (isLeader(liveness, group.id(), node.id())) {
                status.setLeaderCount(status.getLeaderCount() + 1);
            }
        }
        liveness.report(node.id())
                .ifPresent(report ->
                        status.setDiskUsedBytes(report.diskUsedBytes()).setDiskFreeBytes(report.diskFreeBytes()));
        return status.build();
    }

    private static boolean isLeader(Liveness liveness, GroupId group, NodeId node) {
        return liveness.leader(group).filter(claim -> claim.node().equals(node)).isPresent();
    }

    private static GroupStatus group(Liveness liveness, GroupInfo group) {
        GroupStatus.Builder status =
                GroupStatus.newBuilder().setGroup(group.id().value()).setShardCount(group.shardCount());
        liveness.leader(group.id())
                .ifPresent(claim -> status.setLeader(claim.node().value()).setTerm(claim.term()));
        for (NodeId replica : group.replicas()) {
            status.addReplicas(replica.value());
            status.addAppliedIndex(liveness.replica(replica, group.id())
                    .map(NodeReport.Replica::appliedIndex)
                    .orElse(0L));
        }
        return status.build();
    }

    /** Returns everything that the status says. Thread-safe. */
    public List<Finding> findings(AdminBackend backend, TimeSource time) {
        return findings(backend.image(), backend.liveness(), backend, time);
    }

    private List<Finding> findings(MetadataImage image, Liveness liveness, AdminBackend backend, TimeSource time) {
        long nowNanos = time.monotonicNanos();
        List<Finding> findings = new ArrayList<>(findings(image, liveness, nowNanos, time.wallMillis()));
        backend.laggingControllers().forEach((controller, lag) -> {
            // An absent node has been named already.
            if (image.node(controller).isEmpty() || liveness.isAlive(controller, nowNanos)) {
                findings.add(Kind.CONTROLLER.of("The metadata replica on " + controller + " " + lag + "."));
            }
        });
        findings.addAll(backend.findings());
        return findings;
    }

    /** Returns what follows from the metadata and the heartbeats. */
    List<Finding> findings(MetadataImage image, Liveness liveness, long nowNanos, long nowMillis) {
        List<Finding> findings = new ArrayList<>();
        GroupPlanner.problem(image, placement).map(Kind.REPLICATION::of).ifPresent(findings::add);
        GroupPlanner.singleReplicaProblem(image, placement, controllers.size())
                .map(Kind.REPLICATION::of)
                .ifPresent(findings::add);
        findings.addAll(Kind.REPLICATION.ofAll(new ReplicaGrowth(
                        image, HeardHealth.of(liveness, nowNanos), HeardUsage.of(image, liveness, nowNanos), placement)
                .problems()));
        image.nodes().keySet().forEach(node -> findings.addAll(ofNode(node, liveness, nowNanos)));
        HeardClocks.of(liveness, nowNanos)
                .wrong(nowMillis)
                .forEach((node, ahead) -> findings.add(Kind.CLOCK.of("The clock of node " + node + " is "
                        + HeardClocks.describe(ahead) + " the cluster's time; correct the clock.")));
        image.groups()
                .values()
                .forEach(group -> findings.addAll(Kind.REPLICA_GROUP.ofAll(problems(group, liveness, nowNanos))));
        findings.addAll(Kind.LOST_RECORDS.ofAll(lostRecords(image, liveness)));
        findings.addAll(Kind.TIER.ofAll(new HeardTier(image, liveness, nowNanos).problems()));
        findings.addAll(Kind.DATA_KEY.ofAll(missingKeys(image, liveness, nowNanos, nowMillis)));
        CleanerStalls.of(image, liveness, nowNanos)
                .forEach((uid, reason) -> image.stream(uid)
                        .ifPresent(stream -> findings.add(Kind.COMPACTION.of(
                                "The compaction of stream " + stream.name() + " is stalled. " + reason))));
        findings.addAll(Kind.SLOW_CHANGE.ofAll(slowChanges(image, nowMillis)));
        return findings;
    }

    private static List<Finding> ofNode(NodeId node, Liveness liveness, long nowNanos) {
        if (!liveness.isAlive(node, nowNanos)) {
            long seconds = (nowNanos - liveness.lastHeardNanos(node)) / NANOS_PER_MILLI / 1000;
            return List.of(Kind.ABSENT_NODE.of(
                    liveness.hasStopped(node)
                            ? "Node " + node + " was shut down cleanly " + seconds + " s ago."
                            : "Node " + node + " has not sent a heartbeat for " + seconds + " s."));
        }
        return liveness.report(node).stream()
                .flatMap(report ->
                        Stream.concat(report.jobStalls().stream().map(Kind.NODE::of), report.findings().stream()))
                .map(finding -> finding.kind().of("Node " + node + " reports: " + finding.text()))
                .toList();
    }

    private static List<String> slowChanges(MetadataImage image, long nowMillis) {
        List<String> problems = new ArrayList<>();
        for (ProcessInfo process : image.processes().values()) {
            long age = nowMillis - process.startedMillis();
            if (process instanceof ProcessInfo.Relocating move) {
                if (age > SLOW_MOVE_MILLIS) {
                    problems.add("The replica of group " + move.group().value() + " has been moving " + move.route()
                            + " for " + age / 1000 + " s.");
                }
            } else if (age > SLOW_PROCESS_MILLIS) {
                problems.add("A change to stream "
                        + image.stream(process.streamUid())
                                .map(stream -> stream.name() + " (" + stream.status() + ")")
                                .orElse("number " + process.streamUid())
                        + " has been in progress for " + age / 1000 + " s.");
            }
        }
        return problems;
    }

    private static List<String> problems(GroupInfo group, Liveness liveness, long nowNanos) {
        List<String> problems = new ArrayList<>();
        List<NodeId> silent = group.replicas().stream()
                .filter(node -> !liveness.isAlive(node, nowNanos))
                .toList();
        boolean majority = silent.size() * 2 < group.replicas().size();
        if (!majority) {
            problems.add("Group " + group.id().value() + " has lost its majority: " + silent + " of " + group.replicas()
                    + " are not alive; its shards cannot accept records.");
        } else if (liveness.leader(group.id()).isEmpty()) {
            problems.add("Group " + group.id().value() + " has no known leader.");
        } else if (!silent.isEmpty()) {
            problems.add("Group " + group.id().value() + " runs without " + silent + ".");
        } else {
            List<NodeId> empty = emptyReplicas(group, liveness);
            if (!empty.isEmpty()) {
                problems.add("Group " + group.id().value() + " has empty replicas on "
                        + empty.stream().map(NodeId::value).collect(Collectors.joining(", "))
                        + "; they are being copied from the leader.");
            }
        }
        for (NodeId node : group.replicas()) {
            liveness.replica(node, group.id())
                    .filter(replica ->
                            !silent.contains(node) && !replica.problem().isEmpty())
                    .ifPresent(replica -> problems.add("The replica of group "
                            + group.id().value() + " on " + node + " " + replica.problem() + "."));
        }
        return problems;
    }

    private static List<String> lostRecords(MetadataImage image, Liveness liveness) {
        List<String> problems = new ArrayList<>();
        Map<Long, Long> byStream = new TreeMap<>();
        for (GroupInfo group : image.groups().values()) {
            Map<Long, Long> inGroup = new TreeMap<>();
            group.replicas().stream()
                    .flatMap(node -> liveness.replica(node, group.id()).stream())
                    .forEach(replica ->
                            replica.lostRecords().forEach((stream, count) -> inGroup.merge(stream, count, Math::max)));
            inGroup.forEach((stream, count) -> byStream.merge(stream, count, Long::sum));
        }
        byStream.forEach((uid, count) -> image.stream(uid)
                .ifPresent(stream -> problems.add("No replica has an intact copy of " + count + " records of stream "
                        + stream.name() + ", and readers stop there. Skipping them loses them for good; a backup"
                        + " may still have them, and can be restored on other servers. To skip them, run 'millrace cluster"
                        + " skip-lost-records " + stream.name() + "'.")));
        return problems;
    }

    private static List<String> missingKeys(MetadataImage image, Liveness liveness, long nowNanos, long nowMillis) {
        List<String> problems = new ArrayList<>();
        for (NodeId node : image.nodes().keySet()) {
            MissingKeys missing = liveness.missingKeys(node);
            String streams = MissingKeys.describe(image, missing.streams());
            if (!streams.isEmpty() && !missing.unwrapping() && liveness.isAlive(node, nowNanos)) {
                problems.add("Node " + node + " lacks data keys of " + streams + ". " + missing.reason());
            }
        }
        List<Long> withoutAny = image.streams().values().stream()
                .filter(stream -> stream.options().isEncrypted()
                        && stream.options().currentKey().isEmpty()
                        && nowMillis - stream.createdMillis() > SLOW_PROCESS_MILLIS)
                .map(StreamInfo::uid)
                .toList();
        if (!withoutAny.isEmpty()) {
            problems.add("No data key has been created for " + MissingKeys.describe(image, withoutAny)
                    + ", so writes are rejected. See the log of the leading controller.");
        }
        return problems;
    }

    /** Replicas that have nothing yet of what the leader has. */
    private static List<NodeId> emptyReplicas(GroupInfo group, Liveness liveness) {
        boolean leaderIsEmpty = liveness.leader(group.id())
                .filter(claim -> hasApplied(liveness, claim.node(), group.id()))
                .isEmpty();
        return leaderIsEmpty
                ? List.of()
                : group.replicas().stream()
                        .filter(node -> !hasApplied(liveness, node, group.id()))
                        .toList();
    }

    private static boolean hasApplied(Liveness liveness, NodeId node, GroupId group) {
        return liveness.replica(node, group)
                .filter(replica -> replica.appliedIndex() > 0)
                .isPresent();
    }
}
