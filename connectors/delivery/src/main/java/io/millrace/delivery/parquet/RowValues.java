package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.FloatNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.UnprocessableException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** Converts JSON objects to the values of a table's columns, by the same rules as for Parquet files. Thread-safe. */
public final class RowValues {

    private static final int MAX_DIGITS_OF_LONG = 18;
    private static final int LARGE_DECIMAL_BYTES = 16;

    private final Schema schema;
    private final JsonRows rows;

    public RowValues(Schema schema) {
        this.schema = schema;
        this.rows = new JsonRows(schema);
    }

    /**
     * Returns a value for each column, with a null node where there is none. Times and dates are texts in ISO 8601.
     *
     * @param json exactly one object
     */
    public List<JsonNode> of(byte[] json) throws UnprocessableException {
        ByteBuffer row = ByteBuffer.wrap(rows.rows(json).get(0)).position(Integer.BYTES);
        List<JsonNode> values = new ArrayList<>(schema.columns().size());
        schema.columns().forEach(column -> values.add(optional(column.type(), row)));
        return values;
    }

    private static JsonNode optional(ColumnType type, ByteBuffer row) {
        return Cell.isNextThere(row) ? value(type, row) : NullNode.getInstance();
    }

    /** Reads what {@link Cell#take} has written. */
    private static JsonNode value(ColumnType type, ByteBuffer row) {
        if (type instanceof ColumnType.Plain plain) {
            return plain(plain, row);
        }
        if (type instanceof ColumnType.Decimal decimal) {
            BigInteger digits = decimal.precision() <= MAX_DIGITS_OF_LONG
                    ? BigInteger.valueOf(row.getLong())
                    : new BigInteger(bytes(row, LARGE_DECIMAL_BYTES));
            return DecimalNode.valueOf(new BigDecimal(digits, decimal.scale()));
        }
        if (type instanceof ColumnType.Sequence sequence) {
            ArrayNode array = JsonNodeFactory.instance.arrayNode();
            for (int left = row.getInt(); left > 0; left--) {
                array.add(optional(sequence.element(), row));
            }
            return array;
        }
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        if (type instanceof ColumnType.Mapping mapping) {
            for (int left = row.getInt(); left > 0; left--) {
                object.set(value(mapping.key(), row).asText(), optional(mapping.value(), row));
            }
        } else {
            ((ColumnType.Group) type).members().forEach(it -> object.set(it.name(), optional(it.type(), row)));
        }
        return object;
    }

    private static JsonNode plain(ColumnType.Plain type, ByteBuffer row) {
        return switch (type) {
            case TEXT -> TextNode.valueOf(new String(bytes(row, row.getInt()), StandardCharsets.UTF_8));
            case BINARY -> BinaryNode.valueOf(bytes(row, row.getInt()));
            case INTEGER -> LongNode.valueOf(row.getLong());
            case INT, SMALLINT, TINYINT -> LongNode.valueOf(row.getInt());
            case DOUBLE -> DoubleNode.valueOf(row.getDouble());
            case FLOAT -> FloatNode.valueOf(row.getFloat());
            case BOOLEAN -> BooleanNode.valueOf(row.get() != 0);
            case TIMESTAMP ->
                TextNode.valueOf(
                        Instant.EPOCH.plus(row.getLong(), ChronoUnit.MICROS).toString());
            case DATE -> TextNode.valueOf(LocalDate.ofEpochDay(row.getInt()).toString());
        };
    }

    private static byte[] bytes(ByteBuffer row, int length) {
        byte[] bytes = new byte[length];
        row.get(bytes);
        return bytes;
    }
}
