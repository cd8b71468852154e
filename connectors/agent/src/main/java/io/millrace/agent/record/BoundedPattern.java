package io.millrace.agent.record;

import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A regular expression that runs within limits of time and stack. Time is counted in characters that the matcher reads,
 * so the outcome does not depend on the load of the machine.
 */
public final class BoundedPattern {

    /**
     * The stack size for threads that match. Java recurses for each repetition of a group such as {@code (?:.|\n)*}, and
     * this is enough for about 30,000 of them.
     */
    public static final long STACK_BYTES = 16L * 1024 * 1024;

    private static final long BASE_STEPS = 2_000_000;
    private static final long STEPS_PER_CHARACTER = 100;

    private final String name;
    private final Pattern pattern;

    /** @param name what messages call the pattern, such as {@code matchPattern} */
    public BoundedPattern(String name, Pattern pattern) {
        this.name = name;
        this.pattern = pattern;
    }

    public String name() {
        return name;
    }

    public String source() {
        return pattern.pattern();
    }

    public int groupCount() {
        return pattern.matcher("").groupCount();
    }

    /**
     * Runs an action with a matcher for the text. The limits apply to the action as a whole.
     *
     * @throws ConversionException if a limit is exceeded
     */
    public <T> T match(String text, Function<Matcher, T> action) {
        try {
            return action.apply(pattern.matcher(new CountedText(text)));
        } catch (StackOverflowError e) {
            throw new ConversionException(name + " exceeded the stack limit on " + text.length()
                    + " characters; replace a repeated group such as (?:.|\\n)* with (?s:.*)");
        }
    }

    private final class CountedText implements CharSequence {

        private final String text;
        private long stepsLeft;

        CountedText(String text) {
            this.text = text;
            stepsLeft = BASE_STEPS + STEPS_PER_CHARACTER * text.length();
        }

        @Override
        public char charAt(int index) {
            if (--stepsLeft < 0) {
                throw new ConversionException(name + " exceeded the time limit on " + text.length()
                        + " characters; avoid nested or adjacent repetitions such as (a+)+ or .*.*");
            }
            return text.charAt(index);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.substring(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
