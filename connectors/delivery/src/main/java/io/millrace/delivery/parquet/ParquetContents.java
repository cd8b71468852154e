package io.millrace.delivery.parquet;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.parquet.example.data.Group;

/** Reads a small file at once. */
public final class ParquetContents {

    private ParquetContents() {}

    /**
     * All rows.
     *
     * @throws IOException when it is no Parquet file, or a corrupt one
     */
    public static List<Group> rows(byte[] file) throws IOException {
        ParquetColumns columns = ParquetColumns.of(file);
        List<Group> rows = new ArrayList<>();
        columns.rows(columns.type(), (row, position) -> rows.add(row));
        return rows;
    }
}
