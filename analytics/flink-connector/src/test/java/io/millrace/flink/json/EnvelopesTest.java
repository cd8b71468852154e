package io.millrace.flink.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.KeyFormat;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.EpochUnit;
import io.millrace.flink.json.RowChange.Kind;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RecordKeys;
import io.millrace.formats.value.TombstoneKeys;
import java.io.IOException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.utils.LogicalTypeParser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** JSON is written with single quotes here. */
class EnvelopesTest {
    private static RowType type(String columns) {
        return (RowType) LogicalTypeParser.parse("ROW<" + columns + ">", EnvelopesTest.class.getClassLoader());
    }

    private static byte[] bytes(String json) {
        return json.replace('\'', '"').getBytes(UTF_8);
    }

    private static RowChange change(String columns, String json, JsonTimes times) throws IOException {
        return new JsonRowReader(type(columns), 0, times).read(bytes(json)).get(0);
    }

    private static String row(String columns, String json, JsonTimes times) throws IOException {
        return new String(
                        new JsonRowWriter(type(columns), times.zone())
                                .write(change(columns, json, times).after()),
                        UTF_8)
                .replace('"', '\'');
    }

    private static String row(String columns, String json) throws IOException {
        return row(columns, json, JsonTimes.UTC);
    }

    private static String struct(String fields) {
        return "'type':'struct','fields':[" + fields + "]";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            TIMESTAMP_LTZ(6) | 'name':'io.debezium.time.MicroTimestamp' | 31536000000000 | '1971-01-01T00:00:00Z'
            TIMESTAMP(3) | 'name':'org.apache.kafka.connect.data.Timestamp' | 253402300799999 | '9999-12-31T23:59:59.999Z'
            BIGINT | 'name':'io.debezium.time.MicroTimestamp' | 31536000000000 | 31536000000000
            DATE | 'name':'io.debezium.time.Date' | -1 | '1969-12-31'
            STRING | 'name':'io.debezium.time.Date' | 365 | '1971-01-01'
            TIME(3) | 'name':'io.debezium.time.MicroTime' | 36303000000 | '10:05:03'
            DECIMAL(6,2) | 'name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'} | '+y4=' | -12.34
            DECIMAL(6,2) | 'name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'} | 12.5 | 12.50
            DOUBLE | 'name':'io.debezium.data.VariableScaleDecimal' | {'scale':1,'value':'Dw=='} | 1.5
            ARRAY<DATE> | 'items':{'name':'io.debezium.time.Date'} | [0,null] | ['1970-01-01',null]
            ARRAY<INT> | 'name':'io.debezium.data.Json' | '[1, 2]' | [1,2]
            STRING | 'type':'double' | 0.0000001 | '0.0000001'
            """)
    void anEmbeddedSchemaGivesValuesTheirMeaning(String column, String schema, String value, String expected)
            throws IOException {
        String fields = struct("{'field':'v'," + schema + "}");
        String content = "{'v':" + value + "}";
        assertThat(row("v " + column, "{'payload':" + content + ",'schema':{" + fields + "}}"))
                .isEqualTo("{'v':" + expected + "}");
        assertThat(row(
                        "v " + column,
                        "{'schema':{" + struct("{'field':'after'," + fields + "}")
                                + "},'payload':{'before':null,'after':" + content + ",'op':'r'}}"))
                .isEqualTo("{'v':" + expected + "}");
    }

    @Test
    void aTimeThatIsOutOfRangeForItsUnitIsNotGuessed() {
        assertThatThrownBy(() -> row(
                        "v TIMESTAMP(3)",
                        "{'schema':{" + struct("{'field':'v','name':'io.debezium.time.Timestamp'}")
                                + "},'payload':{'v':31536000000000000}}"))
                .hasMessageContaining("31536000000000000 millis");
    }

    @Test
    void columnsMayHaveTheNamesOfAnEnvelopesMembers() throws IOException {
        assertThat(row("source INT, op STRING", "{'source':{},'op':'c','after':{'source':1,'op':'x'}}"))
                .isEqualTo("{'source':1,'op':'x'}");
        assertThat(row("id INT, payload STRING", "{'schema':null,'payload':{'id':1,'payload':'x'}}"))
                .isEqualTo("{'id':1,'payload':'x'}");
        assertThat(row("payload ROW<id INT>", "{'schema':null,'payload':{'id':1}}"))
                .isEqualTo("{'payload':{'id':1}}");
        assertThat(row("op STRING, `after` ROW<id INT>", "{'op':'c','after':{'id':1}}"))
                .isEqualTo("{'op':'c','after':{'id':1}}");
    }

    @Test
    void aTableCanOverruleTheDetection() throws IOException {
        byte[] event = bytes("{'op':'d','before':{'id':1}}");
        assertThat(new JsonRowReader(type("op STRING"), 0, JsonTimes.UTC, RecordEnvelope.NONE)
                        .read(event)
                        .get(0)
                        .kind())
                .isEqualTo(Kind.PLAIN);
        JsonRowReader events = new JsonRowReader(type("id INT"), 0, JsonTimes.UTC, RecordEnvelope.DEBEZIUM);
        assertThat(events.read(event).get(0).kind()).isEqualTo(Kind.DELETE);
        assertThatThrownBy(() -> events.read(bytes("{'id':1}"))).hasMessageContaining("not a Debezium event");
    }

    @Test
    void deletesAndTruncationsAreNotRows() throws IOException {
        assertThat(change("id INT", "{'schema':null,'payload':null}", JsonTimes.UTC)
                        .kind())
                .isEqualTo(Kind.TOMBSTONE);
        assertThat(change("id INT", "{'before':{'id':1},'after':null,'op':'d'}", JsonTimes.UTC)
                        .after())
                .isNull();
        assertThatThrownBy(() -> row("id INT", "{'before':null,'after':null,'op':'t'}"))
                .hasMessageContaining("truncate");
    }

    @Test
    void keysAreComparedWithoutTheirEnvelopes() throws MisfitException {
        assertThat(RecordKeys.identity(bytes("{'schema':{'type':'struct'},'payload':{'id': 1}}")))
                .contains("{\"id\":1}");
        assertThat(RecordKeys.identity(bytes("7"))).isEmpty();
        assertThat(new TombstoneKeys(KeyFormat.AUTO, true, "")
                        .members(bytes("7 up"), "id", false)
                        .path("id")
                        .asText())
                .isEqualTo("7 up");
    }

    @Test
    void aTableNamesTheUnitsOfNestedTimes() throws IOException {
        JsonTimes times = new JsonTimes(ZoneOffset.UTC, Map.of("items.t", EpochUnit.MILLIS));
        assertThat(row("items ARRAY<ROW<t TIMESTAMP(3)>>", "{'items':[{'t':1000},{'t':'2026-05-17'}]}", times))
                .isEqualTo("{'items':[{'t':'1970-01-01T00:00:01Z'},{'t':'2026-05-17T00:00:00Z'}]}");
        assertThatThrownBy(() -> row("t DATE", "{}", times)).hasMessageContaining("[items.t]");
    }

    @Test
    void localTimesHaveTheOffsetOfTheirSeason() throws IOException {
        JsonTimes berlin = new JsonTimes(ZoneId.of("Europe/Berlin"), Map.of());
        assertThat(row("t ARRAY<TIMESTAMP(3)>", "{'t':['2026-01-01 12:00','2026-07-01 12:00 UTC',0]}", berlin))
                .isEqualTo(
                        "{'t':['2026-01-01T12:00:00+01:00','2026-07-01T14:00:00+02:00','1970-01-01T01:00:00+01:00']}");
    }

    @Test
    void aTimeBeyondADayDoesNotWrapAround() throws IOException {
        String json = "{'schema':{" + struct("{'field':'v','name':'io.debezium.time.MicroTime'}")
                + "},'payload':{'v':108000000000}}";
        assertThat(row("v STRING", json)).isEqualTo("{'v':'30:00:00'}");
        assertThatThrownBy(() -> row("v TIME(3)", json)).hasMessageContaining("is not a time of day");
    }
}
