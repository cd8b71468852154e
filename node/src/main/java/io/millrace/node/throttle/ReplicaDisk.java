package io.millrace.node.throttle;

import io.millrace.common.id.NodeId;

/**
 * The disk of a live replica.
 *
 * @param fill its used share, from 0 to 1
 * @param excess the part of that which does not count against writers, because a majority has more room
 */
public record ReplicaDisk(NodeId node, double fill, double excess) {}
