package io.millrace.controller.cluster.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeDuty;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.proto.storage.v1.CreateGroupsCommand;
import io.millrace.proto.storage.v1.DrainNodeCommand;
import io.millrace.proto.storage.v1.GroupState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.NodeGone;
import io.millrace.proto.storage.v1.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Drains and removes nodes. What depends on who is alive, the leader has looked at before. */
public final class NodeHandlers {

    private NodeHandlers() {}

    public static Outcome drain(MetadataImage image, DrainNodeCommand command) {
        NodeId id = new NodeId(command.getNodeId());
        NodeDuty duty = command.getDraining() ? NodeDuty.DRAINING : NodeDuty.SERVING;
        NodeInfo node = image.nodes().get(id);
        if (node == null) {
            return unknown(image, id);
        }
        return node.duty() == duty ? Outcome.UNCHANGED : Outcome.done(MetadataRecords.node(node.withDuty(duty)));
    }

    public static Outcome remove(MetadataImage image, NodeGone command) {
        NodeId id = new NodeId(command.getNodeId());
        if (!image.nodes().containsKey(id)) {
            return unknown(image, id);
        }
        long held = image.groups().values().stream()
                .filter(group -> group.replicas().contains(id))
                .count();
        if (held > 0) {
            return CommandRefusals.inUse(
                    "Node " + id + " holds " + held + " replicas; drain it first: millrace node drain " + id);
        }
        Optional<ProcessInfo.Relocating> move = image.relocations()
                .filter(moving -> moving.to().equals(id) || moving.from().equals(id))
                .findFirst();
        return move.isPresent()
                ? CommandRefusals.inUse("A replica of " + move.get().group() + " is being moved to node " + id
                        + "; wait until the move has finished.")
                : Outcome.done(MetadataRecords.nodeGone(id));
    }

    private static Outcome.Refused unknown(MetadataImage image, NodeId node) {
        return new Outcome.Refused(
                ErrorCode.RESOURCE_NOT_FOUND,
                "There is no node " + node + "; the nodes are " + image.nodes().keySet() + ".");
    }

    /**
     * Takes a node in. A new incarnation replaces the old one and keeps its duty and broker number. The zone of a node that holds replicas must not change:
     * its groups were placed by it.
     */
    public static Outcome register(MetadataImage image, NodeState command) {
        NodeInfo announced = MetadataRecords.node(command);
        NodeInfo known = image.nodes().get(announced.id());
        NodeInfo node =
                known == null ? announced : announced.withDuty(known.duty()).withBroker(known.broker());
        if (node.zone().isEmpty()) {
            return CommandRefusals.constraint("", "zone", "not be empty; set the node's zone");
        }
        if (node.equals(known)) {
            return Outcome.UNCHANGED;
        }
        if (known != null && !known.zone().equals(node.zone()) && holdsReplicas(image, node)) {
            return CommandRefusals.inUse("Node " + node.id() + " holds replicas in zone " + known.zone()
                    + " and cannot move to zone " + node.zone() + "; give the new node another ID.");
        }
        return Outcome.done(MetadataRecords.node(node));
    }

    private static boolean holdsReplicas(MetadataImage image, NodeInfo node) {
        return image.groups().values().stream()
                .anyMatch(group -> group.replicas().contains(node.id()));
    }

    /** Takes new groups in, if the plan still fits the image. */
    public static Outcome createGroups(MetadataImage image, CreateGroupsCommand command) {
        int next = image.nextGroupNumber();
        List<MetadataRecord> records = new ArrayList<>();
        for (GroupState group : command.getGroupsList()) {
            GroupId id = new GroupId(group.getGroup());
            List<NodeId> replicas = MetadataRecords.replicas(group);
            if (id.value() != next++ || replicas.isEmpty()) {
                return CommandRefusals.inUse("The plan for " + id + " is out of date.");
            }
            if (!image.nodes().keySet().containsAll(replicas)) {
                return CommandRefusals.inUse("The plan for " + id + " names an unknown node.");
            }
            records.add(MetadataRecords.group(id, replicas));
        }
        return Outcome.done(records);
    }
}
