package io.millrace.kafka.protocol;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/** Record batches that need not be contiguous in memory. Only {@link Response} can write them. */
public record FetchedRecords(List<ByteBuffer> parts, int sizeInBytes) implements BaseRecords {

    public FetchedRecords(ByteString batches) {
        this(batches.asReadOnlyByteBufferList(), batches.size());
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        ByteBuffer whole = ByteBuffer.allocate(sizeInBytes);
        parts.forEach(part -> whole.put(part.duplicate()));
        return MemoryRecords.readableRecords(whole.flip()).toSend();
    }
}
