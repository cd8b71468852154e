package io.millrace.node.replica.repair;

import io.millrace.node.replica.state.ShardView;

/**
 * The hash of a shard's contents.
 *
 * @param view the shard when it was hashed
 * @param sha256 the 32 bytes of the hash
 * @param bytes the size of the blocks that were hashed
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares results
public record ShardDigestResult(ShardView view, byte[] sha256, long bytes) {}
