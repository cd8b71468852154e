package io.millrace.console;

import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Rewrites the errors that are worded for programs, such as those that must match AWS, for people who have filled in a form. */
final class Wording {

    private static final int MAX_VALUE_LENGTH = 80;

    private static final Pattern VIOLATIONS =
            Pattern.compile("(?:\\d+ validation errors? detected: )?(Value (?:'|null ).*)", Pattern.DOTALL);
    private static final Pattern NEXT_VIOLATION = Pattern.compile("; (?=Value (?:'|null ))");
    private static final Pattern VIOLATION = Pattern.compile(
            "Value (?:null|'(.*)') at '(?:[^']*\\.)?(\\w+)' failed to satisfy constraint: .*?must (.*)",
            Pattern.DOTALL);
    private static final Pattern BOUND = Pattern.compile("have (length|value) (less|greater) than or equal to (\\d+)");
    private static final Pattern NOT_A_NUMBER =
            Pattern.compile("the request is invalid: (?:Not an?|Out of range) (u?)int\\d+ value: \"?(.*?)\"?");
    private static final String PATTERN = "satisfy regular expression pattern: ";

    private Wording() {}

    static String of(MillraceException error) {
        String message = String.valueOf(error.getMessage());
        Matcher violations = VIOLATIONS.matcher(message);
        if (violations.matches()) {
            return Arrays.stream(NEXT_VIOLATION.split(violations.group(1), -1))
                    .map(Wording::violation)
                    .collect(Collectors.joining(" "));
        }
        Matcher number = NOT_A_NUMBER.matcher(message);
        if (number.matches()) {
            return "'" + number.group(2) + "' is out of range, or not a whole number"
                    + (number.group(1).isEmpty() ? "." : " from 0.");
        }
        if (message.startsWith("deadline exceeded")) {
            return "The cluster did not respond in time.";
        }
        return message;
    }

    private static String violation(String text) {
        Matcher parts = VIOLATION.matcher(text);
        if (!parts.matches()) {
            return text;
        }
        String field =
                parts.group(2).replaceAll("_|(?<=[a-z])(?<!Ki)(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
        String value = parts.group(1);
        if (value == null || value.isEmpty()) {
            return "The " + field + " is missing.";
        }
        // AWS describes binary data by its class.
        String shown = value.startsWith("java.nio.") ? "" : " '" + QuotedText.shortened(value, MAX_VALUE_LENGTH) + "'";
        return "The " + field + shown + " must " + rule(parts.group(3)) + ".";
    }

    private static String rule(String rule) {
        Matcher bound = BOUND.matcher(rule);
        if (bound.matches()) {
            String limit = (bound.group(2).equals("less") ? "at most " : "at least ") + bound.group(3);
            return bound.group(1).equals("length") ? "have a length of " + limit : "be " + limit;
        }
        if (rule.equals(PATTERN + "[a-zA-Z0-9_.-]+")) {
            return "have only letters, digits, underscores, periods and hyphens";
        }
        return rule.replace(PATTERN, "match the pattern ").replace("satisfy enum value set: ", "be one of ");
    }
}
