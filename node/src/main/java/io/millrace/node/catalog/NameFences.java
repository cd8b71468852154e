package io.millrace.node.catalog;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.state.ShardView;

/**
 * Keeps a node with late metadata from serving a deleted stream under a name that another stream may have by now (ADR 0124).
 *
 * <p>A node learns of a deletion from the controllers, and nothing bounds how late. So the deletion also reaches the shards
 * through their own log, as a fence. Its epoch is a UID that the metadata has given out with the deletion or after it. A node
 * whose image has not given out that UID yet knows that it has missed a change of the stream. Thread-safe.
 */
public final class NameFences {
    private NameFences() {}

    /** Throws UNAVAILABLE if this node's replica shows that the image is too old to say which stream a shard's name means. */
    public static void check(ClusterView view, MetadataImage image, ShardInfo shard) {
        view.replica(shard.group())
                .flatMap(replica -> replica.shard(shard.uid()))
                .ifPresent(it -> check(image, it));
    }

    /** Throws UNAVAILABLE if the shard has a fence that the image does not know. */
    public static void check(MetadataImage image, ShardView shard) {
        if (shard.mirror().fenceEpoch() > 0
                && shard.mirror().fenceEpoch() >= image.cluster().nextUid()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "The stream was deleted, encrypted, promoted or demoted, and this server's metadata is behind. Try again.");
        }
    }
}
