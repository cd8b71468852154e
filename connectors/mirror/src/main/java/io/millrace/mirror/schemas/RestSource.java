package io.millrace.mirror.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.RestRegistry;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.VersionSummary;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads all subjects of a registry with Confluent's REST API. Thread-safe.
 *
 * @param skipsMetadata whether the operator accepts that schemas lose their metadata
 */
public record RestSource(RestRegistry registry, boolean skipsMetadata) implements SourceRegistry {
    @Override
    public List<String> subjects() {
        return texts(get("/subjects?deleted=true"));
    }

    @Override
    public List<VersionSummary> versions(String subject) {
        String path = "/subjects/" + encoded(subject) + "/versions";
        // In this order, a version that is registered in between does not look deleted.
        List<String> all = find(path + "?deleted=true").map(RestSource::texts).orElse(List.of());
        List<String> live = find(path).map(RestSource::texts).orElse(List.of());
        return all.stream()
                .map(Integer::valueOf)
                .sorted()
                .map(number -> summary(subject, number)
                        .setDeleted(!live.contains(number.toString()))
                        .build())
                .toList();
    }

    private VersionSummary.Builder summary(String subject, int number) {
        JsonNode json = version(subject, number);
        VersionSummary.Builder summary = VersionSummary.newBuilder()
                .setVersion(number)
                .setId(json.path("id").asInt());
        return json.hasNonNull("guid") ? summary.addAliases(json.get("guid").asText()) : summary;
    }

    @Override
    public SchemaSource schema(String subject, int version) {
        JsonNode json = version(subject, version);
        // Serializers apply the rules that the registry gives them. Without its rule, an encrypted field is written in
        // plain text.
        if (json.path("ruleSet").valueStream().anyMatch(rules -> !rules.isEmpty())) {
            throw new MillraceException(
                    ErrorCode.UNSUPPORTED,
                    "Version " + version + " has rules, such as for validating or encrypting fields, which Millrace's"
                            + " registry cannot store. Leave out --registry, and keep the clients on their registry.");
        }
        if (!skipsMetadata && json.path("metadata").valueStream().anyMatch(part -> !part.isEmpty())) {
            throw new MillraceException(
                    ErrorCode.UNSUPPORTED,
                    "Version " + version + " has metadata, which Millrace's registry cannot store, so clients with"
                            + " use.latest.with.metadata would not find it. If no client needs it, add --skip-schema-metadata.");
        }
        SchemaSource.Builder schema = SchemaSource.newBuilder()
                .setText(json.path("schema").asText())
                .setType(constant(
                        SchemaType.class,
                        "SCHEMA_TYPE_",
                        json.path("schemaType").asText("AVRO")));
        json.path("references")
                .forEach(reference -> schema.addReferencesBuilder()
                        .setName(reference.path("name").asText())
                        .setSubject(reference.path("subject").asText())
                        .setVersion(reference.path("version").asInt()));
        return schema.build();
    }

    @Override
    public CompatibilityLevel compatibility(String subject) {
        return constant(
                CompatibilityLevel.class,
                "COMPATIBILITY_LEVEL_",
                find(subject.isEmpty() ? "/config" : "/config/" + encoded(subject))
                        .map(config -> config.path("compatibilityLevel").textValue())
                        .orElse("UNSPECIFIED"));
    }

    private JsonNode version(String subject, int version) {
        return get("/subjects/" + encoded(subject) + "/versions/" + version + "?deleted=true");
    }

    private JsonNode get(String path) {
        return find(path)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "The registry no longer has " + path + ". Run the command again."));
    }

    private Optional<JsonNode> find(String path) {
        try {
            return registry.read(path, JsonNode::isContainerNode);
        } catch (RegistryUnavailableException e) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "The registry cannot be read: " + e.getMessage() + ".", e);
        }
    }

    private static <E extends Enum<E>> E constant(Class<E> type, String prefix, String name) {
        try {
            return Enum.valueOf(type, prefix + name);
        } catch (IllegalArgumentException e) {
            throw new MillraceException(ErrorCode.UNSUPPORTED, "Millrace does not support '" + name + "'.", e);
        }
    }

    private static List<String> texts(JsonNode array) {
        List<String> texts = new ArrayList<>();
        array.forEach(element -> texts.add(element.asText()));
        return texts;
    }

    private static String encoded(String subject) {
        return URLEncoder.encode(subject, UTF_8).replace("+", "%20");
    }
}
