package io.millrace.controller.placement;

import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.placement.LeaderBalancer.Transfer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides what missing data keys mean for leadership and for stops. While the key service is down, the keys exist only in
 * the memory of servers that have not restarted, so those servers should lead and keep running. Pure; not thread-safe.
 *
 * <p>Each heartbeat lists the streams for which its node lacks keys, and the nodes are compared with each other. A node
 * may not stop while it has keys that another lacks. It is not ready while it lacks keys that another may have, or before
 * its first attempts have ended. If every node that lacks any key were unready, a load balancer would drop all servers,
 * and one deleted master key would become an outage of all streams. A replica without keys still votes, copies and
 * repairs. Treating it as unhealthy would block its own restart and every move of a replica.
 *
 * <p>Raft knows nothing about keys, so an election or a forced stop can make a node without keys the leader. It hands
 * over after its next heartbeat. The first restart during an outage is allowed, because no server has noticed the outage.
 */
public final class KeyCoverage {

    private final MetadataImage image;
    private final ReplicaHealth health;
    private final Map<NodeId, Map<GroupId, Long>> unservable = new HashMap<>();

    public KeyCoverage(MetadataImage image, ReplicaHealth health) {
        this.image = image;
        this.health = health;
    }

    /** Returns the healthy replicas that lack keys for the fewest of a group's streams. */
    public List<NodeId> bestLeaders(GroupInfo group) {
        List<NodeId> healthy = group.replicas().stream()
                .filter(node -> health.isWell(group.id(), node))
                .toList();
        long fewest = healthy.stream()
                .mapToLong(node -> unservableStreams(group.id(), node))
                .min()
                .orElse(0);
        return healthy.stream()
                .filter(node -> unservableStreams(group.id(), node) == fewest)
                .toList();
    }

    /** Returns the transfer that lets a group serve more of its streams than under its present leader, if there is one. */
    public Optional<Transfer> transfer(GroupInfo group, NodeId leader) {
        long now = unservableStreams(group.id(), leader);
        List<NodeId> best = now == 0 ? List.of() : bestLeaders(group);
        if (best.isEmpty() || unservableStreams(group.id(), best.get(0)) >= now) {
            return Optional.empty();
        }
        return Optional.of(new Transfer(group.id(), leader, best.get(group.id().value() % best.size())));
    }

    /** Returns a transfer away from an unhealthy leader, if a healthy replica can serve as many of the group's streams. */
    public Optional<Transfer> transferToHealthy(GroupInfo group, NodeId leader) {
        List<NodeId> heirs = bestLeaders(group).stream()
                .filter(node -> !node.equals(leader))
                .filter(node -> unservableStreams(group.id(), node) <= unservableStreams(group.id(), leader))
                .toList();
        return heirs.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Transfer(group.id(), leader, heirs.get(group.id().value() % heirs.size())));
    }

    /** Returns one sentence for each other node that lacks keys which a node has and needs for its replicas. */
    List<String> objectionsToStopping(NodeId node) {
        List<String> objections = new ArrayList<>();
        if (!health.isAlive(node)) {
            return objections;
        }
        Set<Long> lacksToo = health.streamsWithoutKeys(node);
        for (NodeId other : image.nodes().keySet()) {
            List<Long> atRisk = health.streamsWithoutKeys(other).stream()
                    .filter(stream -> !lacksToo.contains(stream))
                    .filter(stream -> groupsOf(stream).stream()
                            .flatMap(group -> image.group(group).stream())
                            .anyMatch(group -> group.replicas().contains(node)))
                    .toList();
            if (!atRisk.isEmpty()) {
                objections.add("Node " + other + " lacks data keys of " + MissingKeys.describe(image, atRisk) + ", and "
                        + node + " may not get them again after a restart. Wait until " + other + " has its keys.");
            }
        }
        return objections;
    }

    private long unservableStreams(GroupId group, NodeId node) {
        return unservable
                .computeIfAbsent(
                        node,
                        absent -> health.streamsWithoutKeys(node).stream()
                                .flatMap(stream -> groupsOf(stream).stream())
                                .collect(Collectors.groupingBy(id -> id, Collectors.counting())))
                .getOrDefault(group, 0L);
    }

    private Set<GroupId> groupsOf(long streamUid) {
        return image.stream(streamUid).stream()
                .flatMap(stream -> stream.allShards().stream())
                .map(ShardInfo::group)
                .collect(Collectors.toSet());
    }
}
