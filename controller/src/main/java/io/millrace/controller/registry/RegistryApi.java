package io.millrace.controller.registry;

import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.delivery.Schemas;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.registry.GlueIds;
import io.millrace.common.registry.RegistryError;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.DeleteSubjectRequest;
import io.millrace.proto.api.v1.DeleteSubjectResponse;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.GetRegistryConfigRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ImportSchemaGuidRequest;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryConfig;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectVersion;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.RegistryCommand;
import io.millrace.proto.storage.v1.StoredSchema;
import io.millrace.proto.storage.v1.StoredVersion;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * RegistryService on a controller. The leader parses, checks and decides on the registry's thread, and logs only the result, so
 * replicas never depend on a parser's version. Handlers do not block.
 */
public final class RegistryApi implements BindableService {

    private static final int MAX_LISTED_VERSIONS = 10_000;
    private static final Comparator<StoredVersion> OLDEST_LIVE =
            Comparator.comparing(StoredVersion::getDeleted).thenComparingLong(StoredVersion::getCreatedMillis);

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final Supplier<RegistryState> state;
    private final SubjectAccess access;
    private final Executor thread;
    private final RegistryQueue queue;

    // Both are used only on the registry's thread.
    private final SchemaCompiler compiler = new SchemaCompiler();
    private final Registrations registrations;

    /**
     * Creates the service.
     *
     * @param state the latest state that this controller has applied
     * @param thread runs one task at a time
     */
    public RegistryApi(
            AdminBackend backend,
            AdminCalls calls,
            Supplier<RegistryState> state,
            SubjectAccess access,
            Executor thread,
            TimeSource time) {
        this.backend = backend;
        this.calls = calls;
        this.state = state;
        this.access = access;
        this.thread = thread;
        queue = new RegistryQueue(thread);
        registrations = new Registrations(compiler, time);
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(RegistryServiceGrpc.getServiceDescriptor())
                .readLater(RegistryServiceGrpc.getRegisterSchemaMethod(), deciding(this::register))
                .readLater(RegistryServiceGrpc.getImportSchemaGuidMethod(), deciding(this::importGuid))
                .readLater(RegistryServiceGrpc.getDeleteSubjectMethod(), deciding(this::delete))
                .readLater(RegistryServiceGrpc.getUpdateRegistryConfigMethod(), deciding(Settings::update))
                .readLater(
                        RegistryServiceGrpc.getFindSchemaVersionMethod(),
                        parsing((now, request) ->
                                version(now, registrations.find(now, request), request.getSerialized())))
                .readLater(RegistryServiceGrpc.getCheckSchemaMethod(), parsing(registrations::check))
                .readLater(RegistryServiceGrpc.getGetSchemaVersionMethod(), this::schemaVersion)
                .local(RegistryServiceGrpc.getGetRegisteredSchemaMethod(), this::getRegisteredSchema)
                .readLater(RegistryServiceGrpc.getListSubjectsMethod(), parsing(RegistryViews::list))
                .read(
                        RegistryServiceGrpc.getDescribeSubjectMethod(),
                        request -> RegistryViews.describe(state.get(), request))
                .read(RegistryServiceGrpc.getGetRegistryConfigMethod(), this::getRegistryConfig)
                .build();
    }

    private Decision<SchemaVersion> register(RegistryState now, RegisterSchemaRequest request) {
        String subject = request.getSubject();
        if (request.getOnlyNew() && now.isLive(subject)) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "The schema " + subject + " already exists. Choose another name, or change it.");
        }
        requireNoColumnList(now, subject);
        return Settings.withLevel(now, request, registrations.register(now, request));
    }

    private Decision<SchemaVersion> importGuid(RegistryState now, ImportSchemaGuidRequest request) {
        requireNoColumnList(now, request.getSubject());
        return registrations.importGuid(now, request);
    }

    private void requireNoColumnList(RegistryState now, String subject) {
        if (!now.isLive(subject) && Schemas.find(backend.image(), subject).isPresent()) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception("The name " + subject
                    + " belongs to a column list. Use another subject, or delete the column list first.");
        }
    }

    private Decision<DeleteSubjectResponse> delete(RegistryState now, DeleteSubjectRequest request) {
        String subject = request.getSubject();
        Decision<DeleteSubjectResponse> decision = Deletions.decide(now, request);
        List<String> deliveries = Schemas.deliveriesUsing(backend.image(), subject);
        if (!deliveries.isEmpty()
                && now.isLive(subject)
                && !now.apply(decision.records()).isLive(subject)) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception(
                    "Schema " + subject + " is used by delivery " + deliveries.get(0) + ". Delete that first.");
        }
        return decision;
    }

    private CompletableFuture<SchemaVersion> schemaVersion(GetSchemaVersionRequest request) {
        return request.getSerialized()
                ? parsing(this::requestedVersion).apply(request)
                : CompletableFuture.completedFuture(requestedVersion(state.get(), request));
    }

    private SchemaVersion requestedVersion(RegistryState now, GetSchemaVersionRequest request) {
        return version(
                now,
                Subjects.version(now, request.getSubject(), request.getVersion(), request.getIncludeDeleted()),
                request.getSerialized());
    }

    /** An ID always means the same schema, so a controller that has it responds even without a leader. */
    private void getRegisteredSchema(GetRegisteredSchemaRequest request, StreamObserver<RegisteredSchema> caller) {
        Caller asking = Callers.current();
        RegistryState known = state.get();
        if ((request.getIncludeVersions() && !request.getOnlyFirstVersion())
                || visible(known, request, asking).isEmpty()) {
            calls.readLater(
                    RegistryServiceGrpc.getGetRegisteredSchemaMethod(),
                    request,
                    caller,
                    parsing((now, it) -> schema(now, it, asking)));
            return;
        }
        CompletableFuture<RegisteredSchema> response = request.getSerialized()
                ? queue.submit(0, () -> CompletableFuture.completedFuture(schema(known, request, asking)))
                : CompletableFuture.completedFuture(schema(known, request, asking));
        var unused = response.whenComplete((schema, failure) -> {
            if (failure == null) {
                caller.onNext(schema);
                caller.onCompleted();
            } else {
                caller.onError(GrpcErrors.toStatus(failure));
            }
        });
    }

    private static List<StoredSchema> named(RegistryState now, GetRegisteredSchemaRequest request) {
        return request.hasGuid()
                ? now.schemas(request.getGuid().toLowerCase(Locale.ROOT))
                : now.schema(request.getId()).stream().toList();
    }

    private List<StoredSchema> visible(RegistryState now, GetRegisteredSchemaRequest request, Caller asking) {
        return named(now, request).stream()
                .filter(schema -> (request.getOnlyFirstVersion()
                                ? meant(now, request)
                                : now.versionsWith(schema.getId()))
                        .anyMatch(use -> access.mayDescribe(asking, use.getSubject())))
                .toList();
    }

    /** Returns the versions that have the requested ID as an alias or a Glue ID, or else all that have its schema. */
    private static Stream<StoredVersion> meant(RegistryState now, GetRegisteredSchemaRequest request) {
        String guid = request.getGuid().toLowerCase(Locale.ROOT);
        List<StoredVersion> all = named(now, request).stream()
                .flatMap(schema -> now.versionsWith(schema.getId()))
                .toList();
        List<StoredVersion> exact = all.stream()
                .filter(use -> use.getAliasesList().contains(guid)
                        || GlueIds.of(now.schemaOf(use).getGuid(), use.getSubject())
                                .equals(guid))
                .toList();
        return (exact.isEmpty() ? all : exact).stream();
    }

    private RegisteredSchema schema(RegistryState now, GetRegisteredSchemaRequest request, Caller asking) {
        String name = request.hasGuid()
                ? request.getGuid().substring(0, Math.min(request.getGuid().length(), 36))
                : Integer.toUnsignedString(request.getId());
        if (named(now, request).isEmpty()) {
            throw RegistryError.SCHEMA_NOT_FOUND.exception("Schema " + name + " not found.");
        }
        StoredSchema schema = visible(now, request, asking).stream()
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.ACCESS_DENIED,
                        asking.getPrincipal() + " needs millrace:DescribeSchema on a subject that has schema " + name
                                + "."));
        RegisteredSchema.Builder response = shown(now, schema, request.getSerialized()).toBuilder();
        String guid = request.getGuid().toLowerCase(Locale.ROOT);
        if (request.hasGuid()) {
            // Clients cache a schema under the GUID of the response.
            response.setGuid(guid);
        }
        if (request.getIncludeVersions()) {
            Stream<StoredVersion> uses = request.getOnlyFirstVersion()
                    ? meant(now, request).sorted(OLDEST_LIVE)
                    : Stream.concat(now.versionsWithAlias(guid), now.versionsWith(schema.getId()));
            uses.distinct()
                    .filter(use -> access.mayDescribe(asking, use.getSubject()))
                    .limit(request.getOnlyFirstVersion() ? 1 : MAX_LISTED_VERSIONS)
                    .forEach(use -> response.addVersions(SubjectVersion.newBuilder()
                            .setSubject(use.getSubject())
                            .setVersion(use.getVersion())
                            .setCreatedMillis(use.getCreatedMillis())
                            .setDeleted(use.getDeleted())));
        }
        return response.build();
    }

    private SchemaVersion version(RegistryState now, StoredVersion version, boolean serialized) {
        return RegistryViews.version(now, version).toBuilder()
                .setSchema(shown(now, now.schemaOf(version), serialized))
                .build();
    }

    private RegisteredSchema shown(RegistryState now, StoredSchema schema, boolean serialized) {
        RegisteredSchema.Builder shown = RegistryViews.schema(schema).toBuilder();
        if (serialized && RegistryViews.type(schema) == SchemaType.SCHEMA_TYPE_PROTOBUF) {
            shown.getSourceBuilder().setText(((ProtobufSchema) compiler.parsed(now, schema)).base64());
            compiler.trim();
        }
        return shown.build();
    }

    private RegistryConfig getRegistryConfig(GetRegistryConfigRequest request) {
        if (!request.getSubject().isEmpty()) {
            Subjects.validate(request.getSubject());
        }
        return Settings.config(state.get(), request.getSubject());
    }

    /** Returns the handler of a read that takes too long for the controller's main thread. */
    private <Q extends Message, A> Function<Q, CompletableFuture<A>> parsing(BiFunction<RegistryState, Q, A> response) {
        return deciding((now, request) -> new Decision<>(List.of(), response.apply(now, request)));
    }

    private <Q extends Message, A> Function<Q, CompletableFuture<A>> deciding(
            BiFunction<RegistryState, Q, Decision<A>> decider) {
        return request -> queue.submit(request.getSerializedSize(), () -> commit(now -> decider.apply(now, request)));
    }

    private <A> CompletableFuture<A> commit(Function<RegistryState, Decision<A>> decider) {
        RegistryState now = state.get();
        Decision<A> decision;
        try {
            decision = decider.apply(now);
        } finally {
            compiler.trim();
        }
        if (decision.records().isEmpty()) {
            return CompletableFuture.completedFuture(decision.response());
        }
        RegistryLimits.check(now.apply(decision.records()));
        MetadataEntry entry = MetadataEntry.newBuilder()
                .setRegistry(RegistryCommand.newBuilder()
                        .setSeenRevision(now.revision())
                        .addAllRecords(decision.records()))
                .build();
        // The response may be large, so it is not sent by the log's thread.
        return backend.propose(entry).thenApplyAsync(done -> decision.response(), thread);
    }
}
