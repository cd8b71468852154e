package io.millrace.common.file;

import io.millrace.common.text.TextEncoding;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/**
 * Text files as people save them: in UTF-8, or in UTF-16 with a byte-order mark, which is what PowerShell's {@code >} writes. Other
 * encodings are rejected and not guessed.
 */
public final class TextFile {

    private TextFile() {}

    /**
     * Reads a whole file.
     *
     * @throws UnreadableTextException when it is no text in a known encoding
     */
    public static String read(Path file) throws IOException {
        return decode(Files.readAllBytes(file));
    }

    /**
     * The text of a whole file, without its byte-order mark.
     *
     * @throws UnreadableTextException when it is no text in a known encoding
     */
    public static String decode(byte[] file) throws UnreadableTextException {
        return decode(file, StandardCharsets.UTF_8);
    }

    private static String decode(byte[] file, Charset unmarked) throws UnreadableTextException {
        Charset encoding = TextEncoding.marked(file, file.length).orElse(unmarked);
        CharBuffer chars = CharBuffer.allocate(file.length);
        CoderResult result = encoding.newDecoder().decode(ByteBuffer.wrap(file), chars, true);
        String text = chars.flip().toString();
        int zero = text.indexOf('\0');
        if (zero >= 0) {
            throw new UnreadableTextException(
                    text.substring(0, zero), "contains a zero byte, perhaps UTF-16 without a byte-order mark");
        }
        if (result.isError()) {
            String guess = encoding.equals(StandardCharsets.UTF_8) ? ", perhaps Windows-1252" : "";
            throw new UnreadableTextException(text, "is not " + encoding + guess);
        }
        return TextEncoding.withoutMark(text);
    }

    /**
     * Reads a properties file. Unless it has a byte-order mark, it is in ISO 8859-1, as Java and Kafka's tools read it, so
     * that a password means the same to all of them.
     *
     * @throws UnreadableTextException when it is no text in that encoding
     * @throws IllegalArgumentException when it has a malformed Unicode escape
     */
    public static Properties properties(Path file) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(decode(Files.readAllBytes(file), StandardCharsets.ISO_8859_1)));
        return properties;
    }

    /** Whether bytes are text in UTF-8. */
    public static boolean isUtf8(byte[] bytes) {
        for (byte b : bytes) {
            if (b <= 0) {
                return b < 0 && decodes(bytes);
            }
        }
        return true;
    }

    private static boolean decodes(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(bytes))
                            .toString()
                            .indexOf('\0')
                    < 0;
        } catch (CharacterCodingException e) {
            return false;
        }
    }
}
