package io.millrace.flink.table;

import io.millrace.common.schema.RecordMetadata;
import io.millrace.flink.source.StreamRecord;
import java.io.Serializable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.DataType;
import org.jspecify.annotations.Nullable;

/** The types and values of metadata columns. Flink casts them if a table declares another type, such as text. */
record Metadata(List<RecordMetadata> columns) implements Serializable {

    static DataType type(RecordMetadata metadata) {
        return switch (metadata) {
            case PARTITION_KEY, SHARD, SEQUENCE_NUMBER -> DataTypes.STRING();
            case ARRIVAL, TIMESTAMP -> DataTypes.TIMESTAMP_LTZ(3);
            case KEY -> DataTypes.BYTES();
            case HEADERS -> DataTypes.MAP(DataTypes.STRING(), DataTypes.BYTES());
            case OFFSET -> DataTypes.BIGINT();
        };
    }

    /** Sets consecutive fields of a row. */
    void fill(GenericRowData row, int first, StreamRecord record) {
        for (int i = 0; i < columns.size(); i++) {
            row.setField(first + i, read(columns.get(i), record));
        }
    }

    int size() {
        return columns.size();
    }

    private static @Nullable Object read(RecordMetadata metadata, StreamRecord record) {
        return switch (metadata) {
            case PARTITION_KEY -> StringData.fromString(record.partitionKey());
            case KEY -> record.key();
            case ARRIVAL -> TimestampData.fromEpochMillis(record.arrivalMillis());
            case TIMESTAMP -> TimestampData.fromEpochMillis(record.timestampMillis());
            case HEADERS -> {
                Map<StringData, byte @Nullable []> headers = new LinkedHashMap<>();
                record.headers().forEach((name, value) -> headers.put(StringData.fromString(name), value));
                yield new GenericMapData(headers);
            }
            case SHARD -> StringData.fromString(record.shardId());
            case OFFSET -> record.offset();
            case SEQUENCE_NUMBER -> StringData.fromString(record.sequenceNumber());
        };
    }

    /** A job may be read with the bundled connector, in which {@link RecordMetadata} is in another package. */
    private Object writeReplace() {
        return new Serialized(columns.stream().map(RecordMetadata::name).toList());
    }

    private record Serialized(List<String> names) implements Serializable {
        private Object readResolve() {
            return new Metadata(names.stream().map(RecordMetadata::valueOf).toList());
        }
    }
}
