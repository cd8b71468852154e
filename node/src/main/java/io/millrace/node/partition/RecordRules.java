package io.millrace.node.partition;

import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordCursor;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.InvalidRecord;
import io.millrace.proto.api.v1.PartitionError;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a topic demands of each record that a Kafka producer writes. Immutable. */
final class RecordRules {
    private static final long NO_TIMESTAMP = -1;

    private final StreamInfo stream;
    private final long nowMillis;
    private final long earliest;
    private final long latest;
    private final int maxRecordBytes;

    /**
     * Reads the configs of a topic.
     *
     * @param nowMillis the time with which the timestamps of records are compared
     * @param compressed whether the batch is compressed, so that its size does not limit its records
     */
    RecordRules(StreamInfo stream, long nowMillis, boolean compressed) {
        this.stream = stream;
        this.nowMillis = nowMillis;
        TopicInfo topic = stream.topic();
        long before = topic.usesLogAppendTime() ? Long.MAX_VALUE : topic.timestampBeforeMaxMillis();
        long after = topic.usesLogAppendTime() ? Long.MAX_VALUE : topic.timestampAfterMaxMillis();
        earliest = before == Long.MAX_VALUE ? Long.MIN_VALUE : nowMillis - before;
        latest = nowMillis + Math.min(after, Long.MAX_VALUE - nowMillis);
        maxRecordBytes =
                compressed ? Integer.parseInt(topic.value(TopicConfigs.MAX_DECOMPRESSED_BYTES)) : Integer.MAX_VALUE;
    }

    /**
     * Rejects a batch that has invalid records. As in Kafka, an invalid timestamp decides the error.
     *
     * @param maxListed the most records that the exception lists, at least 1
     */
    void check(RecordBatch.Contents contents, int maxListed) {
        RecordCursor records = contents.records().restarted();
        if ((!stream.topic().isCompacted() || contents.firstWithoutKey() < 0)
                && earliest == Long.MIN_VALUE
                && latest == Long.MAX_VALUE
                && records.size() <= maxRecordBytes) {
            return;
        }
        List<InvalidRecord> invalid = new ArrayList<>();
        PartitionError error = PartitionError.PARTITION_ERROR_INVALID_RECORD;
        while (invalid.size() < maxListed && records.next()) {
            String fault = contentFault(records);
            if (fault == null && !isTimely(records.timestampMillis())) {
                fault = timestampFault(records.timestampMillis());
                error = PartitionError.PARTITION_ERROR_INVALID_TIMESTAMP;
            }
            if (fault != null) {
                invalid.add(InvalidRecord.newBuilder()
                        .setIndex(records.index())
                        .setMessage("record " + records.index() + " of the batch has " + fault)
                        .build());
            }
        }
        if (!invalid.isEmpty()) {
            throw new PartitionException(error, invalid.get(0).getMessage(), invalid);
        }
    }

    private @Nullable String contentFault(RecordCursor record) {
        if (!record.hasKey() && stream.topic().isCompacted()) {
            return "no key, which the compacted topic " + stream.name() + " requires";
        }
        if (record.recordSize() > maxRecordBytes) {
            return record.recordSize() + " bytes uncompressed, but the " + TopicConfigs.MAX_DECOMPRESSED_BYTES
                    + " of topic " + stream.name() + " is " + maxRecordBytes;
        }
        return null;
    }

    private boolean isTimely(long timestamp) {
        return timestamp == NO_TIMESTAMP || (timestamp >= earliest && timestamp <= latest);
    }

    private String timestampFault(long timestamp) {
        boolean early = timestamp < earliest;
        return "the timestamp " + timestamp + ", which is more than "
                + (early ? (nowMillis - earliest) + " ms before" : (latest - nowMillis) + " ms after")
                + " the cluster's time, " + nowMillis + "; check the producer's clock or raise the "
                + (early ? TopicConfigs.TIMESTAMP_BEFORE_MAX_MS : TopicConfigs.TIMESTAMP_AFTER_MAX_MS)
                + " of topic " + stream.name();
    }
}
