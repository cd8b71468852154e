package io.millrace.formats.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import java.math.BigInteger;

/** The tokens of a {@code .proto} file, with one token of lookahead. Comments are dropped. */
final class ProtoTokens {

    private static final int MAX_NAME_CHARS = 1000;

    private final String text;
    private int start;
    private int end;

    /** The next token, which is empty at the end of the text. */
    private String next = "";

    ProtoTokens(String text) {
        this.text = text.replace("\r\n", "\n").replace('\r', '\n');
        advance();
    }

    String peek() {
        return next;
    }

    String take() {
        if (next.isEmpty()) {
            throw error("the schema ends too early");
        }
        String taken = next;
        advance();
        return taken;
    }

    boolean accept(String token) {
        if (!next.equals(token)) {
            return false;
        }
        advance();
        return true;
    }

    void expect(String token) {
        if (!accept(token)) {
            throw expected("'" + token + "'");
        }
    }

    boolean atString() {
        return next.startsWith("\"") || next.startsWith("'");
    }

    String identifier() {
        if (next.isEmpty() || !isLetter(next.charAt(0))) {
            throw expected("a name");
        }
        return take();
    }

    /** A name with dots, which may also begin with one. */
    String qualifiedName() {
        StringBuilder name = new StringBuilder(accept(".") ? "." : "").append(identifier());
        while (accept(".")) {
            name.append('.').append(identifier());
            if (name.length() > MAX_NAME_CHARS) {
                throw error("a name is longer than " + MAX_NAME_CHARS + " characters");
            }
        }
        return name.toString();
    }

    int integer(int min, int max) {
        boolean negative = accept("-");
        BigInteger value = integerOf(next);
        value = negative ? value.negate() : value;
        if (value.bitLength() > 31 || value.intValue() < min || value.intValue() > max) {
            throw error("the number " + value + " is not between " + min + " and " + max);
        }
        advance();
        return value.intValue();
    }

    BigInteger integerOf(String token) {
        try {
            if (token.startsWith("0x") || token.startsWith("0X")) {
                return new BigInteger(token.substring(2), 16);
            }
            return new BigInteger(token, token.startsWith("0") ? 8 : 10);
        } catch (NumberFormatException e) {
            throw expected("an integer");
        }
    }

    /** One string, or several that follow each other. */
    ByteString string() {
        if (!atString()) {
            throw expected("a string in quotes");
        }
        ByteString value = ByteString.EMPTY;
        while (atString()) {
            try {
                value = value.concat(TextFormat.unescapeBytes(next.substring(1, next.length() - 1)));
            } catch (TextFormat.InvalidEscapeSequenceException e) {
                throw error("a string has an invalid escape sequence");
            }
            advance();
        }
        return value;
    }

    InvalidSchemaException expected(String what) {
        return error("expected " + what + ", but found " + (next.isEmpty() ? "the end" : "'" + next + "'"));
    }

    InvalidSchemaException error(String problem) {
        long line = 1 + text.chars().limit(start).filter(c -> c == '\n').count();
        int column = start - text.lastIndexOf('\n', start - 1);
        return new InvalidSchemaException(
                "The schema is not valid Protobuf at line " + line + ", column " + column + ": " + problem + ".");
    }

    private void advance() {
        skipSpace();
        char first = at(start);
        if (start == text.length()) {
            end = start;
        } else if (first == '"' || first == '\'') {
            for (end = start + 1; at(end) != first; end += at(end) == '\\' ? 2 : 1) {
                if (end >= text.length() || at(end) == '\n') {
                    throw error("a string has no closing quote");
                }
            }
            end++;
        } else {
            boolean number = isDigit(first) || (first == '.' && isDigit(at(start + 1)));
            end = start + 1;
            while ((number || isLetter(first)) && continuesWord(number)) {
                end++;
            }
            if (end - start > MAX_NAME_CHARS) {
                throw error("a name or number is longer than " + MAX_NAME_CHARS + " characters");
            }
        }
        next = text.substring(start, end);
    }

    private boolean continuesWord(boolean number) {
        char c = at(end);
        boolean exponentSign = (c == '+' || c == '-') && (at(end - 1) == 'e' || at(end - 1) == 'E');
        return isLetter(c) || isDigit(c) || (number && (c == '.' || exponentSign));
    }

    private void skipSpace() {
        start = end;
        while (true) {
            if (Character.isWhitespace(at(start))) {
                start++;
            } else if (text.startsWith("//", start)) {
                int lineEnd = text.indexOf('\n', start);
                start = lineEnd < 0 ? text.length() : lineEnd;
            } else if (text.startsWith("/*", start)) {
                int close = text.indexOf("*/", start + 2);
                if (close < 0) {
                    throw error("a comment is not closed");
                }
                start = close + 2;
            } else {
                return;
            }
        }
    }

    private char at(int index) {
        return index < text.length() ? text.charAt(index) : '\0';
    }

    private static boolean isLetter(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }
}
