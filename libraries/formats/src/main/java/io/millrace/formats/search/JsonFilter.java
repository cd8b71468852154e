package io.millrace.formats.search;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.text.TextEncoding;
import io.millrace.query.Query;
import io.millrace.query.QueryException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/** A jq expression that selects the records in which it has a result other than false and null for any JSON value. Immutable. */
public final class JsonFilter {

    private static final int MAX_LENGTH = 1024;
    private static final Pattern STRING = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"");
    private static final Pattern ASSIGNMENT = Pattern.compile("(?<![=!<>|+*/%-])=(?!=)");

    private final Query query;
    private final long nowMillis;

    private JsonFilter(Query query, long nowMillis) {
        this.query = query;
        this.nowMillis = nowMillis;
    }

    /**
     * Returns empty for a blank expression.
     *
     * @param nowMillis the value of {@code now}
     * @throws MillraceException INVALID_ARGUMENT if the expression is not valid
     */
    public static Optional<JsonFilter> parse(String expression, long nowMillis) {
        if (expression.isBlank()) {
            return Optional.empty();
        }
        if (expression.length() > MAX_LENGTH) {
            throw invalid("it has " + expression.length() + " characters, and the limit is " + MAX_LENGTH);
        }
        // An assignment is valid jq, but would select every record.
        if (ASSIGNMENT.matcher(STRING.matcher(expression).replaceAll("")).find()) {
            throw invalid("use == instead of = to compare values");
        }
        try {
            return Optional.of(new JsonFilter(Query.parse(expression), nowMillis));
        } catch (IllegalArgumentException e) {
            throw invalid(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        }
    }

    private static MillraceException invalid(String problem) {
        return new MillraceException(
                ErrorCode.INVALID_ARGUMENT,
                "The JSON filter is not valid: " + problem
                        + ". Write a jq expression such as .status == \"paid\" and .total > 100");
    }

    RecordFilter.Verdict test(String document) {
        try {
            return RecordFilter.Verdict.of(query.selectsAny(TextEncoding.withoutMark(document), nowMillis));
        } catch (QueryException e) {
            return RecordFilter.Verdict.skipped(
                    e.kind() == QueryException.Kind.NOT_JSON
                            ? "the data is not JSON"
                            : "the JSON filter failed: " + e.getMessage());
        }
    }
}
