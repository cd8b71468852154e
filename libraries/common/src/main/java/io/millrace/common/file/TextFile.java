package io.millrace.common.file;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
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
import java.util.Optional;
import java.util.Properties;

/**
 * Text files as people save them: in UTF-8 or UTF-16, which is what PowerShell's {@code >} writes, with or without a byte-order mark.
 * Other encodings have nothing to know them by, so they are refused and not guessed.
 */
public final class TextFile {

    private static final int LONGEST_SIGN = 4;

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
    public static String decode(byte[] file) throws IOException {
        BufferedInputStream in = input(file);
        Charset encoding = encoding(in, Optional.empty());
        ByteBuffer bytes = ByteBuffer.wrap(in.readAllBytes());
        CharBuffer chars = CharBuffer.allocate(bytes.remaining());
        CoderResult result = encoding.newDecoder().decode(bytes, chars, true);
        String text = chars.flip().toString();
        if (result.isError()) {
            String guess = encoding.equals(StandardCharsets.UTF_8) ? ", perhaps Windows-1252" : "";
            throw new UnreadableTextException(text, "is not " + encoding + guess);
        }
        int zero = text.indexOf('\0');
        if (zero >= 0) {
            throw new UnreadableTextException(text.substring(0, zero), "contains a zero byte, so it is not text");
        }
        return text;
    }

    /**
     * Reads a properties file. Unless its first bytes show another encoding, it is in ISO 8859-1, as Java and Kafka's tools read it, so
     * that a password means the same to all of them.
     *
     * @throws UnreadableTextException when it is not valid in the encoding that it shows
     * @throws IllegalArgumentException when it has a malformed Unicode escape
     */
    public static Properties properties(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        BufferedInputStream in = input(bytes);
        boolean plain = encoding(in, Optional.empty()).equals(StandardCharsets.UTF_8) && in.available() == bytes.length;
        Properties properties = new Properties();
        properties.load(new StringReader(plain ? new String(bytes, StandardCharsets.ISO_8859_1) : decode(bytes)));
        return properties;
    }

    /** The encoding of a whole file, by its first bytes. */
    public static Charset encoding(byte[] file) {
        try {
            return encoding(input(file), Optional.empty());
        } catch (IOException e) {
            throw new IllegalStateException("what is in memory can always be read", e);
        }
    }

    private static BufferedInputStream input(byte[] file) {
        return new BufferedInputStream(new ByteArrayInputStream(file));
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

    /**
     * Finds the encoding at the first bytes, and takes the byte-order mark out of the input. Reads no further than it must: a person may
     * be typing.
     *
     * @param stated encoding of input without a mark; unless given, UTF-16 shows by its zero bytes (RFC 4627, section 3), and all else is
     *     taken for UTF-8
     */
    public static Charset encoding(BufferedInputStream in, Optional<Charset> stated) throws IOException {
        in.mark(LONGEST_SIGN);
        int first = in.read();
        int second = first == '\n' && in.available() == 0 ? -1 : in.read();
        if (first == 0xFF && second == 0xFE) {
            return StandardCharsets.UTF_16LE;
        }
        if (first == 0xFE && second == 0xFF) {
            return StandardCharsets.UTF_16BE;
        }
        if (first == 0xEF && second == 0xBB && in.read() == 0xBF) {
            return StandardCharsets.UTF_8;
        }
        boolean little = first > 0 && second == 0 && in.read() > 0 && in.read() == 0;
        boolean big = first == 0 && second > 0 && in.read() == 0 && in.read() > 0;
        in.reset();
        return stated.orElse(
                little ? StandardCharsets.UTF_16LE : big ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_8);
    }
}
