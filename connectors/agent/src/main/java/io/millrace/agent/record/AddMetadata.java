package io.millrace.agent.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;

/**
 * Puts a record into an object beside what the configuration says.
 *
 * @param metadata the same for all records
 * @param time whether each record gets the time at which it was read
 */
public record AddMetadata(JsonNode metadata, Time time, JsonFormat format) implements Conversion {

    /** Whether a record gets a time. */
    public enum Time {
        ADDED,
        LEFT_OUT
    }

    @Override
    public String convert(String record, long nowMillis) {
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        if (time == Time.ADDED) {
            object.put("ts", Instant.ofEpochMilli(nowMillis).toString());
        }
        object.set("metadata", metadata);
        object.put("data", record);
        return format.write(object);
    }
}
