package io.millrace.controller.group.session;

/**
 * A lease and the proof that its holder is the present one.
 *
 * @param shardUid unique number of the shard
 * @param epoch epoch of the assignment
 */
public record LeaseEpoch(long shardUid, long epoch) {}
