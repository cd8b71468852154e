package io.millrace.delivery.destination.search;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.DocumentLines.Line;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.UndeliveredLine;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Turns buffered documents into requests of the bulk API and into lines of the error output. */
final class BulkDocuments {

    private static final JsonFactory JSON =
            JsonFactory.builder().disable(StreamWriteFeature.AUTO_CLOSE_TARGET).build();

    private BulkDocuments() {}

    /**
     * What became of a document.
     *
     * @param status HTTP status that it would have alone
     * @param problem empty: it is indexed
     */
    record Result(int status, String problem) {

        private static final int TOO_MANY = 429;

        private boolean isIndexed() {
            return status / 100 == 2;
        }

        private boolean canChange() {
            return status == TOO_MANY || status / 100 == 5;
        }
    }

    /**
     * The body of a request to the bulk API.
     *
     * @param lines stay as they are
     */
    static ObjectBytes bulk(ObjectBytes lines, SearchIndex index, Compression compression) {
        ObjectBytes body = new ObjectBytes();
        try (OutputStream out = compression.over(body, index.name())) {
            DocumentLines.each(lines, line -> {
                action(out, line, index);
                out.write(line.json().getBytes(DocumentLines.BYTES));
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
    static Receipt sorted(ObjectBytes lines, List<Result> results, SearchIndex index, int attempts, long nowMillis) {
        ObjectBytes left = new ObjectBytes();
        ObjectBytes refused = new ObjectBytes();
        long[] refusedCount = {0};
        String[] problem = {""};
        Iterator<Result> each = results.iterator();
        DocumentLines.each(lines, line -> {
            Result result = each.next();
            if (result.canChange()) {
                left.write((line.written() + "\n").getBytes(DocumentLines.BYTES));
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
        return new Receipt(
                left,
                refused,
                refusedCount[0],
                left.length() == 0
                        ? ""
                        : left.lines() + " documents are not indexed yet; the first has status " + problem[0]);
    }

    /** Lines of JSON, one for each document, which is in it as it was to be indexed. */
    static ObjectBytes failed(ObjectBytes lines, SearchIndex index, Failure failure) {
        ObjectBytes failed = new ObjectBytes();
        DocumentLines.each(lines, line -> write(failed, line, index, failure));
        return failed;
    }

    private static void write(OutputStream out, Line line, SearchIndex index, Failure failure) throws IOException {
        Map<String, String> document = new LinkedHashMap<>(line.origin().members());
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
                Base64.getEncoder().encodeToString(line.json().getBytes(DocumentLines.BYTES)),
                document);
    }
}
