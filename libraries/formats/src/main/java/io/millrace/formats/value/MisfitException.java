package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.error.QuotedText;

/** Indicates that a record cannot become a row. The message names the column, if the problem has one. */
public final class MisfitException extends Exception {
    private static final long serialVersionUID = 1L;
    private static final int MAX_QUOTED = 60;

    private final String place;
    private final String reason;
    private final boolean isMalformed;

    public MisfitException(String reason) {
        this("", reason, false);
    }

    /** @param problem the words that follow the value, such as "is not a date" */
    public MisfitException(JsonNode value, String problem) {
        this(QuotedText.shortened(value.toString(), MAX_QUOTED) + " " + problem);
    }

    private MisfitException(String place, String reason, boolean isMalformed) {
        super(place.isEmpty() ? reason : "column '" + place + "': " + reason, null, false, false);
        this.place = place;
        this.reason = reason;
        this.isMalformed = isMalformed;
    }

    static MisfitException malformed(String reason) {
        return new MisfitException("", reason, true);
    }

    /** Returns whether the payload is not JSON at all. */
    public boolean isMalformed() {
        return isMalformed;
    }

    /** Returns the same problem, as seen from the object that contains the value. */
    MisfitException within(String member) {
        return new MisfitException(
                place.isEmpty() || place.startsWith("[") ? member + place : member + "." + place, reason, isMalformed);
    }

    /** Returns the same problem, as seen from the list or map that contains the value. */
    MisfitException at(Object key) {
        return within("[" + QuotedText.shortened(key.toString(), MAX_QUOTED) + "]");
    }
}
