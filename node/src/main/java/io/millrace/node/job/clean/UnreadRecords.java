package io.millrace.node.job.clean;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.internal.v1.ShardHold;
import java.util.List;

/** Knows the records that deliveries and functions have yet to read. Thread-safe, and must not block. */
@FunctionalInterface
public interface UnreadRecords {
    /** Returns the holds on a shard that this node leads. While they are unknown, one covers the whole shard. */
    List<ShardHold> holds(MetadataImage image, StreamInfo stream, ShardView shard);
}
