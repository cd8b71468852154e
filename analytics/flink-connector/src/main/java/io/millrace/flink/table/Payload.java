package io.millrace.flink.table;

import io.millrace.client.KeyFormat;
import io.millrace.client.RecordEnvelope;
import io.millrace.flink.json.JsonTimes;
import java.io.Serializable;
import java.util.List;
import org.apache.flink.table.types.logical.LogicalTypeFamily;
import org.apache.flink.table.types.logical.RowType;

/**
 * What a table's definition says about the payloads of its records.
 *
 * @param primaryKey the indexes of the key's columns; empty if the table declares none
 */
record Payload(
        Format format,
        RowType columns,
        List<Integer> primaryKey,
        JsonTimes times,
        KeyFormat keyFormat,
        RecordEnvelope envelope)
        implements Serializable {
    RowType keyType() {
        return new RowType(primaryKey.stream().map(columns.getFields()::get).toList());
    }

    int[] keyIndexes() {
        return primaryKey.stream().mapToInt(Integer::intValue).toArray();
    }

    boolean hasIntegerKey() {
        return primaryKey.size() == 1 && columns.getTypeAt(primaryKey.get(0)).is(LogicalTypeFamily.INTEGER_NUMERIC);
    }
}
