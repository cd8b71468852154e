package io.millrace.delivery.parquet;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.DeadLetterLine;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.SchemaDecoder;
import io.millrace.delivery.format.TestRecords;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.KeyDecoder;
import io.millrace.formats.record.RecordEncoder;
import io.millrace.formats.registry.RestRegistry;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts the same rows from JSON and from Avro to a Parquet file, and prints the rows per second of one thread's CPU time. */
public final class DecodingBenchmark {

    private static final int ROWS = 100_000;
    private static final String AVRO = """
            {"type":"record","name":"Sale","fields":[{"name":"invoice","type":"string"},\
            {"name":"description","type":["null","string"]},{"name":"quantity","type":"int"},\
            {"name":"sold","type":{"type":"long","logicalType":"timestamp-millis"}},\
            {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}},\
            {"name":"customer","type":["null","long"]},{"name":"country","type":"string"}]}""";

    private DecodingBenchmark() {}

    public static void main(String[] arguments) throws BadRecordException {
        ParsedSchema schema = SchemaParser.parse(SchemaType.AVRO, AVRO, Map.of());
        RecordEncoder encoder = new RecordEncoder(1, schema, "");
        List<ConsumerRecord> json = new ArrayList<>();
        List<ConsumerRecord> avro = new ArrayList<>();
        for (int i = 0; i < ROWS; i++) {
            String row = "{\"invoice\":\"" + (536365 + i / 20) + "\",\"description\":\"WHITE METAL LANTERN " + i % 2000
                    + "\",\"quantity\":" + i % 24 + ",\"sold\":\"" + Instant.ofEpochSecond(1_780_000_000L + i)
                    + "\",\"price\":" + BigDecimal.valueOf(i * 31L % 2000, 2) + ",\"customer\":" + (12000 + i % 500)
                    + ",\"country\":\"United Kingdom\"}";
            json.add(TestRecords.plain(i, row));
            avro.add(json.get(i).withData(encoder.encode(row.getBytes(UTF_8))));
        }
        RestRegistry registry = new RestRegistry(
                URI.create("http://registry.invalid"),
                "",
                "",
                (url, headers) ->
                        new RestRegistry.Response(200, "{\"schema\":\"" + AVRO.replace("\"", "\\\"") + "\"}"));
        Schema columns = new Schema(SubjectColumns.of(schema));
        try (SystemEnvironment environment = new SystemEnvironment()) {
            SchemaDecoder decoder = new SchemaDecoder(
                    registry,
                    environment.time(),
                    SchemaDecoder.Reader.fixed(Optional.empty(), "", SubjectColumns.Rules.TYPED),
                    KeyDecoder.Settings.NONE);
            for (int round = 1; round <= 10; round++) {
                System.out.printf(
                        "JSON %,9.0f rows/s, Avro %,9.0f rows/s%n",
                        rate(json, List.of(), columns, decoder), rate(avro, List.of(decoder.step()), columns, decoder));
            }
        }
    }

    private static double rate(
            List<ConsumerRecord> records, List<RecordStep> steps, Schema columns, SchemaDecoder decoder) {
        long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        JsonRows format = new JsonRows(columns);
        ObjectBytes rows = new ObjectBytes();
        for (ConsumerRecord record : records) {
            RecordContents contents = RecordContents.of(record, steps, format, new DeadLetterLine("arn", ""), decoder);
            if (contents.isDeadLetter()) {
                throw new IllegalStateException(new String(contents.pieces().get(0), UTF_8));
            }
            rows.write(contents.pieces());
        }
        var unused = ParquetFile.of(rows, columns, Compression.SNAPPY);
        return records.size() * 1e9 / (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start);
    }
}
