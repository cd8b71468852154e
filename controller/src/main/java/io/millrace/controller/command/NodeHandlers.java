package io.millrace.controller.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeDuty;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.proto.storage.v1.DrainNodeCommand;
import io.millrace.proto.storage.v1.NodeGone;
import java.util.Optional;

/** Drains and removes nodes. What depends on who is alive, the leader has looked at before. */
final class NodeHandlers {

    private NodeHandlers() {}

    static Outcome drain(MetadataImage image, DrainNodeCommand command) {
        NodeId id = new NodeId(command.getNodeId());
        NodeDuty duty = command.getDraining() ? NodeDuty.DRAINING : NodeDuty.SERVING;
        NodeInfo node = image.nodes().get(id);
        if (node == null) {
            return unknown(image, id);
        }
        return node.duty() == duty ? Outcome.UNCHANGED : Outcome.done(MetadataRecords.node(node.withDuty(duty)));
    }

    static Outcome remove(MetadataImage image, NodeGone command) {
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
}
