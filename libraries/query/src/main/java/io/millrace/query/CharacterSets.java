package io.millrace.query;

import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/** The sets of code points that regular expressions have names for, in all of Unicode. */
final class CharacterSets {

    private static final Pattern PROPERTY_NAME = Pattern.compile("[A-Za-z_]{1,40}");

    private CharacterSets() {}

    static boolean isWord(int codePoint) {
        int type = Character.getType(codePoint);
        return Character.isAlphabetic(codePoint)
                || type == Character.DECIMAL_DIGIT_NUMBER
                || type == Character.CONNECTOR_PUNCTUATION
                || type == Character.NON_SPACING_MARK
                || type == Character.COMBINING_SPACING_MARK;
    }

    private static boolean isSpace(int codePoint) {
        return (codePoint >= '\t' && codePoint <= '\r') || codePoint == 0x85 || Character.isSpaceChar(codePoint);
    }

    /** Of {@code \d} and its like; null: the letter names none. */
    static @Nullable IntPredicate ofEscape(int letter) {
        return switch (letter) {
            case 'd' -> Character::isDigit;
            case 'D' -> codePoint -> !Character.isDigit(codePoint);
            case 'w' -> CharacterSets::isWord;
            case 'W' -> codePoint -> !isWord(codePoint);
            case 's' -> CharacterSets::isSpace;
            case 'S' -> codePoint -> !isSpace(codePoint);
            case 'N' -> codePoint -> codePoint != '\n';
            default -> null;
        };
    }

    /** Of {@code [:name:]} or {@code \p{name}}: a class of POSIX, a category or a script. Null: there is none of that name. */
    static @Nullable IntPredicate named(String name) {
        if (!PROPERTY_NAME.matcher(name).matches()) {
            return null;
        }
        if (name.equalsIgnoreCase("ascii")) {
            return codePoint -> codePoint <= Byte.MAX_VALUE;
        }
        try {
            Pattern property = Pattern.compile("\\p{Is" + name + "}", Pattern.UNICODE_CHARACTER_CLASS);
            return codePoint -> property.matcher(Character.toString(codePoint)).matches();
        } catch (PatternSyntaxException unknown) {
            return null;
        }
    }

    static IntPredicate ignoringCase(IntPredicate set) {
        return codePoint -> set.test(codePoint)
                || set.test(Character.toLowerCase(codePoint))
                || set.test(Character.toUpperCase(codePoint));
    }
}
