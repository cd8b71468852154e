package io.millrace.query;

import io.millrace.common.error.QuotedText;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** Writes {@link Values} as compact JSON, within a budget. */
final class JsonWriter {

    /** Finding the shortest digits takes about as long as this many steps. */
    private static final int STEPS_PER_FRACTION = 50;

    private static final char DELETE = 0x7f;

    private final StringBuilder json = new StringBuilder();
    private final Budget budget;
    private final int maxLength;

    private JsonWriter(Budget budget, int maxLength) {
        this.budget = budget;
        this.maxLength = maxLength;
    }

    static String json(Object value, Run run) {
        run.budget.text(0);
        JsonWriter writer = new JsonWriter(run.budget, Integer.MAX_VALUE);
        writer.write(value);
        return writer.json.toString();
    }

    /** A string as it is, and anything else as JSON. */
    static String text(Object value, Run run) {
        return value instanceof String text ? text : json(value, run);
    }

    /** The same for a key, a part of a string, or a field of a row: there, earlier deliveries have numbers as Java prints them. */
    static String field(Object value, Run run) {
        if (run.legacyNumbers && value instanceof Double number) {
            run.budget.step(STEPS_PER_FRACTION);
            return number.toString();
        }
        return text(value, run);
    }

    /** The first characters of the JSON; the cost does not depend on the size of the value. */
    static String excerpt(Object value, int maxLength) {
        JsonWriter writer = new JsonWriter(new Budget(0), maxLength);
        writer.write(value);
        return QuotedText.shortened(writer.json.toString(), maxLength);
    }

    private boolean isFull() {
        return json.length() > maxLength;
    }

    private void write(Object value) {
        budget.enter();
        if (value instanceof String text) {
            quote(text);
        } else if (value instanceof Double number) {
            budget.step(STEPS_PER_FRACTION);
            append(Numbers.format(number));
        } else if (value instanceof List) {
            writeArray(Values.array(value));
        } else if (value instanceof Map) {
            writeObject(Values.object(value));
        } else {
            append(Values.isNull(value) ? "null" : value.toString());
        }
        budget.leave();
    }

    private void writeArray(List<Object> array) {
        append("[");
        for (int i = 0; i < array.size() && !isFull(); i++) {
            append(i == 0 ? "" : ",");
            write(array.get(i));
        }
        append("]");
    }

    private void writeObject(Map<String, Object> object) {
        append("{");
        String separator = "";
        for (Map.Entry<String, Object> member : object.entrySet()) {
            if (isFull()) {
                break;
            }
            append(separator);
            quote(member.getKey());
            append(":");
            write(member.getValue());
            separator = ",";
        }
        append("}");
    }

    private void quote(String text) {
        append("\"");
        for (int i = 0; i < text.length() && !isFull(); i++) {
            char next = text.charAt(i);
            int escape = "\"\\\b\f\n\r\t".indexOf(next);
            if (escape >= 0) {
                append("\\" + "\"\\bfnrt".charAt(escape));
            } else if (next < ' ' || next == DELETE) {
                append("\\u" + HexFormat.of().toHexDigits(next));
            } else {
                budget.characters(1);
                json.append(next);
            }
        }
        append("\"");
    }

    private void append(String part) {
        budget.characters(part.length());
        json.append(part);
    }
}
