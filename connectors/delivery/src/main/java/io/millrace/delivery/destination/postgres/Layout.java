package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.row.KeyColumns;
import java.util.List;

/**
 * The table of a delivery, and how records fill it.
 *
 * @param key the positions of the key's columns in the schema, or none if rows are only inserted
 */
record Layout(Table table, Schema schema, List<Integer> key) {

    /** @throws IllegalArgumentException if the schema lacks a column of the key */
    static Layout of(Table table, Schema schema, List<String> keyColumns) {
        return new Layout(table, schema, KeyColumns.of(schema, keyColumns).positions());
    }

    boolean isKeyed() {
        return !key.isEmpty();
    }

    int width() {
        return schema.columns().size();
    }

    Column column(int position) {
        return schema.columns().get(position);
    }
}
