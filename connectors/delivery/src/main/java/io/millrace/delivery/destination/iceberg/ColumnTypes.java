package io.millrace.delivery.destination.iceberg;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.EpochUnit;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.TableException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.Types;
import org.apache.iceberg.types.Types.NestedField;
import org.apache.parquet.io.api.Binary;

/** Translates between Millrace's column types and Iceberg's. Pure. */
final class ColumnTypes {

    private ColumnTypes() {}

    /** Returns a type whose members are all optional, with field IDs from a counter. */
    static Type toIceberg(ColumnType type, AtomicInteger ids, CatalogKind catalog) {
        if (type instanceof ColumnType.Group group) {
            FieldNames names = new FieldNames(List.of(), group.members(), catalog);
            List<NestedField> fields = new ArrayList<>();
            for (Column member : group.members()) {
                String name = names.add(member.name());
                fields.add(NestedField.optional(
                        ids.incrementAndGet(),
                        name,
                        toIceberg(member.type(), ids, catalog),
                        FieldNames.comment(member.name(), name)));
            }
            return Types.StructType.of(fields);
        }
        if (type instanceof ColumnType.Sequence list) {
            return Types.ListType.ofOptional(ids.incrementAndGet(), toIceberg(list.element(), ids, catalog));
        }
        if (type instanceof ColumnType.Mapping map) {
            return Types.MapType.ofOptional(
                    ids.incrementAndGet(),
                    ids.incrementAndGet(),
                    toIceberg(map.key(), ids, catalog),
                    toIceberg(map.value(), ids, catalog));
        }
        if (type instanceof ColumnType.Decimal decimal) {
            return Types.DecimalType.of(decimal.precision(), decimal.scale());
        }
        return switch (type instanceof ColumnType.NumericTime time ? time.type() : (Plain) type) {
            case TEXT -> Types.StringType.get();
            case INTEGER -> Types.LongType.get();
            case INT, SMALLINT, TINYINT -> Types.IntegerType.get();
            case DOUBLE -> Types.DoubleType.get();
            case FLOAT -> Types.FloatType.get();
            case BOOLEAN -> Types.BooleanType.get();
            case TIMESTAMP -> Types.TimestampType.withZone();
            case DATE -> Types.DateType.get();
            case BINARY -> Types.BinaryType.get();
        };
    }

    /** Returns the type of a table's column, whose name is for messages. */
    static ColumnType of(Type type, String column) {
        return switch (type.typeId()) {
            case STRING -> Plain.TEXT;
            case LONG -> Plain.INTEGER;
            case INTEGER -> Plain.INT;
            case DOUBLE -> Plain.DOUBLE;
            case FLOAT -> Plain.FLOAT;
            case BOOLEAN -> Plain.BOOLEAN;
            case TIMESTAMP -> Plain.TIMESTAMP;
            case DATE -> Plain.DATE;
            case BINARY -> Plain.BINARY;
            case DECIMAL ->
                new ColumnType.Decimal(((Types.DecimalType) type).precision(), ((Types.DecimalType) type).scale());
            case LIST -> new ColumnType.Sequence(of(type.asListType().elementType(), column));
            case STRUCT ->
                new ColumnType.Group(type.asStructType().fields().stream()
                        .map(it -> new Column(FieldNames.member(it), of(it.type(), column + "." + it.name())))
                        .toList());
            case MAP -> {
                if (!type.asMapType().keyType().isPrimitiveType()) {
                    throw unsupported(type, column);
                }
                yield new ColumnType.Mapping(
                        of(type.asMapType().keyType(), column),
                        of(type.asMapType().valueType(), column));
            }
            default -> throw unsupported(type, column);
        };
    }

    /**
     * Returns the columns of a struct without the optional ones that deliveries cannot write.
     *
     * @param unwritable receives the paths of those
     */
    static List<Column> writable(Types.StructType struct, List<String> parent, List<List<String>> unwritable) {
        List<Column> columns = new ArrayList<>();
        for (NestedField field : struct.fields()) {
            List<String> path =
                    Stream.concat(parent.stream(), Stream.of(field.name())).toList();
            List<Column> members =
                    field.type().isStructType() ? writable(field.type().asStructType(), path, unwritable) : List.of();
            try {
                columns.add(new Column(
                        FieldNames.member(field),
                        members.isEmpty() ? of(field.type(), String.join(".", path)) : new ColumnType.Group(members)));
            } catch (TableException e) {
                if (field.isRequired()) {
                    throw e;
                }
                unwritable.add(path);
            }
        }
        return columns;
    }

    /** Returns a type whose numeric timestamps are microseconds, as Firehose requires them for Iceberg. */
    static ColumnType inMicros(ColumnType type) {
        if (type instanceof ColumnType.Group group) {
            return new ColumnType.Group(group.members().stream()
                    .map(it -> new Column(it.name(), inMicros(it.type())))
                    .toList());
        } else if (type instanceof ColumnType.Sequence list) {
            return new ColumnType.Sequence(inMicros(list.element()));
        } else if (type instanceof ColumnType.Mapping map) {
            return new ColumnType.Mapping(map.key(), inMicros(map.value()));
        }
        return type == Plain.TIMESTAMP ? new ColumnType.NumericTime(Plain.TIMESTAMP, EpochUnit.MICROS) : type;
    }

    private static TableException unsupported(Type type, String column) {
        return new TableException("the column '" + column + "' of the table has the type " + type
                + ", which deliveries cannot write; use a schema without this column");
    }

    /** Returns the value of a type for what Parquet stores. */
    static Object value(Type type, Object stored) {
        return switch (type.typeId()) {
            case STRING -> ((Binary) stored).toStringUsingUTF8();
            case BINARY -> ByteBuffer.wrap(((Binary) stored).getBytes());
            case DECIMAL ->
                new BigDecimal(
                        stored instanceof Binary bytes
                                ? new BigInteger(bytes.getBytes())
                                : BigInteger.valueOf(((Number) stored).longValue()),
                        ((Types.DecimalType) type).scale());
            // The column may have been widened since the file was written.
            case LONG -> stored instanceof Integer narrow ? Long.valueOf(narrow) : stored;
            case DOUBLE -> stored instanceof Float narrow ? Double.valueOf(narrow) : stored;
            default -> stored;
        };
    }
}
