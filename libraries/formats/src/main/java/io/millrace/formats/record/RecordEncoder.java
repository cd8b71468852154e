package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Bytes;
import com.google.protobuf.Descriptors.Descriptor;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts plain JSON to records of one schema, with the schema's ID before the data. Thread-safe. */
public final class RecordEncoder {

    private final ParsedSchema schema;
    private final @Nullable Descriptor message;
    private final byte[] prefix;

    /**
     * Creates an encoder.
     *
     * @param messageName for Protobuf, the message to write; empty for the file's main message
     * @throws IllegalArgumentException if the schema has no such message
     */
    public RecordEncoder(int id, ParsedSchema schema, String messageName) {
        this.schema = schema;
        if (schema instanceof ProtobufSchema protobuf) {
            message = (messageName.isEmpty() ? protobuf.mainMessage() : protobuf.message(messageName))
                    .orElseThrow(() -> new IllegalArgumentException(
                            "the schema has no message" + (messageName.isEmpty() ? "" : " '" + messageName + "'")));
        } else if (messageName.isEmpty()) {
            message = null;
        } else {
            throw new IllegalArgumentException("only a Protobuf schema has messages, but this one is " + schema.type());
        }
        this.prefix = Frame.prefix(id, message);
    }

    /** Returns whether encoded data names the schema and the message of this encoder. */
    public boolean isFormatOf(byte[] data) {
        return data.length >= prefix.length && Arrays.equals(data, 0, prefix.length, prefix, 0, prefix.length);
    }

    /** Returns data that another encoder has written, with the schema and the message of this one in front. */
    public byte[] reframe(byte[] data, RecordEncoder writer) {
        return Bytes.concat(prefix, Arrays.copyOfRange(data, writer.prefix.length, data.length));
    }

    /** Returns data that this encoder has written, in Glue's framing. */
    public byte[] inGlueFraming(byte[] data, Framing framing) {
        return GlueBody.write(framing, message, Arrays.copyOfRange(data, prefix.length, data.length));
    }

    /** Encodes one JSON value. */
    public byte[] encode(byte[] json) throws BadRecordException {
        return encode(PlainJson.parse(json));
    }

    /** Encodes the row of a table, in which null stands for a value that is missing. A JSON Schema tells the two apart. */
    public byte[] encodeRow(byte[] json) throws BadRecordException {
        JsonNode row = PlainJson.parse(json);
        if (schema instanceof JsonSchema it && !it.validate(row).isEmpty()) {
            removeNulls(row);
        }
        return encode(row);
    }

    private static void removeNulls(JsonNode value) {
        if (value instanceof ObjectNode object) {
            object.removeNulls();
        }
        value.forEach(RecordEncoder::removeNulls);
    }

    private byte[] encode(JsonNode value) throws BadRecordException {
        if (message != null) {
            return Bytes.concat(prefix, ProtoWriter.message(message, value).toByteArray());
        }
        if (schema instanceof AvroSchema avro) {
            return Bytes.concat(prefix, AvroWriter.write(avro.schema(), value));
        }
        List<String> problems = ((JsonSchema) schema).validate(value);
        if (!problems.isEmpty()) {
            throw new BadRecordException(problems.get(0));
        }
        return Bytes.concat(prefix, PlainJson.bytes(value));
    }
}
