package io.millrace.agent.path;

import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Wildcards for one element of a path: {@code *}, {@code ?}, {@code [a-z]}, {@code [!a]} and {@code {a,b}}. The JDK's
 * matcher cannot be used because it sees names as the locale decodes them.
 */
public final class Glob {

    private final Pattern pattern;
    private final boolean matchesHidden;

    /** @throws IllegalArgumentException if the syntax is invalid */
    public Glob(String glob) {
        matchesHidden = glob.startsWith(".");
        try {
            pattern = Pattern.compile(regex(glob), Pattern.DOTALL);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException("'" + glob + "' has an unclosed or invalid [ ] or { }", e);
        }
    }

    /** Whether a name has any wildcard. */
    public static boolean hasWildcard(String name) {
        return name.chars().anyMatch(c -> "*?[{".indexOf(c) >= 0);
    }

    /** As in a shell, a name with a leading dot matches only if the glob has one too. */
    public boolean matches(String name) {
        return (matchesHidden || !name.startsWith(".")) && pattern.matcher(name).matches();
    }

    private static String regex(String glob) {
        StringBuilder regex = new StringBuilder();
        boolean isInClass = false;
        boolean isEscaped = false;
        int openGroups = 0;
        int previous = 0;
        for (int c : glob.codePoints().toArray()) {
            String literal = "\\x{" + Integer.toHexString(c) + "}";
            if (isEscaped) {
                regex.append(literal);
                isEscaped = false;
            } else if (isInClass) {
                isInClass = c != ']';
                regex.append(
                        c == ']' || c == '-' ? Character.toString(c) : c == '!' && previous == '[' ? "^" : literal);
            } else {
                isEscaped = c == '\\';
                isInClass = c == '[';
                regex.append(
                        switch (c) {
                            case '\\' -> "";
                            case '*' -> ".*";
                            case '?' -> ".";
                            case '[' -> "[";
                            case '{' -> "(?:";
                            case ',' -> openGroups > 0 ? "|" : literal;
                            case '}' -> openGroups > 0 ? ")" : literal;
                            default -> literal;
                        });
                openGroups = Math.max(0, openGroups + (c == '{' ? 1 : c == '}' ? -1 : 0));
            }
            previous = c;
        }
        return regex.toString();
    }
}
