package io.millrace.formats.value;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Decodes a payload with JSON: UTF-8, or UTF-16 or UTF-32 if its first bytes show that (RFC 4627, section 3). */
public final class JsonEncoding {

    private static final Charset UTF_32BE = Charset.forName("UTF-32BE");
    private static final Charset UTF_32LE = Charset.forName("UTF-32LE");
    private static final char BYTE_ORDER_MARK = '\uFEFF';
    private static final char REPLACEMENT = '\uFFFD';

    private JsonEncoding() {}

    /** The text, with U+FFFD in place of invalid bytes. */
    public static String lenient(byte[] payload) {
        String text = new String(payload, charset(payload));
        return !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK ? text.substring(1) : text;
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
            return StandardCharsets.UTF_8;
        }
        ByteBuffer bytes = ByteBuffer.wrap(payload);
        int first = bytes.getChar(0);
        if (first == 0) {
            return UTF_32BE;
        }
        if (first == BYTE_ORDER_MARK || payload[0] == 0) {
            return StandardCharsets.UTF_16BE;
        }
        if (first == Character.reverseBytes(BYTE_ORDER_MARK) || payload[1] == 0) {
            return bytes.getChar(Character.BYTES) == 0 ? UTF_32LE : StandardCharsets.UTF_16LE;
        }
        return StandardCharsets.UTF_8;
    }
}
