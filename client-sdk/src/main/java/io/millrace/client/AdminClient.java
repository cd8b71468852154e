package io.millrace.client;

import io.millrace.common.hash.HashKey;
import io.millrace.common.metadata.StreamMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Manages streams, shards, consumers and tags, and reports the state of the cluster. If no server has accepted a
 * request, the client retries it on another server.
 *
 * <p>Every method blocks until the response arrives or the client's admin timeout expires, and reports failures by
 * throwing {@link io.millrace.common.error.MillraceException}. Instances are thread-safe.
 */
public interface AdminClient {

    /**
     * Starts creating a stream with a retention period of 24 hours. The stream can be used once it is ACTIVE.
     *
     * @param name the name: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
     * @param shards the initial number of shards, or 0 for the default of 1
     */
    default void createStream(String name, int shards) {
        createStream(NewStream.provisioned(name, shards));
    }

    /**
     * Starts creating a provisioned stream, whose shard count changes only on request.
     *
     * @param name the name: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
     * @param shards the initial number of shards, or 0 for the default of 1
     * @param retention how long records are retained, or zero for the default of 24 hours
     * @param maxRecordKib the maximum record size in KiB, or 0 for the default of 1024
     * @param tags the tags by key; may be empty
     */
    default void createStream(String name, int shards, Duration retention, int maxRecordKib, Map<String, String> tags) {
        createStream(new NewStream(name, StreamMode.PROVISIONED, shards, retention, maxRecordKib, tags));
    }

    /**
     * Starts creating a stream. The stream can be used once it is ACTIVE.
     *
     * @param stream the name, shard count and settings of the stream
     */
    void createStream(NewStream stream);

    /**
     * Waits until a stream is ACTIVE and every open shard has a known leader.
     *
     * @param name the name of the stream
     * @param timeout the maximum time to wait
     * @throws io.millrace.common.error.MillraceException with TIMEOUT if the timeout expires first
     */
    void awaitActive(String name, Duration timeout);

    /**
     * Starts deleting a stream that has no registered consumers. Use {@link #awaitDeleted} to wait for completion.
     *
     * @param name the name of the stream
     */
    void deleteStream(String name);

    /**
     * Starts deleting a stream and its registered consumers.
     *
     * @param name the name of the stream
     */
    void deleteStreamAndConsumers(String name);

    /**
     * Waits until a stream no longer exists, so that its name can be reused. Returns immediately if there is no such
     * stream, or if a new stream has taken the name in the meantime.
     *
     * @param name the name of the stream
     * @param timeout the maximum time to wait
     * @throws io.millrace.common.error.MillraceException with TIMEOUT if the timeout expires first, or if the deletion
     *     was never requested
     */
    void awaitDeleted(String name, Duration timeout);

    /**
     * Describes a stream, without listing its shards.
     *
     * @param name the name of the stream
     * @return the status and settings of the stream
     */
    StreamDescription describeStream(String name);

    /** {@return all streams, sorted by name} */
    List<StreamDescription> listStreams();

    /**
     * Lists the shards of a stream that match a filter, sorted by shard number.
     *
     * @param stream the name of the stream
     * @param filter the filter that selects the shards
     * @return the matching shards, or an empty list if none match
     */
    List<ShardDescription> listShards(String stream, ShardFilter filter);

    /**
     * Lists all shards of a stream that are within the retention period, sorted by shard number.
     *
     * @param stream the name of the stream
     * @return the open and closed shards
     */
    default List<ShardDescription> listShards(String stream) {
        return listShards(stream, ShardFilter.all());
    }

    /**
     * Splits an open shard in two at the given hash key.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the open shard to split
     * @param newStartingHashKey the first hash key of the upper child; must be greater than the shard's first key + 1
     *     and less than its last key
     */
    void splitShard(String stream, String shardId, HashKey newStartingHashKey);

    /**
     * Merges two open shards whose hash key ranges are adjacent.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the lower shard
     * @param adjacentShardId the ID of the shard whose range immediately follows that of the lower shard
     */
    void mergeShards(String stream, String shardId, String adjacentShardId);

    /**
     * Starts splitting and merging shards until the stream has the given number of equal hash key ranges.
     *
     * @param stream the name of the stream
     * @param targetShardCount the desired number of open shards, at least 1; in the default profile, between half and
     *     double the current number
     * @return the number of open shards at the time of the request
     */
    int updateShardCount(String stream, int targetShardCount);

    /**
     * Switches a stream between provisioned and on-demand mode, leaving the current shards unchanged. The default
     * profile allows at most two switches per day.
     *
     * @param stream the name of the stream
     * @param mode the new capacity mode
     */
    void updateStreamMode(String stream, StreamMode mode);

    /**
     * Reports the load on a stream and the partition keys that cause it.
     *
     * @param stream the name of the stream
     * @param mostShards the maximum number of shards to report, hottest first, from 1 to 10000
     * @return the load over the last few seconds
     */
    StreamLoad describeStreamLoad(String stream, int mostShards);

    /**
     * Sets the retention period. After a shorter one is set, the former one still applies for a grace period, by default
     * five minutes.
     *
     * @param stream the name of the stream
     * @param retention the retention period, in whole seconds; from 1 to 365 days in the default profile
     */
    void updateRetention(String stream, Duration retention);

    /**
     * Sets the retention period like {@link #updateRetention}, but rejects a period shorter than the current one.
     *
     * @param stream the name of the stream
     * @param retention the retention period, in whole seconds; passing the current value has no effect
     */
    void increaseRetention(String stream, Duration retention);

    /**
     * Sets the retention period like {@link #updateRetention}, but rejects a period longer than the current one.
     *
     * @param stream the name of the stream
     * @param retention the retention period, in whole seconds; passing the current value has no effect
     */
    void decreaseRetention(String stream, Duration retention);

    /**
     * Returns what keeps a stream's records beyond its configured limits.
     *
     * @param stream the name of the stream
     * @return the description
     */
    RetentionDescription describeRetention(String stream);

    /**
     * Ends the grace period that follows a change to stricter limits, so that the records beyond them are deleted at once. It does
     * nothing if there is no such period.
     *
     * @param stream the name of the stream
     */
    void endRetentionGrace(String stream);

    /**
     * Gives up or restores the hold with which a delivery or function keeps the records that it has not read from expiring. Once
     * it is given up, those beyond the stream's limits are deleted within seconds.
     *
     * @param stream the name of the stream, or {@code queue.NAME} for a standalone queue
     * @param holder {@code delivery.NAME}, {@code function.NAME} or {@code dead-letters.QUEUE}
     * @param enabled {@code false} to give the hold up
     */
    void setRetentionHold(String stream, String holder, boolean enabled);

    /**
     * Adds tags to a stream, overwriting existing tags that have the same keys.
     *
     * @param stream the name of the stream
     * @param tags the tag values by key; keys have 1 to 128 characters and values 0 to 256
     */
    void tagStream(String stream, Map<String, String> tags);

    /**
     * Removes tags from a stream. Unknown keys are ignored.
     *
     * @param stream the name of the stream
     * @param keys the keys of the tags to remove
     */
    void untagStream(String stream, Set<String> keys);

    /**
     * Lists the tags of a stream.
     *
     * @param stream the name of the stream
     * @return the tag values, sorted by key, or an empty map if the stream has no tags
     */
    Map<String, String> listTags(String stream);

    /**
     * Registers a consumer that has a dedicated throughput of 2 MB/s per shard (enhanced fan-out).
     *
     * @param stream the name of the stream
     * @param consumer the name of the consumer: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}, unique within the
     *     stream
     * @return the new consumer
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the stream already has a consumer with
     *     that name
     */
    ConsumerDescription registerConsumer(String stream, String consumer);

    /**
     * Deregisters a consumer.
     *
     * @param stream the name of the stream
     * @param consumer the name of the consumer
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such consumer
     */
    void deregisterConsumer(String stream, String consumer);

    /**
     * Lists the registered consumers of a stream, sorted by name.
     *
     * @param stream the name of the stream
     * @return the consumers, or an empty list if there are none
     */
    List<ConsumerDescription> listConsumers(String stream);

    /**
     * Describes a registered consumer.
     *
     * @param stream the name of the stream
     * @param consumer the name of the consumer
     * @return the state of the consumer
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such consumer
     */
    ConsumerDescription describeConsumer(String stream, String consumer);

    /**
     * Sets the maximum record size (partition key plus data) that a stream accepts.
     *
     * @param stream the name of the stream
     * @param kib the size in KiB, from 1024 to 10240
     */
    void updateMaxRecordSize(String stream, int kib);

    /**
     * Creates an access key for the Kinesis protocol.
     *
     * @param description the purpose of the key, at most 256 characters; may be empty
     * @return the key and its secret, which cannot be retrieved again
     */
    NewAccessKey createAccessKey(String description);

    /** {@return all access keys, without their secrets, sorted by ID} */
    List<AccessKeyDescription> listAccessKeys();

    /**
     * Deletes an access key. Subsequent requests signed with it are rejected.
     *
     * @param id the public ID of the key
     */
    void deleteAccessKey(String id);

    /** {@return the limits of the active profile, and the current usage of some of them} */
    LimitsDescription describeLimits();

    /** {@return the nodes, replica groups and leaders of the cluster, and any current problems} */
    ClusterDescription clusterStatus();
}
