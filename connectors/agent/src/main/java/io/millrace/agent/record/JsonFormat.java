package io.millrace.agent.record;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;

/** How JSON is written. */
public enum JsonFormat {
    /** In one line. */
    COMPACT(new ObjectMapper().writer()),
    /** A member a line. */
    PRETTYPRINT(new ObjectMapper().writerWithDefaultPrettyPrinter());

    private final ObjectWriter writer;

    JsonFormat(ObjectWriter writer) {
        this.writer = writer;
    }

    String write(JsonNode value) {
        try {
            return writer.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("a tree can always be written", e);
        }
    }
}
