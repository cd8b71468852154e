package io.millrace.delivery.destination.iceberg;

import io.millrace.common.schema.Column;
import io.millrace.delivery.destination.TableException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.Schema;
import org.apache.iceberg.types.Comparators;
import org.apache.iceberg.types.Conversions;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.Types.NestedField;
import org.jspecify.annotations.Nullable;

/**
 * The primary key of one version of a table. The value of a key is that of its column, or a list if it has several. Equal keys have
 * equal values, whichever writer has stored them, and in whichever of a column's types. Immutable.
 */
record TableKey(List<NestedField> fields) {

    private static final Set<Type.TypeID> INEXACT = Set.of(Type.TypeID.FLOAT, Type.TypeID.DOUBLE);

    TableKey {
        for (NestedField field : fields) {
            if (!field.type().isPrimitiveType() || INEXACT.contains(field.type().typeId())) {
                throw new TableException("the column '" + field.name() + "' has the type " + field.type()
                        + ", which Iceberg does not allow in a key; choose other columns for --primary-key");
            }
        }
    }

    /** Returns the schema of a new table, whose key is required and declared. */
    static Schema declared(Schema schema, List<String> keyColumns) {
        TableKey key = new TableKey(schema.columns().stream()
                .filter(it -> keyColumns.contains(FieldNames.member(it)))
                .toList());
        return new Schema(
                schema.columns().stream()
                        .map(it -> key.fields().contains(it) ? it.asRequired() : it)
                        .toList(),
                key.idSet());
    }

    /** Returns the positions of the key's columns among those that a delivery fills. The table may have them in another letter case. */
    static List<Integer> positions(List<String> keyColumns, List<Column> columns) {
        return keyColumns.stream()
                .map(name -> IntStream.range(0, columns.size())
                        .filter(i -> columns.get(i).name().equalsIgnoreCase(name))
                        .boxed()
                        .min(Comparator.comparing(i -> !columns.get(i).name().equals(name)))
                        .orElseThrow(() -> new TableException("the table has no column '" + name
                                + "' for the key; roll back the change that has dropped it, or correct --primary-key")))
                .toList();
    }

    /** Returns the key with these field IDs, unless the table declares another. */
    static TableKey of(Schema schema, IntStream fieldIds) {
        TableKey key = new TableKey(fieldIds.mapToObj(schema::findField).toList());
        if (!schema.identifierFieldIds().isEmpty()
                && !schema.identifierFieldIds().equals(key.idSet())) {
            throw new TableException("the table's identifier fields are "
                    + String.join(",", new TreeSet<>(schema.identifierFieldNames()))
                    + "; use them as --primary-key, or change them with a query engine");
        }
        return key;
    }

    private Set<Integer> idSet() {
        return fields.stream().map(NestedField::fieldId).collect(Collectors.toSet());
    }

    int[] fieldIds() {
        return fields.stream().mapToInt(NestedField::fieldId).toArray();
    }

    /** Returns the value of a key for what Parquet stores in its columns, or null if one of them is null. */
    @Nullable Object value(@Nullable Object[] stored) {
        if (stored.length == 1) {
            return part(0, stored[0]);
        }
        Object[] parts = new Object[stored.length];
        for (int i = 0; i < stored.length; i++) {
            Object part = part(i, stored[i]);
            if (part == null) {
                return null;
            }
            parts[i] = part;
        }
        return Arrays.asList(parts);
    }

    private @Nullable Object part(int column, @Nullable Object stored) {
        // Iceberg gives defaults as values.
        return stored == null
                        || stored instanceof String
                        || stored instanceof ByteBuffer
                        || stored instanceof BigDecimal
                ? stored
                : ColumnTypes.value(fields.get(column).type(), stored);
    }

    /** Returns a test for whether the bounds of a file allow it to have one of some keys. */
    Predicate<DataFile> mayHave(Collection<Object> keys) {
        Predicate<DataFile> all = file -> true;
        for (int i = 0; i < fields.size(); i++) {
            int column = i;
            NestedField field = fields.get(i);
            Comparator<Object> order = Comparators.forType(field.type().asPrimitiveType());
            Object[] sorted = keys.stream()
                    .map(key -> fields.size() == 1 ? key : ((List<?>) key).get(column))
                    .sorted(order)
                    .toArray();
            all = all.and(file -> {
                int found = bound(file.lowerBounds(), field)
                        .map(lower -> Arrays.binarySearch(sorted, lower, order))
                        .orElse(0);
                int first = found < 0 ? -found - 1 : found;
                return first < sorted.length
                        && bound(file.upperBounds(), field)
                                .map(upper -> order.compare(sorted[first], upper) <= 0)
                                .orElse(true);
            });
        }
        return all;
    }

    private static Optional<Object> bound(@Nullable Map<Integer, ByteBuffer> bounds, NestedField field) {
        return Optional.ofNullable(bounds)
                .map(it -> it.get(field.fieldId()))
                // A column of dates can have become one of timestamps.
                .filter(bytes -> field.type().typeId() != Type.TypeID.TIMESTAMP || bytes.remaining() == Long.BYTES)
                .map(bytes -> Conversions.fromByteBuffer(field.type(), bytes));
    }
}
