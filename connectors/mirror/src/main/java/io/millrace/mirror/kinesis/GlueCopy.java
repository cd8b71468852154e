package io.millrace.mirror.kinesis;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.GlueNames;
import io.millrace.common.registry.GlueNames.Name;
import io.millrace.common.registry.RegistryError;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.kinesis.GlueSource.Definition;
import io.millrace.mirror.kinesis.GlueSource.Version;
import io.millrace.mirror.schemas.ClusterSource;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.ImportSchemaGuidRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryMode;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.SubjectVersion;
import io.millrace.proto.api.v1.UpdateRegistryConfigRequest;
import io.millrace.proto.api.v1.VersionSummary;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Copies one of Glue's schemas at a time, with the numbers and IDs of its versions and with its level. It replaces nothing, and each
 * version takes one call, so it may be interrupted and repeated. One thread; calls block.
 *
 * <p>Its methods throw {@link GlueSource.Failure}, or {@link MillraceException} if the cluster does not store a version.
 */
final class GlueCopy {
    private static final String DISABLED = "DISABLED";

    private final GlueSource source;
    private final ClusterCalls calls;
    private final ClusterSource destination;
    private final Consumer<String> notices;
    private long copied;

    GlueCopy(GlueSource source, ClusterCalls calls, Consumer<String> notices) {
        this.source = source;
        this.calls = calls;
        this.notices = notices;
        destination = new ClusterSource(calls);
    }

    /** Returns how many versions this run has copied. */
    long copied() {
        return copied;
    }

    /** Returns the cluster's schema with an ID. */
    Optional<RegisteredSchema> find(String id) {
        return calls.find(
                RegistryServiceGrpc.getGetRegisteredSchemaMethod(),
                GetRegisteredSchemaRequest.newBuilder()
                        .setGuid(id)
                        .setIncludeVersions(true)
                        .build());
    }

    /** Copies a schema. The versions after an invalid one are still copied, because other records name them. */
    void copy(Name name) {
        String subject = GlueNames.subject(name.registry(), name.schema());
        List<Version> versions = source.versions(name);
        List<VersionSummary> stored = destination.versions(subject);
        Set<String> ids =
                stored.stream().flatMap(it -> it.getAliasesList().stream()).collect(Collectors.toSet());
        boolean related = versions.stream().map(Version::id).anyMatch(ids::contains);
        Optional<MillraceException> invalid = Optional.empty();
        for (Version version : versions) {
            Optional<Definition> definition =
                    ids.contains(version.id()) ? Optional.empty() : source.definition(version.id());
            try {
                related |= definition.isPresent() && store(definition.get(), stored, related);
            } catch (MillraceException e) {
                if (!RegistryError.INVALID_SCHEMA.caused(e)) {
                    throw e;
                }
                invalid = invalid.or(() -> Optional.of(new MillraceException(
                        e.code(), "Its version " + version.number() + " is not valid here. " + e.getMessage(), e)));
            }
        }
        if (related) {
            source.compatibility(name).ifPresent(level -> configure(subject, level));
        }
        if (invalid.isPresent()) {
            throw invalid.get();
        }
    }

    /** Copies a single version, for which Glue need not list anything. */
    void copy(Definition definition) {
        List<VersionSummary> stored = destination.versions(definition.subject());
        store(definition, stored, stored.stream().anyMatch(it -> it.getAliasesCount() > 0));
    }

    /**
     * Returns whether the version is now in the schema's subject, and not in another one into which the operator has imported it.
     *
     * @param related whether the subject is known to be a copy of this schema
     */
    private boolean store(Definition definition, List<VersionSummary> stored, boolean related) {
        Version version = definition.version();
        Optional<SubjectVersion> elsewhere =
                find(version.id()).flatMap(it -> it.getVersionsList().stream().findFirst());
        if (elsewhere.isPresent()) {
            // This changes nothing, and fails if the ID names another definition.
            importAs(definition, elsewhere.get().getSubject(), elsewhere.get().getVersion());
            return elsewhere.get().getSubject().equals(definition.subject());
        }
        if (!related && !stored.isEmpty() && stored.stream().noneMatch(it -> it.getVersion() == version.number())) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception(
                    "Subject " + definition.subject() + " already exists here with other versions.");
        }
        importAs(definition, definition.subject(), version.number());
        copied++;
        return true;
    }

    private void importAs(Definition definition, String subject, int number) {
        SchemaType type = switch (definition.format()) {
            case "AVRO" -> SchemaType.SCHEMA_TYPE_AVRO;
            case "JSON" -> SchemaType.SCHEMA_TYPE_JSON;
            case "PROTOBUF" -> SchemaType.SCHEMA_TYPE_PROTOBUF;
            default -> throw unsupported("format", definition.format());
        };
        calls.call(
                RegistryServiceGrpc.getImportSchemaGuidMethod(),
                ImportSchemaGuidRequest.newBuilder()
                        .setSubject(subject)
                        .setSource(SchemaSource.newBuilder().setType(type).setText(definition.text()))
                        .setVersion(number)
                        .setGuid(definition.version().id())
                        .build());
    }

    /** A level that the subject has is kept, because the migration of another stream may have ended long ago. */
    private void configure(String subject, String theirs) {
        boolean frozen = theirs.equals(DISABLED);
        CompatibilityLevel level = frozen
                ? CompatibilityLevel.COMPATIBILITY_LEVEL_FULL_TRANSITIVE
                : GlueNames.level(theirs).orElseThrow(() -> unsupported("level", theirs));
        CompatibilityLevel ours = destination.compatibility(subject);
        if (ours == CompatibilityLevel.COMPATIBILITY_LEVEL_UNSPECIFIED) {
            UpdateRegistryConfigRequest.Builder request =
                    UpdateRegistryConfigRequest.newBuilder().setSubject(subject).setCompatibility(level);
            if (frozen) {
                request.setMode(RegistryMode.REGISTRY_MODE_READONLY);
            }
            calls.call(RegistryServiceGrpc.getUpdateRegistryConfigMethod(), request.build());
            if (frozen) {
                notices.accept("The schema " + subject + " is read-only here, because its level in Glue is DISABLED.");
            }
        } else if (ours != level) {
            notices.accept("warning: The schema " + subject + " keeps the level " + GlueNames.compatibility(ours)
                    + " that it has here, although its level in Glue is " + theirs
                    + ". 'millrace schema config' changes it.");
        }
    }

    private static MillraceException unsupported(String what, String value) {
        return new MillraceException(
                ErrorCode.UNSUPPORTED, "Millrace does not support the " + what + " '" + value + "'.");
    }
}
