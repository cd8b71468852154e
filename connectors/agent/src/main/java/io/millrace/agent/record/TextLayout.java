package io.millrace.agent.record;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.text.TextEncoding;
import java.nio.charset.Charset;
import java.util.Optional;

/**
 * How the text of one file is stored.
 *
 * @param crEndsLines whether a carriage return ends a line even without a line feed
 * @param isCertain false if the file was too short to tell, so that the layout must be detected again later
 * @param header present if the flow expects a CSV header
 */
public record TextLayout(Charset encoding, boolean crEndsLines, boolean isCertain, Optional<CsvHeader> header) {

    /** The number of bytes that {@link #detect} needs at most. */
    public static final int SAMPLE_BYTES = 64 * 1024;

    /** Creates the layout of a file without a CSV header. */
    public TextLayout(Charset encoding, boolean crEndsLines, boolean isCertain) {
        this(encoding, crEndsLines, isCertain, Optional.empty());
    }

    /**
     * Detects the layout from the start of a file. A byte-order mark overrides the configured encoding.
     *
     * @param isCsv CSV files may have CR line endings, and may be UTF-16 without a byte-order mark
     */
    public static TextLayout detect(byte[] head, int length, Optional<Charset> configured, boolean isCsv) {
        Charset encoding = encoding(head, length, configured, isCsv);
        if (!isCsv) {
            return new TextLayout(encoding, false, length >= 3);
        }
        String text = new String(head, 0, length, encoding);
        boolean isQuoted = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"') {
                isQuoted = !isQuoted;
            } else if (!isQuoted && c == '\n') {
                return new TextLayout(encoding, false, length >= 4);
            } else if (!isQuoted
                    && c == '\r'
                    && i + 1 < text.length()
                    && "\r\n\uFFFD".indexOf(text.charAt(i + 1)) < 0) {
                return new TextLayout(encoding, true, length >= 4);
            }
        }
        return new TextLayout(encoding, false, length >= SAMPLE_BYTES);
    }

    private static Charset encoding(byte[] head, int length, Optional<Charset> configured, boolean isCsv) {
        boolean isWide = configured.filter(UTF_16::equals).isPresent();
        boolean mayBeUtf16 = isWide || (isCsv && configured.isEmpty());
        return TextEncoding.marked(head, length)
                .or(() -> mayBeUtf16 ? TextEncoding.unmarkedUtf16(head, length) : Optional.empty())
                .orElse(isWide ? UTF_16BE : configured.orElse(UTF_8));
    }

    /** The bytes of one code unit: 2 for UTF-16, otherwise 1. */
    public int unit() {
        return encoding.equals(UTF_16LE) || encoding.equals(UTF_16BE) ? 2 : 1;
    }

    /** Returns the index after the line that starts at {@code from}, or -1 if the line is not complete yet. */
    public int afterLine(byte[] bytes, int from, int to) {
        int unit = unit();
        if (unit == 1 && !crEndsLines) {
            for (int i = from; i < to; i++) {
                if (bytes[i] == '\n') {
                    return i + 1;
                }
            }
            return -1;
        }
        for (int i = from; i + unit <= to; i += unit) {
            if (isAt(bytes, i, '\n')) {
                return i + unit;
            }
            if (crEndsLines && isAt(bytes, i, '\r')) {
                return i + 2 * unit <= to && isAt(bytes, i + unit, '\n') ? i + 2 * unit : i + unit;
            }
        }
        return -1;
    }

    /** Returns the index at which the character begins that has the byte at {@code index}, in a text that begins at {@code from}. */
    int characterStart(byte[] bytes, int from, int index) {
        int start = index - (index - from) % unit();
        if (unit() == 2) {
            int high = bytes[encoding.equals(UTF_16LE) ? start + 1 : start] & 0xFF;
            return Character.isLowSurrogate((char) (high << Byte.SIZE)) ? start - 2 : start;
        }
        while (encoding.equals(UTF_8) && start > index - 3 && (bytes[start] & 0xC0) == 0x80) {
            start--;
        }
        return start;
    }

    private boolean isAt(byte[] bytes, int index, char ascii) {
        if (unit() == 1) {
            return bytes[index] == ascii;
        }
        int low = encoding.equals(UTF_16LE) ? 0 : 1;
        return bytes[index + low] == ascii && bytes[index + 1 - low] == 0;
    }
}
