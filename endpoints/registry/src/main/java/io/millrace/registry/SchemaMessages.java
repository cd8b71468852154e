package io.millrace.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.registry.RegistryError;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.SchemaReference;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.SchemaVersion;
import java.util.List;
import java.util.Locale;

/** Translates schemas between the REST API's JSON and the messages of the public API. */
final class SchemaMessages {

    private static final List<String> UNSUPPORTED_FIELDS =
            List.of("metadata", "ruleSet", "schemaTagsToAdd", "schemaTagsToRemove");

    private SchemaMessages() {}

    /** Other fields are ignored, because tools send back what they got, and newer clients add fields. */
    static SchemaSource source(JsonNode body) {
        for (String field : UNSUPPORTED_FIELDS) {
            if (!Exchange.isBlank(body.path(field))) {
                throw Exchange.unsupported("The field " + field + " must be empty, because it is");
            }
        }
        if (!body.path("schema").isTextual()) {
            throw RegistryError.INVALID_SCHEMA.exception(
                    "The field schema must be a string. Quote a schema in JSON, as in {\"schema\": \"{\\\"type\\\": \\\"string\\\"}\"}.");
        }
        SchemaSource.Builder source = SchemaSource.newBuilder()
                .setType(type(body.path("schemaType")))
                .setText(body.path("schema").asText());
        JsonNode references = body.path("references");
        if (!references.isArray() && !Exchange.isBlank(references)) {
            throw RegistryError.INVALID_SCHEMA.exception("The field references must be an array.");
        }
        for (JsonNode reference : references) {
            source.addReferences(SchemaReference.newBuilder()
                    .setName(reference.path("name").asText(""))
                    .setSubject(
                            Exchange.withoutContext(reference.path("subject").asText("")))
                    .setVersion(number(reference, "version")));
        }
        return source.build();
    }

    /** Returns 0 for the values with which clients leave an ID or a version to the registry. */
    static int number(JsonNode object, String field) {
        String text = object.path(field).asText("");
        if (List.of("", "-1", "latest").contains(text)) {
            return 0;
        }
        int number = Exchange.number(text);
        if (number < 0) {
            throw RegistryError.INVALID_VERSION.exception(
                    "The " + field + " '" + text + "' is invalid. Use a number from 1 to " + Integer.MAX_VALUE + ".");
        }
        return number;
    }

    private static SchemaType type(JsonNode name) {
        return switch (name.asText("").toUpperCase(Locale.ROOT)) {
            case "", "AVRO" -> SchemaType.SCHEMA_TYPE_AVRO;
            case "PROTOBUF" -> SchemaType.SCHEMA_TYPE_PROTOBUF;
            case "JSON" -> SchemaType.SCHEMA_TYPE_JSON;
            default ->
                throw RegistryError.INVALID_SCHEMA.exception(
                        "The schemaType " + name + " is invalid. Use AVRO, PROTOBUF or JSON.");
        };
    }

    static ObjectNode json(RegisteredSchema schema) {
        SchemaSource source = schema.getSource();
        ObjectNode json = Responses.MAPPER
                .createObjectNode()
                .put("id", schema.getId())
                .put("guid", schema.getGuid())
                .put("schemaType", source.getType().name().substring("SCHEMA_TYPE_".length()));
        for (SchemaReference reference : source.getReferencesList()) {
            json.withArrayProperty("references")
                    .addObject()
                    .put("name", reference.getName())
                    .put("subject", reference.getSubject())
                    .put("version", reference.getVersion());
        }
        return json.put("schema", source.getText());
    }

    static ObjectNode json(SchemaVersion version) {
        ObjectNode json = Responses.MAPPER
                .createObjectNode()
                .put("subject", version.getSubject())
                .put("version", version.getVersion());
        json.setAll(json(version.getSchema()));
        return version.getDeleted() ? json.put("deleted", true) : json;
    }

    /** Removes the members of a schema or version that the client would reject. */
    static ObjectNode forClient(Exchange exchange, ObjectNode json) {
        if (exchange.rejectsUnknownMembers()) {
            json.remove(json.has("subject") ? List.of("guid", "deleted") : List.of("guid", "id"));
            if (json.path("schemaType").asText().equals("AVRO")) {
                json.remove("schemaType");
            }
        }
        return json;
    }
}
