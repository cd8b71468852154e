package io.millrace.delivery.parquet;

import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Decimal;
import io.millrace.common.schema.ColumnType.Group;
import io.millrace.common.schema.ColumnType.Mapping;
import io.millrace.common.schema.ColumnType.NumericTime;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.ColumnType.Sequence;
import io.millrace.formats.value.MisfitException;
import java.nio.ByteBuffer;
import org.apache.orc.TypeDescription;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.Type;
import org.jspecify.annotations.Nullable;
import shaded.orc.hadoop.hive.ql.exec.vector.ColumnVector;

/**
 * Encodes the converted values of a type of column. They are kept as bytes while their range grows, and given to the file
 * when that ends. Thread-safe.
 */
interface Cell {

    /** Appends a value that is not null to a row. */
    void take(Object value, RowBuffer row) throws MisfitException;

    /** Takes the value from the row again, and gives it to the file. */
    void give(ByteBuffer row, RecordConsumer file);

    /** The type in the file. */
    Type type(String name);

    /** Takes the value from the row again, and puts it at an index of an ORC file's column. */
    void fill(ByteBuffer row, ColumnVector vector, int index);

    /** The type in an ORC file. */
    TypeDescription orcType();

    static Cell of(ColumnType type) {
        if (type instanceof Plain plain) {
            return new PlainCell(plain);
        }
        if (type instanceof NumericTime time) {
            return new PlainCell(time.type());
        }
        if (type instanceof Decimal decimal) {
            return new DecimalCell(decimal.precision(), decimal.scale());
        }
        if (type instanceof Mapping mapping) {
            return new MapCell(of(mapping.key()), of(mapping.value()));
        }
        return type instanceof Group group
                ? new ObjectCell(group.members())
                : new ListCell(of(((Sequence) type).element()));
    }

    /** A value that may be missing: one byte says whether it is there. */
    static void takeOptional(Cell cell, @Nullable Object value, RowBuffer row) throws MisfitException {
        row.writeBoolean(value != null);
        if (value != null) {
            cell.take(value, row);
        }
    }

    /** Whether the next value of the row is there. */
    static boolean isNextThere(ByteBuffer row) {
        return row.get() != 0;
    }

    static void fillOptional(Cell cell, ByteBuffer row, ColumnVector vector, int index) {
        if (isNextThere(row)) {
            cell.fill(row, vector, index);
        } else {
            vector.noNulls = false;
            vector.isNull[index] = true;
        }
    }

    /** Makes room for the elements of lists or maps. The vector at least doubles, so that filling it takes linear time. */
    static void grow(ColumnVector vector, int size) {
        if (vector.isNull.length < size) {
            vector.ensureSize(Math.max(size, 2 * vector.isNull.length), true);
        }
    }
}
