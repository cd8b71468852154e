package io.millrace.gateway.operation.glue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.registry.GlueIds;
import io.millrace.common.registry.GlueNames;
import io.millrace.common.registry.RegistryError;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.backend.OfService;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.FindSchemaVersionRequest;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.GetRegistryConfigRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryConfig;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectVersion;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The five operations of Glue's serializers. */
public final class GlueOperations {

    /** A serializer sleeps for three seconds after any other status. */
    private static final String AVAILABLE = "AVAILABLE";

    private static final String ID = "SchemaVersionId";
    private static final String TYPE_PREFIX = "SCHEMA_TYPE_";
    private static final int LATEST = 0;

    private final Backend backend;
    private final Environment environment;
    private final Supplier<ClusterInfo> cluster;

    public GlueOperations(Backend backend, Environment environment, Supplier<ClusterInfo> cluster) {
        this.cluster = cluster;
        this.backend = backend;
        this.environment = environment;
    }

    public List<Operation> all() {
        return List.of(
                operation("CreateSchema", GlueOperations::createSchema),
                operation("GetSchemaByDefinition", GlueOperations::getSchemaByDefinition),
                operation("GetSchemaVersion", GlueOperations::getSchemaVersion),
                operation("PutSchemaVersionMetadata", GlueOperations::putSchemaVersionMetadata),
                operation("RegisterSchemaVersion", GlueOperations::registerSchemaVersion));
    }

    private Operation operation(String name, BiFunction<Input, RegistryCalls, CompletableFuture<ObjectNode>> handler) {
        Set<String> members = ServiceModel.glue()
                .operation(name)
                .orElseThrow()
                .output()
                .members()
                .keySet();
        return new OfService(
                ServiceModel.glue(),
                new NamedOperation(
                        name,
                        (input, context) -> requireUpgraded(input)
                                .thenCompose(it -> handler.apply(it, new RegistryCalls(backend, environment, context)))
                                .thenApply(output -> output.retain(members))
                                .exceptionallyCompose(
                                        failure -> CompletableFuture.failedFuture(GlueErrors.translate(failure)))));
    }

    /** Only a finalized cluster hands out IDs. Their readers are exempt, because this server may learn of that later than another. */
    private CompletableFuture<Input> requireUpgraded(Input input) {
        try {
            if (!input.has(ID)) {
                cluster.get().require(FeatureLevels.GLUE_API, "the calls of Glue's serializers");
            }
            return CompletableFuture.completedFuture(input);
        } catch (MillraceException e) {
            // As an AlreadyExistsException, it would make a serializer register a version.
            return CompletableFuture.failedFuture(
                    e.code() == ErrorCode.RESOURCE_IN_USE ? GlueErrors.invalid(String.valueOf(e.getMessage())) : e);
        }
    }

    private static CompletableFuture<ObjectNode> getSchemaByDefinition(Input input, RegistryCalls calls) {
        String subject = SchemaIds.subject(input.structure("SchemaId"), calls.context());
        return source(input, subject, calls)
                .thenCompose(source -> calls.call(
                        RegistryServiceGrpc.getFindSchemaVersionMethod(),
                        FindSchemaVersionRequest.newBuilder()
                                .setSubject(subject)
                                .setSource(source)
                                .build()))
                .thenApply(version -> tree(version, input, calls.context()));
    }

    private static CompletableFuture<ObjectNode> registerSchemaVersion(Input input, RegistryCalls calls) {
        String subject = SchemaIds.subject(input.structure("SchemaId"), calls.context());
        return source(input, subject, calls)
                .thenCompose(source -> calls.call(
                        RegistryServiceGrpc.getRegisterSchemaMethod(),
                        RegisterSchemaRequest.newBuilder()
                                .setSubject(subject)
                                .setSource(source)
                                .build()))
                .thenApply(version -> tree(version, input, calls.context()));
    }

    /** Only CreateSchema names a format, so a definition has that of the subject's latest version. */
    private static CompletableFuture<SchemaSource> source(Input input, String subject, RegistryCalls calls) {
        return version(subject, LATEST, calls)
                .thenApply(latest -> SchemaSource.newBuilder()
                        .setType(latest.getSchema().getSource().getType())
                        .setText(input.text("SchemaDefinition"))
                        .build());
    }

    private static CompletableFuture<ObjectNode> createSchema(Input input, RegistryCalls calls) {
        if (!input.has("SchemaDefinition")) {
            throw GlueErrors.invalid("A schema cannot exist without a version. Add its SchemaDefinition.");
        }
        if (!input.map("Tags").isEmpty()) {
            throw GlueErrors.invalid("Schemas cannot have tags. Remove Tags, or the serializer's setting tags.");
        }
        String name = input.text("Compatibility");
        if (input.has("Compatibility") && GlueNames.level(name).isEmpty()) {
            throw GlueErrors.invalid(
                    "Compatibility " + name + " is not supported. Choose another level, and prevent new"
                            + " versions with `millrace schema config NAME --mode readonly`.");
        }
        String subject = GlueNames.subject(
                SchemaIds.registry(input.structure("RegistryId"), calls.context()), input.text("SchemaName"));
        RegisterSchemaRequest request = RegisterSchemaRequest.newBuilder()
                .setSubject(subject)
                .setOnlyNew(true)
                .setSource(SchemaSource.newBuilder()
                        .setType(SchemaType.valueOf(TYPE_PREFIX + input.text("DataFormat")))
                        .setText(input.text("SchemaDefinition")))
                .build();
        return config(subject, calls).thenCompose(config -> {
            CompatibilityLevel level =
                    GlueNames.level(name).orElse(config.getEffective().getCompatibility());
            return create(request, level, config, calls)
                    .thenApply(version -> tree(version, input, calls.context())
                            .put("Compatibility", GlueNames.compatibility(level))
                            .put("SchemaCheckpoint", version.getVersion())
                            .put("LatestSchemaVersion", version.getVersion())
                            .put("NextSchemaVersion", version.getVersion() + 1)
                            .put("SchemaStatus", AVAILABLE)
                            .put("SchemaVersionStatus", AVAILABLE));
        });
    }

    /** Serializers always send a level. Only one that differs from the registry's is set, which needs a further permission. */
    private static CompletableFuture<SchemaVersion> create(
            RegisterSchemaRequest request, CompatibilityLevel level, RegistryConfig config, RegistryCalls calls) {
        String subject = request.getSubject();
        CompatibilityLevel current = config.getEffective().getCompatibility();
        if (level == current) {
            return calls.call(RegistryServiceGrpc.getRegisterSchemaMethod(), request);
        }
        String remedy = " Set the serializer's compatibility to " + GlueNames.compatibility(current)
                + ", or change the level with `millrace schema config`.";
        return requireAbsent(subject, calls).thenCompose(absent -> {
            if (config.getOwn().getCompatibility() == current) {
                throw GlueErrors.invalid("The level of " + subject + " was already set, and is not "
                        + GlueNames.compatibility(level) + "." + remedy);
            }
            return calls.call(
                            RegistryServiceGrpc.getRegisterSchemaMethod(),
                            request.toBuilder().setCompatibility(level).build())
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(withRemedy(failure, remedy)));
        });
    }

    private static Throwable withRemedy(Throwable failure, String remedy) {
        return GrpcErrors.unwrap(failure) instanceof MillraceException denied
                        && denied.code() == ErrorCode.ACCESS_DENIED
                        && String.valueOf(denied.getMessage()).contains("millrace:ConfigureSchema")
                ? new MillraceException(ErrorCode.ACCESS_DENIED, denied.getMessage() + "." + remedy)
                : failure;
    }

    /** The loser of a race must hear that the schema exists, whatever is wrong with its level. It then registers a version. */
    private static CompletableFuture<String> requireAbsent(String subject, RegistryCalls calls) {
        return version(subject, LATEST, calls).handle((latest, failure) -> {
            if (failure == null) {
                throw GlueErrors.alreadyExists(
                        "The schema " + subject + " already exists. Register a version instead.");
            }
            MillraceException rejection = GrpcErrors.fromStatus(GrpcErrors.unwrap(failure));
            if (!RegistryError.SUBJECT_NOT_FOUND.caused(rejection)) {
                throw rejection;
            }
            return subject;
        });
    }

    private static CompletableFuture<RegistryConfig> config(String subject, RegistryCalls calls) {
        return calls.lookUp(
                RegistryServiceGrpc.getGetRegistryConfigMethod(),
                GetRegistryConfigRequest.newBuilder().setSubject(subject).build());
    }

    private static CompletableFuture<ObjectNode> getSchemaVersion(Input input, RegistryCalls calls) {
        return requestedVersion(input, calls).thenApply(version -> {
            SchemaSource source = version.getSchema().getSource();
            if (source.getReferencesCount() > 0) {
                throw GlueErrors.invalid(
                        "Version " + version.getVersion() + " of " + version.getSubject()
                                + " refers to other schemas, which Glue's API cannot express. Read it from the registry's own port.");
            }
            return tree(version, input, calls.context()).put("SchemaDefinition", source.getText());
        });
    }

    /** Serializers report the stream's name in this way after each registration. Nothing is stored. */
    private static CompletableFuture<ObjectNode> putSchemaVersionMetadata(Input input, RegistryCalls calls) {
        return requestedVersion(input, calls)
                .thenApply(version -> tree(version, input, calls.context())
                        .setAll(input.structure("MetadataKeyValue").tree()));
    }

    private static CompletableFuture<SchemaVersion> requestedVersion(Input input, RegistryCalls calls) {
        Input number = input.structure("SchemaVersionNumber");
        boolean byId = input.has(ID);
        if (byId == input.has("SchemaId") || (!byId && number.flag("LatestVersion") == number.has("VersionNumber"))) {
            throw GlueErrors.invalid("Specify either SchemaVersionId, or SchemaId and a SchemaVersionNumber that has"
                    + " either VersionNumber or LatestVersion.");
        }
        if (!byId) {
            String subject = SchemaIds.subject(input.structure("SchemaId"), calls.context());
            return version(subject, number.number("VersionNumber", LATEST), calls);
        }
        return calls.lookUp(
                        RegistryServiceGrpc.getGetRegisteredSchemaMethod(),
                        GetRegisteredSchemaRequest.newBuilder()
                                .setGuid(input.text(ID))
                                .setIncludeVersions(true)
                                .setOnlyFirstVersion(true)
                                .build())
                .thenApply(GlueOperations::firstVersion);
    }

    private static SchemaVersion firstVersion(RegisteredSchema schema) {
        SubjectVersion first = schema.getVersionsList().stream()
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "The permissions on schema " + schema.getGuid() + " have just changed. Try again."));
        return SchemaVersion.newBuilder()
                .setSubject(first.getSubject())
                .setVersion(first.getVersion())
                .setCreatedMillis(first.getCreatedMillis())
                .setSchema(schema)
                .build();
    }

    private static CompletableFuture<SchemaVersion> version(String subject, int number, RegistryCalls calls) {
        return calls.lookUp(
                RegistryServiceGrpc.getGetSchemaVersionMethod(),
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(number)
                        .build());
    }

    /** Returns the members that describe a version. The model selects those of each operation. */
    private static ObjectNode tree(SchemaVersion version, Input input, RequestContext context) {
        GlueNames.Name name = GlueNames.name(version.getSubject());
        return NamedOperation.output()
                .put("RegistryName", name.registry())
                .put("RegistryArn", name.registryArn(context.region(), context.accountId()))
                .put("SchemaName", name.schema())
                .put("SchemaArn", name.schemaArn(context.region(), context.accountId()))
                .put(
                        ID,
                        input.has(ID)
                                ? input.text(ID)
                                : GlueIds.of(version.getSchema().getGuid(), version.getSubject()))
                .put("VersionNumber", version.getVersion())
                .put(
                        "DataFormat",
                        version.getSchema().getSource().getType().name().substring(TYPE_PREFIX.length()))
                .put("Status", AVAILABLE)
                .put(
                        "CreatedTime",
                        Instant.ofEpochMilli(version.getCreatedMillis()).toString());
    }
}
