package io.millrace.client;

import io.millrace.common.hash.HashKeyRange;
import java.util.List;
import java.util.Optional;

/**
 * A shard, as recorded by the control plane.
 *
 * @param shardId the ID of the shard, for example {@code shardId-000000000003}
 * @param uid a number that uniquely identifies the shard within the cluster
 * @param parents the IDs of the parent shards: none, one after a split, or two after a merge
 * @param range the hash key range of the shard
 * @param startingSequenceNumber the lowest sequence number that the shard can contain, in decimal
 * @param endingSequenceNumber the highest sequence number of a closed shard, or empty while the shard is open
 * @param group the number of the replica group that stores the shard
 * @param leaderNode the node that leads the replica group, or empty if it is unknown
 */
public record ShardDescription(
        String shardId,
        long uid,
        List<String> parents,
        HashKeyRange range,
        String startingSequenceNumber,
        Optional<String> endingSequenceNumber,
        int group,
        Optional<String> leaderNode) {

    /**
     * Creates a description, copying the parent IDs.
     *
     * @param shardId the ID of the shard, for example {@code shardId-000000000003}
     * @param uid a number that uniquely identifies the shard within the cluster
     * @param parents the IDs of the parent shards: none, one after a split, or two after a merge
     * @param range the hash key range of the shard
     * @param startingSequenceNumber the lowest sequence number that the shard can contain, in decimal
     * @param endingSequenceNumber the highest sequence number of a closed shard, or empty while the shard is open
     * @param group the number of the replica group that stores the shard
     * @param leaderNode the node that leads the replica group, or empty if it is unknown
     */
    public ShardDescription {
        parents = List.copyOf(parents);
    }

    /** {@return whether the shard accepts records} */
    public boolean isOpen() {
        return endingSequenceNumber.isEmpty();
    }
}
