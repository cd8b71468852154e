package io.millrace.delivery.row;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import java.util.List;
import java.util.OptionalInt;

/**
 * The columns of a schema that make up a primary key.
 *
 * @param positions their positions in the schema
 */
public record KeyColumns(Schema schema, List<Integer> positions) {

    /** @throws IllegalArgumentException if the schema lacks one of them */
    public static KeyColumns of(Schema schema, List<String> keyColumns) {
        List<String> names = schema.columns().stream().map(Column::name).toList();
        for (String column : keyColumns) {
            if (!names.contains(column)) {
                throw new IllegalArgumentException("the schema has no column '" + column
                        + "' for the key; add it to the schema, or correct the name and letter case in --primary-key");
            }
        }
        return new KeyColumns(schema, keyColumns.stream().map(names::indexOf).toList());
    }

    /** Returns the position of the column that a plain key fills, if there is one and it holds integers. */
    public OptionalInt integerKey() {
        List<Integer> plain =
                positions.stream().filter(it -> column(it).metadata().isEmpty()).toList();
        return plain.size() == 1 && column(plain.get(0)).type().widened() == ColumnType.Plain.INTEGER
                ? OptionalInt.of(plain.get(0))
                : OptionalInt.empty();
    }

    public Column column(int position) {
        return schema.columns().get(position);
    }
}
