package io.millrace.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchemaCommandsTest {

    @TempDir
    Path directory;

    private final CommandLineHarness cli = new CommandLineHarness();

    @AfterEach
    void close() {
        cli.close();
    }

    private String file(String text) throws IOException {
        return Files.write(directory.resolve("orders.txt"), text.getBytes(StandardCharsets.UTF_16))
                .toString();
    }

    @Test
    void aSchemaIsStoredShownAndDeleted() throws IOException {
        assertThat(cli.run("schema", "put", "orders", file("id bigint\r\ntotal decimal(10,2)\r\n")))
                .isZero();
        assertThat(cli.out).contains("schema orders is stored: 2 columns");
        assertThat(cli.cluster.schemas.columns).containsEntry("orders", "id integer, total decimal(10,2)");
        assertThat(cli.run("schema", "list")).isZero();
        assertThat(cli.out).containsPattern("orders +2 +1970.* +lake");
        assertThat(cli.run("schema", "describe", "orders")).isZero();
        assertThat(cli.out).contains("# orders, version 1, of delivery lake").contains("id     integer");
        assertThat(cli.run("schema", "put", "again", file(cli.out))).isZero();
        assertThat(cli.cluster.schemas.columns.get("again")).isEqualTo(cli.cluster.schemas.columns.get("orders"));
        assertThat(cli.run("schema", "delete", "orders")).isZero();
        assertThat(cli.run("schema", "describe", "orders")).isEqualTo(ExitCode.REFUSED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ORDER.AVSC | "string"                                          | AVRO
            -          | {"type":"record","name":"R","fields":[]}          | AVRO
            a.json     | {"type":"object","properties":{"fields":{}}}      | JSON
            -          | syntax = "proto3";                                | PROTOBUF
            -          | message M { optional int32 a = 1; }               | PROTOBUF
            a.json     | [["id","bigint"],["message","string"]]            | COLUMNS
            -          | message text, syntax text                         | COLUMNS
            -          | message body {a text}                             | COLUMNS
            a.json     | {"type": "object", "properties": {},}             | JSON
            -          | {"type": "record", "name": "R", "fields": [],}    | AVRO
            -          | {"id": "bigint",}                                 | COLUMNS
            """)
    void theFormatIsDetected(String file, String text, SchemaFile.Format format) {
        assertThat(SchemaFile.detect(file, text)).isEqualTo(format);
    }

    @Test
    void aMistakeIsNamedWithItsFileAndLine() throws IOException {
        assertThat(cli.run("schema", "put", "orders", file("id integer\ntotal moeny")))
                .isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("orders.txt: line 2: 'moeny' is not a type; there are text, integer");
    }

    @Test
    void aSampleTellsTheColumns() throws IOException {
        assertThat(cli.run("schema", "guess", file("""
                        {"id":1,"total":12,"at":"2026-05-17T10:05:00Z","day":"2026-05-17","paid":true,"note":null,"zip":"01067"}
                        {"ID":2,"total":0.5,"at":"2026-05-18","day":"2026-05-18","items":[{"sku":"x"},{"sku":"y","count":2}],"x":1}
                        {"x":"y","total":"","at":" ","zip":"20260517","customer":{"name":"Ada"},"empty":{}}
                        """))).isZero();
        assertThat(cli.out.lines().map(line -> line.replaceAll(" +", " ")))
                .containsExactly(
                        "id integer",
                        "total double",
                        "at timestamp",
                        "day date",
                        "paid boolean",
                        "note text",
                        "zip text",
                        "items [{sku text, count integer}]",
                        "x text",
                        "customer {name text}",
                        "empty text");
        assertThat(cli.run("schema", "guess", file("[{\"a\":1},{\"a\":2}]"))).isZero();
        assertThat(cli.run("schema", "guess", file("{\"t\":1,\"T\":\"x\"}"))).isZero();
        assertThat(cli.out).contains("t  integer", "T  text");
        assertThat(cli.run("schema", "guess", file("{\"a\":1}\nb"))).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("record 2 is not JSON");
        assertThat(cli.run("schema", "guess", file("{}"))).isEqualTo(ExitCode.USAGE);
    }
}
