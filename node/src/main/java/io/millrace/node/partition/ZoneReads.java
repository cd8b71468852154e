package io.millrace.node.partition;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.cluster.ClusterView;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.PartitionFetch;

/** Decides which node serves a fetch that names the consumer's zone, as in Kafka's KIP-392. Thread-safe. */
public final class ZoneReads {

    private final ClusterView view;
    private final String zone;
    private final boolean inZone;

    public ZoneReads(ClusterView view, FetchBatchesRequest request) {
        this.view = view;
        zone = request.getZone();
        inZone = !zone.isEmpty()
                && view.image()
                        .node(view.self())
                        .filter(self -> self.zone().equals(zone))
                        .isPresent();
    }

    /** Returns whether this node is in the consumer's zone, and so may serve partitions that it follows. */
    boolean isInZone() {
        return inZone;
    }

    /** Returns the broker number of a follower that should serve a partition instead of this node, or 0. */
    int preferredBroker(LedPartition partition, PartitionFetch wanted) {
        if (zone.isEmpty() || inZone || !wanted.getMayRedirect()) {
            return 0;
        }
        MetadataImage image = view.image();
        return image.group(partition.info().group()).stream()
                .flatMap(group -> group.replicas().stream())
                .flatMap(node -> image.node(node).stream())
                .filter(node -> node.zone().equals(zone) && node.broker().listens())
                .filter(node -> !partition.replica().log().laggingMembers().containsKey(node.id()))
                .mapToInt(node -> node.broker().id())
                .findFirst()
                .orElse(0);
    }
}
