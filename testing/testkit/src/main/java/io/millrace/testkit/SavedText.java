package io.millrace.testkit;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** The ways in which people's programs save the same text. */
public enum SavedText {
    /** Editors on Unix, and most others today. */
    UTF_8("", "\n", StandardCharsets.UTF_8),
    /** The same on Windows. */
    UTF_8_CRLF("", "\r\n", StandardCharsets.UTF_8),
    /** Excel's "CSV UTF-8", older Notepads. */
    UTF_8_WITH_MARK("\ufeff", "\r\n", StandardCharsets.UTF_8),
    /** Redirection in Windows PowerShell, Excel's "Unicode text". */
    UTF_16LE_WITH_MARK("\ufeff", "\r\n", StandardCharsets.UTF_16LE),
    UTF_16BE_WITH_MARK("\ufeff", "\n", StandardCharsets.UTF_16BE);

    private final String mark;
    private final String lineEnd;
    private final Charset charset;

    SavedText(String mark, String lineEnd, Charset charset) {
        this.mark = mark;
        this.lineEnd = lineEnd;
        this.charset = charset;
    }

    /** Bytes of the file; {@code text} has line feeds. */
    public byte[] bytes(String text) {
        return (mark + text.replace("\n", lineEnd)).getBytes(charset);
    }
}
