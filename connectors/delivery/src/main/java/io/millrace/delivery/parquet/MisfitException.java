package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.error.QuotedText;

/** A value is not what its column holds. */
final class MisfitException extends Exception {

    private static final long serialVersionUID = 1L;
    private static final int LONGEST_VALUE = 60;

    private final String place;
    private final String reason;

    /** @param problem behind the value, such as {@code is no date} */
    MisfitException(JsonNode value, String problem) {
        this("", QuotedText.shortened(value.toString(), LONGEST_VALUE) + " " + problem);
    }

    private MisfitException(String place, String reason) {
        super(reason, null, false, false);
        this.place = place;
        this.reason = reason;
    }

    /** The same, seen from the object that has the value. */
    MisfitException within(String member) {
        return new MisfitException(
                place.isEmpty() || place.startsWith("[") ? member + place : member + "." + place, reason);
    }

    /** Where, and what is wrong there. */
    String problem() {
        return "column '" + place + "': " + reason;
    }
}
