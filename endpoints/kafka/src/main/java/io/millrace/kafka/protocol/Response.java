package io.millrace.kafka.protocol;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;

/** Encodes a response with its length and header. */
public final class Response {
    private Response() {}

    /** Returns the bytes of the response in order. Records and other large fields are not copied. */
    public static List<ByteBuffer> encode(Request request, ApiMessage body) {
        ResponseHeaderData header = new ResponseHeaderData().setCorrelationId(request.correlationId());
        short headerVersion = request.key().responseHeaderVersion(request.version());
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        body.addSize(size, cache, request.version());
        Writer writer = new Writer(Integer.BYTES + size.sizeExcludingZeroCopy());
        writer.writeInt(size.totalSize());
        header.write(writer, cache, headerVersion);
        body.write(writer, cache, request.version());
        writer.endPart();
        return writer.parts;
    }

    private static final class Writer extends ByteBufferAccessor {
        private final List<ByteBuffer> parts = new ArrayList<>();
        private int partStart;

        Writer(int copiedBytes) {
            super(ByteBuffer.allocate(copiedBytes));
        }

        @Override
        public void writeByteBuffer(ByteBuffer bytes) {
            endPart();
            parts.add(bytes.duplicate());
        }

        @Override
        public void writeRecords(BaseRecords records) {
            if (records instanceof FetchedRecords fetched) {
                endPart();
                fetched.parts().forEach(part -> parts.add(part.duplicate()));
            } else {
                super.writeRecords(records);
            }
        }

        void endPart() {
            parts.add(buffer().slice(partStart, buffer().position() - partStart));
            partStart = buffer().position();
        }
    }
}
