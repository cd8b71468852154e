package io.millrace.delivery.parquet;

import io.millrace.common.schema.Column;
import io.millrace.formats.value.MisfitException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.orc.TypeDescription;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;
import shaded.orc.hadoop.hive.ql.exec.vector.ColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.StructColumnVector;

/** Objects, and whole rows.  */
final class ObjectCell implements Cell {

    private final List<Column> columns;
    private final List<Cell> cells;

    ObjectCell(List<Column> columns) {
        this.columns = columns;
        cells = columns.stream().map(column -> Cell.of(column.type())).toList();
    }

    @Override
    public void take(Object value, RowBuffer row) throws MisfitException {
        List<?> members = (List<?>) value;
        for (int i = 0; i < members.size(); i++) {
            Cell.takeOptional(cells.get(i), members.get(i), row);
        }
    }

    @Override
    public void give(ByteBuffer row, RecordConsumer file) {
        file.startGroup();
        giveMembers(row, file);
        file.endGroup();
    }

    /** The same without the object around them, for a whole row. */
    void giveMembers(ByteBuffer row, RecordConsumer file) {
        giveMembers(row, file, cells.size());
    }

    /** Gives only the first {@code count} members. */
    void giveMembers(ByteBuffer row, RecordConsumer file, int count) {
        for (int i = 0; i < count; i++) {
            giveMember(row, file, i);
        }
    }

    private void giveMember(ByteBuffer row, RecordConsumer file, int i) {
        if (Cell.isNextThere(row)) {
            file.startField(columns.get(i).name(), i);
            cells.get(i).give(row, file);
            file.endField(columns.get(i).name(), i);
        }
    }

    /** Returns where each member begins in a whole row, and where the last one ends. */
    int[] offsets(byte[] row, RecordConsumer ignoring) {
        int[] offsets = new int[cells.size() + 1];
        ByteBuffer rest = ByteBuffer.wrap(row);
        ignoring.startMessage();
        for (int i = 0; i < cells.size(); i++) {
            giveMember(rest, ignoring, i);
            offsets[i + 1] = rest.position();
        }
        return offsets;
    }

    List<Column> columns() {
        return columns;
    }

    @Override
    public Type type(String name) {
        return Types.optionalGroup().addFields(types()).named(name);
    }

    /** Of a whole file. */
    MessageType message() {
        return new MessageType("record", types());
    }

    private Type[] types() {
        Type[] types = new Type[cells.size()];
        Arrays.setAll(types, i -> cells.get(i).type(columns.get(i).name()));
        return types;
    }

    @Override
    public void fill(ByteBuffer row, ColumnVector vector, int index) {
        fillMembers(row, ((StructColumnVector) vector).fields, index);
    }

    void fillMembers(ByteBuffer row, ColumnVector[] vectors, int index) {
        for (int i = 0; i < vectors.length; i++) {
            Cell.fillOptional(cells.get(i), row, vectors[i], index);
        }
    }

    @Override
    public TypeDescription orcType() {
        TypeDescription struct = TypeDescription.createStruct();
        for (int i = 0; i < cells.size(); i++) {
            struct.addField(columns.get(i).name(), cells.get(i).orcType());
        }
        return struct;
    }
}
