package io.millrace.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Manages consumer groups. It reports which worker reads each shard, how far it has read and why a shard is not being
 * read, and it resets the position of a stopped group.
 *
 * <p>All methods block. They report failures by throwing {@link io.millrace.common.error.MillraceException}, with
 * RESOURCE_NOT_FOUND if the group does not exist. Instances are thread-safe.
 */
public interface GroupAdmin {

    /** {@return all groups, without their workers and leases, sorted by name} */
    List<GroupDescription> listGroups();

    /**
     * Describes a group, including its workers and leases.
     *
     * @param group the name of the group
     * @return the state of the group
     */
    GroupDescription describeGroup(String group);

    /**
     * Reports how far a group lags behind its streams.
     *
     * @param group the name of the group
     * @return the lag, based on the responses of those servers that hold the shards and could be reached
     */
    GroupLag groupLag(String group);

    /**
     * Returns the committed offsets of a Kafka group and, if the caller has {@code millrace:GroupLag}, its lag.
     *
     * @param group the name of the group
     * @return every partition of the group's topics, sorted by topic and number; empty for other kinds of groups
     */
    List<GroupPartition> groupPartitions(String group);

    /**
     * Explains why each shard of the group's streams is or is not held by a worker.
     *
     * @param group the name of the group
     * @return one explanation per shard and one per missing stream, sorted by stream and shard
     */
    List<ShardExplanation> explainGroup(String group);

    /**
     * Resets the position of a group that has no workers, discarding its progress in the given streams, and reports the old and
     * new offsets.
     *
     * @param group the name of the group
     * @param streams the streams that the group reads, each with its new start position: {@code TRIM_HORIZON},
     *     {@code LATEST} or a timestamp
     * @param clock what a time refers to. For {@code TIMESTAMP}, the caller also needs {@code kinesis:GetShardIterator}.
     * @param dryRun true to check the reset and report its changes without making them
     * @return the changes
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the group has workers or held leases
     */
    GroupReset resetOffsets(String group, Map<String, StartPosition> streams, GroupReset.Clock clock, boolean dryRun);

    /**
     * Does what {@link #resetOffsets} does, but creates a Kafka consumer group if no group has the name.
     *
     * @param group the name of the group
     * @param streams the streams, each with its start position
     * @param clock what a time refers to
     * @param dryRun true to check the reset and report its changes without making them
     * @return the changes
     * @throws io.millrace.common.error.MillraceException as {@link #resetOffsets} does
     */
    GroupReset resetOrCreate(String group, Map<String, StartPosition> streams, GroupReset.Clock clock, boolean dryRun);

    /**
     * Moves a group that has no workers to offsets, such as the {@link GroupReset#oldOffsets()} of a reset.
     *
     * @param group the name of the group
     * @param offsets the offsets. One that has expired is replaced with the first retained one.
     * @param dryRun true to check the reset and report its changes without making them
     * @return the changes
     * @throws io.millrace.common.error.MillraceException as {@link #resetOffsets} does, and with INVALID_ARGUMENT if an
     *     offset is beyond the end
     */
    GroupReset restoreOffsets(String group, List<GroupReset.Offset> offsets, boolean dryRun);

    /**
     * Deletes a group that has no workers, together with its checkpoints.
     *
     * @param group the name of the group
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the group has workers or held leases
     */
    void deleteGroup(String group);

    /**
     * Lists the groups that have had no workers, commits or resets for a time. The groups of deliveries and functions, and
     * those that read a mirror stream, are never idle.
     *
     * @param idle the minimum time since a group was last used
     * @return the groups, sorted by name
     */
    List<IdleGroupDescription> listIdleGroups(Duration idle);

    /**
     * Deletes a group together with its checkpoints or offsets, unless it has been used recently.
     *
     * @param group the name of the group
     * @param idle the minimum time since the group was last used
     * @param dryRun true to check the request, including its permission, without deleting the group
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the group has not been idle for that long
     */
    void deleteIdleGroup(String group, Duration idle, boolean dryRun);

    /**
     * Publishes the progress of a reader that stores its positions itself, so that {@link #groupLag}, the console and
     * the metrics show its lag. The positions become the offsets of a Kafka group without members, which is created if
     * necessary. The caller needs {@code millrace:Checkpoint} on the group.
     *
     * @param group the name of the group
     * @param stream the name of the stream
     * @param nextOffsets a {@link ShardEvent#nextOffset()} for each shard that is being read or waits for its parents,
     *     by shard ID. Other shards count as read to their end if they are older than the newest of these.
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the group has members or belongs to
     *     another kind of consumer
     */
    void commitOffsets(String group, String stream, Map<String, Long> nextOffsets);

    /**
     * Commits the offset of one partition for a Kafka group without members, which is created if necessary. The caller
     * needs {@code millrace:Checkpoint} on the group.
     *
     * @param group the name of the group
     * @param stream the name of the stream
     * @param partition the number of the partition
     * @param offset the next Kafka offset that the group reads
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the group has members or belongs to
     *     another kind of consumer
     */
    void commitOffset(String group, String stream, int partition, long offset);

    /**
     * Imports the leases and checkpoints of a Kinesis Client Library application into its lease table, creating the
     * table if necessary. Items that are already in the table are left unchanged, so the call is safe to retry.
     *
     * @param application the name of the application, which is also the name of its table
     * @param items the items of the old table, as maps from attribute name to value. Each value is a {@code String}, a
     *     {@code BigDecimal}, a {@code Boolean}, a {@code byte[]}, a {@code Set} of strings or numbers, or a
     *     {@code List} or {@code Map} of such values.
     * @return the number of items that were added
     */
    int importLeases(String application, List<Map<String, Object>> items);
}
