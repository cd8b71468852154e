package io.millrace.delivery.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.millrace.client.ConsumerRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** What payloads are, and so what stands between them in an object. */
public enum RecordFormat implements PayloadFormat {
    /** A JSON document each, and a line feed behind it. */
    JSON {
        @Override
        public Optional<String> problem(byte[] payload) {
            try {
                return problemOfJson(text(payload));
            } catch (CharacterCodingException e) {
                return Optional.of(NOT_UTF8);
            }
        }
    },
    /** UTF-8 text each, and a line feed behind it. */
    TEXT {
        @Override
        public Optional<String> problem(byte[] payload) {
            try {
                text(payload);
                return Optional.empty();
            } catch (CharacterCodingException e) {
                return Optional.of(NOT_UTF8);
            }
        }
    },
    /** Any bytes, one payload directly behind the other. */
    BYTES {
        @Override
        public Optional<String> problem(byte[] payload) {
            return Optional.empty();
        }

        @Override
        List<byte[]> framed(byte[] payload, ConsumerRecord record, int number) {
            return List.of(payload);
        }
    },
    /** Any bytes, each payload a record of a request to an HTTP endpoint. */
    REQUEST {
        @Override
        public Optional<String> problem(byte[] payload) {
            return Optional.empty();
        }

        @Override
        List<byte[]> framed(byte[] payload, ConsumerRecord record, int number) {
            return List.of(RequestRecords.line(BufferedOrigin.of(record, number), payload));
        }
    },
    /** A JSON object each, which will be a document of OpenSearch or Elasticsearch. */
    DOCUMENT {
        @Override
        public Optional<String> problem(byte[] payload) {
            return JSON.problem(payload)
                    .or(() -> isObject(payload)
                            ? Optional.empty()
                            : Optional.of("the payload is JSON but not an object; documents must be objects"));
        }

        @Override
        List<byte[]> framed(byte[] payload, ConsumerRecord record, int number) {
            return List.of(DocumentLines.line(record, number, payload));
        }
    };

    private static final byte[] LINE_FEED = {'\n'};

    private static final char REPLACEMENT = '\uFFFD';
    private static final String NOT_UTF8 = "the payload is not UTF-8";

    /** A stored record has its own limit, so a document that fits into one is never too long or too deep. */
    static final JsonFactory DOCUMENTS = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .build())
            // Names are not looked up again, and documents with many of them must not fill a table.
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    @Override
    public boolean isForRequests() {
        return this == REQUEST || this == DOCUMENT;
    }

    /** Why a payload is not what it should be; empty: it is. */
    public abstract Optional<String> problem(byte[] payload);

    @Override
    public final List<byte[]> pieces(byte[] payload, ConsumerRecord record, int number) throws UnprocessableException {
        Optional<String> problem = problem(payload);
        if (problem.isPresent()) {
            throw new UnprocessableException(problem.get());
        }
        return framed(payload, record, number);
    }

    /** Of valid JSON. */
    private static boolean isObject(byte[] json) {
        int at = 0;
        while (json[at] <= ' ') {
            at++;
        }
        return json[at] == '{';
    }

    /**
     * What a good payload adds to an object: with a line feed, unless it ends with its own.
     *
     * @param record that has the payload
     * @param number of the payload among those of the record
     */
    List<byte[]> framed(byte[] payload, ConsumerRecord record, int number) {
        return line(payload);
    }

    private static List<byte[]> line(byte[] payload) {
        boolean ends = payload.length > 0 && payload[payload.length - 1] == '\n';
        return ends ? List.of(payload) : List.of(payload, LINE_FEED);
    }

    /** What a payload adds to an object with the records as they came in. */
    public List<byte[]> original(byte[] payload) {
        return this == BYTES || this == REQUEST ? List.of(payload) : line(payload);
    }

    static String text(byte[] payload) throws CharacterCodingException {
        // Many times as fast as the strict decoder, which only has to say whether the character was there or stands for
        // a fault.
        String text = new String(payload, StandardCharsets.UTF_8);
        if (text.indexOf(REPLACEMENT) < 0) {
            return text;
        }
        return StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(payload))
                .toString();
    }

    private static Optional<String> problemOfJson(String text) {
        try (JsonParser parser = DOCUMENTS.createParser(text)) {
            if (parser.nextToken() == null) {
                return Optional.of("the payload is empty, not a JSON document");
            }
            parser.skipChildren();
            return parser.nextToken() == null
                    ? Optional.empty()
                    : Optional.of("the payload has extra data after its JSON document");
        } catch (JsonProcessingException e) {
            return Optional.of("the payload is not JSON: " + e.getOriginalMessage());
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
    }
}
