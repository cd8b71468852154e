package io.millrace.flink.values;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.delivery.parquet.ParquetContents;
import io.millrace.testkit.LocalPostgres;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.table.data.DecimalData;
import org.apache.flink.table.data.GenericArrayData;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.utils.LogicalTypeParser;
import org.apache.parquet.example.data.Group;

/** Reads the rows of each destination back, as the texts of {@link ValueKind#text}. */
record StoredRows(List<SampleField> fields, boolean namesBranches) {

    List<List<String>> parquet(List<Path> files) throws IOException {
        List<List<String>> rows = new ArrayList<>();
        for (Path file : files) {
            for (Group row : ParquetContents.rows(Files.readAllBytes(file))) {
                rows.add(fields.stream()
                        .map(field -> ValueKind.text(parquet(row, field)))
                        .toList());
            }
        }
        return rows;
    }

    private boolean hasBranch(SampleField field) {
        return namesBranches && field.shape() == SampleField.Shape.UNION;
    }

    private Object parquet(Group row, SampleField field) {
        if (!row.getType().containsField(field.name())) {
            return null;
        }
        int column = row.getType().getFieldIndex(field.name());
        if (row.getFieldRepetitionCount(column) == 0) {
            return null;
        }
        Group parent = switch (field.shape()) {
            case PLAIN -> row;
            case LIST, MAP -> row.getGroup(column, 0).getGroup(0, 0);
            case OBJECT, UNION -> row.getGroup(column, 0);
        };
        int index = field.shape() == SampleField.Shape.PLAIN ? column : field.shape() == SampleField.Shape.MAP ? 1 : 0;
        if (hasBranch(field)) {
            assertThat(parent.getString("_type", 0)).isEqualTo("O" + field.number());
        }
        return switch (field.kind()) {
            case BYTES -> ByteBuffer.wrap(parent.getBinary(index, 0).getBytes());
            case TIMESTAMP -> parent.getLong(index, 0) / 1000;
            default -> parent.getValueToString(index, 0);
        };
    }

    List<List<String>> postgres(LocalPostgres postgres, String table) throws IOException {
        String rows = postgres.sql("SELECT json_agg(ARRAY["
                + SampleFormat.joined(fields, ",", field -> "(" + expression(field) + ")::text") + "]) FROM " + table);
        return new ObjectMapper()
                .readTree(rows)
                .valueStream()
                .map(row -> fields.stream()
                        .map(field -> postgres(row.get(field.number() - 1), field.kind()))
                        .toList())
                .toList();
    }

    private static String postgres(JsonNode value, ValueKind kind) {
        return value.isNull()
                ? "null"
                : switch (kind) {
                    case FLOAT -> Float.toString(Float.parseFloat(value.asText()));
                    case DOUBLE -> Double.toString(Double.parseDouble(value.asText()));
                    default -> value.asText();
                };
    }

    private String expression(SampleField field) {
        String value = field.shaped(
                field.name(),
                "(? ->> 0)",
                hasBranch(field)
                        ? "(CASE ? ->> '_type' WHEN 'O" + field.number() + "' THEN ? ->> 'v' END)"
                        : "(? ->> 'v')",
                "(? ->> 'v')");
        return switch (field.kind()) {
            case BYTES ->
                "encode(" + (field.shape() == SampleField.Shape.PLAIN ? value : "decode(" + value + ", 'base64')")
                        + ", 'hex')";
            case DECIMAL -> "trim_scale(" + value + "::numeric * 1000)";
            case DATE -> value + "::date - '1970-01-01'";
            case TIMESTAMP -> "trim_scale(extract(epoch FROM " + value + "::timestamptz) * 1000)";
            default -> value;
        };
    }

    RowType sqlType() {
        return (RowType) LogicalTypeParser.parse(
                "ROW<"
                        + SampleFormat.joined(
                                fields,
                                ",",
                                field -> field.name() + " "
                                        + field.shaped(
                                                field.kind().sql,
                                                "ARRAY<?>",
                                                hasBranch(field) ? "ROW<v ?, _type STRING>" : "ROW<v ?>",
                                                "MAP<STRING, ?>"))
                        + ">",
                StoredRows.class.getClassLoader());
    }

    List<String> sql(GenericRowData row) {
        for (SampleField field : fields) {
            if (hasBranch(field) && row.getField(field.number() - 1) instanceof GenericRowData branch) {
                assertThat(branch.getField(1)).hasToString("O" + field.number());
            }
        }
        return fields.stream()
                .map(field -> ValueKind.text(unwrapped(row.getField(field.number() - 1))))
                .toList();
    }

    private static Object unwrapped(Object value) {
        if (value instanceof GenericArrayData list) {
            return unwrapped(list.toObjectArray()[0]);
        } else if (value instanceof GenericRowData object) {
            return unwrapped(object.getField(0));
        } else if (value instanceof GenericMapData map) {
            return unwrapped(map.get(StringData.fromString("v")));
        } else if (value instanceof DecimalData decimal) {
            return decimal.toUnscaledLong();
        } else if (value instanceof TimestampData time) {
            return time.getMillisecond();
        }
        return value instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : value;
    }
}
