package io.millrace.common.record;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.nio.charset.StandardCharsets;

/** Text that has a UTF-8 form. Java writes "?" for half a surrogate pair, so that two texts would become the same bytes. */
public final class Utf8 {

    private Utf8() {}

    /** Whether every surrogate has its other half, so that the text has a UTF-8 form. */
    public static boolean isWellFormed(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isSurrogate(c)) {
                boolean pair = Character.isHighSurrogate(c)
                        && i + 1 < text.length()
                        && Character.isLowSurrogate(text.charAt(i + 1));
                if (!pair) {
                    return false;
                }
                i++;
            }
        }
        return true;
    }

    /**
     * The bytes of a partition key.
     *
     * @throws MillraceException VALIDATION when it has no UTF-8 form
     */
    public static byte[] ofPartitionKey(String key) {
        if (!isWellFormed(key)) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "a partition key is text that can be written as UTF-8, and this one has half a surrogate pair: "
                            + escaped(key));
        }
        return key.getBytes(StandardCharsets.UTF_8);
    }

    /** As it would stand in a program; only so much that the key is recognized. */
    private static String escaped(String key) {
        StringBuilder text = new StringBuilder("\"");
        key.chars().limit(64).forEach(c -> {
            if (c >= ' ' && c < 127) {
                text.append((char) c);
            } else {
                text.append(String.format("\\u%04x", c));
            }
        });
        return text.append(key.length() > 64 ? "...\"" : "\"").toString();
    }
}
