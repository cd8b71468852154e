package io.millrace.delivery.destination.iceberg;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.parquet.ColumnDefault;
import io.millrace.delivery.parquet.JsonRows;
import io.millrace.delivery.parquet.TableRows;
import io.millrace.delivery.row.KeyColumns;
import io.millrace.formats.value.Conversions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.types.Types.NestedField;
import org.apache.parquet.schema.GroupType;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Type.Repetition;
import org.apache.parquet.schema.Types;
import org.jspecify.annotations.Nullable;

/** How the records of a delivery become rows of one version of a table. Immutable. */
final class TableLayout {

    private static final Set<Integer> FORMAT_VERSIONS = Set.of(2, 3);

    private final List<Column> columns;
    private final Map<Integer, String> renamed;
    private final List<List<String>> unwritable;
    private final List<ColumnDefault> defaults;
    private final TableRows rows;
    private final Optional<TableKey> key;

    /** The table must need none of the evolution's changes. */
    TableLayout(SchemaEvolution evolution, TableMetadata table, TableDefinition definition) {
        Conversions conversions = definition.conversions();
        columns = evolution.columns();
        renamed = evolution.renamed();
        unwritable = evolution.unwritable();
        defaults = WriteDefaults.of(table.schema(), renamed, conversions);
        List<Column> data = columns.stream().filter(it -> !isMetadata(it)).toList();
        if (columns.stream().anyMatch(it -> isMetadata(it) && !it.equals(TableRows.METADATA))) {
            throw new TableException("the column '" + TableRows.METADATA.name()
                    + "' of the table does not have the type of record metadata; rename or drop it");
        }
        List<NestedField> fields = table.schema().columns();
        List<Integer> keyColumns = TableKey.positions(definition.key().columns(), data);
        rows = new TableRows(
                new Schema(data),
                defaults,
                data.size() < columns.size(),
                !evolution.dropped().isEmpty(),
                new TableChanges(columns, unwritable, !keyColumns.isEmpty()),
                keyColumns.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new JsonRows.Key(
                                new KeyColumns(new Schema(data), keyColumns),
                                definition.key().newTombstoneKeys())),
                conversions,
                plain -> new MessageType(plain.getName(), withFields(plain, fields)));
        key = keyColumns.isEmpty()
                ? Optional.empty()
                : Optional.of(TableKey.of(table.schema(), keyColumns.stream().mapToInt(rows.keptValues()::fieldId)));
    }

    /** Returns what a table needs for a delivery's rows. */
    static SchemaEvolution evolution(TableDefinition definition, TableMetadata table) {
        if (!FORMAT_VERSIONS.contains(table.formatVersion())) {
            throw new TableException("the table has format version " + table.formatVersion()
                    + ", but deliveries write only versions 2 and 3; use a table of such a version");
        }
        if (table.properties().containsKey(TableProperties.ENCRYPTION_TABLE_KEY)
                || !table.encryptionKeys().isEmpty()) {
            throw new TableException(
                    "the table is encrypted, but deliveries write only plain files; use a table without "
                            + TableProperties.ENCRYPTION_TABLE_KEY + ", in a bucket that the store encrypts");
        }
        List<List<String>> unwritable = new ArrayList<>();
        boolean isFirehose = definition.delivery().getSpec().hasDeliveryStream();
        List<Column> wanted = definition
                .columns()
                .map(TableLayout::withMetadata)
                .orElseGet(() -> ColumnTypes.writable(table.schema().asStruct(), List.of(), unwritable).stream()
                        .map(it -> it.name().equals(TableRows.METADATA.name())
                                ? TableRows.METADATA
                                : new Column(it.name(), isFirehose ? ColumnTypes.inMicros(it.type()) : it.type()))
                        .toList());
        return SchemaEvolution.of(
                wanted, table, definition.delivery().getColumnsFromSubject(), definition.catalog(), unwritable);
    }

    /** Returns the columns of a table for a schema. */
    static List<Column> withMetadata(Schema schema) {
        if (schema.columns().stream().anyMatch(TableLayout::isMetadata)) {
            throw new TableException("the column name '" + TableRows.METADATA.name()
                    + "' is reserved for the metadata of records; remove it from the schema");
        }
        return Stream.concat(schema.columns().stream(), Stream.of(TableRows.METADATA))
                .toList();
    }

    private static boolean isMetadata(Column column) {
        return column.name().equalsIgnoreCase(TableRows.METADATA.name());
    }

    /** Returns empty if rows are only appended. */
    Optional<TableKey> key() {
        return key;
    }

    TableRows rows() {
        return rows;
    }

    /** Returns whether rows of this layout are also rows of another. */
    boolean matches(TableLayout other) {
        return columns.equals(other.columns)
                && defaults.equals(other.defaults)
                && unwritable.equals(other.unwritable)
                && rows.type().equals(other.rows.type());
    }

    /** Returns the members of a Parquet group with the IDs and constraints of the fields that have their names. */
    private List<Type> withFields(GroupType group, List<NestedField> fields) {
        Map<String, NestedField> byName = fields.stream()
                .collect(Collectors.toMap(
                        it -> renamed.getOrDefault(it.fieldId(), FieldNames.member(it)),
                        it -> it,
                        (first, second) -> renamed.containsKey(first.fieldId()) ? first : second));
        return group.getFields().stream()
                .map(member -> withField(member, Objects.requireNonNull(byName.get(member.getName()))))
                .toList();
    }

    private Type withField(Type plain, NestedField field) {
        Repetition repetition = field.isRequired() ? Repetition.REQUIRED : Repetition.OPTIONAL;
        if (plain.isPrimitive()) {
            return Types.primitive(plain.asPrimitiveType().getPrimitiveTypeName(), repetition)
                    .length(plain.asPrimitiveType().getTypeLength())
                    .as(annotation(plain, field))
                    .id(field.fieldId())
                    .named(field.name());
        }
        GroupType group = plain.asGroupType();
        List<NestedField> fields = field.type().asNestedType().fields();
        List<Type> members;
        if (field.type().isStructType()) {
            members = withFields(group, fields);
        } else {
            GroupType repeated = group.getType(0).asGroupType();
            members = List.of(repeated.withNewFields(withFields(repeated, fields)));
        }
        return Types.buildGroup(repetition)
                .as(group.getLogicalTypeAnnotation())
                .addFields(members.toArray(Type[]::new))
                .id(field.fieldId())
                .named(field.name());
    }

    private static @Nullable LogicalTypeAnnotation annotation(Type plain, NestedField field) {
        if (field.type() instanceof org.apache.iceberg.types.Types.TimestampType timestamp) {
            return LogicalTypeAnnotation.timestampType(
                    timestamp.shouldAdjustToUTC(), LogicalTypeAnnotation.TimeUnit.MICROS);
        }
        // Iceberg has no integers of fewer than 32 bits.
        LogicalTypeAnnotation annotation = plain.getLogicalTypeAnnotation();
        return annotation instanceof LogicalTypeAnnotation.IntLogicalTypeAnnotation ? null : annotation;
    }
}
