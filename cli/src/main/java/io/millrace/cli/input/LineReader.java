package io.millrace.cli.input;

import io.millrace.common.text.TextEncoding;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines as UTF-8. The beginning of the input shows its encoding, or the caller states it; bytes of what is taken for UTF-8 stay as
 * they are, also where they are not. A line ends with LF or CRLF, which are not part of it; the last one may lack its end. Not
 * thread-safe.
 */
public final class LineReader {

    private final BufferedInputStream in;
    private final Optional<Charset> stated;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream(256);
    private final byte[] chunk = new byte[512];
    private @Nullable Charset encoding;
    private boolean lineFeedSeen;
    private long bytesRead;

    public LineReader(InputStream in) {
        this(in, Optional.empty());
    }

    /** @param stated encoding of input without a byte-order mark, one that {@link EncodingConverter} lets through */
    public LineReader(InputStream in, Optional<Charset> stated) {
        this.in = in instanceof BufferedInputStream buffered ? buffered : new BufferedInputStream(in, 64 * 1024);
        this.stated = stated;
    }

    /**
     * The next line, or null at the end.
     *
     * @throws BadRecordException when it is not in the encoding of the input
     */
    public byte @Nullable [] next() throws IOException {
        Charset from = encoding;
        if (from == null) {
            from = encoding(in, stated);
            encoding = from;
        }
        line.reset();
        boolean isWide = from.equals(StandardCharsets.UTF_16LE) || from.equals(StandardCharsets.UTF_16BE);
        boolean ended = isWide ? readUtf16(from.equals(StandardCharsets.UTF_16LE)) : readBytes();
        if (!ended && line.size() == 0) {
            return null;
        }
        bytesRead += line.size() + (ended ? isWide ? 2 : 1 : 0);
        byte[] bytes = from.equals(StandardCharsets.UTF_8) ? line.toByteArray() : inUtf8(from);
        lineFeedSeen |= ended;
        int end = bytes.length > 0 && bytes[bytes.length - 1] == '\r' ? bytes.length - 1 : bytes.length;
        if (!lineFeedSeen && new String(bytes, 0, end, StandardCharsets.ISO_8859_1).indexOf('\r') >= 0) {
            throw new BadRecordException(
                    "is the whole input: it has carriage returns but no line feeds, as in classic Mac OS files",
                    "save it with Windows or Unix line endings");
        }
        return end == bytes.length ? bytes : Arrays.copyOf(bytes, end);
    }

    /** Returns the encoding of an input, and skips its byte-order mark. It does not wait for a second line, because a person may be typing. */
    public static Charset encoding(BufferedInputStream in, Optional<Charset> stated) throws IOException {
        byte[] head = new byte[TextEncoding.HEAD_BYTES];
        int length = 0;
        in.mark(head.length);
        for (int next = in.read(); next >= 0; next = in.read()) {
            head[length++] = (byte) next;
            if (length == head.length || (next == '\n' && in.available() == 0)) {
                break;
            }
        }
        in.reset();
        Charset encoding = TextEncoding.marked(head, length)
                .orElse(stated.orElse(TextEncoding.unmarkedUtf16(head, length).orElse(StandardCharsets.UTF_8)));
        in.skipNBytes(TextEncoding.markLength(head, length, encoding));
        return encoding;
    }

    /** Bytes consumed so far, line ends included. */
    public long bytesRead() {
        return bytesRead;
    }

    /** Returns whether the line has its end. */
    private boolean readBytes() throws IOException {
        while (true) {
            // What follows the line stays in the stream, which the caller may go on reading.
            in.mark(chunk.length);
            int length = in.read(chunk);
            if (length < 0) {
                return false;
            }
            int end = 0;
            while (end < length && chunk[end] != '\n') {
                end++;
            }
            line.write(chunk, 0, end);
            if (end < length) {
                in.reset();
                in.skipNBytes(end + 1L);
                return true;
            }
        }
    }

    private boolean readUtf16(boolean littleEndian) throws IOException {
        for (int first = in.read(); first >= 0; first = in.read()) {
            int second = in.read();
            if ((littleEndian ? first : second) == '\n' && (littleEndian ? second : first) == 0) {
                return true;
            }
            line.write(first);
            if (second >= 0) {
                line.write(second);
            }
        }
        return false;
    }

    private byte[] inUtf8(Charset from) {
        try {
            return from.newDecoder()
                    .decode(ByteBuffer.wrap(line.toByteArray()))
                    .toString()
                    .getBytes(StandardCharsets.UTF_8);
        } catch (CharacterCodingException e) {
            throw new BadRecordException("is not valid " + from, "specify the input's encoding with --encoding");
        }
    }
}
