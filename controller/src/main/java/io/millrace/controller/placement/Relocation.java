package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;

/**
 * A replica that should be on another node.
 *
 * @param group its group
 * @param from node that holds it, or {@code to} if the group is to gain a replica
 * @param to node that should
 */
public record Relocation(GroupId group, NodeId from, NodeId to) {
    public boolean addsReplica() {
        return from.equals(to);
    }
}
