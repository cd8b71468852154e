package io.millrace.client;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a reset of a consumer group has changed, or would change.
 *
 * @param kafkaProtocol present for a Kafka group, whose changes are about partitions. Those of other groups are about shards.
 * @param changes the changes, sorted by stream and number
 * @param forgottenCheckpoints the number of checkpoints or offsets that are discarded
 * @param warnings sentences about what the caller may not expect, such as a time in the future
 */
public record GroupReset(
        Optional<String> kafkaProtocol, List<Change> changes, int forgottenCheckpoints, List<String> warnings) {

    /** The time of a record that a reset to a time refers to. */
    public enum Clock {
        /** When the record reached the cluster. */
        ARRIVAL,
        /** The timestamp that Kafka clients see, which the producer usually sets. It applies only to Kafka groups. */
        TIMESTAMP
    }

    /**
     * The change in one partition or shard.
     *
     * @param stream the name of the stream
     * @param number the number of the partition or shard
     * @param oldOffset the next offset to read before the reset. It is empty if a Kafka group had none; all records then
     *     count as unread.
     * @param newOffset the same after the reset
     * @param endOffset the offset of the next record to be written. If it is empty, the shard could not be measured, and
     *     nothing else is known.
     * @param skipped the unread records that the group will not read. In a compacted topic, it is an upper bound.
     * @param repeated the records that the group will read again, counted in the same way
     * @param streamId tells the stream from others that had or will have its name
     * @param oldMetadata what a Kafka consumer had stored with the old offset, or empty
     */
    public record Change(
            String stream,
            int number,
            OptionalLong oldOffset,
            OptionalLong newOffset,
            OptionalLong endOffset,
            long skipped,
            long repeated,
            String streamId,
            String oldMetadata) {}

    /**
     * The next offset that a group reads in one partition or shard.
     *
     * @param stream the name of the stream
     * @param isShard false for a partition of a Kafka group, and true for a shard of another group
     * @param number the number of the partition or shard
     * @param offset the offset. If it is empty, a Kafka group's offset is removed.
     * @param streamId from {@link Change#streamId}. Unless it is empty, the offset is rejected if the stream has another ID.
     * @param metadata what a Kafka consumer gets with the offset
     */
    public record Offset(
            String stream, boolean isShard, int number, OptionalLong offset, String streamId, String metadata) {

        /**
         * Creates an offset without metadata, for whichever stream has the name.
         *
         * @param stream the name of the stream
         * @param isShard false for a partition of a Kafka group, and true for a shard of another group
         * @param number the number of the partition or shard
         * @param offset the offset, or empty to remove it
         */
        public Offset(String stream, boolean isShard, int number, OptionalLong offset) {
            this(stream, isShard, number, offset, "", "");
        }
    }

    /** {@return the offsets with which {@link GroupAdmin#restoreOffsets} undoes this reset} */
    public List<Offset> oldOffsets() {
        return changes.stream()
                .filter(change -> change.endOffset().isPresent())
                .map(change -> new Offset(
                        change.stream(),
                        kafkaProtocol.isEmpty(),
                        change.number(),
                        change.oldOffset(),
                        change.streamId(),
                        change.oldMetadata()))
                .toList();
    }
}
