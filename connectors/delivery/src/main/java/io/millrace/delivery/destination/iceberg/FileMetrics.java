package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.parquet.ParquetFile;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DataFiles;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.Metrics;
import org.apache.iceberg.MetricsConfig;
import org.apache.iceberg.MetricsModes;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.StructLike;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.types.Conversions;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.util.BinaryUtil;
import org.apache.iceberg.util.UnicodeUtil;
import org.apache.parquet.column.ColumnDescriptor;
import org.apache.parquet.column.statistics.Statistics;
import org.apache.parquet.hadoop.metadata.BlockMetaData;
import org.apache.parquet.hadoop.metadata.ColumnChunkMetaData;
import org.apache.parquet.hadoop.metadata.ParquetMetadata;

/** Turns the footer of a Parquet file into the counts and bounds by which readers skip it. Not thread-safe. */
final class FileMetrics {

    private final Map<Integer, Long> sizes = new HashMap<>();
    private final Map<Integer, Long> values = new HashMap<>();
    private final Map<Integer, Long> nulls = new HashMap<>();
    private final Map<Integer, ByteBuffer> lower = new HashMap<>();
    private final Map<Integer, ByteBuffer> upper = new HashMap<>();

    private FileMetrics() {}

    /** Returns the entry of a manifest for a new file. */
    static DataFile describe(
            ParquetFile.Written file, String location, TableMetadata table, PartitionSpec spec, StructLike partition) {
        DataFiles.Builder described = DataFiles.builder(spec)
                .withPath(location)
                .withFormat(FileFormat.PARQUET)
                .withFileSizeInBytes(file.bytes().length())
                .withMetrics(of(file.footer(), table))
                .withSplitOffsets(file.footer().getBlocks().stream()
                        .map(BlockMetaData::getStartingPos)
                        .toList());
        return (spec.fields().isEmpty() ? described : described.withPartition(partition)).build();
    }

    /** Returns as much as the table's {@code write.metadata.metrics} properties ask for. */
    private static Metrics of(ParquetMetadata footer, TableMetadata table) {
        Schema schema = table.schema();
        MetricsConfig config = MetricsConfig.from(table.properties(), schema, table.sortOrder());
        FileMetrics metrics = new FileMetrics();
        List<ColumnDescriptor> columns = footer.getFileMetaData().getSchema().getColumns();
        for (int i = 0; i < columns.size(); i++) {
            int index = i;
            int id = columns.get(i).getPrimitiveType().getId().intValue();
            // A merged file can have row IDs and dropped columns.
            if (schema.findField(id) == null || footer.getBlocks().isEmpty()) {
                continue;
            }
            List<ColumnChunkMetaData> chunks = footer.getBlocks().stream()
                    .map(it -> it.getColumns().get(index))
                    .toList();
            metrics.sizes.put(
                    id,
                    chunks.stream().mapToLong(ColumnChunkMetaData::getTotalSize).sum());
            MetricsModes.MetricsMode mode = config.columnMode(schema.findColumnName(id));
            if (columns.get(i).getMaxRepetitionLevel() == 0 && !(mode instanceof MetricsModes.None)) {
                metrics.add(id, schema.findType(id), chunks, mode);
            }
        }
        long rows = footer.getBlocks().stream()
                .mapToLong(BlockMetaData::getRowCount)
                .sum();
        return new Metrics(rows, metrics.sizes, metrics.values, metrics.nulls, null, metrics.lower, metrics.upper);
    }

    private void add(int id, Type type, List<ColumnChunkMetaData> chunks, MetricsModes.MetricsMode mode) {
        Statistics<?> all = Statistics.createStats(chunks.get(0).getPrimitiveType());
        chunks.forEach(chunk -> all.mergeStatistics(chunk.getStatistics()));
        values.put(
                id,
                chunks.stream().mapToLong(ColumnChunkMetaData::getValueCount).sum());
        nulls.put(id, all.getNumNulls());
        if (!all.hasNonNullValue() || mode instanceof MetricsModes.Counts) {
            return;
        }
        Object min = ColumnTypes.value(type, all.genericGetMin());
        Object max = ColumnTypes.value(type, all.genericGetMax());
        if (isNaN(min) || isNaN(max)) {
            return;
        }
        if (mode instanceof MetricsModes.Truncate truncate && min instanceof String text) {
            min = UnicodeUtil.truncateStringMin(text, truncate.length());
            max = UnicodeUtil.truncateStringMax((String) max, truncate.length());
        } else if (mode instanceof MetricsModes.Truncate truncate && min instanceof ByteBuffer bytes) {
            min = BinaryUtil.truncateBinaryMin(bytes, truncate.length());
            max = BinaryUtil.truncateBinaryMax((ByteBuffer) max, truncate.length());
        }
        lower.put(id, Conversions.toByteBuffer(type, min));
        if (max != null) { // A value that begins with the greatest characters has no shorter upper bound.
            upper.put(id, Conversions.toByteBuffer(type, max));
        }
    }

    private static boolean isNaN(Object value) {
        return value instanceof Number number && Double.isNaN(number.doubleValue());
    }
}
