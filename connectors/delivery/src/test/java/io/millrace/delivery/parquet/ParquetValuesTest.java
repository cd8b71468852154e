package io.millrace.delivery.parquet;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.TestRecords;
import io.millrace.delivery.format.UnprocessableException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What columns make of the values that real programs send. */
class ParquetValuesTest {

    private static byte[] file(String columns, byte[] payload) throws UnprocessableException, IOException {
        Schema schema = Schema.parse(columns);
        ObjectBytes rows = new ObjectBytes();
        rows.write(TestRecords.pieces(new JsonRows(schema), payload));
        return ParquetFile.of(rows, schema, Compression.NONE).open().readAllBytes();
    }

    private static byte[] file(String type, String value) throws UnprocessableException, IOException {
        return file("v " + type, ("{\"v\":" + value + "}").getBytes(UTF_8));
    }

    private static List<String> read(String type, String value) throws UnprocessableException, IOException {
        return ReadParquet.rows(file(type, value));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "9999-12-31T23:59:59Z"                    | 9999-12-31T23:59:59Z
            "9999-12-31 23:59:59.9999999"             | 9999-12-31T23:59:59.999999Z
            "0001-01-01T00:00:00Z"                    | 0001-01-01T00:00:00Z
            -62135596800                              | 0001-01-01T00:00:00Z
            "1969-12-31T23:59:59.9999995Z"            | 1969-12-31T23:59:59.999999Z
            "20260304"                                | 2026-03-04T00:00:00Z
            "20260304050607"                          | 2026-03-04T05:06:07Z
            "20260304T050607Z"                        | 2026-03-04T05:06:07Z
            "2026-3-4 5:06:07"                        | 2026-03-04T05:06:07Z
            "2026/03/04 05:06:07"                     | 2026-03-04T05:06:07Z
            "04/Mar/2026:06:06:07 +0100"              | 2026-03-04T05:06:07Z
            "[04/Mar/2026:00:06:07 -0500]"            | 2026-03-04T05:06:07Z
            "Wed, 04 Mar 2026 05:06:07 GMT"           | 2026-03-04T05:06:07Z
            "2026-03-04 05:06:07.5 +0000 UTC"         | 2026-03-04T05:06:07.5Z
            "2026-03-04T06:06:07+01:00[Europe/Paris]" | 2026-03-04T05:06:07Z
            "2016-12-31T23:59:60Z"                    | 2016-12-31T23:59:59Z
            0                                         | 1970-01-01T00:00:00Z
            -315619200                                | 1960-01-01T00:00:00Z
            1772600767.5                              | 2026-03-04T05:06:07.5Z
            1772600767123                             | 2026-03-04T05:06:07.123Z
            1772600767123456                          | 2026-03-04T05:06:07.123456Z
            1772600767123456000                       | 2026-03-04T05:06:07.123456Z
            "1772600767"                              | 2026-03-04T05:06:07Z
            "2000000000000"                           | 2033-05-18T03:33:20Z
            """)
    void aTimestampIsTheMomentThatWasMeant(String value, Instant moment) throws Exception {
        assertThat(read("timestamp", value))
                .containsExactly("v: " + (moment.getEpochSecond() * 1_000_000 + moment.getNano() / 1000));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"2026-03-04T00:00:00+01:00\"",
                "\"2026-03-04T23:30:00-08:00\"",
                "\"2026-03-04+01:00\"",
                "\"2026-3-4\"",
                "\"20260304\"",
                "20260304",
                "\"04/Mar/2026:00:00:01 +0900\""
            })
    void aDateIsTheDayThatIsWritten(String value) throws Exception {
        assertThat(read("date", value))
                .containsExactly("v: " + LocalDate.of(2026, 3, 4).toEpochDay());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "integer",
                "int",
                "double",
                "float",
                "decimal(5,2)",
                "boolean",
                "timestamp",
                "date",
                "[text]",
                "{a text}",
                "map<text,text>"
            })
    void anEmptyTextIsNull(String type) throws Exception {
        assertThat(read(type, "\"\"")).containsExactly("");
        assertThat(read(type, "\" \"")).containsExactly("");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            string   | ""           | optional binary v (STRING)          | v:
            bigint   | 2147483648   | optional int64 v                    | v: 2147483648
            int      | -2147483648  | optional int32 v                    | v: -2147483648
            smallint | "32767"      | optional int32 v (INTEGER(16,true)) | v: 32767
            tinyint  | -128.0       | optional int32 v (INTEGER(8,true))  | v: -128
            float    | 0.1          | optional float v                    | v: 0.1
            double   | 0.1          | optional double v                   | v: 0.1
            float    | 6.02e23      | optional float v                    | v: 6.02E23
            float    | "-Infinity"  | optional float v                    | v: -Infinity
            double   | "NaN"        | optional double v                   | v: NaN
            binary   | "Pj4+Pw=="   | optional binary v                   | v: >>>?
            binary   | "Pj4-Pw"     | optional binary v                   | v: >>>?
            """)
    void theTypesOfGlueAreWrittenAsItsReadersExpect(String type, String value, String stored, String row)
            throws Exception {
        assertThat(ParquetContents.rows(file(type, value)).get(0).getType().getType("v"))
                .hasToString(stored);
        assertThat(read(type, value).get(0).strip()).isEqualTo(row);
    }

    @Test
    void aMapHasEveryMemberOfAnObject() throws Exception {
        assertThat(read("map<string,int>", "{\"A.b\":1,\"\":null}"))
                .containsExactly("v; key_value; key: A.b; value: 1; key_value; key:");
        assertThat(read("map<int,array<string>>", "{\"7\":[\"x\"]}"))
                .containsExactly("v; key_value; key: 7; value; list; element: x");
        assertThat(read("map<string,string>", "{}")).containsExactly("v");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            int           | 2147483648        | column 'v': 2147483648 is not a whole number from -2147483648 to 2147483647
            tinyint       | 128               | is not a whole number from -128 to 127
            smallint      | 1.5               | is not a whole number
            float         | 1e39              | is too large for a float
            binary        | "not base64!"     | is not a Base64 string
            double        | 9007199254740993  | would be rounded in a double; give it a column of the type integer
            double        | 9007199254740993.0 | would be rounded
            [double]      | ["9007199254740993"] | would be rounded
            float         | 16777217          | would be rounded
            float         | 123456789.25      | would be rounded
            decimal(18,2) | 1234567890123.4567 | has more than 2 digits after
            timestamp     | 44582400000       | could be a time in several units; name the unit, as in the type timestamp(millis)
            timestamp     | "-44582400000"    | could be a time in several units
            timestamp     | 44582400000000    | could be a time in several units
            timestamp     | 253402300799      | could be a time in several units
            timestamp     | 253402214400000   | could be a time in several units
            timestamp     | 20260304          | could be a time in several units
            timestamp     | "20261340"        | is not a time
            timestamp     | "2026-02-30"      | is not a time
            timestamp     | "03/04/2026"      | is not a time
            timestamp     | "Mar  4 05:06:07" | is not a time
            map<text,int> | {"a":"x"}         | column 'v[a]': "x" is not a number
            map<int,int>  | {"1":1,"01":2}    | is the same key as an earlier one
            map<text,int> | [1]               | is not an object
            double        | 1e99999999999     | the payload is not JSON
            """)
    void aValueThatDoesNotFitIsNamed(String type, String value, String problem) {
        assertThatThrownBy(() -> file(type, value))
                .isInstanceOf(UnprocessableException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void arbitraryBytesAreAnErrorOfTheirRecord() {
        for (byte[] payload :
                List.of(new byte[] {0, 0, 0, 0, 7, 1, 2, 3, 4, 5, 6, 7}, new byte[] {0, 0, -1, -2, 1}, new byte[] {
                    '{', '"', 'v', '"', ':', '"', (byte) 0xfc, '"', '}'
                })) {
            assertThatThrownBy(() -> file("v text", payload))
                    .isInstanceOf(UnprocessableException.class)
                    .hasMessageStartingWith("the payload is not JSON");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void jsonMayHaveAnyOfItsEncodings(Charset charset) throws Exception {
        for (String mark : List.of("", "\uFEFF")) {
            assertThat(ReadParquet.rows(file("v text", (mark + "{\"v\":\"K\u00f6ln\"}").getBytes(charset))))
                    .containsExactly("v: K\u00f6ln");
        }
    }

    @Test
    void aSmallRecordCannotFillTheMemory() {
        String wide = IntStream.range(0, 300).mapToObj(i -> "c" + i + " int").collect(Collectors.joining(","));
        assertThatThrownBy(() -> file(wide, "{\"c0\":1}".repeat(200_000).getBytes(UTF_8)))
                .hasMessageContaining("take more than 32 MiB");
        assertThatThrownBy(() -> file("[{" + wide + "}]", "[" + "{},".repeat(300_000) + "{}]"))
                .hasMessageContaining("take more than 32 MiB");
        assertThatThrownBy(() -> file("text", "[" + "0,".repeat(3_000_000) + "0]"))
                .hasMessageContaining("more than 1000000 names, values and brackets");
        assertThatThrownBy(() -> file("text", "[".repeat(600) + "]".repeat(600)))
                .hasMessageContaining("nesting depth");
    }
}
