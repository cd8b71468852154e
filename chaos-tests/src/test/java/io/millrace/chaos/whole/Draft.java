package io.millrace.chaos.whole;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A record whose outcome is not known yet. */
record Draft(int id, String stream, String key, long began) {
    /** Every record contains this text, so no file of an encrypted stream may. */
    static final String MARKER = "top-secret-";

    static final String COLUMNS = "id int, note text";

    private static final Pattern ID = Pattern.compile("\\{\"id\":(\\d{1,9}),");

    String json() {
        return json(id, MARKER + key + ("-" + id).repeat(id % 50));
    }

    /** Returns the record from which a row of a table was made. */
    static String json(int id, String note) {
        return "{\"id\":" + id + ",\"note\":\"" + note + "\"}";
    }

    /** Returns 0, which no record has, if the text is not a record. */
    static int idOf(String json) {
        Matcher matcher = ID.matcher(json);
        return matcher.lookingAt() ? Integer.parseInt(matcher.group(1)) : 0;
    }
}
