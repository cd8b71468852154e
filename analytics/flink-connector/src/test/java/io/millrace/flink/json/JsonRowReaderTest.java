package io.millrace.flink.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.schema.Schema;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RowConversion;
import io.millrace.formats.value.ValueBudget;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.utils.LogicalTypeParser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonRowReaderTest {
    private static final List<String> VALUES = List.of(
            "null",
            "\"\"",
            "\" \"",
            "7",
            "-0.5",
            "7.0",
            "\" 7 \"",
            "300",
            "70000",
            "3000000000",
            "1e3",
            "1e400",
            "1e999999999",
            "99999999999999999999",
            "0.30000000000000004",
            "1.234",
            "\"NaN\"",
            "true",
            "\"TRUE\"",
            "\"x\"",
            "\"aGk=\"",
            "\"ü\\n\"",
            "1779012303",
            "1779012303123",
            "\"2026-05-17T10:05:03.123456789+02:00\"",
            "\"17/May/2026:10:05:03 +0000\"",
            "\"20260517\"",
            "\"20261340\"",
            "\"1960-01-01 00:00:00.5\"",
            "[]",
            "[1,null,\"2\"]",
            "[\"x\"]",
            "{}",
            "{\"A\":1.50,\"b\":[2]}",
            "{\"a\":1,\"A\":2}",
            "{\"5\":1}");

    private static RowType row(String column) {
        return (RowType) LogicalTypeParser.parse("ROW<v " + column + ">", JsonRowReaderTest.class.getClassLoader());
    }

    private static List<RowData> read(RowType type, byte[] payload) throws IOException {
        return new JsonRowReader(type, 0, JsonTimes.UTC)
                .read(payload).stream().<RowData>map(RowChange::after).toList();
    }

    /** Writing the row and giving that to a delivery also checks the writer. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "text|STRING",
                "integer|BIGINT",
                "int|INT",
                "smallint|SMALLINT",
                "tinyint|TINYINT",
                "double|DOUBLE",
                "float|FLOAT",
                "boolean|BOOLEAN",
                "decimal(6,2)|DECIMAL(6,2)",
                "timestamp|TIMESTAMP_LTZ(6)",
                "date|DATE",
                "binary|BYTES",
                "[integer]|ARRAY<BIGINT>",
                "{a double}|ROW<a DOUBLE>",
                "map<integer,text>|MAP<BIGINT,STRING>"
            })
    void acceptsAndConvertsWhatDeliveriesDo(String schemaType, String flinkType) throws Exception {
        RowConversion delivery =
                Conversions.FINITE.row(Schema.parse("v " + schemaType).columns());
        RowType type = row(flinkType);
        for (String value : VALUES) {
            byte[] payload = ("{\"other\":{\"v\":[1]},\"V\":" + value + "}").getBytes(UTF_8);
            List<Object> expected;
            try {
                expected = delivery.convert(JsonTrees.single(payload), new ValueBudget());
            } catch (MisfitException rejected) {
                assertThatThrownBy(() -> read(type, payload), value).isInstanceOf(IOException.class);
                continue;
            }
            assertThat(delivery.convert(
                            JsonTrees.single(new JsonRowWriter(type, ZoneOffset.UTC)
                                    .write(read(type, payload).get(0))),
                            new ValueBudget()))
                    .as(value)
                    .isEqualTo(expected);
        }
    }

    @Test
    void readsSeveralObjectsAndOtherEncodings() throws IOException {
        for (var charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            assertThat(read(row("STRING"), "\uFEFF{\"v\":\"ü\"}\r\n{\"v\":null}".getBytes(charset)))
                    .containsExactly(GenericRowData.of(StringData.fromString("ü")), new GenericRowData(1));
        }
    }

    @Test
    void saysWhatIsWrongAndWhere() {
        RowType type = row("ARRAY<ROW<n INT>>");
        Map.of(
                        "{\"v\":[{},{\"n\":\"x\"}]}",
                        "column 'v[1].n': \"x\" is not a number",
                        "",
                        "empty",
                        "{}",
                        "fills no column",
                        "{\"w\":1}",
                        "members such as 'w'",
                        "[1]",
                        "not a JSON object",
                        "{\"v\":[",
                        "not JSON",
                        "{\"x\":" + "[".repeat(9999),
                        "nesting depth")
                .forEach((payload, message) -> assertThatThrownBy(() -> read(type, payload.getBytes(UTF_8)))
                        .hasMessageContaining(message));
    }
}
