package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import java.util.List;
import java.util.OptionalInt;

/**
 * The table of a delivery, and how records fill it.
 *
 * @param key the positions of the key's columns in the schema, or none if rows are only inserted
 */
record Layout(Table table, Schema schema, List<Integer> key) {

    /** @throws IllegalArgumentException if the schema lacks a column of the key */
    static Layout of(Table table, Schema schema, List<String> keyColumns) {
        List<String> names = schema.columns().stream().map(Column::name).toList();
        for (String column : keyColumns) {
            if (!names.contains(column)) {
                throw new IllegalArgumentException("the schema has no column '" + column
                        + "' for the key; add it to the schema, or correct the name and letter case in --primary-key");
            }
        }
        return new Layout(table, schema, keyColumns.stream().map(names::indexOf).toList());
    }

    boolean isKeyed() {
        return !key.isEmpty();
    }

    /** Returns the position of the column that a plain key fills, if there is one and it holds integers. */
    OptionalInt integerKey() {
        List<Integer> plain =
                key.stream().filter(it -> column(it).metadata().isEmpty()).toList();
        return plain.size() == 1 && column(plain.get(0)).type().widened() == ColumnType.Plain.INTEGER
                ? OptionalInt.of(plain.get(0))
                : OptionalInt.empty();
    }

    int width() {
        return schema.columns().size();
    }

    Column column(int position) {
        return schema.columns().get(position);
    }
}
