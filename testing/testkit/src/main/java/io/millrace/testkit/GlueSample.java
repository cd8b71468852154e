package io.millrace.testkit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.UUID;

/**
 * A record of {@code glue-samples.json}, with the schema that was generated for it. The serializers and the
 * {@code SerializationDataEncoder} of {@code software.amazon.glue:schema-registry-serde:3.0.1} wrote both, with random version IDs.
 *
 * @param type AVRO, PROTOBUF or JSON
 */
public record GlueSample(String name, UUID versionId, String type, String schema) {

    private static final int ID_OFFSET = 2;
    private static final JsonNode ALL = load();

    private static JsonNode load() {
        try {
            return new JsonMapper().readTree(GlueSample.class.getResource("glue-samples.json"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static GlueSample named(String name) {
        ByteBuffer id = written(name, "plain").position(ID_OFFSET);
        UUID versionId = new UUID(id.getLong(), id.getLong());
        JsonNode schema = ALL.path("schemas").required(versionId.toString());
        return new GlueSample(
                name,
                versionId,
                schema.path("type").asText(),
                schema.path("text").asText());
    }

    private static ByteBuffer written(String name, String form) {
        return ByteBuffer.wrap(HexFormat.of()
                .parseHex(ALL.path("records").required(name).path(form).asText()));
    }

    /** Returns the sample as it would have been written with another version ID. */
    public GlueSample withId(UUID id) {
        return new GlueSample(name, id, type, schema);
    }

    /** The same with an ID of Amazon's form that ends in a number. */
    public GlueSample withId(int number) {
        return withId(new UUID(0x4000, Long.MIN_VALUE + number));
    }

    public byte[] plain() {
        return bytes("plain");
    }

    public byte[] zlib() {
        return bytes("zlib");
    }

    private byte[] bytes(String form) {
        return written(name, form)
                .position(ID_OFFSET)
                .putLong(versionId.getMostSignificantBits())
                .putLong(versionId.getLeastSignificantBits())
                .array();
    }
}
