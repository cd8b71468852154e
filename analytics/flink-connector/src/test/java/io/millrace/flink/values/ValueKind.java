package io.millrace.flink.values;

import io.millrace.common.schema.ConnectTypes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/** A logical type, and how each format declares it. Single quotes stand for double quotes. */
enum ValueKind {
    INT("int", "INT", "'int'", "int32", ""),
    LONG("integer", "BIGINT", "'long'", "int64", ""),
    FLOAT("float", "FLOAT", "'float'", "float", ""),
    DOUBLE("double", "DOUBLE", "'double'", "double", ""),
    BOOLEAN("boolean", "BOOLEAN", "'boolean'", "bool", ""),
    TEXT("text", "STRING", "'string'", "string", ""),
    BYTES("binary", "BYTES", "'bytes'", "bytes", ""),
    ENUM("text", "STRING", "{'type':'enum','name':'E%d','symbols':['S0','S1','S2']}", "State", ""),
    DECIMAL(
            "decimal(18,3)",
            "DECIMAL(18,3)",
            "{'type':'bytes','logicalType':'decimal','precision':18,'scale':3}",
            "confluent.type.Decimal",
            ConnectTypes.DECIMAL),
    DATE("date", "DATE", "{'type':'int','logicalType':'date'}", "google.type.Date", "io.debezium.time.Date"),
    TIMESTAMP(
            "timestamp",
            "TIMESTAMP_LTZ(6)",
            "{'type':'long','logicalType':'timestamp-millis'}",
            "google.protobuf.Timestamp",
            "io.debezium.time.Timestamp"),
    DURATION(
            "text",
            "STRING",
            "{'type':'long','connect.name':'io.debezium.time.MicroDuration'}",
            "google.protobuf.Duration",
            "io.debezium.time.MicroDuration");

    /** Texts that could be mistaken for another type. */
    private static final List<String> TEXTS = List.of(
            "paid", "", " ", "20260507", "1e3", "null", "NaN", "\\N", "größe 😀", "a\tb\n", "\\x41", "{\"a\": 1}");

    final String column;
    final String sql;
    final String avro;
    final String protobuf;
    final String connect;

    ValueKind(String column, String sql, String avro, String protobuf, String connect) {
        this.column = column;
        this.sql = sql;
        this.avro = avro;
        this.protobuf = protobuf;
        this.connect = connect;
    }

    /** Only an extreme value may be rejected. Dates are days, timestamps milliseconds, and decimals unscaled. */
    Object value(Random random, boolean isExtreme) {
        String text = isExtreme ? "a\0b" : TEXTS.get(random.nextInt(TEXTS.size()));
        return switch (this) {
            case INT -> isExtreme ? random.nextInt() : random.nextInt(-2, 5);
            // An ordinary long fits a float, to which a later version may promote it.
            case LONG -> isExtreme ? random.nextLong() : (long) random.nextInt() & ~0xff;
            case FLOAT -> isExtreme ? Float.NaN : random.nextFloat() * 1000;
            case DOUBLE ->
                isExtreme ? Double.NEGATIVE_INFINITY : Math.scalb(random.nextGaussian(), random.nextInt(-90, 90));
            case DURATION -> Duration.of(random.nextLong() >> random.nextInt(10, 60), ChronoUnit.MICROS);
            case BOOLEAN -> random.nextBoolean();
            case TEXT -> text;
            case BYTES -> ByteBuffer.wrap(isExtreme ? new byte[] {-1, 0} : text.getBytes(StandardCharsets.UTF_8));
            case ENUM -> "S" + random.nextInt(3);
            case DECIMAL -> random.nextLong() / 10;
            case DATE -> isExtreme ? 4_000_000 : random.nextInt(-700_000, 2_900_000);
            case TIMESTAMP -> isExtreme ? 400_000_000_000_000L : random.nextLong() >> random.nextInt(18, 40);
        };
    }

    /** Returns the form in which values are compared. */
    static String text(Object value) {
        return value instanceof ByteBuffer bytes
                ? HexFormat.of().formatHex(bytes.array(), 0, bytes.limit())
                : String.valueOf(value);
    }
}
