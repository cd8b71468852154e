package io.millrace.formats.value;

import com.fasterxml.jackson.core.ErrorReportConfiguration;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.io.ContentReference;
import com.fasterxml.jackson.core.io.IOContext;
import com.fasterxml.jackson.core.json.ByteSourceJsonBootstrapper;
import com.fasterxml.jackson.core.util.BufferRecycler;
import io.millrace.common.text.TextEncoding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * Decodes a payload with JSON in the encoding that Jackson finds: UTF-8, UTF-16 or UTF-32. Given the bytes, a parser without a table of names
 * would replace invalid ones silently.
 */
public final class JsonEncoding {

    private static final char REPLACEMENT = '\uFFFD';

    private JsonEncoding() {}

    /** The text, with U+FFFD in place of invalid bytes. */
    public static String lenient(byte[] payload) {
        return TextEncoding.withoutMark(new String(payload, charset(payload)));
    }

    /**
     * The text.
     *
     * @throws MisfitException if the payload has invalid bytes
     */
    public static String strict(byte[] payload) throws MisfitException {
        String text = lenient(payload);
        if (text.indexOf(REPLACEMENT) >= 0) {
            try {
                charset(payload).newDecoder().decode(ByteBuffer.wrap(payload));
            } catch (CharacterCodingException e) {
                throw MisfitException.malformed("the payload is not JSON: it is not valid " + charset(payload));
            }
        }
        return text;
    }

    private static Charset charset(byte[] payload) {
        if (payload.length < Integer.BYTES) {
            return StandardCharsets.UTF_8; // Jackson would take a binary number of two bytes for a digit in UTF-16.
        }
        IOContext context = new IOContext(
                StreamReadConstraints.defaults(),
                StreamWriteConstraints.defaults(),
                ErrorReportConfiguration.defaults(),
                new BufferRecycler(),
                ContentReference.unknown(),
                false);
        try {
            return Charset.forName(new ByteSourceJsonBootstrapper(context, payload, 0, payload.length)
                    .detectEncoding()
                    .getJavaName());
        } catch (IOException notJson) {
            return StandardCharsets.UTF_8; // Its zero bytes make every parser reject it.
        }
    }
}
