package io.millrace.formats.search;

import com.google.common.base.CharMatcher;
import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;

/** Finds text in UTF-8 data, in any letter case, and also where JSON has escaped it. Immutable. */
final class TextSearch {

    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final int CODE_DIGITS = 4;

    private static final CharMatcher ASCII = CharMatcher.ascii();
    private static final CharMatcher NEVER_ESCAPED = CharMatcher.inRange('a', 'z')
            .or(CharMatcher.anyOf("0123456789 _-.,:@"))
            .precomputed();

    private final String text;
    private final boolean isAscii;
    private final boolean mayBeEscaped;
    private final byte[] wanted;
    private final long letters;

    TextSearch(String typed) {
        text = typed.toLowerCase(Locale.ROOT);
        isAscii = ASCII.matchesAllOf(text);
        mayBeEscaped = !NEVER_ESCAPED.matchesAllOf(text);
        wanted = text.getBytes(StandardCharsets.US_ASCII);
        letters = text.chars().mapToLong(letter -> bit((byte) letter)).reduce(0, (some, more) -> some | more);
    }

    boolean isIn(byte[] data) {
        if (isAscii) {
            if (containsAscii(data)) {
                return true;
            }
            if (!mayBeEscaped || !Bytes.contains(data, (byte) '\\')) {
                return false;
            }
        }
        String decoded = new String(data, StandardCharsets.UTF_8);
        return decoded.toLowerCase(Locale.ROOT).contains(text)
                || (decoded.indexOf('\\') >= 0
                        && unescape(decoded).toLowerCase(Locale.ROOT).contains(text));
    }

    /**
     * Decoding the data would take most of a search's time. This is Sunday's algorithm with one bit for each letter: if the byte behind
     * a position is not in the text, no match can cover it.
     */
    private boolean containsAscii(byte[] data) {
        for (int at = 0; at + wanted.length <= data.length; at++) {
            int matched = 0;
            while (matched < wanted.length && lowerCase(data[at + matched]) == wanted[matched]) {
                matched++;
            }
            if (matched == wanted.length) {
                return true;
            }
            if (at + wanted.length < data.length && (letters & bit(data[at + wanted.length])) == 0) {
                at += wanted.length;
            }
        }
        return false;
    }

    /** Both cases of a letter have the same bit, and digits have others. */
    private static long bit(byte letter) {
        return 1L << ((letter & 0x1f) | ((letter & 0x40) >> 1));
    }

    private static int lowerCase(byte letter) {
        return letter >= 'A' && letter <= 'Z' ? letter + ('a' - 'A') : letter;
    }

    private static String unescape(String json) {
        StringBuilder plain = new StringBuilder(json.length());
        for (int at = 0; at < json.length(); at++) {
            char next = json.charAt(at) == '\\' && at + 1 < json.length() ? json.charAt(at + 1) : 0;
            if (ESCAPES.indexOf(next) >= 0) {
                plain.append(ESCAPED.charAt(ESCAPES.indexOf(next)));
                at++;
            } else if (next == 'u' && hasCode(json, at + 2)) {
                plain.append((char) HexFormat.fromHexDigits(json, at + 2, at + 2 + CODE_DIGITS));
                at += 1 + CODE_DIGITS;
            } else {
                plain.append(json.charAt(at));
            }
        }
        return plain.toString();
    }

    private static boolean hasCode(String json, int from) {
        return from + CODE_DIGITS <= json.length()
                && json.substring(from, from + CODE_DIGITS).chars().allMatch(HexFormat::isHexDigit);
    }
}
