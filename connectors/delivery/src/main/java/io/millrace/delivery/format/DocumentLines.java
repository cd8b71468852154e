package io.millrace.delivery.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.name.SearchIndex;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Documents for OpenSearch and Elasticsearch. While they are gathered each is a line, {@code ARRIVAL ID JSON}: requests of the bulk API can be made of it as
 * well as lines for those who look after what was not indexed.
 */
public final class DocumentLines {

    /** Bytes of lines as they are, in both directions. */
    private static final Charset BYTES = StandardCharsets.ISO_8859_1;

    private static final JsonFactory JSON =
            JsonFactory.builder().disable(StreamWriteFeature.AUTO_CLOSE_TARGET).build();

    private DocumentLines() {}

    /**
     * What became of a document.
     *
     * @param status HTTP status that it would have alone
     * @param problem empty: it is indexed
     */
    public record Result(int status, String problem) {

        private static final int TOO_MANY = 429;

        private boolean isIndexed() {
            return status / 100 == 2;
        }

        private boolean canChange() {
            return status == TOO_MANY || status / 100 == 5;
        }
    }

    /**
     * One document while it waits.
     *
     * @param number of the document among those of the record
     * @param json of one object; line feeds stand only between its tokens, where any white space will do
     */
    static byte[] line(ConsumerRecord record, int number, byte[] json) {
        byte[] begin = (record.arrivalMillis() + " " + id(record, number) + " ").getBytes(BYTES);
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
    private static String id(ConsumerRecord record, int number) {
        return String.join(
                "-",
                record.stream(),
                record.sequenceNumber().toString(),
                Integer.toString(record.subSequenceNumber()),
                Integer.toString(number));
    }

    /**
     * The body of a request to the bulk API.
     *
     * @param lines stay as they are
     */
    public static ObjectBytes bulk(ObjectBytes lines, SearchIndex index, Compression compression) {
        ObjectBytes body = new ObjectBytes();
        try (OutputStream out = compression.over(body, index.name())) {
            each(lines, line -> {
                action(out, line, index);
                out.write(line.json().getBytes(BYTES));
                out.write('\n');
            });
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return body;
    }

    /** Data streams, which want to draw the ids, let documents only be created. */
    private static void action(OutputStream out, Line line, SearchIndex index) throws IOException {
        try (JsonGenerator json = JSON.createGenerator(out)) {
            json.writeStartObject();
            json.writeObjectFieldStart(index.hasIds() ? "index" : "create");
            json.writeStringField("_index", index.at(line.arrivalMillis()));
            if (!index.type().isEmpty()) {
                json.writeStringField("_type", index.type());
            }
            if (index.hasIds()) {
                json.writeStringField("_id", line.id());
            }
            json.writeEndObject();
            json.writeEndObject();
            json.writeRaw('\n');
        }
    }

    /**
     * Sorts documents by what the cluster has answered.
     *
     * @param results one for each, in order
     * @param attempts how often they were given
     * @param nowMillis when the answer came
     */
    public static Receipt sorted(
            ObjectBytes lines, List<Result> results, SearchIndex index, int attempts, long nowMillis) {
        ObjectBytes left = new ObjectBytes();
        ObjectBytes refused = new ObjectBytes();
        long[] refusedCount = {0};
        String[] problem = {""};
        Iterator<Result> each = results.iterator();
        each(lines, line -> {
            Result result = each.next();
            if (result.canChange()) {
                left.write((line.written() + "\n").getBytes(BYTES));
                problem[0] = problem[0].isEmpty() ? result.status() + ", " + result.problem() : problem[0];
            } else if (!result.isIndexed()) {
                refusedCount[0]++;
                write(
                        refused,
                        line,
                        index,
                        new Failure(attempts, Integer.toString(result.status()), result.problem(), nowMillis));
            }
        });
        return new Receipt(left, refused, refusedCount[0], problem[0]);
    }

    /** Lines of JSON, one for each document, which is in it as it was to be indexed. */
    public static ObjectBytes failed(ObjectBytes lines, SearchIndex index, Failure failure) {
        ObjectBytes failed = new ObjectBytes();
        each(lines, line -> write(failed, line, index, failure));
        return failed;
    }

    private static void write(OutputStream out, Line line, SearchIndex index, Failure failure) throws IOException {
        Map<String, String> document = new LinkedHashMap<>();
        if (index.hasIds()) {
            document.put("esDocumentId", line.id());
        }
        document.put("esIndexName", index.at(line.arrivalMillis()));
        if (!index.type().isEmpty()) {
            document.put("esTypeName", index.type());
        }
        UndeliveredLine.write(
                out,
                failure,
                line.arrivalMillis(),
                Base64.getEncoder().encodeToString(line.json().getBytes(BYTES)),
                document);
    }

    private record Line(String written, long arrivalMillis, String id, String json) {

        static Line of(String written) {
            int first = written.indexOf(' ');
            int second = written.indexOf(' ', first + 1);
            return new Line(
                    written,
                    Long.parseLong(written, 0, first, 10),
                    written.substring(first + 1, second),
                    written.substring(second + 1));
        }
    }

    private interface Visitor {
        void visit(Line line) throws IOException;
    }

    private static void each(ObjectBytes lines, Visitor visitor) {
        try (BufferedReader reader = new BufferedReader(new InputStreamReader(lines.open(), BYTES))) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                visitor.visit(Line.of(line));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
    }
}
