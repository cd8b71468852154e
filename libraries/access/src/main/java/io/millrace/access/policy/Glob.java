package io.millrace.access.policy;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A text with wildcards: {@code *} stands for any characters, {@code ?} for one. Each piece between two {@code *} is looked for once,
 * from where the one before it ended, and never given back: many {@code *} cost no more than few.
 */
final class Glob {

    private final Piece[] pieces;

    private Glob(List<Piece> pieces) {
        this.pieces = pieces.toArray(Piece[]::new);
    }

    /** Of a text in which each {@code *} and {@code ?} is a wildcard. */
    static Glob of(String pattern) {
        return new Builder().addPattern(pattern).build();
    }

    boolean matches(String text) {
        Piece first = pieces[0];
        if (pieces.length == 1) {
            return text.length() == first.length() && first.isAt(text, 0);
        }
        Piece last = pieces[pieces.length - 1];
        int end = text.length() - last.length();
        if (end < first.length() || !first.isAt(text, 0) || !last.isAt(text, end)) {
            return false;
        }
        int position = first.length();
        for (int i = 1; i < pieces.length - 1; i++) {
            position = pieces[i].endAfter(text, position, end);
            if (position < 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * What stands between two {@code *}.
     *
     * @param text with anything where a character is free
     * @param free places of {@code ?}
     */
    private record Piece(String text, BitSet free) {

        int length() {
            return text.length();
        }

        boolean isAt(String whole, int start) {
            if (free.isEmpty()) {
                return whole.startsWith(text, start);
            }
            for (int i = 0; i < text.length(); i++) {
                if (text.charAt(i) != whole.charAt(start + i) && !free.get(i)) {
                    return false;
                }
            }
            return true;
        }

        /** Where its first occurrence between two places ends; -1 when there is none. */
        int endAfter(String whole, int from, int to) {
            if (free.isEmpty()) {
                int found = whole.indexOf(text, from);
                return found < 0 || found + length() > to ? -1 : found + length();
            }
            for (int start = from; start + length() <= to; start++) {
                if (isAt(whole, start)) {
                    return start + length();
                }
            }
            return -1;
        }
    }

    static final class Builder {

        private final List<Piece> pieces = new ArrayList<>();
        private final StringBuilder text = new StringBuilder();
        private BitSet free = new BitSet();

        Builder addText(String plain) {
            text.append(plain);
            return this;
        }

        /** Adds a text in which each {@code *} and {@code ?} is a wildcard. */
        Builder addPattern(String pattern) {
            for (int i = 0; i < pattern.length(); i++) {
                char character = pattern.charAt(i);
                switch (character) {
                    case '*' -> endPiece();
                    case '?' -> {
                        free.set(text.length());
                        text.append(character);
                    }
                    default -> text.append(character);
                }
            }
            return this;
        }

        private void endPiece() {
            // Of ** the second one says nothing; the first piece stays, as the text begins with it.
            if (pieces.isEmpty() || !text.isEmpty()) {
                pieces.add(new Piece(text.toString(), free));
                text.setLength(0);
                free = new BitSet();
            }
        }

        Glob build() {
            pieces.add(new Piece(text.toString(), free));
            return new Glob(pieces);
        }
    }
}
