package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.parquet.ParquetContents;
import io.millrace.delivery.parquet.ParquetFile;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DataFiles;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.FileContent;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.FileMetadata;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.RewriteFiles;
import org.apache.iceberg.RowDelta;
import org.apache.iceberg.SnapshotUpdate;
import org.apache.iceberg.Table;
import org.apache.iceberg.deletes.BaseDVFileWriter;
import org.apache.iceberg.io.CloseableIterable;
import org.apache.iceberg.util.ContentFileUtil;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.example.data.simple.SimpleGroup;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.MessageTypeParser;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Reads and changes the table of a {@link TestLake} as the specification says, with none of the delivery's code for keys, deletes and
 * merges. It reads whole files, and decodes deletion vectors itself.
 */
final class OtherEngine {

    private static final MessageType DELETES = MessageTypeParser.parseMessageType(
            "message table { required binary file_path (STRING) = 2147483546; required int64 pos = 2147483545; }");

    record Row(FileScanTask task, long position, Group values) {
        String text(String column) {
            return values.getValueToString(values.getType().getFieldIndex(column), 0);
        }

        /** Returns the row's ID and the sequence number of its last change, in format version 3. */
        List<Long> lineage() {
            return values.getType().containsField("_row_id") && values.getFieldRepetitionCount("_row_id") > 0
                    ? List.of(values.getLong("_row_id", 0), values.getLong("_last_updated_sequence_number", 0))
                    : List.of(task.file().firstRowId() + position, task.file().dataSequenceNumber());
        }
    }

    private final TestLake lake;

    OtherEngine(TestLake lake) {
        this.lake = lake;
    }

    List<FileScanTask> tasks() {
        try (CloseableIterable<FileScanTask> tasks = lake.table()
                .newScan()
                .planWith(MoreExecutors.newDirectExecutorService())
                .planFiles()) {
            return Streams.stream(tasks).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the rows that are not deleted by position. */
    List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        for (FileScanTask task : tasks()) {
            Set<Long> deleted = deleted(task);
            List<Group> all = groups(task.file().location());
            assertThat(all).hasSize((int) task.file().recordCount());
            IntStream.range(0, all.size())
                    .filter(i -> !deleted.contains((long) i))
                    .forEach(i -> rows.add(new Row(task, i, all.get(i))));
        }
        return rows;
    }

    /** Returns the value of one column by that of another, and fails if two rows have the same key. */
    Map<String, String> map(String key, String value) {
        return rows().stream().collect(Collectors.toMap(row -> row.text(key), row -> row.text(value)));
    }

    private List<Group> groups(String location) {
        try {
            return ParquetContents.rows(lake.bytes(location));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Set<Long> deleted(FileScanTask task) {
        Set<Long> positions = new TreeSet<>();
        for (DeleteFile file : task.deletes()) {
            if (file.format() == FileFormat.PUFFIN) {
                vector(file).forEach(positions::add);
            } else if (file.content() == FileContent.POSITION_DELETES) {
                groups(file.location()).stream()
                        .filter(row ->
                                row.getString("file_path", 0).equals(task.file().location()))
                        .forEach(row -> positions.add(row.getLong("pos", 0)));
            }
        }
        return positions;
    }

    /** A vector is a portable bitmap after four bytes each for its length and a magic number. */
    private Roaring64NavigableMap vector(DeleteFile file) {
        Roaring64NavigableMap bitmap = new Roaring64NavigableMap();
        try {
            bitmap.deserializePortable(new DataInputStream(new ByteArrayInputStream(
                    lake.bytes(file.location()),
                    file.contentOffset().intValue() + 8,
                    file.contentSizeInBytes().intValue() - 8)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(bitmap.getLongCardinality()).isEqualTo(file.recordCount());
        return bitmap;
    }

    /** Deletes rows. In version 2, it writes one file for all of a partition, as Spark can. */
    void delete(Predicate<Row> which) {
        Table table = lake.table();
        List<Row> rows = rows().stream().filter(which).toList();
        RowDelta delta =
                table.newRowDelta().validateFromSnapshot(table.currentSnapshot().snapshotId());
        if (lake.metadata().formatVersion() == 2) {
            rows.stream()
                    .collect(Collectors.groupingBy(
                            row -> row.task().file().partition().toString(), TreeMap::new, Collectors.toList()))
                    .values()
                    .forEach(partition -> delta.addDeletes(positions(partition)));
        } else {
            BaseDVFileWriter writer =
                    new BaseDVFileWriter(() -> table.io().newOutputFile(newLocation(".puffin")), path -> null);
            try (writer) {
                for (Row row : rows) {
                    DataFile file = row.task().file();
                    Stream.concat(deleted(row.task()).stream(), Stream.of(row.position()))
                            .forEach(position ->
                                    writer.delete(file.location(), position, table.spec(), file.partition()));
                    row.task().deletes().stream()
                            .filter(ContentFileUtil::isFileScoped)
                            .forEach(delta::removeDeletes);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            writer.result().deleteFiles().forEach(delta::addDeletes);
        }
        commit(delta);
    }

    private DeleteFile positions(List<Row> rows) {
        String location = write(
                DELETES,
                rows.stream()
                        .map(row -> new SimpleGroup(DELETES)
                                .append("file_path", row.task().file().location())
                                .append("pos", row.position()))
                        .toList());
        return described(location, rows.size(), rows.getFirst().task().file())
                .ofPositionDeletes()
                .build();
    }

    /** Adds an equality delete that matches no row. */
    void deleteByEquality() {
        String location = write(DELETES, List.of());
        commit(lake.table()
                .newRowDelta()
                .addDeletes(described(location, 1, tasks().getFirst().file())
                        .ofEqualityDeletes(1)
                        .build()));
    }

    private FileMetadata.Builder described(String location, int rows, DataFile ofPartition) {
        return FileMetadata.deleteFileBuilder(lake.table().spec())
                .withPath(location)
                .withPartition(ofPartition.partition())
                .withFileSizeInBytes(lake.bytes(location).length)
                .withRecordCount(rows);
    }

    /** Replaces a file with one that has its current rows in reverse order, in several row groups, and no bounds. */
    void rewrite(FileScanTask task) {
        Table table = lake.table();
        List<Group> rows = rows().stream()
                .filter(row -> row.task().file().location().equals(task.file().location()))
                .map(Row::values)
                .toList()
                .reversed();
        RewriteFiles rewrite = table.newRewrite()
                .validateFromSnapshot(table.currentSnapshot().snapshotId())
                .deleteFile(task.file());
        task.deletes().stream().filter(ContentFileUtil::isFileScoped).forEach(rewrite::deleteFile);
        if (!rows.isEmpty()) {
            String location =
                    write(new MessageType("table", rows.getFirst().getType().getFields()), rows);
            rewrite.addFile(DataFiles.builder(table.spec())
                    .withPath(location)
                    .withPartition(task.file().partition())
                    .withFileSizeInBytes(lake.bytes(location).length)
                    .withRecordCount(rows.size())
                    .build());
        }
        commit(rewrite);
    }

    private String write(MessageType type, List<Group> rows) {
        ParquetFile.Builder file = new ParquetFile.Builder(type, Compression.ZSTD, 1024);
        rows.forEach(row -> file.add(fields -> ParquetFile.give(row, type.getFieldCount(), fields)));
        ObjectBytes bytes = file.finish().bytes();
        String location = newLocation(".parquet");
        lake.objects.put(location.substring(TestLake.BUCKET.length()), bytes.read(0, (int) bytes.length()));
        return location;
    }

    private String newLocation(String extension) {
        return lake.table().location() + "/data/z-other-" + lake.metadata().lastSequenceNumber() + "-"
                + lake.objects.size() + extension;
    }

    private static void commit(SnapshotUpdate<?> update) {
        update.scanManifestsWith(MoreExecutors.newDirectExecutorService());
        update.writeManifestsWith(MoreExecutors.newDirectExecutorService(), 1);
        update.commit();
    }
}
