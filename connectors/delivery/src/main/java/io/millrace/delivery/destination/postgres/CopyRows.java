package io.millrace.delivery.destination.postgres;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.delivery.parquet.RowValues;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;

/** Encodes records in the text format of {@code COPY}, one line for each record. */
final class CopyRows {

    /** Begins the line of a record that cannot become a row. The reason follows it. */
    private static final char MISFIT = '\0';

    /**
     * A line of an encoded batch.
     *
     * @param id the ID of its record
     * @param problem why it is no row, or an empty string
     */
    record Row(String id, long offset, int length, String problem) {}

    private CopyRows() {}

    /** Rows can be much larger than their records, so those beyond the limit are rejected instead of exhausting memory. */
    static ObjectBytes encode(ObjectBytes documents, RowValues values, long maxBytes) {
        ObjectBytes body = new ObjectBytes();
        StringBuilder line = new StringBuilder();
        DocumentLines.each(documents, document -> {
            line.setLength(0);
            try {
                appendRow(line, values.of(document.json().getBytes(DocumentLines.BYTES)));
                if (body.length() + line.length() > maxBytes) {
                    throw new UnprocessableException(
                            "TOO_LARGE", "the rows of the batch take more than " + (maxBytes >> 20) + " MiB");
                }
            } catch (UnprocessableException | RuntimeException | StackOverflowError e) {
                line.setLength(0);
                String reason = e instanceof UnprocessableException ? String.valueOf(e.getMessage()) : e.toString();
                line.append(MISFIT).append(reason.replaceAll("\\p{Cntrl}", " "));
            }
            body.write(line.append('\n').toString().getBytes(StandardCharsets.UTF_8));
        });
        return body;
    }

    private static void appendRow(StringBuilder line, List<JsonNode> values)
            throws UnprocessableException, IOException {
        for (JsonNode value : values) {
            if (value.isNull()) {
                line.append("\\N");
            } else if (value.isBinary()) {
                line.append("\\\\x").append(HexFormat.of().formatHex(value.binaryValue()));
            } else {
                appendEscaped(line, value.isContainerNode() ? value.toString() : value.asText());
            }
            line.append('\t');
        }
        line.setLength(line.length() - 1);
    }

    private static void appendEscaped(StringBuilder line, String text) throws UnprocessableException {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '\\' -> line.append("\\\\");
                case '\n' -> line.append("\\n");
                case '\r' -> line.append("\\r");
                case '\t' -> line.append("\\t");
                case '\0' ->
                    throw new UnprocessableException("INVALID_SCHEMA", "PostgreSQL cannot store the character U+0000");
                default -> line.append(c);
            }
        }
    }

    /** Lists the lines that {@link #encode} made of these documents. */
    static List<Row> list(ObjectBytes documents, ObjectBytes body) {
        List<Row> rows = new ArrayList<>();
        BufferedReader lines = new BufferedReader(new InputStreamReader(body.open(), DocumentLines.BYTES));
        long[] offset = {0};
        DocumentLines.each(documents, document -> {
            String line = Objects.requireNonNull(lines.readLine());
            String problem = line.isEmpty() || line.charAt(0) != MISFIT
                    ? ""
                    : new String(line.substring(1).getBytes(DocumentLines.BYTES), StandardCharsets.UTF_8);
            rows.add(new Row(document.id(), offset[0], line.length() + 1, problem));
            offset[0] += line.length() + 1;
        });
        return rows;
    }

    /** Returns the input of a {@code COPY} of these rows. */
    static InputStream open(List<Row> rows, ObjectBytes body) {
        List<InputStream> runs = new ArrayList<>();
        long start = 0;
        long end = 0;
        for (Row row : rows) {
            if (row.offset() != end) {
                runs.add(body.open(start, end - start));
                start = row.offset();
            }
            end = row.offset() + row.length();
        }
        runs.add(body.open(start, end - start));
        return new SequenceInputStream(Collections.enumeration(runs));
    }
}
