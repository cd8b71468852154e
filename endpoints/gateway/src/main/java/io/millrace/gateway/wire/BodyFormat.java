package io.millrace.gateway.wire;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.node.TreeTraversingParser;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.millrace.common.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** The encodings of bodies. An answer has the encoding of its request, but for forms, which are answered in XML. */
public enum BodyFormat {
    JSON("application/x-amz-json-1.1", json()),
    CBOR("application/x-amz-cbor-1.1", cbor()),
    JSON_1_0("application/x-amz-json-1.0", json()),
    RPC_CBOR("application/cbor", cbor()),
    FORM("application/x-www-form-urlencoded", json());

    /** No input of the API is deeper than eight; members we do not know may be. */
    private static final int MAX_DEPTH = 64;

    /** What each InputStreamReader allocates; a shorter body is decoded at once. */
    private static final int READER_BUFFER_BYTES = 8192;

    private final String contentType;
    private final JsonFactory factory;

    BodyFormat(String contentType, JsonFactory factory) {
        this.contentType = contentType;
        this.factory = factory;
    }

    /** The format of a Content-Type header; its parameters and surrounding blanks are ignored. */
    public static Optional<BodyFormat> of(String contentType) {
        int semicolon = contentType.indexOf(';');
        String type = (semicolon < 0 ? contentType : contentType.substring(0, semicolon)).trim();
        for (BodyFormat format : values()) {
            if (format.contentType.equalsIgnoreCase(type)) {
                return Optional.of(format);
            }
        }
        return Optional.empty();
    }

    public String contentType() {
        return contentType;
    }

    /** Of answers. */
    public String answerType() {
        return this == FORM ? "text/xml" : contentType;
    }

    /** The answer of an operation that has nothing to say. */
    public byte[] nothing(String operation) {
        return this == FORM ? XmlAnswers.done(operation) : new byte[0];
    }

    /** For answers; bodies are read by {@link #parser}. */
    JsonFactory factory() {
        return factory;
    }

    /**
     * Reads a body. Bytes that are not UTF-8 are an error: Jackson's own reader of JSON puts the same character for all of them, which
     * makes two partition keys one.
     */
    JsonParser parser(byte[] body) throws IOException {
        if (this == CBOR || this == RPC_CBOR) {
            return factory.createParser(body);
        }
        if (this == FORM) {
            return new TreeTraversingParser(FormBody.parse(body));
        }
        int start = TextEncoding.markLength(body, body.length, StandardCharsets.UTF_8);
        if (body.length <= READER_BUFFER_BYTES) {
            CharBuffer text =
                    StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(body, start, body.length - start));
            return factory.createParser(text.array(), 0, text.limit());
        }
        InputStream json = new ByteArrayInputStream(body, start, body.length - start);
        return factory.createParser(new InputStreamReader(json, StandardCharsets.UTF_8.newDecoder()));
    }

    private static JsonFactory json() {
        // Names come from strangers: no table of them that outlives a request.
        return new JsonFactoryBuilder()
                .streamReadConstraints(constraints())
                .configure(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES, false)
                .configure(JsonFactory.Feature.INTERN_FIELD_NAMES, false)
                .build();
    }

    private static JsonFactory cbor() {
        return CBORFactory.builder()
                .streamReadConstraints(constraints())
                .configure(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES, false)
                .configure(JsonFactory.Feature.INTERN_FIELD_NAMES, false)
                .build();
    }

    private static StreamReadConstraints constraints() {
        return StreamReadConstraints.builder()
                .maxNestingDepth(MAX_DEPTH)
                .maxStringLength(Integer.MAX_VALUE)
                .build();
    }
}
