package io.millrace.controller.liveness;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import java.util.Collection;

/**
 * Decides how far each disk counts against writers. One full disk must not stop a cluster, so a node counts only as
 * much as the nodes that would have to do without it. It may then fill up and stop. That is acceptable only if
 * <em>all</em> of its groups and the controllers keep a healthy majority with room, because writes to one group fill the
 * disk for the others too. Pure.
 */
public final class HeardDisks {
    /** Disks that fill together differ a little, also because they report at different moments. None of them is given up. */
    private static final double MIN_EXCESS = 0.05;

    private final MetadataImage image;
    private final Collection<NodeId> controllers;
    private final Liveness heard;
    private final long nowNanos;

    public HeardDisks(MetadataImage image, Collection<NodeId> controllers, Liveness heard, long nowNanos) {
        this.image = image;
        this.controllers = controllers;
        this.heard = heard;
        this.nowNanos = nowNanos;
    }

    /** Returns the used share of a node's disk, or 0 if the node is not alive. */
    public double fill(NodeId node) {
        return heard.isAlive(node, nowNanos)
                ? heard.report(node).map(NodeReport::diskFill).orElse(0.0)
                : 0;
    }

    /** Returns the part of a node's {@link #fill} that does not count. */
    public double excess(NodeId node) {
        double needed = majorityWithout(node, GroupId.METADATA, controllers);
        for (GroupInfo group : image.groups().values()) {
            needed = Math.max(needed, majorityWithout(node, group.id(), group.replicas()));
        }
        double excess = fill(node) - needed;
        return excess < MIN_EXCESS ? 0 : excess;
    }

    /** Returns the fullest disk of the emptiest majority that leaves a node out, or 1 if there is no such majority. */
    private double majorityWithout(NodeId node, GroupId group, Collection<NodeId> members) {
        if (!members.contains(node)) {
            return 0;
        }
        return members.stream()
                .filter(other -> !other.equals(node) && isReliable(other, group))
                .mapToDouble(this::fill)
                .sorted()
                .skip(members.size() / 2)
                .findFirst()
                .orElse(1);
    }

    /** A controller that is no node sends no heartbeats. */
    private boolean isReliable(NodeId node, GroupId group) {
        return image.node(node).isEmpty()
                || (heard.isAlive(node, nowNanos)
                        && heard.replica(node, group)
                                .map(replica -> replica.problem().isEmpty())
                                .orElse(true));
    }
}
