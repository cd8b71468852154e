package io.millrace.delivery.parquet;

import static io.millrace.delivery.format.TestRecords.kafka;
import static io.millrace.delivery.format.TestRecords.plain;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.DeadLetterLine;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.WaitingRecords;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rows from envelopes, units and metadata. */
class ParquetEnvelopesTest {

    private static final String METADATA =
            "v int, p text from partition_key, k text from key, a timestamp from arrival,"
                    + " t timestamp from timestamp, h map<text,text> from headers, s text from shard, o integer from offset";
    private static final String METADATA_ROW = "v: 1; p: sensors/7; k: key; a: 9000000; t: 5000000; h; key_value;"
            + " key: source; value: till; key_value; key: none; s: shardId-000000000003; o: 42";

    private static RecordContents contents(String columns, ConsumerRecord record, RecordStep... steps) {
        return RecordContents.of(
                record, List.of(steps), new JsonRows(Schema.parse(columns)), new DeadLetterLine("arn", ""));
    }

    /** Returns the rows, or the reason why there are none. */
    private static String read(String columns, ConsumerRecord record) throws IOException {
        RecordContents contents = contents(columns, record);
        if (contents.isDeadLetter()) {
            return "error: " + FailedRecord.reason(new String(contents.pieces().get(0), UTF_8));
        }
        ObjectBytes rows = new ObjectBytes();
        rows.write(contents.pieces());
        return String.join(
                " + ",
                ReadParquet.rows(ParquetFile.of(rows, Schema.parse(columns), Compression.NONE)
                        .open()
                        .readAllBytes()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            id int                   | {'schema':{'type':'struct'},'payload':{'id':1}}                     | id: 1
            id int                   | {'schema':null,'payload':{'id':1}}                                  | id: 1
            id int                   | {'before':null,'after':{'id':1},'op':'c'}                           | id: 1
            id int                   | {'schema':null,'payload':{'after':{'id':1},'op':'r','source':{}}}   | id: 1
            id int, op text          | {'before':{'id':1},'after':null,'op':'d'}                           | id: 1; op: d
            id int, source {lsn int} | {'after':{'id':1},'op':'u','source':{'lsn':5}}                      | id: 1; source; lsn: 5
            id int, payload text     | {'schema':null,'payload':{'id':1,'payload':'x'}}                    | id: 1; payload: x
            id int, after text       | {'after':{'id':1,'after':'x'},'op':'c'}                             | id: 1; after: x
            payload {id int}         | {'schema':null,'payload':{'id':1}}                                  | payload; id: 1
            after {id int}, op text  | {'before':null,'after':{'id':1},'op':'c'}                           | after; id: 1; op: c
            id int, op text          | {'id':2,'after':{'id':1},'op':'u'}                                  | id: 2; op: u
            id int, by text, op text | {'id':2,'by':'x','after':{'id':1},'op':'u','source':{}}             | id: 2; by: x; op: u
            n int, by text           | {'by':'x','after':{'n':1},'op':'u','source':{}}                     | n: 1; by: x
            t int, T int, o {e int, E int} | {'T':2,'t':1,'o':{'E':4}}                                     | t: 1; T: 2; o; E: 4
            id int, name text        | {'id':null}                                                         | ``
            v text                   | {'v':0.0000001}                                                     | v: 0.0000001
            v text                   | {'v':[0.0000001,1e3,1.50]}                                          | v: [0.0000001,1e3,1.50]
            v timestamp(micros)      | {'v':31536000000000}                                                | v: 31536000000000
            v timestamp(millis)      | {'v':253402300799999}                                               | v: 253402300799999000
            v timestamp(seconds)     | {'v':'1970-01-01T00:00:02Z'}                                        | v: 2000000
            v date(days)             | {'v':-365}                                                          | v: -365
            v date(millis)           | {'v':'86400001'}                                                    | v: 1
            """)
    void theRowIsFound(String columns, String json, String row) throws IOException {
        assertThat(read(columns, plain(0, json))).isEqualTo(row);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            id int               | {'user':1,'page':2}                   | fills no column; the schema needs a column for one of its members, such as user, page
            id int               | {}                                    | fills no column
            id int, op text      | {'after':{'other':1},'op':'c'}        | fills no column
            id int               | {'before':{'id':1},'op':'d'}          | the record is a delete
            id int               | {'schema':null,'payload':null}        | the record has a null value
            id int               | {'before':null,'after':null,'op':'t'} | truncate
            id int, op text      | {'after':{'id':1},'op':'UPDATE'}      | choose the envelope 'none'
            v [timestamp]        | {'after':{'v':[31536000]},'op':'c'}   | name the unit, as in timestamp(micros)
            v timestamp(seconds) | {'v':1700000000000}                   | check the unit
            v date               | {'v':19000}                           | date(days)
            """)
    void whatWouldBeAWrongRowIsAnError(String columns, String json, String reason) throws IOException {
        assertThat(read(columns, plain(0, json))).startsWith("error: ").contains(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            timestamp          | io.debezium.time.MicroTimestamp         | 31536000000000              | 31536000000000
            timestamp(seconds) | io.debezium.time.Timestamp              | 253402300799999             | 253402300799999000
            integer            | io.debezium.time.Timestamp              | 1234                        | 1234
            date               | io.debezium.time.Date                   | 19000                       | 19000
            text               | org.apache.kafka.connect.data.Date      | -1                          | 1969-12-31
            text               | io.debezium.time.MicroTime              | 86400000000                 | 24:00:00
            text               | org.apache.kafka.connect.data.Time      | 3723500                     | 01:02:03.5
            text               | io.debezium.time.MicroDuration          | 90000000                    | PT1M30S
            integer            | io.debezium.data.Bits                   | 'AQI='                      | 513
            decimal(5,2)       | org.apache.kafka.connect.data.Decimal   | 'BOI='                      | 1250
            decimal(5,2)       | org.apache.kafka.connect.data.Decimal   | 12.5                        | 1250
            text               | io.debezium.data.VariableScaleDecimal   | {'scale':7,'value':'AQ=='}  | 0.0000001
            """)
    void theEmbeddedSchemaDecodesValues(String type, String name, String value, String stored) throws IOException {
        String field = "'name':'" + name + "','parameters':{'scale':'2'}";
        String json = "{'schema':{'type':'struct','fields':[{'field':'v'," + field + "},{'field':'l','items':{" + field
                + "}}]},'payload':{'v':" + value + ",'l':[" + value + "]}}";
        assertThat(read("v " + type + ", l [" + type + "]", plain(0, json)))
                .isEqualTo("v: " + stored + "; l; list; element: " + stored);
    }

    @Test
    void theTombstoneAfterALoggedDeleteIsSkipped() {
        RecordStep split = new RecordStep(RecordStep.Kind.DECOMPRESS_GZIP, "");
        assertThat(contents("id int, op text", kafka(0, "1", null), split))
                .isEqualTo(new RecordContents(List.of(), false));
    }

    @Test
    void metadataFillsItsColumnsAndMembersDoNot() throws IOException {
        assertThat(read(METADATA, kafka(42, "key", "{'v':1,'k':'forged'}"))).isEqualTo(METADATA_ROW);
        assertThat(read(METADATA, plain(0, "{'k':1}"))).contains("fills no column");
        assertThat(read("v int, k binary from key", kafka(0, null, "{'v':1}"))).isEqualTo("v: 1");
    }

    @Test
    void metadataSurvivesTheErrorOutputAndTheWaitForAFunction() throws IOException {
        ConsumerRecord record = kafka(42, "key", "{'v':1}");
        String line = new String(contents("other int", record).pieces().get(0), UTF_8);
        assertThat(read(
                        METADATA,
                        FailedRecord.parse(line, new ErrorSource("s", 0), 1).record()))
                .isEqualTo(METADATA_ROW);

        ObjectBytes waiting = new ObjectBytes();
        waiting.write(contents(METADATA, record, RecordStep.function("f", 0, 1)).pieces());
        assertThat(read(
                        METADATA,
                        new WaitingRecords(waiting, record)
                                .next(1)
                                .records()
                                .get(0)
                                .record()))
                .isEqualTo(METADATA_ROW);
    }
}
