package io.millrace.delivery.parquet;

import io.millrace.common.schema.ColumnType;
import io.millrace.formats.value.MisfitException;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;
import org.jspecify.annotations.Nullable;

/** Carries the values that an update leaves unchanged over from the previous row. Columns are counted without the metadata. Thread-safe. */
public final class KeptValues {

    private final ObjectCell columns;
    private final MessageType type;

    /** The position of the first column that follows the metadata. */
    private final int first;

    KeptValues(ObjectCell columns, MessageType type, int first) {
        this.columns = columns;
        this.type = type;
        this.first = first;
    }

    public int fieldId(int column) {
        return type.getType(first + column).getId().intValue();
    }

    /**
     * Returns a row that has only some columns.
     *
     * @param stored those of them that its file has
     * @param initialDefaults returns the value of a field ID in the files that lack it
     */
    public byte[] previous(Group stored, BitSet kept, IntFunction<@Nullable Object> initialDefaults) {
        List<@Nullable Object> values = new ArrayList<>(Collections.nCopies(type.getFieldCount(), null));
        kept.stream().forEach(column -> {
            ColumnType columnType = columns.columns().get(first + column).type();
            Object initial =
                    ParquetColumns.member(stored.getType(), fieldId(column)).isPresent()
                            ? null
                            : initialDefaults.apply(fieldId(column));
            values.set(
                    first + column,
                    initial == null
                            ? StoredValues.of(stored, type.getType(first + column), columnType)
                            : StoredValues.primitive(initial, columnType));
        });
        try {
            RowBuffer buffer = new RowBuffer();
            columns.take(values, buffer);
            byte[] row = buffer.finishRow();
            return Arrays.copyOfRange(row, Integer.BYTES, row.length);
        } catch (MisfitException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Returns a row with some columns of another. */
    public byte[] completed(byte[] row, BitSet kept, byte[] previous) {
        FieldValues ignoring = new FieldValues(type, new int[0]);
        int[] ofRow = columns.offsets(row, ignoring);
        int[] ofPrevious = columns.offsets(previous, ignoring);
        ByteArrayOutputStream out = new ByteArrayOutputStream(row.length);
        for (int i = 0; i < type.getFieldCount(); i++) {
            boolean isKept = i >= first && kept.get(i - first);
            int[] offsets = isKept ? ofPrevious : ofRow;
            out.write(isKept ? previous : row, offsets[i], offsets[i + 1] - offsets[i]);
        }
        return out.toByteArray();
    }

    /** Returns the type of rows that have no values for some columns yet. */
    MessageType typeWithout(BitSet kept) {
        List<Type> fields = new ArrayList<>(type.getFields());
        kept.stream()
                .forEach(column -> fields.set(
                        first + column,
                        new PlainCell(ColumnType.Plain.BOOLEAN).type(type.getFieldName(first + column))));
        return kept.isEmpty() ? type : new MessageType(type.getName(), fields);
    }
}
