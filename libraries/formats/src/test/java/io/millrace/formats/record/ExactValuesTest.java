package io.millrace.formats.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Bytes;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.Schema;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.column.SubjectColumns.Rules;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaType;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.Envelopes;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RowConversion;
import io.millrace.formats.value.ValueBudget;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A record of one version fills the columns of another, or is reported. Single quotes stand for double quotes. */
class ExactValuesTest {
    private static final String DECIMAL = "{'type':'number','title':'org.apache.kafka.connect.data.Decimal',"
            + "'connect.parameters':{'scale':'8','connect.decimal.precision':'18'}}";

    private final Schemas schemas = new Schemas();

    /** Returns the columns and their values, followed by the losses, or else the error. */
    private String row(int writer, int reader, Rules rules, String json) throws BadRecordException {
        ParsedSchema latest = schemas.parsed(reader);
        List<Column> columns = SubjectColumns.merged(
                SubjectColumns.of(latest, latest, "", rules),
                SubjectColumns.of(schemas.parsed(writer), latest, "", rules));
        byte[] record = latest instanceof JsonSchema
                ? Bytes.concat(
                        Frame.prefix(writer, null), json.replace('\'', '"').getBytes(StandardCharsets.UTF_8))
                : schemas.encode(writer, json);
        JsonNode value = new RecordDecoder(schemas, schemas.environment.time(), latest, "", any -> {})
                .value(record, List.of())
                .orElseThrow();
        return converted(new Schema(columns), value, new ValueBudget(true));
    }

    private static String converted(Schema schema, JsonNode value, ValueBudget budget) {
        RowConversion conversion = Conversions.FINITE.row(schema.columns());
        try {
            String values =
                    conversion.convert(conversion.members(value), budget).toString();
            return (schema + " = " + values.replace('"', '\'') + " "
                            + String.join(", ", budget.losses().keySet()))
                    .strip();
        } catch (MisfitException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private int message(String fields) {
        return schemas.add(SchemaType.PROTOBUF, "syntax='proto3'; message M { " + fields + " }");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            int32 a=2;            | reserved 2; double a=3;          | {'a':500}              | a double = [500.0]
            repeated int32 a=2;   | repeated int64 a=3;              | {'a':[1,2]}            | a [integer] = [[1, 2]]
            string a=2;           | string a=3;                      | {'a':'x'}              | a text = [x]
            string a=2;           | int32 a=3;                       | {'a':'x'}              | a int, a_2 text = [null, x]
            double a=2;           | float a=3;                       | {'a':0.1234567891}     | a float, a_2 double = [null, 0.1234567891]
            int32 a=2; int32 b=3; | int32 a=3;                       | {'a':1,'b':2}          | a int, a_2 int = [2, 1]
            int32 a=2;            | int32 old=2; double a=3;         | {'a':1}                | old int, a double = [1, 0.0]
            int64 a=2;            | double a=3;                      | {'a':9007199254740993} | would be rounded
            int64 a=2;            | double a=2;                      | {'a':9007199254740993} | would be rounded
            double a=2;           | int32 a=3;                       | {'a':1.5}              | is not a whole number
            """)
    void aProtobufFieldKeepsItsValueWhenAnotherTakesItsName(String before, String after, String json, String expected)
            throws BadRecordException {
        assertThat(row(message(before), message(after), Rules.EXACT, json)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            long, double, 9007199254740992,    [9.007199254740992E15]
            long, double, 9007199254740993,    would be rounded
            long, double, 9223372036854775807, would be rounded
            int,  float,  16777216,            [1.6777216E7]
            int,  float,  16777217,            would be rounded
            """)
    void avroPromotesOnlyWhatItNeedNotRound(String before, String after, String value, String expected)
            throws BadRecordException {
        String record = "{'type':'record','name':'R','fields':[{'name':'v','type':'%s'}]}";
        assertThat(row(
                        schemas.add(SchemaType.AVRO, record.formatted(before)),
                        schemas.add(SchemaType.AVRO, record.formatted(after)),
                        Rules.EXACT,
                        "{'v':" + value + "}"))
                .contains(expected);
    }

    private String property(String schema, Rules rules, String value) throws BadRecordException {
        int id = schemas.add(SchemaType.JSON, "{'properties':{'v':" + schema + "}}");
        return row(id, id, rules, "{'v':" + value + "}");
    }

    @Test
    void aDecimalOfAJsonSchemaKeepsItsDigitsOrIsCounted() throws BadRecordException {
        assertThat(property(DECIMAL, Rules.EXACT, "1234567890.12345678"))
                .isEqualTo("v decimal(18,8) = [1234567890.12345678]");
        assertThat(property("{'oneOf':[{'type':'null'}," + DECIMAL + "]}", Rules.EXACT, "'BfXhAQ=='"))
                .isEqualTo("v decimal(18,8) = [1.00000001]");
        assertThat(property(DECIMAL, Rules.TYPED, "12.10000000")).isEqualTo("v double = [12.1]");
        assertThat(property(DECIMAL, Rules.TYPED, "1234567890.12345678")).contains("would be rounded");
        assertThat(property(DECIMAL, Rules.EXACT, "1e999999999")).contains("is not a number");
    }

    @Test
    void aDateOfASubjectDropsNoTimeOfDay() throws BadRecordException {
        String date = "{'type':'string','format':'date'}";
        assertThat(property(date, Rules.EXACT, "'2026-05-17'")).isEqualTo("v date = [2026-05-17]");
        assertThat(property(date, Rules.EXACT, "'2026-05-17T10:05:00Z'")).contains("has a time of day");
    }

    @Test
    void declaredNanosecondsAreKeptUnlessTheDeliveryIsOlder() throws BadRecordException {
        int avro = schemas.add(
                SchemaType.AVRO,
                "{'type':'record','name':'R','fields':[{'name':'v','type':{'type':'long','logicalType':'timestamp-nanos'}}]}");
        String json = "{'v':'2026-05-17T10:05:00.123456789Z'}";
        String kept = "v text = [2026-05-17T10:05:00.123456789Z]";
        assertThat(row(avro, avro, Rules.NANOS, json)).isEqualTo(kept);
        assertThat(row(avro, avro, Rules.EXACT, json))
                .startsWith("v timestamp(nanos)")
                .endsWith("drops nanoseconds");
        assertThat(property(
                        "{'type':'integer','title':'io.debezium.time.NanoTimestamp'}",
                        Rules.NANOS,
                        "1779012300123456789"))
                .isEqualTo("v text = [1779012300123456789]");
    }

    @Test
    void aNumberOfAJsonSchemaIsNotRoundedSilently() throws BadRecordException {
        String number = "{'type':'number'}";
        assertThat(property(number, Rules.LEGACY, "9007199254740993")).contains("would be rounded");
        assertThat(property(number, Rules.EXACT, "9007199254740993")).contains("would be rounded");
        assertThat(property(number, Rules.EXACT, "1700000000123457000")).doesNotContain("would be rounded");
        assertThat(property(number, Rules.EXACT, "0.12345678901234567890123")).contains("would be rounded");
        assertThat(property(number, Rules.EXACT, "0.30000000000000004")).isEqualTo("v double = [0.30000000000000004]");
        for (int exponent = Double.MIN_EXPONENT; exponent <= Double.MAX_EXPONENT; exponent++) {
            String power = Double.toString(Math.scalb(1.0, exponent));
            assertThat(converted(
                            Schema.parse("v double"),
                            JsonTrees.parseOrKeep("{\"v\":" + power + "}"),
                            new ValueBudget(true)))
                    .isEqualTo("v double = [" + power + "]");
        }
        assertThat(row(
                        schemas.add(SchemaType.JSON, "{'properties':{'v':{'type':'integer'}}}"),
                        schemas.add(SchemaType.JSON, "{'properties':{'v':" + number + "}}"),
                        Rules.EXACT,
                        "{'v':9007199254740993}"))
                .contains("would be rounded");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'additionalProperties':{'type':'number'}",
                "'additionalProperties':true",
                "'patternProperties':{'^x':{'type':'number'}}"
            })
    void additionalPropertiesHaveAColumnOrAreCounted(String keyword) throws BadRecordException {
        String object = "{'properties':{'id':{'type':'integer'}}," + keyword + "}";
        int id = schemas.add(SchemaType.JSON, object);
        assertThat(row(id, id, Rules.EXACT, "{'id':1,'x':1.50}"))
                .isEqualTo("id integer, _additional_properties text = [1, {'x':1.50}]");
        assertThat(property(object, Rules.EXACT, "{'id':1}")).endsWith("[[1, null]]");
        assertThat(property(object, Rules.EXACT, "{'x':2}")).endsWith("[[null, {'x':2}]]");
        assertThat(property(object, Rules.TYPED, "{'id':1,'x':2}"))
                .startsWith("v {id integer} = [[1]] column 'v' leaves out members");
    }

    @Test
    void fieldsThatDifferOnlyInCaseHaveTheirOwnColumns() throws BadRecordException {
        String record = "{'type':'record','name':'R','fields':[{'name':'T','type':'int'}%s]}";
        assertThat(row(
                        schemas.add(SchemaType.AVRO, record.formatted(",{'name':'t','type':'int'}")),
                        schemas.add(SchemaType.AVRO, record.formatted("")),
                        Rules.EXACT,
                        "{'t':1,'T':2}"))
                .isEqualTo("T int, t int = [2, 1]");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            double      | 1e-400                           | rounds numbers
            double      | 0.30000000000000004              | ]
            double      | 0.0                              | ]
            float       | 0.123456789012                   | rounds numbers
            float       | 0.1                              | ]
            [timestamp] | ['2026-05-17T10:05:00.1234567Z'] | drops nanoseconds
            timestamp   | '2026-05-17T10:05:00.123456Z'    | ]
            date        | '2026-05-17 10:05'               | drops the time of day
            date        | '2026-05-17T00:00:00+02:00'      | ]
            """)
    void aColumnListCountsWhatItRounds(String type, String value, String end) {
        assertThat(converted(
                        Schema.parse("v " + type),
                        JsonTrees.parseOrKeep(("{'v':" + value + "}").replace('\'', '"')),
                        new ValueBudget()))
                .endsWith(end);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            source {app text}                  | AUTO     | EXACT | true
            actor text, source {app text}      | AUTO     | EXACT | false
            actor text, source {app text}      | AUTO     | SQL   | false
            actor text, source {app text}      | AUTO     | TYPED | true
            actor text, source text            | AUTO     | TYPED | false
            site text, source {connector text} | AUTO     | EXACT | true
            actor text, source text            | DEBEZIUM | EXACT | true
            source {connector text}            | NONE     | EXACT | false
            """)
    void oneRuleRecognizesTheSchemasOfEvents(String others, RecordEnvelope envelope, Rules rules, boolean isEvent) {
        List<Column> fields = Schema.parse("op text, before {n int}, after {n int}, " + others)
                .columns();
        assertThat(SubjectColumns.rowOfEvent(fields, envelope, rules).isPresent())
                .isEqualTo(isEvent);
    }

    @Test
    void aDeleteWithOnlyAKeyIsAnEventEvenIfTheRecordHasAMemberOfThatName() throws MisfitException {
        JsonNode record = JsonTrees.parseOrKeep(
                "{'id':9102,'op':'d','source':{'table':'users'},'before':{'id':2},'after':null}".replace('\'', '"'));

        assertThat(new Envelopes(List.of("id", "name"), RecordEnvelope.AUTO)
                        .open(record)
                        .kind())
                .hasToString("DELETE");
    }
}
