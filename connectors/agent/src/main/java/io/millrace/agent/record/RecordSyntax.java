package io.millrace.agent.record;

import java.nio.charset.Charset;
import java.util.Optional;

/**
 * How the files of a flow are divided into records.
 *
 * @param start matches the first line of a record; if empty, every line is a record
 * @param headerLines the number of lines to skip at the start of each file
 * @param footer matches a line after which nothing is read
 * @param encoding the configured encoding, if any
 * @param csv present if the records are CSV rows
 * @param cri present if the files are Kubernetes container logs; says how their JSON is written
 */
public record RecordSyntax(
        Optional<BoundedPattern> start,
        int headerLines,
        Optional<BoundedPattern> footer,
        Optional<Charset> encoding,
        Optional<CsvDialect> csv,
        Optional<JsonFormat> cri) {

    /** Detects the layout of a file from its first bytes. */
    public TextLayout layout(byte[] head, int length) {
        return TextLayout.detect(head, length, encoding, csv.isPresent());
    }
}
