package io.millrace.delivery.parquet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.TestRecords;
import io.millrace.delivery.format.UnprocessableException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ParquetFileTest {

    private static byte[] file(String columns, Compression compression, List<String> payloads)
            throws UnprocessableException, IOException {
        Schema schema = Schema.parse(columns);
        JsonRows rows = new JsonRows(schema);
        ObjectBytes gathered = new ObjectBytes();
        for (String payload : payloads) {
            gathered.write(TestRecords.pieces(rows, payload.getBytes(StandardCharsets.UTF_8)));
        }
        return ParquetFile.of(gathered, schema, compression).open().readAllBytes();
    }

    private static List<String> read(String columns, String... payloads) throws UnprocessableException, IOException {
        return ReadParquet.rows(file(columns, Compression.NONE, List.of(payloads)));
    }

    @Test
    void eachTypeTakesWhatPeopleSend() throws Exception {
        assertThat(read("v text", "{\"v\":\"K\u00f6ln\"}", "{\"v\":1.50}", "{\"v\":{\"a\":[1]}}", "{\"v\":null}"))
                .containsExactly("v: K\u00f6ln", "v: 1.50", "v: {\"a\":[1]}", "");
        assertThat(read("v integer", "{\"v\":-7}", "{\"v\":\" 42 \"}", "{\"v\":2e3}", "{\"v\":7.0}"))
                .containsExactly("v: -7", "v: 42", "v: 2000", "v: 7");
        assertThat(read("v double", "{\"v\":1}", "{\"v\":\"-0.5\"}")).containsExactly("v: 1.0", "v: -0.5");
        assertThat(read("v boolean", "{\"v\":true}", "{\"v\":\"False\"}")).containsExactly("v: true", "v: false");
        assertThat(read(
                        "v timestamp",
                        "{\"v\":\"1970-01-01T01:00:01+01:00\"}",
                        "{\"v\":1431857103.5}",
                        "{\"v\":\"1431857103500\"}"))
                .containsExactly("v: 1000000", "v: 1431857103500000", "v: 1431857103500000");
        assertThat(read("v date", "{\"v\":\"1970-01-11\"}", "{\"v\":\"1969-12-31T12:00:00Z\"}"))
                .containsExactly("v: 10", "v: -1");
    }

    /** What programs make of money in binary fractions is meant as the decimal one that is nearest. */
    @Test
    void decimalsAreExactButForTheNoiseOfBinaryFractions() throws Exception {
        assertThat(read(
                        "v decimal(10,2)",
                        "{\"v\":12.5}",
                        "{\"v\":\"-0.01\"}",
                        "{\"v\":0.30000000000000004}",
                        "{\"v\":0.7999999999999999}",
                        "{\"v\":0}",
                        "{\"v\":99999999.99}"))
                .containsExactly("v: 1250", "v: -1", "v: 30", "v: 80", "v: 0", "v: 9999999999");
        assertThat(read("v decimal(2,2)", "{\"v\":0}")).containsExactly("v: 0");
        assertThat(read("v decimal(38,10)", "{\"v\":-1}").get(0)).startsWith("v: ");
    }

    @Test
    void objectsAndListsAreNested() throws Exception {
        assertThat(read(
                        "customer {name text, tags [text]}, items [{sku text, count integer}]",
                        "{\"customer\":{\"name\":\"Ada\",\"tags\":[\"a\",null]},\"items\":[{\"sku\":\"x\",\"count\":2},{\"sku\":\"y\"}]}",
                        "{\"customer\":{},\"items\":[]}",
                        "{\"items\":null}"))
                .containsExactly(
                        "customer; name: Ada; tags; list; element: a; list; items; list; element; sku: x; count: 2; list; element;"
                                + " sku: y",
                        "customer; items",
                        "");
    }

    @Test
    void membersAreFoundWhateverTheirCase() throws Exception {
        assertThat(read(
                        "userId integer, geo_city text",
                        "{\"USERID\":1,\"geo.city\":\"Rom\",\"more\":true}",
                        "{\"userid\":2,\"userId\":3,\"UserID\":4}"))
                .containsExactly("userId: 1; geo_city: Rom", "userId: 3");
    }

    @Test
    void aPayloadMayHaveSeveralObjects() throws Exception {
        assertThat(read("n integer", "{\"n\":1}{\"n\":2}\n{\"n\":3}\n")).containsExactly("n: 1", "n: 2", "n: 3");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"id\":\"seven\"} | INVALID_SCHEMA | column 'id': \"seven\" is not a number",
                "{\"id\":1.5} | INVALID_SCHEMA | column 'id': 1.5 is not a 64-bit integer",
                "{\"id\":9223372036854775808} | INVALID_SCHEMA | column 'id': 9223372036854775808 is not a 64-bit integer",
                "{\"id\":1e999999999} | INVALID_SCHEMA | column 'id'",
                "{\"id\":1e-999999999} | INVALID_SCHEMA | column 'id'",
                "{\"price\":1e-999999999} | INVALID_SCHEMA | column 'price'",
                "{\"price\":12.345} | INVALID_SCHEMA | column 'price': 12.345 has more than 2 digits after the decimal point",
                "{\"price\":1000} | INVALID_SCHEMA | column 'price': 1000 has more than 3 digits before the decimal point",
                "{\"at\":\"noon\"} | INVALID_SCHEMA | column 'at': \"noon\" is not a time",
                "{\"items\":[{\"n\":1},{\"n\":\"x\"}]} | INVALID_SCHEMA | column 'items[1].n': \"x\" is not a number",
                "{\"items\":{}} | INVALID_SCHEMA | column 'items': {} is not a list",
                "[{\"id\":1}] | INVALID_SCHEMA | the payload is not a JSON object",
                "{\"id\":1 | DESERIALIZATION_ERROR | the payload is not JSON",
                "GET / | DESERIALIZATION_ERROR | the payload is not JSON",
                "'' | DESERIALIZATION_ERROR | the payload is empty",
            })
    void aRecordThatDoesNotFitSaysWhere(String payload, String code, String problem) {
        JsonRows rows = new JsonRows(Schema.parse("id integer, price decimal(5,2), at timestamp, items [{n integer}]"));
        assertThatThrownBy(() -> TestRecords.pieces(rows, payload.getBytes(StandardCharsets.UTF_8)))
                .isInstanceOf(UnprocessableException.class)
                .hasMessageStartingWith(problem)
                .extracting(e -> ((UnprocessableException) e).code())
                .isEqualTo(code);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "GZIP", "ZSTD", "SNAPPY"})
    void theSameRowsGiveTheSameFile(Compression compression) throws Exception {
        List<String> payloads = java.util.stream.IntStream.range(0, 5000)
                .mapToObj(i -> "{\"id\":" + i + ",\"page\":\"/products/" + i % 70 + "\"}")
                .toList();
        byte[] file = file("id integer, page text", compression, payloads);
        assertThat(file).isEqualTo(file("id integer, page text", compression, payloads));
        assertThat(new String(file, 0, 4, StandardCharsets.US_ASCII)).isEqualTo("PAR1");
    }
}
