package io.millrace.controller.group;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.position.ShardChain;
import io.millrace.proto.api.v1.GroupOffset;
import io.millrace.proto.api.v1.OffsetChange;
import io.millrace.proto.api.v1.ResetGroupOffsetsRequest;
import io.millrace.proto.storage.v1.GroupStreamStart;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A checked request for a reset. It has either starts or offsets.
 *
 * @param starts the starts, by the name of the stream
 * @param offsets the offsets, by the name of the stream and the number of the partition or shard
 * @param entries the same offsets as they were given, by the same keys
 */
record ResetTargets(
        SortedMap<String, GroupStreamStart> starts,
        SortedMap<String, SortedMap<Integer, OptionalLong>> offsets,
        Table<String, Integer, GroupOffset> entries,
        boolean byTimestamp,
        boolean dryRun) {

    static ResetTargets of(ResetGroupOffsetsRequest request, boolean isKafka) {
        String group = request.getGroupName();
        if (request.getByTimestamp() && !isKafka) {
            throw invalid("Group '" + group + "' is not a Kafka group, so it starts at a time of arrival."
                    + " Reset it by arrival instead of by timestamp.");
        }
        SortedMap<String, GroupStreamStart> starts = new TreeMap<>();
        if (request.getOffsetsCount() == 0) {
            GroupRequests.starts(request.getStreamsList()).forEach(start -> starts.put(start.getStream(), start));
        } else if (request.getStreamsCount() > 0) {
            throw invalid("A reset has either streams or offsets. Remove one of them.");
        }
        SortedMap<String, SortedMap<Integer, OptionalLong>> offsets = new TreeMap<>();
        Table<String, Integer, GroupOffset> entries = HashBasedTable.create();
        for (GroupOffset offset : request.getOffsetsList()) {
            if (isKafka ? !offset.hasPartition() : !offset.hasShard() || !offset.hasOffset()) {
                throw invalid("Group '" + group + "' is "
                        + (isKafka
                                ? "a Kafka group, so each entry needs a partition."
                                : "not a Kafka group, so each entry needs a shard and an offset.")
                        + " Check that the offsets come from this group.");
            }
            int number = isKafka ? offset.getPartition() : offset.getShard();
            entries.put(offset.getStreamName(), number, offset);
            OptionalLong value = offset.hasOffset() ? OptionalLong.of(offset.getOffset()) : OptionalLong.empty();
            if (offsets.computeIfAbsent(offset.getStreamName(), name -> new TreeMap<>())
                            .put(number, value)
                    != null) {
                throw invalid((isKafka ? "Partition " : "Shard ") + number + " of '" + offset.getStreamName()
                        + "' has two offsets. Remove one of them.");
            }
        }
        return new ResetTargets(starts, offsets, entries, request.getByTimestamp(), request.getDryRun());
    }

    /** Fails if offsets belong to another stream of the same name. */
    void checkStreams(MetadataImage image) {
        for (GroupOffset entry : entries.values()) {
            Optional<String> present = image.stream(entry.getStreamName()).map(ShardChain::streamId);
            if (!entry.getStreamId().isEmpty()
                    && present.isPresent()
                    && !present.get().equals(entry.getStreamId())) {
                throw invalid("The offsets belong to another stream named '" + entry.getStreamName() + "', with the ID "
                        + QuotedText.shortened(entry.getStreamId(), 40) + ". The present one has the ID "
                        + present.get()
                        + ", because it was created again or is in another cluster. Reset the group to a time instead,"
                        + " or remove the ID if the stream is a copy with the same offsets.");
            }
        }
    }

    /** Returns the metadata to store with an offset. */
    String metadata(String stream, int partition) {
        GroupOffset entry = entries.get(stream, partition);
        return entry == null ? "" : entry.getMetadata();
    }

    /** Returns the names of all streams, in order. */
    Set<String> streams() {
        return starts.isEmpty() ? offsets.keySet() : starts.keySet();
    }

    /** Returns the warnings that apply to every kind of group. */
    List<String> warnings(MetadataImage image, List<OffsetChange> changes, long nowMillis) {
        List<String> warnings = new ArrayList<>();
        starts.values().stream()
                .filter(start -> start.hasTimestampMillis() && start.getTimestampMillis() > nowMillis)
                .map(start -> Instant.ofEpochMilli(start.getTimestampMillis()))
                .distinct()
                .forEach(time -> warnings.add("The time " + time + " is in the future, so the group skips every record"
                        + (byTimestamp ? " with an earlier timestamp" : " that exists now") + ". Check the date."));
        changes.stream()
                .filter(change -> change.getSkippedRecords() > 0 || change.getRepeatedRecords() > 0)
                .map(OffsetChange::getStreamName)
                .distinct()
                .filter(name -> image.stream(name)
                        .filter(stream -> stream.topic().isCompacted())
                        .isPresent())
                .forEach(name -> warnings.add("The topic '" + name
                        + "' is compacted, so its counts may include records that compaction has removed."));
        return warnings;
    }

    /** Returns the warning for offsets that were moved up to the first retained one. */
    static String expired(String stream) {
        return "Some of the offsets in '" + stream
                + "' have expired. The group continues there with the oldest record.";
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
