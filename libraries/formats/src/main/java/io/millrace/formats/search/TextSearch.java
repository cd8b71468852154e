package io.millrace.formats.search;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;

/** Finds text in UTF-8 data, in any letter case, and also where JSON has escaped it. */
final class TextSearch {

    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final int CODE_DIGITS = 4;

    private TextSearch() {}

    /** @param text in lower case */
    static boolean contains(byte[] data, String text) {
        String decoded = new String(data, StandardCharsets.UTF_8);
        return decoded.toLowerCase(Locale.ROOT).contains(text)
                || (decoded.indexOf('\\') >= 0
                        && unescape(decoded).toLowerCase(Locale.ROOT).contains(text));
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
