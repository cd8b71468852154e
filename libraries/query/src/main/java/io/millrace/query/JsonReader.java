package io.millrace.query;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads JSON into {@link Values}, within a budget. Invalid JSON is a {@link RaisedException}. One thread. */
final class JsonReader {

    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final int HEX_DIGITS = 4;

    private final String text;
    private final Budget budget;
    private int at;

    JsonReader(String text, Budget budget) {
        this.text = text;
        this.budget = budget;
        budget.scan(text);
    }

    /** The only value of the text. */
    Object whole() {
        Object value = next();
        if (hasNext()) {
            throw expected("the end");
        }
        return value;
    }

    /** Whether anything but white space is left. */
    boolean hasNext() {
        skipSpace();
        return at < text.length();
    }

    /** The next value, whatever follows it. */
    Object next() {
        budget.enter();
        Object value;
        if (take('{')) {
            value = object();
        } else if (take('[')) {
            value = array();
        } else if (take('"')) {
            value = string();
        } else {
            value = literal();
        }
        budget.leave();
        return value;
    }

    private Object object() {
        budget.object(0);
        Map<String, Object> members = new LinkedHashMap<>();
        if (!take('}')) {
            do {
                expect('"');
                String name = string();
                expect(':');
                Values.put(members, name, next(), budget);
            } while (take(','));
            expect('}');
        }
        return members;
    }

    private Object array() {
        budget.array(0);
        List<Object> elements = new ArrayList<>();
        if (!take(']')) {
            do {
                budget.elements(1);
                elements.add(next());
            } while (take(','));
            expect(']');
        }
        return elements;
    }

    private String string() {
        int end = at;
        boolean hasEscapes = false;
        while (end < text.length() && text.charAt(end) != '"' && text.charAt(end) >= ' ') {
            hasEscapes |= text.charAt(end) == '\\';
            end += text.charAt(end) == '\\' ? 2 : 1;
        }
        if (end >= text.length() || text.charAt(end) != '"') {
            at = Math.min(end, text.length());
            throw expected("'\"'");
        }
        budget.text(end - at);
        String value = hasEscapes ? unescaped(end) : text.substring(at, end);
        at = end + 1;
        return value;
    }

    private String unescaped(int end) {
        StringBuilder value = new StringBuilder(end - at);
        while (at < end) {
            char next = text.charAt(at++);
            if (next == '\\') {
                at = unescape(text, at, value);
            } else {
                value.append(next);
            }
        }
        return value.toString();
    }

    /** Appends what the escape sequence stands for whose backslash is before {@code at}, and returns where it ends. */
    static int unescape(String text, int at, StringBuilder value) {
        int simple = at < text.length() ? ESCAPES.indexOf(text.charAt(at)) : -1;
        if (simple >= 0) {
            value.append(ESCAPED.charAt(simple));
            return at + 1;
        }
        int end = at + 1 + HEX_DIGITS;
        if (end > text.length()
                || text.charAt(at) != 'u'
                || !text.substring(at + 1, end).chars().allMatch(HexFormat::isHexDigit)) {
            throw new RaisedException("invalid escape sequence at character " + at);
        }
        value.append((char) HexFormat.fromHexDigits(text, at + 1, end));
        return end;
    }

    private Object literal() {
        int begin = at;
        while (at < text.length() && text.charAt(at) > ' ' && ",:[]{}\"".indexOf(text.charAt(at)) < 0) {
            at++;
        }
        String word = text.substring(begin, at);
        Object value = switch (word) {
            case "null" -> Values.NULL;
            case "true" -> true;
            case "false" -> false;
            case "NaN", "nan" -> Double.NaN;
            case "Infinity" -> Double.POSITIVE_INFINITY;
            case "-Infinity" -> Double.NEGATIVE_INFINITY;
            default -> Numbers.parse(word);
        };
        if (value == null) {
            at = begin;
            throw expected("a value");
        }
        return value;
    }

    private void skipSpace() {
        while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
    }

    private boolean take(char wanted) {
        skipSpace();
        boolean isNext = at < text.length() && text.charAt(at) == wanted;
        at += isNext ? 1 : 0;
        return isNext;
    }

    private void expect(char wanted) {
        if (!take(wanted)) {
            throw expected("'" + wanted + "'");
        }
    }

    private RaisedException expected(String what) {
        return new RaisedException("expected " + what + " at character " + (at + 1) + " of " + Values.excerpt(text));
    }
}
