package io.millrace.agent.record;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/**
 * Converts a log entry to a JSON object.
 *
 * @param pattern must match the whole record, and has one group for each field
 * @param fields the names of the fields
 */
public record LogToJson(BoundedPattern pattern, List<String> fields, JsonFormat format) implements Conversion {

    public LogToJson {
        fields = List.copyOf(fields);
    }

    @Override
    public String convert(String record, long nowMillis) {
        return pattern.match(record, matcher -> {
            // Blank lines between two entries become the end of the first one.
            int end = record.length();
            while (end > 0 && (record.charAt(end - 1) == '\n' || record.charAt(end - 1) == '\r')) {
                end--;
            }
            if (!matcher.matches()
                    && (end == record.length() || !matcher.region(0, end).matches())) {
                throw new ConversionException(pattern.name() + " does not match the whole record");
            }
            ObjectNode object = JsonNodeFactory.instance.objectNode();
            for (int i = 0; i < fields.size(); i++) {
                String value = matcher.group(i + 1);
                object.put(fields.get(i), value == null || value.equals("-") ? null : value);
            }
            return format.write(object);
        });
    }
}
