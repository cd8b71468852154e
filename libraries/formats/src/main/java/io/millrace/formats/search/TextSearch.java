package io.millrace.formats.search;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Finds text in UTF-8 data, in any letter case. */
final class TextSearch {

    private TextSearch() {}

    /** @param text in lower case */
    static boolean contains(byte[] data, String text) {
        return new String(data, StandardCharsets.UTF_8).toLowerCase(Locale.ROOT).contains(text);
    }
}
