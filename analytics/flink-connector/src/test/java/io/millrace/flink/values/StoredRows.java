package io.millrace.flink.values;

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
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.utils.LogicalTypeParser;
import org.apache.parquet.example.data.Group;

/** Reads the rows of each destination back, as the texts of {@link ValueKind#text}. */
record StoredRows(List<SampleField> fields) {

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

    private static Object parquet(Group row, SampleField field) {
        int column = row.getType().getFieldIndex(field.name());
        if (row.getFieldRepetitionCount(column) == 0) {
            return null;
        }
        Group parent = switch (field.shape()) {
            case PLAIN -> row;
            case LIST -> row.getGroup(column, 0).getGroup(0, 0);
            case OBJECT -> row.getGroup(column, 0);
        };
        int index = field.shape() == SampleField.Shape.PLAIN ? column : 0;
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

    private static String expression(SampleField field) {
        String value = field.shaped(field.name(), "(? ->> 0)", "(? ->> 'v')");
        return switch (field.kind()) {
            case BYTES -> "encode(" + field.shaped(value, "decode(?, 'base64')", "decode(?, 'base64')") + ", 'hex')";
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
                                field -> field.name() + " " + field.shaped(field.kind().sql, "ARRAY<?>", "ROW<v ?>"))
                        + ">",
                StoredRows.class.getClassLoader());
    }

    List<String> sql(GenericRowData row) {
        return fields.stream()
                .map(field -> ValueKind.text(unwrapped(row.getField(field.number() - 1))))
                .toList();
    }

    private static Object unwrapped(Object value) {
        if (value instanceof GenericArrayData list) {
            return unwrapped(list.toObjectArray()[0]);
        } else if (value instanceof GenericRowData object) {
            return unwrapped(object.getField(0));
        } else if (value instanceof DecimalData decimal) {
            return decimal.toUnscaledLong();
        } else if (value instanceof TimestampData time) {
            return time.getMillisecond();
        }
        return value instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : value;
    }
}
