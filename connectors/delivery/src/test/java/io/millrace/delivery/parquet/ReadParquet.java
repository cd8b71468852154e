package io.millrace.delivery.parquet;

import java.io.IOException;
import java.util.List;

/** The rows of a file, each as Parquet's library prints it, in one line. */
public final class ReadParquet {

    private ReadParquet() {}

    public static List<String> rows(byte[] file) throws IOException {
        return ParquetContents.rows(file).stream()
                .map(row -> row.toString().strip().replaceAll("\\s*\\n\\s*", "; "))
                .toList();
    }
}
