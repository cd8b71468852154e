package io.millrace.node.cluster;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.throttle.ReplicaDisk;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's view of the cluster: the latest image, the local replicas, and the leaders. The image follower, the
 * heartbeats and the replica host update it, and all other components read it. Thread-safe.
 */
public final class NodeCluster implements ClusterView {

    private static final Logger LOG = LoggerFactory.getLogger(NodeCluster.class);

    /** The node that leads a group in a term. */
    public record Heard(NodeId leader, long term) {}

    private final NodeId self;
    private final Map<GroupId, GroupReplica> replicas = new ConcurrentSkipListMap<>();
    private final Map<GroupId, Heard> heard = new ConcurrentHashMap<>();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile MetadataImage image = MetadataImage.EMPTY;
    private volatile Map<NodeId, ReplicaDisk> disks = Map.of();
    private volatile double localFill;
    private volatile Supplier<List<GroupId>> stores = List::of;

    public NodeCluster(NodeId self) {
        this.self = self;
    }

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    @Override
    public Optional<NodeId> leader(GroupId group) {
        return leaderWithTerm(group).map(Heard::leader);
    }

    /** Returns a group's leader. The local replica's view takes precedence unless the controller knows of a later term. */
    public Optional<Heard> leaderWithTerm(GroupId group) {
        GroupReplica replica = replicas.get(group);
        Leadership local = replica == null ? Leadership.UNKNOWN : replica.log().leadership();
        Heard reported = heard.get(group);
        if (reported != null && (local.leader() == null || reported.term > local.term())) {
            return Optional.of(reported);
        }
        return local.knownLeader().map(leader -> new Heard(leader, local.term()));
    }

    @Override
    public Optional<GroupReplica> replica(GroupId group) {
        return Optional.ofNullable(replicas.get(group));
    }

    /** Returns all replicas on this node, ordered by group. */
    public Collection<GroupReplica> replicas() {
        return List.copyOf(replicas.values());
    }

    @Override
    public List<ReplicaDisk> disks(GroupId group) {
        Map<NodeId, ReplicaDisk> known = disks;
        List<ReplicaDisk> ofGroup = new ArrayList<>();
        for (NodeId node : image.group(group).map(GroupInfo::replicas).orElse(List.of())) {
            ReplicaDisk reported = known.get(node);
            if (node.equals(self)) {
                ofGroup.add(new ReplicaDisk(self, localFill, reported == null ? 0 : reported.excess()));
            } else if (reported != null) {
                ofGroup.add(reported);
            }
        }
        return ofGroup;
    }

    /** Updates the disk usage that nodes have reported to the controller. */
    void disksHeard(Map<NodeId, ReplicaDisk> fills) {
        disks = Map.copyOf(fills);
    }

    /** Updates this node's disk usage. A report through the controller takes seconds, in which writers can fill a small disk. */
    public void diskMeasured(DiskSpace disk) {
        localFill = disk.fill();
    }

    @Override
    public List<GroupId> stores() {
        return stores.get();
    }

    /** Sets how the stores on the disk are listed. */
    void listStoresWith(Supplier<List<GroupId>> listing) {
        stores = listing;
    }

    @Override
    public AutoCloseable onChange(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** Updates the image. */
    public void imageChanged(MetadataImage next) {
        image = next;
        changed();
    }

    /** Registers a replica that now runs on this node. */
    public void replicaAdded(GroupReplica replica) {
        replicas.put(replica.group(), replica);
        replica.log().onLeadershipChange(leadership -> changed());
        changed();
    }

    /** Unregisters a replica that is about to be removed. */
    public void replicaRemoved(GroupId group) {
        if (replicas.remove(group) != null) {
            changed();
        }
    }

    /** Updates the leaders that nodes have reported to the controller, each with its term. */
    void leadersHeard(Map<GroupId, Map.Entry<NodeId, Long>> leaders) {
        Map<GroupId, Heard> next = new TreeMap<>();
        leaders.forEach((group, claim) -> next.put(group, new Heard(claim.getKey(), claim.getValue())));
        if (!next.equals(heard)) {
            heard.keySet().retainAll(next.keySet());
            heard.putAll(next);
            changed();
        }
    }

    private void changed() {
        for (Runnable listener : listeners) {
            try {
                listener.run();
            } catch (RuntimeException e) {
                LOG.error("A cluster change listener failed", e);
            }
        }
    }
}
