package io.millrace.delivery.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;

/** A record that nobody has taken, as a line of JSON with its payload, in the members that Amazon Data Firehose has. */
public final class UndeliveredLine {

    private static final JsonFactory JSON =
            JsonFactory.builder().disable(StreamWriteFeature.AUTO_CLOSE_TARGET).build();

    private UndeliveredLine() {}

    /**
     * Writes the line, with its line feed.
     *
     * @param arrivalMillis when the record came
     * @param data payload, in base64
     * @param more further members
     */
    public static void write(
            OutputStream out, Failure failure, long arrivalMillis, String data, Map<String, String> more)
            throws IOException {
        try (JsonGenerator json = JSON.createGenerator(out)) {
            json.writeStartObject();
            json.writeNumberField("attemptsMade", failure.attempts());
            json.writeNumberField("arrivalTimestamp", arrivalMillis);
            json.writeStringField("errorCode", failure.code());
            json.writeStringField("errorMessage", failure.message());
            json.writeNumberField("attemptEndingTimestamp", failure.endMillis());
            for (Map.Entry<String, String> member : more.entrySet()) {
                json.writeStringField(member.getKey(), member.getValue());
            }
            json.writeStringField("rawData", data);
            json.writeEndObject();
            json.writeRaw('\n');
        }
    }
}
