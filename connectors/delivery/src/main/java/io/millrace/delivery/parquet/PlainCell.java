package io.millrace.delivery.parquet;

import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.formats.value.MisfitException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import org.apache.orc.TypeDescription;
import org.apache.parquet.io.api.Binary;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;
import shaded.orc.hadoop.hive.ql.exec.vector.BytesColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.ColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.DateColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.DoubleColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.LongColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.TimestampColumnVector;

/** The types without parameters. */
record PlainCell(Plain column) implements Cell {
    private static final long MICROS_PER_SECOND = 1_000_000;
    private static final long MICROS_PER_MILLI = 1000;
    private static final int NANOS_PER_MICRO = 1000;

    @Override
    public void take(Object value, RowBuffer row) throws MisfitException {
        switch (column) {
            case TEXT -> takeBytes(((String) value).getBytes(StandardCharsets.UTF_8), row);
            case BINARY -> takeBytes(((ByteBuffer) value).array(), row);
            case BOOLEAN -> row.writeBoolean((Boolean) value);
            case INTEGER -> row.room(Long.BYTES).putLong((Long) value);
            case INT, SMALLINT, TINYINT -> row.room(Integer.BYTES).putInt((Integer) value);
            case DOUBLE -> row.room(Double.BYTES).putDouble((Double) value);
            case FLOAT -> row.room(Float.BYTES).putFloat((Float) value);
            case DATE -> row.room(Integer.BYTES).putInt(Math.toIntExact(((LocalDate) value).toEpochDay()));
            case TIMESTAMP -> row.room(Long.BYTES).putLong(micros((Instant) value));
        }
    }

    /** Not by way of nanoseconds, which overflow outside the years 1677 to 2262. */
    private static long micros(Instant time) {
        return time.getEpochSecond() * MICROS_PER_SECOND + time.getNano() / NANOS_PER_MICRO;
    }

    private static void takeBytes(byte[] bytes, RowBuffer row) throws MisfitException {
        row.room(Integer.BYTES).putInt(bytes.length);
        row.room(bytes.length).put(bytes);
    }

    @Override
    public void give(ByteBuffer row, RecordConsumer file) {
        switch (column) {
            case TEXT, BINARY -> {
                int length = row.getInt();
                // The row's memory is used again: the file copies what it keeps.
                file.addBinary(Binary.fromReusedByteArray(row.array(), row.arrayOffset() + row.position(), length));
                row.position(row.position() + length);
            }
            case BOOLEAN -> file.addBoolean(row.get() != 0);
            case INTEGER, TIMESTAMP -> file.addLong(row.getLong());
            case INT, SMALLINT, TINYINT, DATE -> file.addInteger(row.getInt());
            case DOUBLE -> file.addDouble(row.getDouble());
            case FLOAT -> file.addFloat(row.getFloat());
        }
    }

    @Override
    public Type type(String name) {
        PrimitiveTypeName stored = switch (column) {
            case TEXT, BINARY -> PrimitiveTypeName.BINARY;
            case BOOLEAN -> PrimitiveTypeName.BOOLEAN;
            case INTEGER, TIMESTAMP -> PrimitiveTypeName.INT64;
            case INT, SMALLINT, TINYINT, DATE -> PrimitiveTypeName.INT32;
            case DOUBLE -> PrimitiveTypeName.DOUBLE;
            case FLOAT -> PrimitiveTypeName.FLOAT;
        };
        LogicalTypeAnnotation meaning = switch (column) {
            case TEXT -> LogicalTypeAnnotation.stringType();
            case SMALLINT -> LogicalTypeAnnotation.intType(Short.SIZE, true);
            case TINYINT -> LogicalTypeAnnotation.intType(Byte.SIZE, true);
            case DATE -> LogicalTypeAnnotation.dateType();
            case TIMESTAMP -> LogicalTypeAnnotation.timestampType(true, LogicalTypeAnnotation.TimeUnit.MICROS);
            default -> null;
        };
        return Types.optional(stored).as(meaning).named(name);
    }

    @Override
    public void fill(ByteBuffer row, ColumnVector vector, int index) {
        switch (column) {
            case TEXT, BINARY -> {
                int length = row.getInt();
                ((BytesColumnVector) vector).setVal(index, row.array(), row.arrayOffset() + row.position(), length);
                row.position(row.position() + length);
            }
            case BOOLEAN -> ((LongColumnVector) vector).vector[index] = row.get();
            case INTEGER -> ((LongColumnVector) vector).vector[index] = row.getLong();
            case INT, SMALLINT, TINYINT -> ((LongColumnVector) vector).vector[index] = row.getInt();
            case DOUBLE -> ((DoubleColumnVector) vector).vector[index] = row.getDouble();
            case FLOAT -> ((DoubleColumnVector) vector).vector[index] = row.getFloat();
            // Unless a vector is marked as proleptic, the writer shifts its days before 1582.
            case DATE -> ((DateColumnVector) vector).setUsingProlepticCalendar(true).vector[index] = row.getInt();
            case TIMESTAMP -> {
                TimestampColumnVector times = ((TimestampColumnVector) vector).setUsingProlepticCalendar(true);
                long micros = row.getLong();
                times.time[index] = Math.floorDiv(micros, MICROS_PER_MILLI);
                times.nanos[index] = (int) Math.floorMod(micros, MICROS_PER_SECOND) * NANOS_PER_MICRO;
            }
        }
    }

    @Override
    public TypeDescription orcType() {
        return switch (column) {
            case TEXT -> TypeDescription.createString();
            case BINARY -> TypeDescription.createBinary();
            case BOOLEAN -> TypeDescription.createBoolean();
            case INTEGER -> TypeDescription.createLong();
            case INT -> TypeDescription.createInt();
            case SMALLINT -> TypeDescription.createShort();
            case TINYINT -> TypeDescription.createByte();
            case DOUBLE -> TypeDescription.createDouble();
            case FLOAT -> TypeDescription.createFloat();
            case DATE -> TypeDescription.createDate();
            case TIMESTAMP -> TypeDescription.createTimestamp();
        };
    }
}
