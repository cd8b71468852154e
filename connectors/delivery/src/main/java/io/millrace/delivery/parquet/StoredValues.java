package io.millrace.delivery.parquet;

import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.io.api.Binary;
import org.apache.parquet.schema.GroupType;
import org.apache.parquet.schema.Type;
import org.jspecify.annotations.Nullable;

/** Turns what any writer has stored in a table's file back into the values that a {@link Cell} takes. Members match by field ID. Pure. */
final class StoredValues {

    private StoredValues() {}

    /** @param field has the ID of the group's member, and those of its own members */
    static @Nullable Object of(Group group, Type field, ColumnType type) {
        return ParquetColumns.member(group.getType(), field.getId().intValue())
                .map(stored -> at(group, group.getType().getFieldIndex(stored.getName()), field, type))
                .orElse(null);
    }

    private static @Nullable Object at(Group group, int index, Type field, ColumnType type) {
        if (group.getFieldRepetitionCount(index) == 0) {
            return null;
        }
        if (field.isPrimitive()) {
            return primitive(stored(group, index), type);
        }
        Group value = group.getGroup(index, 0);
        List<@Nullable Object> values = new ArrayList<>();
        if (type instanceof ColumnType.Group struct) {
            for (int i = 0; i < struct.members().size(); i++) {
                values.add(of(
                        value,
                        field.asGroupType().getType(i),
                        struct.members().get(i).type()));
            }
            return values;
        }
        GroupType repeated = field.asGroupType().getType(0).asGroupType();
        Map<@Nullable Object, @Nullable Object> entries = new LinkedHashMap<>();
        for (int i = 0; i < value.getFieldRepetitionCount(0); i++) {
            Group entry = value.getGroup(0, i);
            if (type instanceof ColumnType.Mapping map) {
                entries.put(
                        at(entry, 0, repeated.getType(0), map.key()), at(entry, 1, repeated.getType(1), map.value()));
            } else {
                values.add(at(entry, 0, repeated.getType(0), ((ColumnType.Sequence) type).element()));
            }
        }
        return type instanceof ColumnType.Mapping ? entries : values;
    }

    private static Object stored(Group group, int index) {
        return switch (group.getType().getType(index).asPrimitiveType().getPrimitiveTypeName()) {
            case INT32 -> group.getInteger(index, 0);
            case INT64 -> group.getLong(index, 0);
            case BOOLEAN -> group.getBoolean(index, 0);
            case FLOAT -> group.getFloat(index, 0);
            case DOUBLE -> group.getDouble(index, 0);
            case BINARY, FIXED_LEN_BYTE_ARRAY, INT96 -> group.getBinary(index, 0);
        };
    }

    /** @param stored as Parquet stores it, or as Iceberg gives a default */
    static Object primitive(Object stored, ColumnType type) {
        if (type instanceof ColumnType.Decimal decimal) {
            return stored instanceof BigDecimal
                    ? stored
                    : new BigDecimal(
                            stored instanceof Binary bytes
                                    ? new BigInteger(bytes.getBytes())
                                    : BigInteger.valueOf(((Number) stored).longValue()),
                            decimal.scale());
        }
        return switch (type instanceof ColumnType.NumericTime time ? time.type() : (Plain) type) {
            case TEXT -> stored instanceof Binary text ? text.toStringUsingUTF8() : stored.toString();
            case BINARY ->
                ByteBuffer.wrap(
                        (stored instanceof ByteBuffer bytes ? Binary.fromConstantByteBuffer(bytes) : (Binary) stored)
                                .getBytes());
            case INTEGER -> ((Number) stored).longValue();
            case DOUBLE -> ((Number) stored).doubleValue();
            case DATE -> LocalDate.ofEpochDay((Integer) stored);
            case TIMESTAMP -> Instant.EPOCH.plus((Long) stored, ChronoUnit.MICROS);
            case INT, SMALLINT, TINYINT, FLOAT, BOOLEAN -> stored;
        };
    }
}
