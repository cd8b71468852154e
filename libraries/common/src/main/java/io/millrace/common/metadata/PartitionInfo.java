package io.millrace.common.metadata;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A Kafka partition: a chain of shards in one replica group, of which at most the last is open. A Kafka offset is a
 * link's base offset plus the offset in its shard. Each link ends where the next one begins.
 *
 * @param number the number in the stream, from 0
 * @param group the replica group of all its shards
 * @param links the shards, oldest first; empty only in an idle partition whose shards have all expired
 * @param endOffset the Kafka offset after the last record; present only while the partition is idle
 */
public record PartitionInfo(int number, GroupId group, List<Link> links, OptionalLong endOffset) {
    public PartitionInfo {
        links = List.copyOf(links);
    }

    /**
     * One shard of a partition.
     *
     * @param baseOffset the Kafka offset of the shard's offset 0
     */
    public record Link(ShardId shard, long baseOffset) {}

    /** Returns a partition that begins with an open shard. */
    public static PartitionInfo startingWith(int number, ShardInfo shard) {
        return new PartitionInfo(number, shard.group(), List.of(new Link(shard.id(), 0)), OptionalLong.empty());
    }

    /** Returns whether the partition has no open shard. It stays readable, and a later shard may continue it. */
    public boolean isIdle() {
        return endOffset.isPresent();
    }

    /** Returns the link that takes new records, unless the partition is idle. */
    public Optional<Link> openLink() {
        return isIdle() ? Optional.empty() : Optional.of(links.get(links.size() - 1));
    }

    /** Returns the newest link, whether or not it is open. */
    public Optional<Link> lastLink() {
        return links.isEmpty() ? Optional.empty() : Optional.of(links.get(links.size() - 1));
    }

    /** Returns the last link that begins at or before a Kafka offset; empty if the offset is before all links. */
    public Optional<Link> linkAt(long offset) {
        for (int i = links.size() - 1; i >= 0; i--) {
            if (links.get(i).baseOffset() <= offset) {
                return Optional.of(links.get(i));
            }
        }
        return Optional.empty();
    }
}
