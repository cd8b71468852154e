package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.parquet.ParquetFile;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.MetadataColumns;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.types.Types.NestedField;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;

/**
 * One file with the current rows of several. They keep their order, so that deletes which arrive before the commit can be translated
 * to it. Otherwise, a busy table would never be compacted. Immutable.
 *
 * @param dropped for each input, the positions that were deleted when it was read
 * @param output empty if no row is left
 */
record Merge(List<LiveFile> inputs, List<BitSet> dropped, Optional<DataFile> output) {

    private static final long ROW_GROUP_BYTES = 16 << 20;
    private static final List<NestedField> LINEAGE =
            List.of(MetadataColumns.ROW_ID, MetadataColumns.LAST_UPDATED_SEQUENCE_NUMBER);

    /** Returns the columns of a file that hold values. Only files with the same ones are merged, so no value is converted. */
    static MessageType layout(MessageType file) {
        return new MessageType(
                file.getName(),
                file.getFields().stream()
                        .filter(column -> LINEAGE.stream()
                                .noneMatch(it -> it.fieldId() == column.getId().intValue()))
                        .toList());
    }

    /** Writes the rows of files of one partition that have no equality deletes. */
    static Merge write(
            TableMetadata table,
            List<LiveFile> inputs,
            MessageType layout,
            Compression compression,
            String location,
            TableFiles files) {
        boolean hasLineage = table.formatVersion() >= 3;
        List<Type> columns = new ArrayList<>(layout.getFields());
        if (hasLineage) {
            LINEAGE.forEach(it -> columns.add(
                    Types.optional(PrimitiveTypeName.INT64).id(it.fieldId()).named(it.name())));
        }
        ParquetFile.Builder merged =
                new ParquetFile.Builder(new MessageType(layout.getName(), columns), compression, ROW_GROUP_BYTES);
        List<BitSet> dropped = new ArrayList<>();
        int width = layout.getFieldCount();
        for (LiveFile input : inputs) {
            BitSet deleted = new DeleteFiles(files).read(input);
            dropped.add(deleted);
            BitSet kept = (BitSet) deleted.clone();
            kept.flip(0, Math.toIntExact(input.file().recordCount()));
            files.readParquet(
                    input.file(),
                    file -> file.rows(
                            file.type(),
                            kept,
                            (row, position) -> merged.add(out -> {
                                ParquetFile.give(row, width, out);
                                if (hasLineage) {
                                    addLineage(row, width, input.file(), position, out);
                                }
                            })));
        }
        ParquetFile.Written written = merged.finish();
        DataFile first = inputs.getFirst().file();
        DataFile output = FileMetrics.describe(written, location, table, table.spec(first.specId()), first.partition());
        long expected = inputs.stream().mapToLong(it -> it.file().recordCount()).sum()
                - dropped.stream().mapToLong(BitSet::cardinality).sum();
        if (output.recordCount() != expected) {
            throw new TableException("the files from " + first.location() + " on have " + output.recordCount()
                    + " rows, but the table counts " + expected);
        }
        if (expected > 0) {
            files.write(location, written.bytes());
        }
        return new Merge(inputs, dropped, Optional.of(output).filter(it -> expected > 0));
    }

    /** A row without these values inherits them from its file, so they must be written out when it moves. */
    private static void addLineage(Group row, int width, DataFile file, int position, RecordConsumer out) {
        Long firstRowId = file.firstRowId();
        if (firstRowId == null) {
            return; // The table has had no commit since its upgrade to version 3.
        }
        long[] inherited = {firstRowId + position, file.dataSequenceNumber()};
        for (int i = 0; i < inherited.length; i++) {
            int field = width + i;
            boolean isStored = row.getType().getFieldCount() > field && row.getFieldRepetitionCount(field) > 0;
            out.startField(LINEAGE.get(i).name(), field);
            out.addLong(isStored ? row.getLong(field, 0) : inherited[i]);
            out.endField(LINEAGE.get(i).name(), field);
        }
    }

    /**
     * Returns the positions of the output that a later version has deleted.
     *
     * @param current the inputs in that version, by location
     * @return empty if the output cannot replace them there
     */
    Optional<BitSet> deletedSince(Map<String, LiveFile> current, Function<LiveFile, BitSet> deletes) {
        BitSet translated = new BitSet();
        int start = 0;
        boolean replacesDeletes = false;
        for (int i = 0; i < inputs.size(); i++) {
            DataFile file = inputs.get(i).file();
            LiveFile now = current.get(file.location());
            if (now == null
                    || now.hasEqualityDeletes()
                    || !Objects.equals(now.file().firstRowId(), file.firstRowId())) {
                return Optional.empty();
            }
            BitSet before = dropped.get(i);
            BitSet deleted = deletes.apply(now);
            int next = start;
            for (int position = 0; position < file.recordCount(); position++) {
                if (!before.get(position)) {
                    translated.set(next++, deleted.get(position));
                } else if (!deleted.get(position)) {
                    return Optional.empty(); // A rollback has brought the row back.
                }
            }
            start = next;
            replacesDeletes |= !now.ownDeletes().isEmpty();
        }
        // Iceberg lets a rewrite add delete files only if it removes some.
        return translated.isEmpty() || replacesDeletes ? Optional.of(translated) : Optional.empty();
    }
}
