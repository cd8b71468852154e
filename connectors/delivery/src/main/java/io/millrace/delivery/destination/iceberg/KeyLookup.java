package io.millrace.delivery.destination.iceberg;

import com.google.common.collect.Maps;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.parquet.ParquetColumns;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.types.Type.TypeID;
import org.apache.iceberg.types.Types.NestedField;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.Type;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows of some keys by scanning the key columns of a table, which needs no index. It remembers what each file has, so that
 * in a later version it scans only the new files. That takes one bit for each row. Not thread-safe.
 */
final class KeyLookup {

    /**
     * A file that has current rows of the keys.
     *
     * @param deleted its positions that are deleted already
     * @param rows the positions of those rows
     * @param located the keys of those among them whose place is wanted, by position
     */
    record Hit(LiveFile live, BitSet deleted, BitSet rows, Map<Integer, Object> located) {}

    private record Matches(BitSet rows, Map<Integer, Object> located) {}

    private final TableKey key;
    private final Set<Object> keys;
    private final Set<Object> toLocate;
    private final Predicate<DataFile> mayHave;
    private final TableFiles files;
    private final Runnable step;
    private final Map<String, Matches> scanned = new HashMap<>();

    /** @param step runs after each file */
    KeyLookup(TableKey key, Set<Object> keys, Set<Object> toLocate, TableFiles files, Runnable step) {
        this.key = key;
        this.keys = keys;
        this.toLocate = toLocate;
        this.files = files;
        this.step = step;
        mayHave = key.mayHave(keys);
    }

    /** Returns the files of a version that have current rows of the keys. */
    List<Hit> in(TableMetadata table) {
        List<String> columns = key.fields().stream()
                .map(it -> table.schema().findColumnName(it.fieldId()))
                .toList();
        List<Hit> hits = new ArrayList<>();
        for (LiveFile live :
                LiveFile.of(table, files, columns, it -> it.hasEqualityDeletes() || mayHave.test(it.file()))) {
            if (live.hasEqualityDeletes()) {
                throw new TableException(
                        "another writer has added equality deletes, which a delivery with a primary key cannot read;"
                                + " stop that writer, and apply them, as with Spark's"
                                + " CALL system.rewrite_data_files(table => 'NAME', options => map('delete-file-threshold', '1'))");
            }
            Matches matches = scanned.computeIfAbsent(live.location(), location -> scan(live.file()));
            if (!matches.rows().isEmpty()) {
                BitSet deleted = new DeleteFiles(files).read(live);
                BitSet rows = (BitSet) matches.rows().clone();
                rows.andNot(deleted);
                if (!rows.isEmpty()) {
                    hits.add(new Hit(live, deleted, rows, Maps.filterKeys(matches.located(), rows::get)));
                }
            }
            step.run();
        }
        return hits;
    }

    private Matches scan(DataFile file) {
        Matches matches = new Matches(new BitSet(), new HashMap<>());
        files.readParquet(file, columns -> {
            if (columns.type().getFields().stream().anyMatch(field -> field.getId() == null)) {
                throw new IllegalArgumentException("its columns have no field IDs");
            }
            List<Type> present = new ArrayList<>();
            int[] places = new int[key.fields().size()];
            @Nullable Object[] stored = new Object[places.length];
            for (int i = 0; i < places.length; i++) {
                NestedField field = key.fields().get(i);
                Optional<Type> column = ParquetColumns.member(columns.type(), field.fieldId());
                if (column.isPresent()) {
                    requireMicros(field, column.get());
                    places[present.size()] = i;
                    present.add(column.get());
                } else {
                    stored[i] = field.initialDefault();
                }
            }
            columns.values(present, (values, position) -> {
                for (int i = 0; i < values.length; i++) {
                    stored[places[i]] = values[i];
                }
                Object value = key.value(stored);
                if (value != null && keys.contains(value)) {
                    matches.rows().set(position);
                    if (toLocate.contains(value)) {
                        matches.located().put(position, value);
                    }
                }
            });
        });
        return matches;
    }

    /** Times in another unit would silently match no key. */
    private static void requireMicros(NestedField field, Type column) {
        boolean isMicros =
                column.getLogicalTypeAnnotation() instanceof LogicalTypeAnnotation.TimestampLogicalTypeAnnotation time
                        && time.getUnit() == LogicalTypeAnnotation.TimeUnit.MICROS;
        if (field.type().typeId() == TypeID.TIMESTAMP && !isMicros) {
            throw new IllegalArgumentException("the column '" + field.name() + "' is not stored in microseconds");
        }
    }
}
