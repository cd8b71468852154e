package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.TestRecords;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.proto.api.v1.OrcOptions;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Records that tests and benchmarks write both as Parquet and as ORC. */
record ColumnarSample(Schema schema, List<ConsumerRecord> records) {
    static final OrcLayout DEFAULTS = OrcLayout.of(OrcOptions.getDefaultInstance());
    static final OrcLayout TUNED =
            new OrcLayout(1 << 16, 1000, List.of("T", "o.day", "small", "at", "x", "d", "l"), 0.01, 0, true);

    private static final Path RETAIL =
            Path.of("../../tools/examples/src/main/resources/io/millrace/examples/online-retail-10k.csv");

    static ColumnarSample retail() throws IOException {
        Schema schema = Schema.parse(
                "invoice text, stock text, description text, quantity int, sold timestamp, price decimal(10,2), customer integer, country text");
        List<ConsumerRecord> records = new ArrayList<>();
        for (String line : Files.readAllLines(RETAIL).stream().skip(1).toList()) {
            // A comma separates two fields if an even number of quotes follows it.
            String[] fields = line.split(",(?=(?:[^\"]*\"[^\"]*\")*[^\"]*$)", -1);
            ObjectNode row = JsonNodeFactory.instance.objectNode();
            for (int i = 0; i < fields.length; i++) {
                row.put(schema.columns().get(i).name(), fields[i]);
            }
            records.add(TestRecords.plain(records.size(), "")
                    .withData(row.toString().getBytes(StandardCharsets.UTF_8)));
        }
        return new ColumnarSample(schema, records);
    }

    /** Has every type, with nulls at every level. Its timestamps are those that readers with nanoseconds can hold. */
    static ColumnarSample everyType(int count) {
        Random random = new Random(1);
        List<ConsumerRecord> records = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ObjectNode row = JsonNodeFactory.instance
                    .objectNode()
                    .put("t", "größe 😀".repeat(i % 100 == 0 ? 500 : random.nextInt(4)))
                    .put("x", new BigInteger(70, random).toByteArray())
                    .put("b", random.nextBoolean())
                    .put("l", random.nextLong())
                    .put("i", random.nextInt())
                    .put("s", (short) random.nextInt())
                    .put("y", (byte) random.nextInt())
                    .put("d", random.nextGaussian())
                    .put("f", random.nextFloat())
                    .put("small", BigDecimal.valueOf(random.nextLong() >> random.nextInt(5, 64), 3))
                    .put(
                            "large",
                            new BigDecimal(
                                    new BigInteger(random.nextInt(127), random)
                                            .subtract(BigInteger.TEN.pow(random.nextInt(38))),
                                    10))
                    .put(
                            "at",
                            Instant.EPOCH
                                    .plus(random.nextLong() >> 11, ChronoUnit.MICROS)
                                    .toString());
            row.putObject("o")
                    .put(
                            "day",
                            i % 7 == 0
                                    ? null
                                    : LocalDate.ofEpochDay(random.nextInt(-719_162, 2_932_897))
                                            .toString());
            ArrayNode list = row.putArray("list");
            ObjectNode map = row.putObject("m");
            for (int n = i % 1000 == 0 ? 3000 : random.nextInt(4); n > 0; n--) {
                list.addNull().addObject().putArray("v").add("e" + n).addNull();
                map.put(Integer.toString(n), n % 2 == 0 ? null : BigDecimal.valueOf(n, 1));
            }
            row.properties().removeIf(member -> random.nextInt(10) == 0);
            records.add(TestRecords.plain(i, row.toString()));
        }
        return new ColumnarSample(
                Schema.parse(
                        "t text, x binary, b boolean, l integer, i int, s smallint, y tinyint, d double, f float, small decimal(18,3),"
                                + " large decimal(38,10), at timestamp, o {day date}, list [{v [text]}], m map<int,decimal(5,1)>"),
                records);
    }

    byte[] orc(Compression compression, OrcLayout layout) throws UnprocessableException {
        return bytes(OrcFile.of(rows(JsonRows.forOrc(schema)), schema, compression, layout));
    }

    byte[] parquet() throws UnprocessableException {
        return bytes(ParquetFile.of(rows(new JsonRows(schema)), schema, Compression.SNAPPY));
    }

    private ObjectBytes rows(JsonRows format) throws UnprocessableException {
        ObjectBytes rows = new ObjectBytes();
        for (ConsumerRecord record : records) {
            rows.write(format.pieces(record.data(), record, 0));
        }
        return rows;
    }

    private static byte[] bytes(ObjectBytes file) {
        return file.read(0, (int) file.length());
    }
}
