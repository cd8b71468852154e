package io.millrace.mirror.kinesis;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.GlueNames;
import io.millrace.common.registry.GlueNames.Name;
import io.millrace.mirror.migration.MigrationException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the schema registries of AWS Glue. What is being deleted, is pending or has failed counts as absent. One thread; calls block. */
record GlueSource(AwsCalls glue) {

    private static final int PAGE_SIZE = 100;
    private static final String AVAILABLE = "AVAILABLE";

    /** Glue has not answered a call. The cluster's failures have other types, because they stall the migration. */
    static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final boolean refusal;

        private Failure(RuntimeException cause, boolean refusal) {
            super(String.valueOf(cause.getMessage()).replaceFirst("[.: ]*$", "."), cause);
            this.refusal = refusal;
        }

        /** Returns whether the same call would fail again. */
        boolean isRefusal() {
            return refusal;
        }
    }

    /** A version of a schema, with the ID that records carry. */
    record Version(int number, String id) {}

    /** A version with its text, whose format is AVRO, JSON or PROTOBUF. */
    record Definition(Name name, Version version, String format, String text) {
        String subject() {
            return GlueNames.subject(name.registry(), name.schema());
        }
    }

    /** Returns the schemas of a registry, or of all if its name is empty. The result is empty if there is no such registry. */
    Optional<List<Name>> schemas(String registry) {
        Map<String, ?> scope = registry.isEmpty() ? Map.of() : Map.of("RegistryId", Map.of("RegistryName", registry));
        return list("ListSchemas", scope)
                .map(all -> all.stream()
                        .filter(it -> !it.path("SchemaStatus").asText().equals("DELETING"))
                        .map(it -> new Name(
                                it.path("RegistryName").asText(),
                                it.path("SchemaName").asText()))
                        .toList());
    }

    /** Returns the versions of a schema, oldest first. */
    List<Version> versions(Name name) {
        return list("ListSchemaVersions", schemaId(name)).orElse(List.of()).stream()
                .filter(GlueSource::isAvailable)
                .map(GlueSource::version)
                .sorted(Comparator.comparingInt(Version::number))
                .toList();
    }

    /** Returns Glue's name of a schema's level. */
    Optional<String> compatibility(Name name) {
        return find("GetSchema", schemaId(name))
                .map(it -> it.path("Compatibility").asText());
    }

    Optional<Definition> definition(String id) {
        return find("GetSchemaVersion", Map.of("SchemaVersionId", id))
                .filter(GlueSource::isAvailable)
                .map(it -> new Definition(
                        name(it.path("SchemaArn").asText()),
                        version(it),
                        it.path("DataFormat").asText(),
                        it.path("SchemaDefinition").asText()));
    }

    private static boolean isAvailable(JsonNode version) {
        return version.path("Status").asText().equals(AVAILABLE);
    }

    private static Version version(JsonNode json) {
        return new Version(
                json.path("VersionNumber").asInt(), json.path("SchemaVersionId").asText());
    }

    private static Name name(String arn) {
        return GlueNames.ofArn(arn)
                .orElseThrow(() -> new Failure(
                        new MigrationException("Glue has returned '" + arn + "' as the ARN of a schema"), true));
    }

    private static Map<String, ?> schemaId(Name name) {
        return Map.of("SchemaId", Map.of("RegistryName", name.registry(), "SchemaName", name.schema()));
    }

    /** Both lists call their elements "Schemas". */
    private Optional<List<JsonNode>> list(String operation, Map<String, ?> scope) {
        Map<String, Object> request = new HashMap<>(scope);
        request.put("MaxResults", PAGE_SIZE);
        List<JsonNode> all = new ArrayList<>();
        while (true) {
            Optional<JsonNode> page = find(operation, request);
            if (page.isEmpty()) {
                return Optional.empty();
            }
            page.get().path("Schemas").forEach(all::add);
            String token = page.get().path("NextToken").asText("");
            if (token.isEmpty()) {
                return Optional.of(all);
            }
            request.put("NextToken", token);
        }
    }

    private Optional<JsonNode> find(String operation, Map<String, ?> input) {
        try {
            return Optional.of(glue.call(operation, input));
        } catch (MillraceException | MigrationException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            if (e instanceof MillraceException known && known.code() == ErrorCode.RESOURCE_NOT_FOUND) {
                return Optional.empty();
            }
            throw new Failure(e, e instanceof MigrationException);
        }
    }
}
