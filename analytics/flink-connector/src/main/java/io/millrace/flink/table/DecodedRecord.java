package io.millrace.flink.table;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.flink.json.JsonRowReader;
import io.millrace.flink.json.RowChange;
import io.millrace.flink.source.StreamRecord;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A record of a subject with its typed value, or with null if its data is to be read. */
@SuppressWarnings("ArrayRecordComponent") // Records are never compared.
record DecodedRecord(
        StreamRecord record, byte[] data, @Nullable JsonNode value, byte @Nullable [] decodedKey)
        implements StreamRecord {

    /** Returns the changes of any record. */
    static List<RowChange> changes(StreamRecord record, JsonRowReader rows) throws IOException {
        JsonNode value = record instanceof DecodedRecord decoded ? decoded.value() : null;
        return value == null ? rows.read(record.data()) : List.of(rows.read(value));
    }

    /** Returns whether a record has no value. A Protobuf message of defaults has one, even without any data. */
    static boolean isEmpty(StreamRecord record) {
        return record.data().length == 0 && !(record instanceof DecodedRecord decoded && decoded.value() != null);
    }

    @Override
    public byte @Nullable [] key() {
        return decodedKey == null ? record.key() : decodedKey;
    }

    @Override
    public String partitionKey() {
        return record.partitionKey();
    }

    @Override
    public String shardId() {
        return record.shardId();
    }

    @Override
    public String sequenceNumber() {
        return record.sequenceNumber();
    }

    @Override
    public long arrivalMillis() {
        return record.arrivalMillis();
    }

    @Override
    public boolean isTombstone() {
        return record.isTombstone();
    }

    @Override
    public Map<String, byte @Nullable []> headers() {
        return record.headers();
    }

    @Override
    public long timestampMillis() {
        return record.timestampMillis();
    }

    @Override
    public long offset() {
        return record.offset();
    }
}
