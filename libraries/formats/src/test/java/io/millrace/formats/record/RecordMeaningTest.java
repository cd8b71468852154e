package io.millrace.formats.record;

import static io.millrace.formats.schema.SchemaType.AVRO;
import static io.millrace.formats.schema.SchemaType.JSON;
import static io.millrace.formats.schema.SchemaType.PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Bytes;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.Schema;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.Envelopes;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.ValueBudget;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Values keep what their schemas say about them. Single quotes stand for double quotes. */
class RecordMeaningTest {
    private final Schemas schemas = new Schemas();

    private int avro(String type) {
        return schemas.add(AVRO, "{'type':'record','name':'R','fields':[{'name':'v','type':" + type + "}]}");
    }

    private String columns(int id) {
        return new Schema(SubjectColumns.of(schemas.parsed(id))).toString();
    }

    private String decode(int id, String hex) throws BadRecordException {
        return schemas.decode(
                Bytes.concat(Frame.prefix(id, null), HexFormat.of().parseHex(hex)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            long   | MicroDuration  | 90000000                    | PT1M30S              | integer
            long   | MicroTime      | 108000000000                | 30:00:00             | text
            long   | MicroTime      | -1500000                    | -00:00:01.5          | text
            int    | Date           | 2147483647                  | FUTURE               | date
            long   | MicroTimestamp | -9223372036832400000        | PAST                 | timestamp
            string | ZonedTimestamp | '2026-05-17T12:00:00+02:00' | 2026-05-17T10:00:00Z | text
            """)
    void debeziumIsTheSameInAvroAndJson(String type, String name, String value, String expected, String earlierColumn)
            throws Exception {
        int id = avro("{'type':'" + type + "','connect.name':'io.debezium.time." + name + "'}");
        JsonNode fromAvro = schemas.decoder
                .value(schemas.encode(id, "{'v':" + value + "}"), List.of())
                .orElseThrow();
        String json = "{'schema':{'type':'struct','fields':[{'field':'v','name':'io.debezium.time." + name
                + "'}]},'payload':{'v':" + value + "}}";
        JsonNode fromJson = new Envelopes(List.of("v"), RecordEnvelope.AUTO)
                .open(JsonTrees.parseOrKeep(json.replace('\'', '"')))
                .row();
        JsonNode again = schemas.decoder
                .value(
                        schemas.encode(id, new String(PlainJson.bytesWithUnits(fromAvro), StandardCharsets.UTF_8)),
                        List.of())
                .orElseThrow();
        ParsedSchema schema = schemas.parsed(id);
        for (JsonNode row : List.of(fromAvro, fromJson, again)) {
            assertThat(Conversions.WITH_INFINITY
                            .row(SubjectColumns.of(schema))
                            .convert(row, new ValueBudget())
                            .get(0))
                    .hasToString(expected);
        }
        int described = schemas.add(
                JSON,
                "{'properties':{'v':{'oneOf':[{'type':'null'},{'type':'" + (type.equals("string") ? type : "integer")
                        + "','title':'io.debezium.time." + name + "'}]}}}");
        byte[] record = schemas.encode(described, "{'v':" + value + "}");
        assertThat(schemas.decode(record)).isEqualTo("{'v':" + value + "}");
        assertThat(Conversions.WITH_INFINITY
                        .row(SubjectColumns.of(schemas.parsed(described)))
                        .convert(schemas.decoder.value(record, List.of()).orElseThrow(), new ValueBudget())
                        .get(0))
                .hasToString(expected);
        assertThat(SubjectColumns.of(schema, schema, "", SubjectColumns.Rules.LEGACY)
                        .get(0)
                        .type())
                .hasToString(earlierColumn);
    }

    @Test
    void aUnionKeepsItsBranch() throws BadRecordException {
        String record = "{'type':'record','name':'%s','fields':[{'name':'amount','type':'int'}]}";
        int id = avro("[" + record.formatted("Deposit") + "," + record.formatted("Withdrawal") + "]");
        assertThat(columns(id)).isEqualTo("v {amount int, _type text}");
        assertThat(decode(id, "020a")).isEqualTo("{'v':{'amount':5,'_type':'Withdrawal'}}");
        assertThat(schemas.encode(id, decode(id, "020a"))).endsWith(2, 10);
        assertThat(schemas.decodeAs(id, schemas.encode(avro(record.formatted("Deposit")), "{'v':{'amount':5}}")))
                .contains("'_type':'Deposit'");
        assertThat(decode(avro("['string','bytes']"), "020241")).isEqualTo("{'v':{'bytes':'QQ=='}}");
    }

    @Test
    void anIntegerOfAUnionIsNotRounded() throws BadRecordException {
        int id = avro("['long','double']");
        JsonNode row = schemas.decoder
                .value(schemas.encode(id, "{'v':9007199254740993}"), List.of())
                .orElseThrow();
        assertThatThrownBy(() -> Conversions.FINITE
                        .row(SubjectColumns.of(schemas.parsed(id)))
                        .convert(row, new ValueBudget()))
                .hasMessageContaining("would be rounded");
    }

    @Test
    void theAlternativesOfAJsonSchemaHaveColumns() {
        String branches = "'oneOf':[{'properties':{'card':{'type':'string'},'n':{'type':'integer'}}},"
                + "{'anyOf':[{'properties':{'iban':{'type':'string'},'n':{'type':'number'}}},{'$ref':'#'}]}]";
        assertThat(columns(schemas.add(JSON, "{'properties':{'id':{'type':'integer'}}," + branches + "}")))
                .isEqualTo("id integer, card text, n double, iban text");
        assertThat(columns(schemas.add(JSON, "{" + branches + "}"))).isEqualTo("card text, n double, iban text");
    }

    @Test
    void aDateWithoutSeparatorsIsADate() throws BadRecordException {
        int date = avro("{'type':'int','logicalType':'date'}");
        for (String value : List.of("'20260507'", "20260507", "20580", "'20580'")) {
            assertThat(schemas.decode(schemas.encode(date, "{'v':" + value + "}")))
                    .isEqualTo("{'v':'2026-05-07'}");
        }
        assertThatThrownBy(() -> schemas.encode(date, "{'v':'20261340'}")).hasMessageContaining("not a date");
        assertThat(schemas.decode(schemas.encode(
                        avro("{'type':'long','logicalType':'timestamp-millis'}"), "{'v':'20260507100500'}")))
                .contains("2026-05-07T10:05:00Z");
    }

    @Test
    void anUnsetMemberOfAOneofHasNoDefault() throws BadRecordException {
        assertThat(decode(
                        schemas.add(PROTOBUF, "message M { oneof o { int32 a = 1 [default = 7]; int32 b = 2; } }"),
                        "001001"))
                .isEqualTo("{'a':null,'b':1}");
    }

    @Test
    void nestedMessagesAreFoundWhetherMapsAreCountedOrNot() throws BadRecordException {
        int id = schemas.add(
                PROTOBUF,
                "syntax='proto3'; message M { map<string,int32> m = 1; message A { int32 a = 1; } message B { int32 b = 2; } }");
        assertThat(List.of(decode(id, "0400000805"), decode(id, "0400020805"))).containsOnly("{'a':5}");
        assertThat(List.of(decode(id, "0400021005"), decode(id, "0400041005"))).containsOnly("{'b':5}");
    }

    @Test
    void protobufMayLackItsMessageIndexes() throws BadRecordException {
        int id = schemas.add(PROTOBUF, "syntax='proto3'; message M { int32 id = 1; string note = 2; }");
        assertThat(decode(id, "08021202c3bc")).isEqualTo("{'id':2,'note':'ü'}");
        assertThat(decode(id, "")).isEqualTo("{'id':0,'note':''}");
        assertThatThrownBy(() -> decode(id, "1801")).hasMessageContaining("no message");
    }

    @Test
    void whatConfluentAcceptsIsAccepted() {
        String text =
                "{'type':'record','name':'R','namespace':'shop-db.public.orders','fields':[{'name':'a','type':'string','default':null}]}"
                        .replace('\'', '"');
        assertThat(SchemaParser.parse(AVRO, text, Map.of()).text()).isEqualTo(text);
    }

    @Test
    void edition2024IsRead() throws BadRecordException {
        int id = schemas.add(
                PROTOBUF,
                "edition = '2024'; import option 'rules.proto'; export message M { local enum E { E_ZERO = 0; } E e = 1; int32 n = 2; }");
        assertThat(decode(id, "000800")).isEqualTo("{'e':'E_ZERO','n':null}");
        assertThat(SchemaParser.parse(PROTOBUF, ((ProtobufSchema) schemas.parsed(id)).base64(), Map.of())
                        .text())
                .contains("import option", "export message M", "local enum E");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\r", "\r\n", "\n"})
    void aCommentEndsWithItsLine(String end) {
        assertThat(columns(schemas.add(PROTOBUF, "syntax='proto3'; // c" + end + "message M { int32 a = 1; }")))
                .isEqualTo("a int");
        assertThat(Schema.parse("a int # c" + end + "b int -- d" + end + "c int"))
                .hasToString("a int, b int, c int");
    }
}
