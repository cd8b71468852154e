package io.millrace.delivery.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.millrace.client.ConsumerRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes a record that is not what its delivery's format says as a line of JSON. The names of its members are those of Amazon Kinesis Data Streams; the
 * payload is there too, for the stream forgets it one day. The line of a delivery stream also has the members of Firehose.
 *
 * @param arn whose delivery it is
 * @param schema the name of the schema to which records are converted, or empty
 */
public record DeadLetterLine(String arn, String schema) {

    private static final JsonFactory JSON = new JsonFactory();
    private static final Pattern DELIVERY_STREAM = Pattern.compile("arn:[^:]*:firehose:([^:]*):([^:]*):.*");

    /**
     * The line, with its line feed.
     *
     * @param problem what is wrong with the payload
     */
    public byte[] of(ConsumerRecord record, UnprocessableException problem) {
        ByteArrayOutputStream line = new ByteArrayOutputStream(record.data().length * 4 / 3 + 512);
        try (JsonGenerator json = JSON.createGenerator(line)) {
            json.writeStartObject();
            json.writeStringField("channelArn", arn);
            json.writeStringField(ErrorSource.MEMBER, record.stream());
            for (Map.Entry<String, String> member : RecordOrigin.members(record).entrySet()) {
                json.writeStringField(member.getKey(), member.getValue());
            }
            json.writeStringField("sequenceNumber", record.sequenceNumber().toString());
            json.writeNumberField("subSequenceNumber", record.subSequenceNumber());
            json.writeNumberField("arrivalTimestamp", record.arrivalMillis());
            json.writeStringField("errorCode", problem.code());
            json.writeStringField("errorMessage", problem.getMessage());
            Matcher deliveryStream = DELIVERY_STREAM.matcher(arn);
            if (deliveryStream.matches()) {
                json.writeNumberField("attemptsMade", 1);
                // A repeated range must give the same bytes, so this is not the present time.
                json.writeNumberField("attemptEndingTimestamp", record.arrivalMillis());
                if (!schema.isEmpty()) {
                    writeConversion(json, problem, deliveryStream.group(1), deliveryStream.group(2));
                }
            }
            json.writeBinaryField("rawData", record.data());
            json.writeEndObject();
            json.writeRaw('\n');
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return line.toByteArray();
    }

    private void writeConversion(JsonGenerator json, UnprocessableException problem, String region, String account)
            throws IOException {
        int dot = schema.indexOf('.');
        json.writeStringField("lastErrorCode", problem.code());
        json.writeStringField("lastErrorMessage", problem.getMessage());
        json.writeObjectFieldStart("dataCatalogTable");
        json.writeStringField("catalogId", account);
        json.writeStringField("databaseName", schema.substring(0, Math.max(0, dot)));
        json.writeStringField("tableName", schema.substring(dot + 1));
        json.writeStringField("region", region);
        json.writeStringField("versionId", "LATEST");
        json.writeEndObject();
    }
}
