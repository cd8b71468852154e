package io.millrace.delivery.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.EpochUnit;
import io.millrace.common.schema.TimeType;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.TimeValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The values of columns that hold a record's metadata. */
final class MetadataValues {

    private MetadataValues() {}

    static JsonNode of(Column column, ConsumerRecord record) throws MisfitException {
        return switch (column.metadata().orElseThrow()) {
            case PARTITION_KEY -> textOrNull(record.partitionKey());
            case KEY -> key(column, record.key());
            case ARRIVAL -> time(record.arrivalMillis());
            case TIMESTAMP -> time(record.timestampMillis());
            case HEADERS -> headers(((ColumnType.Mapping) column.type()).value(), record);
            case SHARD -> textOrNull(record.shardId());
            case OFFSET -> LongNode.valueOf(record.sequenceNumber().offset());
            case SEQUENCE_NUMBER -> TextNode.valueOf(record.sequenceNumber().toString());
        };
    }

    /** A record that is retried from the error output of an earlier version has neither a partition key nor a shard. */
    private static JsonNode textOrNull(String text) {
        return text.isEmpty() ? NullNode.getInstance() : TextNode.valueOf(text);
    }

    private static JsonNode key(Column column, byte @Nullable [] key) throws MisfitException {
        JsonNode value = bytes(column.type(), key);
        // Different keys must not become the same text.
        if (value.isTextual() && !Arrays.equals(key, value.textValue().getBytes(StandardCharsets.UTF_8))) {
            throw new MisfitException(
                    "column '" + column.name() + "': the record's key is not UTF-8; use the type binary");
        }
        return value;
    }

    private static JsonNode time(long millis) {
        return new TimeValue(new TimeType(TimeType.Kind.TIMESTAMP, EpochUnit.MILLIS), millis);
    }

    private static JsonNode headers(ColumnType valueType, ConsumerRecord record) {
        ObjectNode headers = JsonNodeFactory.instance.objectNode();
        for (Header header : record.headers()) {
            headers.set(header.name(), bytes(valueType, header.value()));
        }
        return headers;
    }

    private static JsonNode bytes(ColumnType type, byte @Nullable [] bytes) {
        if (bytes == null) {
            return NullNode.getInstance();
        }
        return type == ColumnType.Plain.BINARY
                ? BinaryNode.valueOf(bytes)
                : TextNode.valueOf(new String(bytes, StandardCharsets.UTF_8));
    }
}
