package io.millrace.delivery.destination.splunk;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.millrace.delivery.format.BufferedOrigin;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RequestRecords;
import io.millrace.workers.http.EndpointAnswer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A record of a batch, and its place in the encoded batch.
 *
 * @param data the record in Base64
 * @param events the number of events in the record; 1 for the raw endpoint
 * @param problem why Splunk would reject the record, or an empty string
 */
record Payload(BufferedOrigin origin, String data, long offset, int length, int events, String problem) {

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    /** Concatenates the records. Each ends with a line feed, or the raw endpoint would merge them into one event. */
    static ObjectBytes encode(ObjectBytes lines) {
        ObjectBytes body = new ObjectBytes();
        each(lines, (origin, data) -> body.write(bytes(data)));
        return body;
    }

    /** Lists the records in the order of {@link #encode}. */
    static List<Payload> list(ObjectBytes lines, boolean areEvents) {
        List<Payload> payloads = new ArrayList<>();
        long[] offset = {0};
        each(lines, (origin, data) -> {
            byte[] bytes = bytes(data);
            int events = 1;
            String problem = "";
            try {
                if (isBlank(bytes)) {
                    problem = "the record is empty";
                } else if (areEvents) {
                    events = countEvents(bytes);
                }
            } catch (IOException e) {
                String cause = e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.getMessage();
                problem = "the event endpoint needs JSON like {\"event\": ...}, and the raw endpoint accepts any text: "
                        + EndpointAnswer.shown(String.valueOf(cause));
            }
            payloads.add(new Payload(origin, data, offset[0], bytes.length, events, problem));
            offset[0] += bytes.length;
        });
        return payloads;
    }

    private static void each(ObjectBytes lines, RequestRecords.Visitor visitor) {
        try {
            RequestRecords.each(lines, visitor);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
    }

    private static byte[] bytes(String data) {
        byte[] bytes = Base64.getDecoder().decode(data);
        if (bytes.length > 0 && bytes[bytes.length - 1] == '\n') {
            return bytes;
        }
        byte[] line = Arrays.copyOf(bytes, bytes.length + 1);
        line[bytes.length] = '\n';
        return line;
    }

    private static boolean isBlank(byte[] bytes) {
        return IntStream.range(0, bytes.length).allMatch(i -> Character.isWhitespace(bytes[i]));
    }

    /** Splunk indexes the events before an invalid one without acknowledging them, so checking first avoids duplicates. */
    private static int countEvents(byte[] bytes) throws IOException {
        int count = 0;
        try (JsonParser parser = JSON.createParser(new String(bytes, StandardCharsets.UTF_8))) {
            while (parser.nextToken() != null) {
                if (parser.currentToken() == JsonToken.START_OBJECT) {
                    requireEvent(parser);
                    count++;
                } else if (!parser.currentToken().isStructStart()
                        && !parser.currentToken().isStructEnd()) {
                    throw new IOException("a value is not an object");
                }
            }
        }
        if (count == 0) {
            throw new IOException("the record has no events");
        }
        return count;
    }

    /** A metric has {@code fields} and needs no {@code event}. */
    private static void requireEvent(JsonParser parser) throws IOException {
        boolean found = false;
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            boolean isBlank = parser.nextToken() == JsonToken.VALUE_STRING && parser.getTextLength() == 0;
            found |= !isBlank && (name.equals("event") || name.equals("fields"));
            parser.skipChildren();
        }
        if (!found) {
            throw new IOException("the member 'event' is missing or blank");
        }
    }

    /** Returns the record as it is buffered. */
    byte[] line() {
        return (origin.text() + " " + data + "\n").getBytes(StandardCharsets.ISO_8859_1);
    }
}
