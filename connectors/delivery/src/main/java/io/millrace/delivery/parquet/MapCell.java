package io.millrace.delivery.parquet;

import io.millrace.formats.value.MisfitException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.apache.orc.TypeDescription;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.PrimitiveType;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Types;
import shaded.orc.hadoop.hive.ql.exec.vector.ColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.MapColumnVector;

/**
 * Objects with any members, in the three levels that the Parquet format has for maps ("LogicalTypes.md, Maps").
 *
 * @param keys type of the members' names, a primitive one
 * @param values type of their values
 */
record MapCell(Cell keys, Cell values) implements Cell {

    private static final String ENTRY = "key_value";
    private static final String KEY = "key";
    private static final String VALUE = "value";

    @Override
    public void take(Object value, RowBuffer row) throws MisfitException {
        Map<?, ?> map = (Map<?, ?>) value;
        row.room(Integer.BYTES).putInt(map.size());
        for (Map.Entry<?, ?> entry : map.entrySet()) {
            keys.take(entry.getKey(), row);
            Cell.takeOptional(values, entry.getValue(), row);
        }
    }

    @Override
    public void give(ByteBuffer row, RecordConsumer file) {
        int size = row.getInt();
        file.startGroup();
        if (size > 0) {
            file.startField(ENTRY, 0);
            for (int i = 0; i < size; i++) {
                file.startGroup();
                file.startField(KEY, 0);
                keys.give(row, file);
                file.endField(KEY, 0);
                if (Cell.isNextThere(row)) {
                    file.startField(VALUE, 1);
                    values.give(row, file);
                    file.endField(VALUE, 1);
                }
                file.endGroup();
            }
            file.endField(ENTRY, 0);
        }
        file.endGroup();
    }

    @Override
    public Type type(String name) {
        PrimitiveType key = keys.type(KEY).asPrimitiveType();
        Type required = Types.required(key.getPrimitiveTypeName())
                .length(key.getTypeLength())
                .as(key.getLogicalTypeAnnotation())
                .named(KEY);
        return Types.optionalMap().key(required).value(values.type(VALUE)).named(name);
    }

    @Override
    public void fill(ByteBuffer row, ColumnVector vector, int index) {
        MapColumnVector maps = (MapColumnVector) vector;
        int size = row.getInt();
        maps.offsets[index] = maps.childCount;
        maps.lengths[index] = size;
        Cell.grow(maps.keys, maps.childCount + size);
        Cell.grow(maps.values, maps.childCount + size);
        for (int i = 0; i < size; i++) {
            keys.fill(row, maps.keys, maps.childCount);
            Cell.fillOptional(values, row, maps.values, maps.childCount++);
        }
    }

    @Override
    public TypeDescription orcType() {
        return TypeDescription.createMap(keys.orcType(), values.orcType());
    }
}
