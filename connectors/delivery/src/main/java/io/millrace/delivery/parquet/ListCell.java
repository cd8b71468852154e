package io.millrace.delivery.parquet;

import io.millrace.formats.value.MisfitException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.orc.TypeDescription;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;
import shaded.orc.hadoop.hive.ql.exec.vector.ColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.ListColumnVector;

/**
 * Lists, in the three levels that the Parquet format has for them ("LogicalTypes.md, Lists").
 *
 * @param element type of the elements
 */
record ListCell(Cell element) implements Cell {

    private static final String LIST = "list";
    private static final String ELEMENT = "element";

    @Override
    public void take(Object value, RowBuffer row) throws MisfitException {
        List<?> list = (List<?>) value;
        row.room(Integer.BYTES).putInt(list.size());
        for (Object each : list) {
            Cell.takeOptional(element, each, row);
        }
    }

    @Override
    public void give(ByteBuffer row, RecordConsumer file) {
        int size = row.getInt();
        file.startGroup();
        if (size > 0) {
            file.startField(LIST, 0);
            for (int i = 0; i < size; i++) {
                file.startGroup();
                if (Cell.isNextThere(row)) {
                    file.startField(ELEMENT, 0);
                    element.give(row, file);
                    file.endField(ELEMENT, 0);
                }
                file.endGroup();
            }
            file.endField(LIST, 0);
        }
        file.endGroup();
    }

    @Override
    public Type type(String name) {
        return Types.optionalList().element(element.type(ELEMENT)).named(name);
    }

    @Override
    public void fill(ByteBuffer row, ColumnVector vector, int index) {
        ListColumnVector lists = (ListColumnVector) vector;
        int size = row.getInt();
        lists.offsets[index] = lists.childCount;
        lists.lengths[index] = size;
        Cell.grow(lists.child, lists.childCount + size);
        for (int i = 0; i < size; i++) {
            Cell.fillOptional(element, row, lists.child, lists.childCount++);
        }
    }

    @Override
    public TypeDescription orcType() {
        return TypeDescription.createList(element.orcType());
    }
}
