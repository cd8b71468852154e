package io.millrace.formats.key;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.record.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** How a person writes the bytes of a key. */
public enum KeyNotation {
    /** UTF-8. */
    TEXT("valid Unicode"),
    /** A decimal number for four big-endian bytes, as Kafka's IntegerSerializer writes them. */
    INT("a whole number of 32 bits; write it without separators, or use the key format long"),
    /** A decimal number for eight big-endian bytes, as Kafka's LongSerializer writes them. */
    LONG("a whole number of 64 bits; write it without separators"),
    /** Two hexadecimal digits for each byte, with or without {@code 0x}. */
    HEX("hexadecimal; write two digits for each byte"),
    BASE64("Base64"),
    /** JSON for a key that names its schema in a registry. */
    SCHEMA("JSON");

    private static final HexFormat DIGITS = HexFormat.of();

    /** Completes the sentence "The key is not …". */
    final String expectation;

    KeyNotation(String expectation) {
        this.expectation = expectation;
    }

    /** Returns the notation with this label, in any letter case. */
    public static KeyNotation named(String label) {
        return Arrays.stream(values())
                .filter(notation -> notation.label().equalsIgnoreCase(label))
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "'" + QuotedText.shortened(label, 40)
                                + "' is not a key format; use text, int, long, hex, base64 or schema"));
    }

    /** The name in options and in JSON. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns empty if the text is not in this notation, and always for {@link #SCHEMA}, which needs a registry. */
    Optional<byte[]> parse(String text) {
        String word = text.strip();
        try {
            return switch (this) {
                case TEXT ->
                    Optional.of(text).filter(Utf8::isWellFormed).map(it -> it.getBytes(StandardCharsets.UTF_8));
                case INT -> Optional.of(Ints.toByteArray(Integer.parseInt(word)));
                case LONG -> Optional.of(Longs.toByteArray(Long.parseLong(word)));
                case HEX -> Optional.of(DIGITS.parseHex(hasHexPrefix(word) ? word.substring(2) : word));
                case BASE64 -> Optional.of(Base64.getDecoder().decode(word));
                case SCHEMA -> Optional.empty();
            };
        } catch (IllegalArgumentException otherNotation) {
            return Optional.empty();
        }
    }

    /** Returns empty if {@link #parse} could not restore the key from printable text. */
    Optional<String> print(byte[] key) {
        return switch (this) {
            case TEXT ->
                Optional.of(key)
                        .filter(com.google.common.base.Utf8::isWellFormed)
                        .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                        .filter(text -> text.chars().noneMatch(Character::isISOControl));
            case INT ->
                key.length == Integer.BYTES ? Optional.of(Integer.toString(Ints.fromByteArray(key))) : Optional.empty();
            case LONG ->
                key.length == Long.BYTES ? Optional.of(Long.toString(Longs.fromByteArray(key))) : Optional.empty();
            case HEX -> Optional.of("0x" + DIGITS.formatHex(key));
            case BASE64 -> Optional.of(Base64.getEncoder().encodeToString(key));
            case SCHEMA -> Optional.empty();
        };
    }

    /**
     * Returns the keys that a tool may have printed like this, without those that have a schema.
     *
     * @param chosen empty for any notation
     */
    public static List<byte[]> meanings(String typed, Optional<KeyNotation> chosen) {
        if (chosen.isPresent()) {
            return chosen.get().parse(typed).stream().toList();
        }
        List<byte[]> all = new ArrayList<>();
        TEXT.parse(typed).ifPresent(all::add);
        for (KeyNotation number : List.of(INT, LONG)) {
            number.parse(typed)
                    .filter(key -> number.print(key).equals(Optional.of(typed.strip())))
                    .ifPresent(all::add);
        }
        binary(typed).ifPresent(all::add);
        return all;
    }

    /** Returns whether a tool may have printed a key like this that is not text. */
    static boolean isBinary(String typed) {
        return binary(typed).isPresent();
    }

    private static Optional<byte[]> binary(String typed) {
        // Base64 is printed with padding, and only for keys that are not text. Many words decode to unrelated integers.
        return hasHexPrefix(typed)
                ? HEX.parse(typed)
                : BASE64.parse(typed)
                        .filter(key ->
                                TEXT.print(key).isEmpty() && BASE64.print(key).equals(Optional.of(typed)));
    }

    /** Returns the notation of integers that a key of this size may have. */
    static KeyNotation numberOf(byte[] key) {
        return key.length == Integer.BYTES ? INT : LONG;
    }

    /** Returns the bytes of a typed integer that are also those of a text key. */
    public static Stream<byte[]> textsOf(String number) {
        return Stream.of(INT, LONG)
                .flatMap(notation -> notation.parse(number).stream())
                .filter(key -> TEXT.print(key).isPresent());
    }

    static boolean hasHexPrefix(String text) {
        return text.regionMatches(true, 0, "0x", 0, 2);
    }
}
