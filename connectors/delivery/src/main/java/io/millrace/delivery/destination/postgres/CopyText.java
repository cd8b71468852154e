package io.millrace.delivery.destination.postgres;

import io.millrace.formats.value.MisfitException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The text format of {@code COPY}, in which rows are also buffered. */
final class CopyText {

    private static final String NULL = "\\N";

    private CopyText() {}

    /** Returns the line of these values, with its line feed. */
    static String line(List<@Nullable String> values) throws MisfitException {
        StringBuilder line = new StringBuilder(128);
        for (String value : values) {
            if (value == null) {
                line.append(NULL);
            } else {
                appendEscaped(line, value);
            }
            line.append('\t');
        }
        line.setCharAt(line.length() - 1, '\n');
        return line.toString();
    }

    private static void appendEscaped(StringBuilder line, String text) throws MisfitException {
        int plain = 0;
        while (plain < text.length() && text.charAt(plain) >= ' ' && text.charAt(plain) != '\\') {
            plain++;
        }
        if (plain == text.length()) {
            line.append(text);
            return;
        }
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '\\' -> line.append("\\\\");
                case '\n' -> line.append("\\n");
                case '\r' -> line.append("\\r");
                case '\t' -> line.append("\\t");
                case '\0' -> throw new MisfitException("PostgreSQL cannot store the character U+0000");
                default -> line.append(c);
            }
        }
    }

    /** Returns the values of a result of {@link #line}. */
    static List<@Nullable String> values(String line) {
        List<@Nullable String> values = new ArrayList<>();
        for (String field : line.substring(0, line.length() - 1).split("\t", -1)) {
            values.add(field.equals(NULL) ? null : field.indexOf('\\') < 0 ? field : unescaped(field));
        }
        return values;
    }

    private static String unescaped(String field) {
        StringBuilder text = new StringBuilder(field.length());
        for (int i = 0; i < field.length(); i++) {
            char c = field.charAt(i);
            text.append(
                    c != '\\'
                            ? c
                            : switch (field.charAt(++i)) {
                                case 'n' -> '\n';
                                case 'r' -> '\r';
                                case 't' -> '\t';
                                default -> '\\';
                            });
        }
        return text.toString();
    }
}
