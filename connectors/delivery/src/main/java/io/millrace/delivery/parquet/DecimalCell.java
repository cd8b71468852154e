package io.millrace.delivery.parquet;

import io.millrace.formats.value.MisfitException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.orc.TypeDescription;
import org.apache.parquet.io.api.Binary;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;
import shaded.orc.hadoop.hive.common.type.HiveDecimal;
import shaded.orc.hadoop.hive.ql.exec.vector.ColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.DecimalColumnVector;

/**
 * Decimal fractions.
 *
 * @param precision digits in all
 * @param scale digits behind the point
 */
record DecimalCell(int precision, int scale) implements Cell {

    private static final int MAX_DIGITS_OF_INT = 9;
    private static final int MAX_DIGITS_OF_LONG = 18;

    /** Enough for 38 digits. */
    private static final int BYTES = 16;

    private boolean isLong() {
        return precision <= MAX_DIGITS_OF_LONG;
    }

    @Override
    public void take(Object value, RowBuffer row) throws MisfitException {
        BigInteger digits = ((BigDecimal) value).unscaledValue();
        if (isLong()) {
            row.room(Long.BYTES).putLong(digits.longValueExact());
        } else {
            byte[] least = digits.toByteArray();
            byte[] padded = new byte[BYTES];
            Arrays.fill(padded, (byte) (digits.signum() < 0 ? -1 : 0));
            System.arraycopy(least, 0, padded, BYTES - least.length, least.length);
            row.room(padded.length).put(padded);
        }
    }

    @Override
    public void give(ByteBuffer row, RecordConsumer file) {
        if (precision <= MAX_DIGITS_OF_INT) {
            file.addInteger((int) row.getLong());
        } else if (isLong()) {
            file.addLong(row.getLong());
        } else {
            file.addBinary(Binary.fromReusedByteArray(row.array(), row.arrayOffset() + row.position(), BYTES));
            row.position(row.position() + BYTES);
        }
    }

    @Override
    public Type type(String name) {
        LogicalTypeAnnotation decimal = LogicalTypeAnnotation.decimalType(scale, precision);
        PrimitiveTypeName whole = precision <= MAX_DIGITS_OF_INT ? PrimitiveTypeName.INT32 : PrimitiveTypeName.INT64;
        return isLong()
                ? Types.optional(whole).as(decimal).named(name)
                : Types.optional(PrimitiveTypeName.FIXED_LEN_BYTE_ARRAY)
                        .length(BYTES)
                        .as(decimal)
                        .named(name);
    }

    @Override
    public void fill(ByteBuffer row, ColumnVector vector, int index) {
        var number = ((DecimalColumnVector) vector).vector[index];
        if (isLong()) {
            number.setFromLongAndScale(row.getLong(), scale);
        } else {
            number.set(HiveDecimal.create(
                    new BigDecimal(new BigInteger(row.array(), row.arrayOffset() + row.position(), BYTES), scale)));
            row.position(row.position() + BYTES);
        }
    }

    @Override
    public TypeDescription orcType() {
        return TypeDescription.createDecimal().withScale(scale).withPrecision(precision);
    }
}
