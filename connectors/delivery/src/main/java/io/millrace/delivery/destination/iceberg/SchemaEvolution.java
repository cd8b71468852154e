package io.millrace.delivery.destination.iceberg;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.parquet.TableRows;
import io.millrace.formats.value.TypePairs;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.iceberg.Schema;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.UpdateSchema;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.TypeUtil;
import org.apache.iceberg.types.Types;
import org.apache.iceberg.types.Types.NestedField;
import org.jspecify.annotations.Nullable;

/**
 * Compares a delivery's columns with those of a table. Missing columns are added and narrow numbers are widened. Where the
 * types differ otherwise, the table's type wins, so that only values that do not fit it are rejected. The table's earlier schemas
 * tell a new column from one that another engine has renamed, which is followed, or dropped, which is left out. Pure.
 *
 * @param columns the delivery's columns with the types that they have in the table after the changes
 * @param changes what the table needs before it can take those columns
 * @param renamed the delivery's names of the fields, which the table may call otherwise, by field ID
 * @param dropped the paths of the delivery's columns that are left out
 * @param unwritable the paths of the table's columns for which records must have no value
 */
record SchemaEvolution(
        List<Column> columns,
        List<Consumer<UpdateSchema>> changes,
        Map<Integer, String> renamed,
        List<String> dropped,
        List<List<String>> unwritable) {

    /** @param isSubject whether the columns are the declared types of the values, which the table's must then be able to hold */
    static SchemaEvolution of(
            List<Column> wanted,
            TableMetadata table,
            boolean isSubject,
            CatalogKind catalog,
            List<List<String>> unwritable) {
        List<Schema> history = table.schemas().stream()
                .sorted(Comparator.comparingInt(Schema::schemaId).reversed())
                .toList();
        Comparison comparison = new Comparison(
                table.schema(), history, isSubject, catalog, new ArrayList<>(), new HashMap<>(), new ArrayList<>());
        List<Column> columns = comparison.members(wanted, table.schema().asStruct(), null);
        return new SchemaEvolution(
                columns, comparison.changes(), comparison.renamed(), comparison.dropped(), unwritable);
    }

    private record Comparison(
            Schema table,
            List<Schema> history,
            boolean isSubject,
            CatalogKind catalog,
            List<Consumer<UpdateSchema>> changes,
            Map<Integer, String> renamed,
            List<String> dropped) {

        List<Column> members(List<Column> wanted, Types.StructType struct, @Nullable NestedField parent) {
            List<Column> columns = new ArrayList<>();
            Set<Integer> filled = new HashSet<>();
            Map<String, NestedField> matches = FieldNames.match(wanted, struct.fields());
            matches.values().forEach(field -> filled.add(field.fieldId()));
            FieldNames names = new FieldNames(struct.fields(), wanted, catalog);
            for (Column column : wanted) {
                NestedField field = matches.get(column.name());
                if (field != null) {
                    columns.add(existing(column, FieldNames.member(field), field));
                    renamed.put(field.fieldId(), FieldNames.member(field));
                    continue;
                }
                Optional<Integer> formerId = formerId(parent, wanted, column.name());
                NestedField successor = formerId.map(id -> struct.field(id)).orElse(null);
                if (formerId.isPresent() && successor == null) {
                    dropped.add((parent == null ? "" : path(parent) + ".") + column.name());
                } else if (successor != null && filled.add(successor.fieldId())) {
                    renamed.put(successor.fieldId(), column.name());
                    columns.add(existing(column, column.name(), successor));
                } else {
                    String name = names.add(column.name());
                    changes.add(update -> update.addColumn(
                            parent == null ? null : path(parent),
                            name,
                            iceberg(column.type()),
                            FieldNames.comment(column.name(), name)));
                    columns.add(column);
                }
            }
            if (columns.stream().allMatch(TableRows.METADATA::equals)) {
                throw new TableException((parent == null ? "the table has" : "the column '" + path(parent) + "' has")
                        + " no field left that the delivery can write; add one");
            }
            for (NestedField field : struct.fields()) {
                if (field.isRequired() && field.writeDefault() == null && !filled.contains(field.fieldId())) {
                    throw new TableException("the table requires the column '" + path(field)
                            + "', which the schema does not have; add it to the schema, or make it optional");
                }
            }
            return columns;
        }

        /** Returns the ID of the last field of a struct that had a name. */
        private Optional<Integer> formerId(@Nullable NestedField parent, List<Column> wanted, String name) {
            return history.stream()
                    .flatMap(schema ->
                            Stream.ofNullable(parent == null ? schema.asStruct() : schema.findType(parent.fieldId())))
                    .filter(Type::isStructType)
                    .flatMap(struct -> Stream.ofNullable(
                            FieldNames.match(wanted, struct.asStructType().fields())
                                    .get(name)))
                    .map(NestedField::fieldId)
                    .findFirst();
        }

        private Column existing(Column column, String name, NestedField field) {
            ColumnType type = type(column.type(), field);
            if (column.metadata().filter(it -> !it.types().contains(type)).isPresent()) {
                throw new TableException("the column '" + path(field) + "' of the table has the type " + field.type()
                        + ", which cannot hold the metadata "
                        + column.metadata().orElseThrow() + "; use another column name");
            }
            return new Column(name, type, column.metadata());
        }

        private ColumnType type(ColumnType wanted, NestedField field) {
            Type present = field.type();
            if (wanted instanceof ColumnType.Group group && present.isStructType()) {
                return new ColumnType.Group(members(group.members(), present.asStructType(), field));
            }
            if (wanted instanceof ColumnType.Sequence list && present.isListType()) {
                return new ColumnType.Sequence(
                        type(list.element(), present.asListType().fields().get(0)));
            }
            if (wanted instanceof ColumnType.Mapping map
                    && present.isMapType()
                    && present.asMapType().keyType().isPrimitiveType()) {
                return new ColumnType.Mapping(
                        ColumnTypes.of(present.asMapType().keyType(), path(field)),
                        type(map.value(), present.asMapType().fields().get(1)));
            }
            Type ours = iceberg(wanted);
            if (ours.equals(present)
                    || (ours instanceof Types.TimestampType && present instanceof Types.TimestampType)) {
                return wanted;
            }
            if (ours.isPrimitiveType()
                    && present.isPrimitiveType()
                    && TypeUtil.isPromotionAllowed(present, ours.asPrimitiveType())) {
                changes.add(update -> update.updateColumn(path(field), ours.asPrimitiveType()));
                return wanted;
            }
            ColumnType type = ColumnTypes.of(present, path(field));
            if (isSubject && TypePairs.of(wanted, type) == TypePairs.Verdict.UNKNOWN) {
                throw new TableException(
                        "the column '" + path(field) + "' of type " + present + " cannot hold the subject's " + ours
                                + "; rename it and add a new one of that type, or choose the types with a column list");
            }
            return wanted instanceof ColumnType.NumericTime time
                            && (type == ColumnType.Plain.DATE || type == ColumnType.Plain.TIMESTAMP)
                    ? new ColumnType.NumericTime((ColumnType.Plain) type, time.unit())
                    : type;
        }

        private Type iceberg(ColumnType type) {
            return ColumnTypes.toIceberg(type, new AtomicInteger(), catalog);
        }

        private String path(NestedField field) {
            return table.findColumnName(field.fieldId());
        }
    }
}
