package io.millrace.kafka.protocol;

import com.google.protobuf.ByteString;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/** Record batches that need not be contiguous in memory. Only {@link Response} can write them. */
public record FetchedRecords(ByteString batches) implements BaseRecords {
    @Override
    public int sizeInBytes() {
        return batches.size();
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        return MemoryRecords.readableRecords(batches.asReadOnlyByteBuffer()).toSend();
    }
}
