package io.millrace.delivery.format;

import io.millrace.client.ConsumerRecord;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * JSON objects for a remote destination. While they are gathered each is a line, {@code ORIGIN ID JSON}: requests can be made of it as
 * well as lines for those who look after what was not indexed.
 */
public final class DocumentLines {

    /** Bytes of lines as they are, in both directions. */
    public static final Charset BYTES = StandardCharsets.ISO_8859_1;

    private DocumentLines() {}

    /**
     * One document while it waits.
     *
     * @param number of the document among those of the record
     * @param json of one object; line feeds stand only between its tokens, where any white space will do
     */
    static byte[] line(ConsumerRecord record, int number, byte[] json) {
        byte[] begin = (BufferedOrigin.of(record, number).text() + " " + id(record, number) + " ").getBytes(BYTES);
        byte[] line = new byte[begin.length + json.length + 1];
        System.arraycopy(begin, 0, line, 0, begin.length);
        for (int i = 0; i < json.length; i++) {
            byte each = json[i];
            line[begin.length + i] = each == '\n' || each == '\r' ? (byte) ' ' : each;
        }
        line[line.length - 1] = '\n';
        return line;
    }

    /** Always the same for the same record, and of no other one. So a document that is indexed again replaces itself, and leads back to its record. */
    public static String id(ConsumerRecord record, int number) {
        return String.join(
                "-",
                record.stream(),
                record.sequenceNumber().toString(),
                Integer.toString(record.subSequenceNumber()),
                Integer.toString(number));
    }

    /** Returns the ID of a whole record from that of any of its documents. */
    public static String recordId(String documentId) {
        return documentId.substring(0, documentId.lastIndexOf('-'));
    }

    /** A buffered document. Its strings hold bytes, decoded with {@link #BYTES}. */
    public record Line(String written, BufferedOrigin origin, String id, String json) {

        public long arrivalMillis() {
            return origin.arrivalMillis();
        }

        static Line of(String written) {
            int first = written.indexOf(' ');
            int second = written.indexOf(' ', first + 1);
            return new Line(
                    written,
                    new BufferedOrigin(written.substring(0, first)),
                    written.substring(first + 1, second),
                    written.substring(second + 1));
        }
    }

    /** Receives buffered documents in order. */
    public interface Visitor {
        void visit(Line line) throws IOException;
    }

    /** Reads buffered documents, which stay unchanged. */
    public static void each(ObjectBytes lines, Visitor visitor) {
        try (BufferedReader reader = new BufferedReader(new InputStreamReader(lines.open(), BYTES))) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                visitor.visit(Line.of(line));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
    }
}
