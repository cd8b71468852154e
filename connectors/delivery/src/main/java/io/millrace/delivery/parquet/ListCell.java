package io.millrace.delivery.parquet;

import io.millrace.formats.value.MisfitException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;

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
}
