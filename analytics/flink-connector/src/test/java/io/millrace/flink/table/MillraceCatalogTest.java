package io.millrace.flink.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.schema.Schema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MillraceCatalogTest {
    @Test
    void debeziumsTimesKeepTheTypesOfSavedState() {
        ParsedSchema schema = SchemaParser.parseExisting(SchemaType.AVRO, """
                {"type": "record", "name": "Call", "fields": [
                  {"name": "began", "type": {"type": "string", "connect.name": "io.debezium.time.ZonedTimestamp"}},
                  {"name": "took", "type": {"type": "long", "connect.name": "io.debezium.time.MicroDuration"}}]}
                """, Map.of());
        assertThat(MillraceCatalog.columns(schema).orElseThrow())
                .extracting(column -> StreamTables.type(column.type()).toString())
                .containsExactly("STRING", "BIGINT");
    }

    /** The expected columns are those of aa66d540. Single quotes stand for double quotes. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO     | v {n int}     | {'type':'record','name':'R','fields':[{'name':'v','type':[\
            {'type':'record','name':'A','fields':[{'name':'n','type':'int'}]},\
            {'type':'record','name':'B','fields':[{'name':'n','type':'int'}]}]}]}
            JSON     | a text        | {'properties':{'a':{}},'oneOf':[{'properties':{'b':{}}},{'properties':{'c':{}}}]}
            JSON     |               | {'oneOf':[{'properties':{'b':{}}},{'properties':{'c':{}}}]}
            JSON     | v {a text}    | {'allOf':[{'properties':{'v':{'properties':{'a':{}}}}},{'properties':{'v':{'properties':{'b':{}}}}}]}
            JSON     | v integer     | {'properties':{'v':{'type':'integer','title':'io.debezium.time.MicroDuration'}}}
            PROTOBUF | all [{n int}] | syntax = 'proto3'; message Order { int32 n = 1; } message Batch { repeated Order all = 1; }
            """)
    void rowsKeepTheTypesOfSavedState(SchemaType type, String columns, String text) {
        assertThat(MillraceCatalog.columns(SchemaParser.parseExisting(type, text.replace('\'', '"'), Map.of())))
                .isEqualTo(Optional.ofNullable(columns)
                        .map(list -> Schema.parse(list).columns()));
    }
}
