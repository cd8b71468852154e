package io.millrace.controller.registry;

import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.millrace.common.delivery.Schemas;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.registry.GlueIds;
import io.millrace.common.registry.RegistryError;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.calls.ServiceBinder;
import io.millrace.controller.registry.RegistryQueue.Ticket;
import io.millrace.controller.registry.RegistryQueue.Tools;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CheckSchemaRequest;
import io.millrace.proto.api.v1.DeleteSubjectRequest;
import io.millrace.proto.api.v1.DeleteSubjectResponse;
import io.millrace.proto.api.v1.FindSchemaVersionRequest;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.GetRegistryConfigRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ImportSchemaGuidRequest;
import io.millrace.proto.api.v1.ListSchemaVersionsRequest;
import io.millrace.proto.api.v1.ListSchemaVersionsResponse;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryConfig;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectVersion;
import io.millrace.proto.api.v1.UpdateRegistryConfigRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.RegistryCommand;
import io.millrace.proto.storage.v1.StoredSchema;
import io.millrace.proto.storage.v1.StoredVersion;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * RegistryService on a controller. The leader parses, checks and decides on the registry's threads, and logs only the result, so
 * replicas never depend on a parser's version. Lookups, checks and changes have a queue each, and never wait for each other. Handlers do not block.
 */
public final class RegistryApi implements BindableService {

    /** The number of threads that the service needs. */
    public static final int THREADS = 3;

    private static final int MAX_LISTED_VERSIONS = 10_000;
    private static final Comparator<StoredVersion> OLDEST_LIVE =
            Comparator.comparing(StoredVersion::getDeleted).thenComparingLong(StoredVersion::getCreatedMillis);

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final Supplier<RegistryState> state;
    private final SubjectAccess access;
    private final Executor threads;
    private final RegistryQueue lookups;
    private final RegistryQueue checks;
    private final RegistryQueue changes;

    /** Computes a result from the latest state when its request has its turn. */
    private interface Step<Q, A> {
        A apply(Tools tools, RegistryState now, Q request);
    }

    /**
     * Creates the service.
     *
     * @param state the latest state that this controller has applied
     * @param threads runs {@link #THREADS} tasks at once
     */
    public RegistryApi(
            AdminBackend backend,
            AdminCalls calls,
            Supplier<RegistryState> state,
            Supplier<RegistryHost> host,
            Executor threads,
            TimeSource time) {
        this.backend = backend;
        this.calls = calls;
        this.state = state;
        this.threads = threads;
        access = (caller, subject) -> host.get().access().mayDescribe(caller, subject);
        Runnable onPressure = () -> host.get().onPressure().run();
        lookups = new RegistryQueue("lookups", threads, time, onPressure);
        checks = new RegistryQueue("compatibility checks", threads, time, onPressure);
        changes = new RegistryQueue("changes", threads, time, onPressure);
    }

    @Override
    public ServerServiceDefinition bindService() {
        ServiceBinder service = calls.bind(RegistryServiceGrpc.getServiceDescriptor());
        bind(service, RegistryServiceGrpc.getRegisterSchemaMethod(), RegisterSchemaRequest::getSubject, this::register);
        bind(
                service,
                RegistryServiceGrpc.getImportSchemaGuidMethod(),
                ImportSchemaGuidRequest::getSubject,
                changing(this::importGuid));
        bind(
                service,
                RegistryServiceGrpc.getDeleteSubjectMethod(),
                DeleteSubjectRequest::getSubject,
                changing((_, now, request) -> delete(now, request)));
        bind(
                service,
                RegistryServiceGrpc.getUpdateRegistryConfigMethod(),
                UpdateRegistryConfigRequest::getSubject,
                changing((_, now, request) -> Settings.update(now, request)));
        bind(
                service,
                RegistryServiceGrpc.getFindSchemaVersionMethod(),
                FindSchemaVersionRequest::getSubject,
                reading(lookups, RegistryApi::find));
        bind(
                service,
                RegistryServiceGrpc.getCheckSchemaMethod(),
                CheckSchemaRequest::getSubject,
                reading(checks, (tools, now, request) -> tools.registrations().check(now, request)));
        bind(
                service,
                RegistryServiceGrpc.getGetSchemaVersionMethod(),
                GetSchemaVersionRequest::getSubject,
                this::schemaVersion);
        bind(
                service,
                RegistryServiceGrpc.getListSubjectsMethod(),
                _ -> "",
                reading(lookups, (_, now, request) -> RegistryViews.list(now, request)));
        bind(service, RegistryServiceGrpc.getListSchemaVersionsMethod(), _ -> "", this::listVersions);
        return service.local(RegistryServiceGrpc.getGetRegisteredSchemaMethod(), this::getRegisteredSchema)
                .read(
                        RegistryServiceGrpc.getDescribeSubjectMethod(),
                        request -> RegistryViews.describe(state.get(), request))
                .read(RegistryServiceGrpc.getGetRegistryConfigMethod(), this::getRegistryConfig)
                .build();
    }

    /** The ticket is made at once, because the handler runs on a thread that does not know the caller. */
    private <Q extends Message, A> void bind(
            ServiceBinder service,
            MethodDescriptor<Q, A> method,
            Function<Q, String> subject,
            BiFunction<Ticket, Q, CompletableFuture<A>> handler) {
        service.local(method, (request, caller) -> {
            Ticket ticket = Ticket.current(subject.apply(request), request);
            calls.readLater(method, request, caller, it -> handler.apply(ticket, it));
        });
    }

    /** Every producer registers its schema when it starts, so most registrations are lookups. */
    private CompletableFuture<SchemaVersion> register(Ticket ticket, RegisterSchemaRequest request) {
        return lookups.supply(ticket, tools -> {
                    RegistryState now = state.get();
                    requireName(now, request);
                    return request.getCompatibilityValue() == 0
                            ? tools.registrations().registered(now, request)
                            : Optional.<SchemaVersion>empty();
                })
                .thenCompose(known -> known.map(CompletableFuture::completedFuture)
                        .orElseGet(() -> changing(this::addVersion).apply(ticket, request)));
    }

    private Decision<SchemaVersion> addVersion(Tools tools, RegistryState now, RegisterSchemaRequest request) {
        requireName(now, request);
        return Settings.withLevel(now, request, tools.registrations().register(now, request));
    }

    private void requireName(RegistryState now, RegisterSchemaRequest request) {
        String subject = request.getSubject();
        if (request.getOnlyNew() && now.isLive(subject)) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "The schema " + subject + " already exists. Choose another name, or change it.");
        }
        requireNoColumnList(now, subject);
    }

    private Decision<SchemaVersion> importGuid(Tools tools, RegistryState now, ImportSchemaGuidRequest request) {
        requireNoColumnList(now, request.getSubject());
        return tools.registrations().importGuid(now, request);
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

    private static SchemaVersion find(Tools tools, RegistryState now, FindSchemaVersionRequest request) {
        SchemaVersion found = RegistryViews.version(now, tools.registrations().find(now, request));
        return request.getSerialized() ? serialized(tools, now, found) : found;
    }

    private CompletableFuture<SchemaVersion> schemaVersion(Ticket ticket, GetSchemaVersionRequest request) {
        RegistryState now = state.get();
        SchemaVersion found = RegistryViews.version(
                now, Subjects.version(now, request.getSubject(), request.getVersion(), request.getIncludeDeleted()));
        return request.getSerialized()
                ? lookups.supply(ticket, tools -> serialized(tools, now, found))
                : CompletableFuture.completedFuture(found);
    }

    private CompletableFuture<ListSchemaVersionsResponse> listVersions(
            Ticket ticket, ListSchemaVersionsRequest request) {
        return lookups.supply(ticket, tools -> {
            RegistryState now = state.get();
            return RegistryViews.list(
                    now,
                    request,
                    subject -> access.mayDescribe(ticket.caller(), subject),
                    version -> request.getSerialized() ? serialized(tools, now, version) : version);
        });
    }

    /** An ID always means the same schema, so a controller that has it responds even without a leader. */
    private void getRegisteredSchema(GetRegisteredSchemaRequest request, StreamObserver<RegisteredSchema> caller) {
        Ticket ticket = Ticket.current(request.getId() + " " + request.getGuid(), request);
        Caller asking = ticket.caller();
        RegistryState known = state.get();
        if ((request.getIncludeVersions() && !request.getOnlyFirstVersion())
                || visible(known, request, asking).isEmpty()) {
            calls.readLater(
                    RegistryServiceGrpc.getGetRegisteredSchemaMethod(),
                    request,
                    caller,
                    it -> queuedSchema(ticket, state.get(), it));
            return;
        }
        CompletableFuture<RegisteredSchema> response = request.getSerialized()
                ? queuedSchema(ticket, known, request)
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

    private CompletableFuture<RegisteredSchema> queuedSchema(
            Ticket ticket, RegistryState now, GetRegisteredSchemaRequest request) {
        return lookups.supply(ticket, tools -> {
            RegisteredSchema schema = schema(now, request, ticket.caller());
            return request.getSerialized() ? serialized(tools, now, schema) : schema;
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
        RegisteredSchema.Builder response = RegistryViews.schema(schema).toBuilder();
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

    private static SchemaVersion serialized(Tools tools, RegistryState now, SchemaVersion version) {
        return version.toBuilder()
                .setSchema(serialized(tools, now, version.getSchema()))
                .build();
    }

    /** Replaces the text of a Protobuf schema with its descriptor. */
    private static RegisteredSchema serialized(Tools tools, RegistryState now, RegisteredSchema schema) {
        if (schema.getSource().getType() != SchemaType.SCHEMA_TYPE_PROTOBUF) {
            return schema;
        }
        tools.compiler().trim();
        ProtobufSchema parsed = (ProtobufSchema)
                tools.compiler().parsed(now, now.schema(schema.getId()).orElseThrow());
        return schema.toBuilder()
                .setSource(schema.getSource().toBuilder().setText(parsed.base64()))
                .build();
    }

    private RegistryConfig getRegistryConfig(GetRegistryConfigRequest request) {
        if (!request.getSubject().isEmpty()) {
            Subjects.validate(request.getSubject());
        }
        return Settings.config(state.get(), request.getSubject());
    }

    /** Returns the handler of a read that takes too long for the controller's main thread. */
    private <Q, A> BiFunction<Ticket, Q, CompletableFuture<A>> reading(RegistryQueue queue, Step<Q, A> response) {
        return (ticket, request) -> queue.supply(ticket, tools -> response.apply(tools, state.get(), request));
    }

    private <Q, A> BiFunction<Ticket, Q, CompletableFuture<A>> changing(Step<Q, Decision<A>> decider) {
        return (ticket, request) -> changes.submit(ticket, tools -> {
            RegistryState now = state.get();
            return commit(now, decider.apply(tools, now, request));
        });
    }

    private <A> CompletableFuture<A> commit(RegistryState now, Decision<A> decision) {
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
        return backend.propose(entry).thenApplyAsync(done -> decision.response(), threads);
    }
}
