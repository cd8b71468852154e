package io.millrace.query;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A position in the text of a query, which skips space and comments between tokens. One thread. */
final class Cursor {

    /** The longer ones first. */
    private static final List<String> SYMBOLS =
            List.of("?//", "//=", "|=", "+=", "-=", "*=", "/=", "%=", "==", "!=", "<=", ">=", "//", "..");

    private static final Pattern NUMBER = Pattern.compile("(?:\\d++\\.?+\\d*+|\\.\\d++)(?:[eE][+-]?+\\d++)?+");
    private static final Pattern WORD = Pattern.compile("[.$@]?[a-zA-Z_]\\w*+");

    private final String text;
    private int at;
    private @Nullable String token;

    Cursor(String text) {
        this.text = text;
    }

    /** The next token: a number, a word with the sign before it ({@code .a}, {@code $a}, {@code @a}), or a symbol. Empty at the end. */
    String peek() {
        if (token == null) {
            skipSpace();
            token = read();
        }
        return token;
    }

    private String read() {
        for (Pattern pattern : List.of(NUMBER, WORD)) {
            Matcher matcher = pattern.matcher(text).region(at, text.length());
            if (matcher.lookingAt()) {
                return matcher.group();
            }
        }
        return SYMBOLS.stream()
                .filter(symbol -> text.startsWith(symbol, at))
                .findFirst()
                .orElse(text.substring(at, Math.min(text.length(), at + 1)));
    }

    private void skipSpace() {
        boolean inComment = false;
        for (; at < text.length(); at++) {
            char next = text.charAt(at);
            inComment = next == '#' || (inComment && next != '\n');
            if (!inComment && !Character.isWhitespace(next)) {
                return;
            }
        }
    }

    String next() {
        String next = peek();
        skip(next.length());
        return next;
    }

    private void skip(int characters) {
        at += characters;
        token = null;
    }

    boolean is(String wanted) {
        return peek().equals(wanted);
    }

    boolean take(String wanted) {
        boolean isNext = is(wanted);
        if (isNext) {
            skip(wanted.length());
        }
        return isNext;
    }

    /** The {@code ?} behind a term, also in {@code .a?//1}. */
    boolean takeQuestionMark() {
        boolean isNext = peek().startsWith("?");
        if (isNext) {
            skip(1);
        }
        return isNext;
    }

    void expect(String wanted) {
        if (!take(wanted)) {
            throw expected("'" + wanted + "'");
        }
    }

    /** Whether the next token is a word behind that sign, which may be empty. */
    boolean isWord(String sign) {
        String next = peek();
        return next.length() > sign.length()
                && next.startsWith(sign)
                && WORD.matcher(next).matches()
                && ".$@".indexOf(next.charAt(sign.length())) < 0;
    }

    /** The word without its sign. */
    String word(String sign) {
        if (!isWord(sign)) {
            throw expected(sign.isEmpty() ? "a name" : sign + "name");
        }
        return next().substring(sign.length());
    }

    /**
     * Reads on inside a string.
     *
     * @return true at its end, false behind the {@code \(} of an interpolation
     */
    boolean readString(StringBuilder value) {
        while (at < text.length()) {
            char next = text.charAt(at++);
            if (next == '"') {
                return true;
            }
            if (next != '\\') {
                value.append(next);
            } else if (text.startsWith("(", at)) {
                at++;
                return false;
            } else {
                try {
                    at = JsonReader.unescape(text, at, value);
                } catch (RaisedException e) {
                    throw new IllegalArgumentException(e.value() + "; write a backslash as \\\\", e);
                }
            }
        }
        throw expected("'\"'");
    }

    IllegalArgumentException expected(String what) {
        String found = peek().isEmpty() ? "the end" : "'" + peek() + "'";
        return new IllegalArgumentException("expected " + what + " at character " + (at + 1) + ", but found " + found);
    }
}
