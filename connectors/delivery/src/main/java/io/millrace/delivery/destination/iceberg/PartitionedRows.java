package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.parquet.ParquetFile;
import io.millrace.delivery.parquet.TableRows;
import io.millrace.objectstore.Content;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.PartitionData;
import org.apache.iceberg.PartitionField;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.transforms.Transform;
import org.apache.iceberg.types.Type;
import org.jspecify.annotations.Nullable;

/** Sorts rows into a table's partitions, and writes one file for each. Only one file is open at a time. Not thread-safe. */
final class PartitionedRows {

    private final TableMetadata table;
    private final TableRows format;
    private final Function<byte[], @Nullable Object[]> sources;
    private final List<UnaryOperator<Object>> transforms = new ArrayList<>();
    private final Map<List<@Nullable Object>, List<byte[]>> partitions = new LinkedHashMap<>();
    private final List<Entry> rejected = new ArrayList<>();
    private @Nullable Entry last;
    private long acceptedRecords;

    PartitionedRows(TableMetadata table, TableRows format) {
        this.table = table;
        this.format = format;
        List<PartitionField> fields = table.spec().fields();
        sources =
                format.reader(fields.stream().mapToInt(PartitionField::sourceId).toArray());
        fields.forEach(field -> transforms.add(transform(field, table.schema().findType(field.sourceId()))));
    }

    @SuppressWarnings("unchecked") // The transform is bound to the type of the values.
    private static UnaryOperator<Object> transform(PartitionField field, Type source) {
        Function<Object, Object> bound = ((Transform<Object, Object>) field.transform()).bind(source);
        return stored -> bound.apply(ColumnTypes.value(source, stored));
    }

    void add(Entry entry) {
        if (entry.isRejected()) {
            rejected.add(entry);
            return;
        }
        acceptedRecords += last != null && last.sharesRecordWith(entry) ? 0 : 1;
        last = entry;
        @Nullable Object[] partition = sources.apply(entry.bytes());
        for (int i = 0; i < partition.length; i++) {
            Object stored = partition[i];
            partition[i] = stored == null ? null : transforms.get(i).apply(stored);
        }
        partitions
                .computeIfAbsent(Arrays.asList(partition), key -> new ArrayList<>())
                .add(entry.bytes());
    }

    int partitionCount() {
        return partitions.size();
    }

    long acceptedRecords() {
        return acceptedRecords;
    }

    List<Entry> rejected() {
        return rejected;
    }

    /**
     * Writes the data files.
     *
     * @param prefix the beginning of their locations
     * @param upload stores a file at a location
     */
    List<DataFile> write(String prefix, Compression compression, BiConsumer<String, Content> upload) {
        List<DataFile> files = new ArrayList<>();
        partitions.forEach((values, rows) -> {
            ParquetFile.Written file = format.file(rows, compression);
            String location = prefix + "-" + files.size() + ParquetFile.EXTENSION;
            upload.accept(location, file.bytes());
            PartitionData partition = new PartitionData(table.spec().partitionType());
            for (int i = 0; i < values.size(); i++) {
                partition.set(i, values.get(i));
            }
            files.add(FileMetrics.describe(file, location, table, table.spec(), partition));
        });
        return files;
    }
}
