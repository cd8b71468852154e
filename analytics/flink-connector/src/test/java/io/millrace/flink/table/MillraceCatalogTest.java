package io.millrace.flink.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MillraceCatalogTest {
    @Test
    void debeziumsTimesKeepTheTypesOfSavedState() {
        ParsedSchema schema = SchemaParser.parseExisting(SchemaType.AVRO, """
                {"type": "record", "name": "Call", "fields": [
                  {"name": "began", "type": {"type": "string", "connect.name": "io.debezium.time.ZonedTimestamp"}},
                  {"name": "took", "type": {"type": "long", "connect.name": "io.debezium.time.MicroDuration"}}]}
                """, Map.of());
        assertThat(MillraceCatalog.columns(schema, "").orElseThrow())
                .extracting(column -> StreamTables.type(column.type()).toString())
                .containsExactly("STRING", "BIGINT");
    }
}
