package io.millrace.delivery.destination.iceberg;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.parquet.ColumnDefault;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.MisfitException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.iceberg.Schema;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.TypeUtil;
import org.apache.iceberg.types.Types.NestedField;
import org.apache.iceberg.util.ByteBuffers;
import org.apache.iceberg.util.DateTimeUtil;
import org.jspecify.annotations.Nullable;

/** The defaults of a table's columns. A default that deliveries cannot write is an error, because null would take its place. Pure. */
final class WriteDefaults {

    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

    private WriteDefaults() {}

    /** @param filled the delivery's names of the fields that records fill, by field ID */
    static List<ColumnDefault> of(Schema table, Map<Integer, String> filled, Conversions conversions) {
        for (NestedField field : TypeUtil.indexById(table.asStruct()).values()) {
            if (field.writeDefault() != null && table.asStruct().field(field.fieldId()) == null) {
                throw unwritable(table.findColumnName(field.fieldId()), "the column is nested");
            }
        }
        List<ColumnDefault> defaults = new ArrayList<>();
        for (NestedField field : table.columns()) {
            // Readers would show the initial default for a column that a file lacks.
            if (field.writeDefault() != null
                    || (field.initialDefault() != null && type(field).isPresent())) {
                ColumnType type = type(field)
                        .orElseThrow(() -> unwritable(field.name(), "the column has the type " + field.type()));
                Column column = new Column(filled.getOrDefault(field.fieldId(), field.name()), type);
                defaults.add(
                        convertible(new ColumnDefault(column, json(field.type(), field.writeDefault())), conversions));
            }
        }
        return defaults;
    }

    private static Optional<ColumnType> type(NestedField field) {
        try {
            return Optional.of(ColumnTypes.of(field.type(), field.name()));
        } catch (TableException unsupported) {
            return Optional.empty();
        }
    }

    private static JsonNode json(Type type, @Nullable Object value) {
        if (value == null) {
            return JSON.nullNode();
        }
        return switch (type.typeId()) {
            case BOOLEAN -> JSON.booleanNode((Boolean) value);
            case INTEGER, LONG -> JSON.numberNode(((Number) value).longValue());
            case FLOAT, DOUBLE -> JSON.numberNode(((Number) value).doubleValue());
            case DECIMAL -> JSON.textNode(((BigDecimal) value).toPlainString());
            case DATE -> JSON.textNode(DateTimeUtil.daysToIsoDate((Integer) value));
            case TIMESTAMP -> JSON.textNode(DateTimeUtil.microsToIsoTimestamptz((Long) value));
            case BINARY -> JSON.binaryNode(ByteBuffers.toByteArray((ByteBuffer) value));
            default -> JSON.textNode(value.toString());
        };
    }

    /** Otherwise, every record without the member would go to the error output. */
    private static ColumnDefault convertible(ColumnDefault it, Conversions conversions) {
        try {
            var unused = conversions
                    .row(List.of(it.column()))
                    .convert(new JsonNode[] {it.value()}, RowOptions.DEFAULT.newBudget());
            return it;
        } catch (MisfitException e) {
            throw unwritable(it.column().name(), "the value is out of range (" + e.getMessage() + ")");
        }
    }

    private static TableException unwritable(String column, String reason) {
        return new TableException("deliveries cannot write the default of the column '" + column + "', because "
                + reason + "; remove the default, or use another table");
    }
}
