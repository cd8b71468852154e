package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.parquet.ParquetColumns;
import io.millrace.delivery.parquet.ParquetFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.FileMetadata;
import org.apache.iceberg.MetadataColumns;
import org.apache.iceberg.Metrics;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.deletes.BaseDVFileWriter;
import org.apache.iceberg.deletes.PositionDeleteIndex;
import org.apache.iceberg.types.Conversions;
import org.apache.parquet.io.api.Binary;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;

/**
 * Reads and writes the positions of deleted rows: as Parquet files in format version 2, and as deletion vectors in version 3. A data
 * file gets one delete file with all its positions, because some readers fail on a file that names several. Thread-safe.
 */
final class DeleteFiles {

    private static final int PATH = MetadataColumns.DELETE_FILE_PATH.fieldId();
    private static final int POSITION = MetadataColumns.DELETE_FILE_POS.fieldId();
    private static final MessageType TYPE = new MessageType(
            "table",
            Types.required(PrimitiveTypeName.BINARY)
                    .as(LogicalTypeAnnotation.stringType())
                    .id(PATH)
                    .named("file_path"),
            Types.required(PrimitiveTypeName.INT64).id(POSITION).named("pos"));
    private static final long ROW_GROUP_BYTES = 16 << 20;

    private final TableFiles files;

    DeleteFiles(TableFiles files) {
        this.files = files;
    }

    /** Returns the deleted positions of a file that has no equality deletes. */
    BitSet read(LiveFile live) {
        BitSet deleted = new BitSet();
        LongConsumer add = position -> {
            if (position < live.file().recordCount()) {
                deleted.set(Math.toIntExact(position));
            }
        };
        for (DeleteFile file : live.deletes()) {
            if (file.format() == FileFormat.PUFFIN) {
                byte[] vector =
                        files.read(file.location(), file.contentOffset(), Math.toIntExact(file.contentSizeInBytes()));
                PositionDeleteIndex.deserialize(vector, file).forEach(add);
            } else {
                readPositions(file, live.location(), add);
            }
        }
        return deleted;
    }

    private void readPositions(DeleteFile file, String dataFile, LongConsumer add) {
        Binary wanted = Binary.fromString(dataFile);
        files.readParquet(file, columns -> {
            List<Type> both = IntStream.of(PATH, POSITION)
                    .mapToObj(id -> ParquetColumns.member(columns.type(), id)
                            .orElseThrow(() -> new IllegalArgumentException("it has no column with the ID " + id)))
                    .toList();
            columns.values(both, (values, row) -> {
                if (wanted.equals(values[0]) && values[1] instanceof Long position) {
                    add.accept(position);
                }
            });
        });
    }

    /**
     * Stores all deleted positions of some data files.
     *
     * @param prefix the beginning of the new locations
     */
    List<DeleteFile> write(TableMetadata table, String prefix, Map<DataFile, BitSet> deleted) {
        if (table.formatVersion() >= 3) {
            return writeVectors(table, prefix + "-deletes.puffin", deleted);
        }
        List<DeleteFile> written = new ArrayList<>();
        deleted.forEach((file, positions) -> written.add(writePositions(
                table, prefix + "-" + written.size() + "-deletes" + ParquetFile.EXTENSION, file, positions)));
        return written;
    }

    @SuppressWarnings("deprecation") // The other constructor chooses a name without the time that the cleanup needs.
    private List<DeleteFile> writeVectors(TableMetadata table, String location, Map<DataFile, BitSet> deleted) {
        BaseDVFileWriter writer =
                new BaseDVFileWriter(() -> files.newOutputFile(location), path -> PositionDeleteIndex.empty());
        try (writer) {
            deleted.forEach((file, positions) -> {
                PartitionSpec spec = table.spec(file.specId());
                positions.stream()
                        .forEach(position -> writer.delete(file.location(), position, spec, file.partition()));
            });
        } catch (IOException e) {
            throw new TableException("the file " + location + " cannot be written: " + e.getMessage(), e);
        }
        return writer.result().deleteFiles();
    }

    private DeleteFile writePositions(TableMetadata table, String location, DataFile file, BitSet positions) {
        Binary path = Binary.fromConstantByteArray(file.location().getBytes(StandardCharsets.UTF_8));
        ParquetFile.Builder rows = new ParquetFile.Builder(TYPE, Compression.ZSTD, ROW_GROUP_BYTES);
        positions.stream()
                .forEach(position -> rows.add(row -> {
                    row.startField(TYPE.getFieldName(0), 0);
                    row.addBinary(path);
                    row.endField(TYPE.getFieldName(0), 0);
                    row.startField(TYPE.getFieldName(1), 1);
                    row.addLong(position);
                    row.endField(TYPE.getFieldName(1), 1);
                }));
        ObjectBytes contents = rows.finish().bytes();
        files.write(location, contents);
        // Readers tell from equal bounds that it applies to one data file.
        Map<Integer, ByteBuffer> bounds =
                Map.of(PATH, Conversions.toByteBuffer(MetadataColumns.DELETE_FILE_PATH.type(), file.location()));
        return FileMetadata.deleteFileBuilder(table.spec(file.specId()))
                .ofPositionDeletes()
                .withPath(location)
                .withFormat(FileFormat.PARQUET)
                .withPartition(file.partition())
                .withFileSizeInBytes(contents.length())
                .withMetrics(new Metrics((long) positions.cardinality(), null, null, null, null, bounds, bounds))
                .withReferencedDataFile(file.location())
                .build();
    }
}
