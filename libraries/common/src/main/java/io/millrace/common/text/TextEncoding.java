package io.millrace.common.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;

/**
 * What the first bytes of a text say about its encoding. Programs on Windows begin a text with a byte-order mark, which Java's own readers
 * take for a character.
 */
public final class TextEncoding {

    /** The most bytes that the methods look at. */
    public static final int HEAD_BYTES = 4;

    private static final String MARK = "\uFEFF";
    private static final Map<Charset, byte[]> MARKS =
            Map.of(UTF_8, MARK.getBytes(UTF_8), UTF_16LE, MARK.getBytes(UTF_16LE), UTF_16BE, MARK.getBytes(UTF_16BE));

    private TextEncoding() {}

    /** Returns the encoding whose mark begins the first {@code length} bytes. */
    public static Optional<Charset> marked(byte[] head, int length) {
        return MARKS.keySet().stream()
                .filter(encoding -> markLength(head, length, encoding) > 0)
                .findAny();
    }

    /** Returns the size of this encoding's mark if the first {@code length} bytes begin with it, and otherwise 0. */
    public static int markLength(byte[] head, int length, Charset encoding) {
        byte[] mark = MARKS.get(encoding);
        return mark != null && length >= mark.length && Arrays.equals(head, 0, mark.length, mark, 0, mark.length)
                ? mark.length
                : 0;
    }

    /** Removes the mark from a text that is already decoded. */
    public static String withoutMark(String text) {
        return text.startsWith(MARK) ? text.substring(MARK.length()) : text;
    }

    /**
     * Returns UTF-16 if the first two characters show it by their zero bytes. This is for the lines of records, which may hold any bytes.
     * Other text is rejected for a zero byte instead.
     */
    public static Optional<Charset> unmarkedUtf16(byte[] head, int length) {
        if (length < HEAD_BYTES) {
            return Optional.empty();
        }
        if (head[0] != 0 && head[1] == 0 && head[2] != 0 && head[3] == 0) {
            return Optional.of(UTF_16LE);
        }
        return head[0] == 0 && head[1] != 0 && head[2] == 0 && head[3] != 0 ? Optional.of(UTF_16BE) : Optional.empty();
    }
}
