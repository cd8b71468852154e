package io.millrace.cli.schema;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaReference;
import io.millrace.client.registry.SchemaSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how a schema's file is read. */
final class SchemaFile {

    private static final Pattern REFERENCE = Pattern.compile("(.+)=(.+?)(?::([0-9]{1,9}))?");
    private static final Pattern PROTOBUF =
            Pattern.compile("(?m)^[ \\t]*+(syntax\\s*+=|edition\\s*+=|message\\s++\\w++\\s*+\\{[^}=]*+=)");

    private static final Pattern AVRO = Pattern.compile("[\"']type[\"']\\s*+:\\s*+[\"'](record|enum)[\"']");
    private static final Pattern JSON_SCHEMA = Pattern.compile(
            "[\"'](\\$schema[\"']\\s*+:|properties[\"']\\s*+:\\s*+\\{|type[\"']\\s*+:\\s*+[\"']object[\"'])");

    enum Format {
        AVRO,
        PROTOBUF,
        JSON,
        COLUMNS
    }

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "avro, protobuf, json (JSON Schema) or columns (default: detected from the file).")
    private @Nullable Format format;

    @Option(
            names = "--reference",
            paramLabel = "NAME=SCHEMA[:VERSION]",
            description =
                    "Resolve a type name, import or $$ref to a stored schema, by default its latest version. Can be repeated.")
    private List<String> references = List.of();

    /** Returns what to register, or empty if the file is a column list. */
    Optional<SchemaSource> source(String file, String text) {
        Format given = format;
        Format chosen = given != null ? given : detect(file, text);
        if (chosen == Format.COLUMNS) {
            if (!references.isEmpty()) {
                throw CommandFailure.usage(
                        "A column list cannot have references. Remove --reference, or set --format.");
            }
            return Optional.empty();
        }
        return Optional.of(new SchemaSource(
                SchemaFormat.valueOf(chosen.name()),
                text,
                references.stream().map(SchemaFile::reference).toList()));
    }

    static Format detect(String file, String text) {
        String name = file.toLowerCase(Locale.ROOT);
        if (name.endsWith(".avsc")) {
            return Format.AVRO;
        }
        if (name.endsWith(".proto")) {
            return Format.PROTOBUF;
        }
        try {
            JsonNode json = new ObjectMapper().readTree(text);
            if (json.has("$schema")
                    || Stream.of("oneOf", "anyOf", "allOf")
                            .anyMatch(keyword -> json.path(keyword).path(0).isObject())
                    || json.path("properties").isObject()
                    || json.path("type").asText().equals("object")) {
                return Format.JSON;
            }
            return (json.has("name")
                            && (json.path("fields").isArray()
                                    || json.path("symbols").isArray()))
                    ? Format.AVRO
                    : Format.COLUMNS;
        } catch (JsonProcessingException notJson) {
            // The parser of the intended format says where the mistake is.
            if (PROTOBUF.matcher(text).find()) {
                return Format.PROTOBUF;
            }
            return AVRO.matcher(text).find()
                    ? Format.AVRO
                    : JSON_SCHEMA.matcher(text).find() ? Format.JSON : Format.COLUMNS;
        }
    }

    private static SchemaReference reference(String text) {
        Matcher parts = REFERENCE.matcher(text);
        if (!parts.matches()) {
            throw CommandFailure.usage("--reference " + text + " is invalid. Use NAME=SCHEMA or NAME=SCHEMA:VERSION.");
        }
        return new SchemaReference(
                parts.group(1), parts.group(2), parts.group(3) == null ? 0 : Integer.parseInt(parts.group(3)));
    }
}
