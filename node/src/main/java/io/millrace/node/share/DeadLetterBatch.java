package io.millrace.node.share;

import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.node.sharestate.ShareWindow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One batch of dead letters in the form of KIP-1191, for records of one partition. One thread. */
final class DeadLetterBatch {
    private static final String HEADER_PREFIX = "__dlq.errors.";

    private final BatchBuilder batch = new BatchBuilder(1024, false);
    private final String group;
    private final String topic;
    private final int partition;
    private final int maxBytes;
    private final long nowMillis;

    DeadLetterBatch(String group, String topic, int partition, int maxBytes, long nowMillis) {
        this.group = group;
        this.topic = topic;
        this.partition = partition;
        this.maxBytes = maxBytes;
        this.nowMillis = nowMillis;
    }

    /**
     * Adds a dead letter, unless the batch is full. A record that no batch has room for is left out of its letter, which says so.
     *
     * @param original the record to copy, or null
     * @param remark follows the reason for which the record was discarded
     */
    boolean add(long offset, ShareWindow.Discarded range, @Nullable BatchRecord original, String remark) {
        BatchRecord letter = letter(offset, range, original, remark);
        if (original != null && RecordBatch.HEADER_BYTES + BatchBuilder.maxSize(letter) > maxBytes) {
            letter = letter(offset, range, null, " The record is too large for this topic, and was not copied.");
        }
        boolean fits =
                batch.size() == RecordBatch.HEADER_BYTES || batch.size() + BatchBuilder.maxSize(letter) <= maxBytes;
        if (fits) {
            batch.add(letter);
        }
        return fits;
    }

    ByteBuffer build() {
        return batch.build(BatchCompression.NONE);
    }

    private BatchRecord letter(
            long offset, ShareWindow.Discarded range, @Nullable BatchRecord original, String remark) {
        RecordHeaders context = RecordHeaders.of(List.of(
                header("topic", topic),
                header("partition", partition),
                header("offset", offset),
                header("group", group),
                header("delivery.count", range.deliveryCount()),
                header(
                        "message",
                        (range.rejected()
                                        ? "A consumer has rejected the record."
                                        : "The record has reached the delivery limit.")
                                + remark)));
        return original == null
                ? new BatchRecord(null, null, context, nowMillis)
                : new BatchRecord(
                        original.key(), original.value(), original.headers().plus(context), nowMillis);
    }

    private static RecordHeader header(String name, Object value) {
        return new RecordHeader(
                StandardCharsets.UTF_8.encode(HEADER_PREFIX + name), StandardCharsets.UTF_8.encode(value.toString()));
    }
}
