package io.millrace.formats.schema;

import com.google.common.base.Utf8;
import io.millrace.common.text.TextEncoding;
import java.util.LinkedHashMap;
import java.util.Map;

/** Parses schemas. Thread-safe. */
public final class SchemaParser {

    public static final int MAX_BYTES = 1 << 20;

    /** How deeply the types of a schema may be nested. */
    public static final int MAX_DEPTH = 64;

    private SchemaParser() {}

    /**
     * Parses a new schema.
     *
     * @param text for Protobuf, either the text of a file or its {@code FileDescriptorProto} in Base64
     * @param references the schemas that this one refers to directly, by the name that it uses: the full name of an Avro type, the path
     *     of a Protobuf import, or the URL in a {@code $ref}
     * @throws InvalidSchemaException if the schema is malformed or exceeds a limit
     */
    public static ParsedSchema parse(SchemaType type, String text, Map<String, ParsedSchema> references) {
        return parse(type, text, references, true);
    }

    /**
     * Parses a schema that a registry has already accepted. Unlike {@link #parse}, this tolerates mistakes that do not affect reading,
     * such as an Avro default of the wrong type.
     */
    public static ParsedSchema parseExisting(SchemaType type, String text, Map<String, ParsedSchema> references) {
        return parse(type, text, references, false);
    }

    private static ParsedSchema parse(
            SchemaType type, String text, Map<String, ParsedSchema> references, boolean strict) {
        if (text.isBlank()) {
            throw new InvalidSchemaException("The schema is empty.");
        }
        String content = TextEncoding.withoutMark(text);
        try {
            if (content.length() > MAX_BYTES || Utf8.encodedLength(content) > MAX_BYTES) {
                throw new InvalidSchemaException(
                        "The schema is larger than 1 MiB. Split it into schemas that refer to each other.");
            }
            return switch (type) {
                case AVRO -> AvroSchema.parse(content, ofType(references, type, AvroSchema.class), strict);
                case PROTOBUF -> ProtobufSchema.parse(content, ofType(references, type, ProtobufSchema.class));
                case JSON -> JsonSchema.parse(content, ofType(references, type, JsonSchema.class), strict);
            };
        } catch (InvalidSchemaException e) {
            throw e;
        } catch (RuntimeException e) {
            // The libraries report malformed input with many kinds of exceptions.
            throw new InvalidSchemaException(
                    "The schema is not valid: " + (e.getMessage() == null ? e.toString() : e.getMessage()));
        } catch (StackOverflowError e) {
            // A long chain of named types is flat as text, and the libraries follow it before we can measure it.
            throw tooDeep();
        }
    }

    static InvalidSchemaException tooDeep() {
        return new InvalidSchemaException("The schema is nested more than " + MAX_DEPTH + " levels deep.");
    }

    private static <T> Map<String, T> ofType(Map<String, ParsedSchema> references, SchemaType type, Class<T> kind) {
        Map<String, T> typed = new LinkedHashMap<>();
        references.forEach((name, schema) -> {
            if (schema.type() != type) {
                throw new InvalidSchemaException("The reference '" + name + "' has the type " + schema.type()
                        + ". A schema of the type " + type + " can refer only to schemas of that type.");
            }
            typed.put(name, kind.cast(schema));
        });
        return typed;
    }
}
