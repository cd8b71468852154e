package io.millrace.controller.kafkagroup.state;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.KafkaPartitionSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** A partition of one incarnation of a stream. */
public record StreamPartition(long streamUid, int number) implements Comparable<StreamPartition> {

    @Override
    public int compareTo(StreamPartition other) {
        int byStream = Long.compare(streamUid, other.streamUid);
        return byStream != 0 ? byStream : Integer.compare(number, other.number);
    }

    public static StreamPartition of(KafkaOffsetState offset) {
        return new StreamPartition(offset.getStreamUid(), offset.getPartition());
    }

    /** Returns the stream with this name, unless it is being deleted. */
    public static Optional<StreamInfo> topic(MetadataImage image, String name) {
        return image.stream(name).filter(stream -> stream.status() != StreamStatus.DELETING);
    }

    /** Returns the stream of this partition, unless it is being deleted. */
    public Optional<StreamInfo> topic(MetadataImage image) {
        return image.visibleStream(streamUid).filter(stream -> stream.status() != StreamStatus.DELETING);
    }

    /** Returns the stream of this partition even if it is deleted, for as long as it can come back with its offsets. */
    public Optional<StreamInfo> keptTopic(MetadataImage image) {
        return image.stream(streamUid).filter(stream -> stream.status() != StreamStatus.DELETING);
    }

    public boolean exists(MetadataImage image) {
        return topic(image)
                .filter(stream -> number >= 0 && number < Partitions.count(stream))
                .isPresent();
    }

    /** Returns a new, modifiable set. */
    public static NavigableSet<StreamPartition> decode(List<KafkaPartitionSet> sets) {
        NavigableSet<StreamPartition> partitions = new TreeSet<>();
        for (KafkaPartitionSet set : sets) {
            set.getPartitionsList().forEach(number -> partitions.add(new StreamPartition(set.getStreamUid(), number)));
        }
        return partitions;
    }

    /** Returns the stored form, which is equal for equal sets. */
    public static List<KafkaPartitionSet> encode(NavigableSet<StreamPartition> partitions) {
        Map<Long, KafkaPartitionSet.Builder> sets = new LinkedHashMap<>();
        for (StreamPartition partition : partitions) {
            sets.computeIfAbsent(
                            partition.streamUid,
                            uid -> KafkaPartitionSet.newBuilder().setStreamUid(uid))
                    .addPartitions(partition.number);
        }
        return sets.values().stream().map(KafkaPartitionSet.Builder::build).toList();
    }
}
