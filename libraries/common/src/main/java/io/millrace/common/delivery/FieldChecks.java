package io.millrace.common.delivery;

import io.millrace.common.error.ConstraintMessages;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.regex.Pattern;

/** Validates single fields of a delivery specification. */
public final class FieldChecks {

    private static final int MAX_TEXT = 2048;

    private FieldChecks() {}

    /** Rejects an unsigned value above the limit. */
    public static void between(String member, int value, int most) {
        if (value < 0 || value > most) {
            throw invalid(member, Integer.toUnsignedLong(value), "be from 0 to " + most);
        }
    }

    /** Rejects a value that does not match the pattern. */
    public static void matching(Pattern pattern, String member, String value) {
        if (!pattern.matcher(value).matches()) {
            throw invalid(member, value, "satisfy regular expression pattern: " + pattern);
        }
    }

    /** Rejects a text of more than 2048 characters. */
    public static void checkLength(String member, String text) {
        if (text.length() > MAX_TEXT) {
            throw invalid(member, text, "have length less than or equal to " + MAX_TEXT);
        }
    }

    /** Returns the error for a value that violates a constraint. */
    public static MillraceException invalid(String member, Object value, String constraint) {
        return new MillraceException(ErrorCode.VALIDATION, ConstraintMessages.violation(member, value, constraint));
    }
}
