package io.millrace.controller.delivery;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.FieldChecks;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.function.Functions;
import io.millrace.common.function.StoredCounts;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.Response;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.stall.StalledSource;
import io.millrace.controller.stall.Stalls;
import io.millrace.proto.api.v1.BlockedSource;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.FunctionCounts;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.FunctionStatus;
import io.millrace.proto.api.v1.ListFunctionsRequest;
import io.millrace.proto.api.v1.ListFunctionsResponse;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.ReportFunctionResponse;
import io.millrace.proto.api.v1.UpdateFunctionRequest;
import io.millrace.proto.storage.v1.AddCountsCommand;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.RecordCounts;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** FunctionService on a controller. The leader answers, and the others forward calls to it. Handlers do not block. */
public final class FunctionApi implements BindableService {

    private static final String NO_SERVER =
            "No running server has the role delivery, which calls functions; add it to the `roles` of one.";
    private static final int PAGE_SIZE = 50;
    private static final int DEFAULT_CONCURRENCY = 8;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final Supplier<CoordinationState> groups;
    private final GroupBackend coordination;
    private final EndpointKeys secrets;
    private final LifeCycle cycle;
    private final Stalls stalls;
    private final ConcurrencyShares shares;
    private final TimeSource time;
    private final RandomSource random;

    /**
     * Creates the service.
     *
     * @param groups the consumer groups, which hold the counts
     * @param sealing the keys that are currently configured
     */
    public FunctionApi(
            AdminBackend backend,
            AdminCalls calls,
            Supplier<CoordinationState> groups,
            GroupBackend coordination,
            Stalls stalls,
            Environment environment,
            Supplier<SealingKeys> sealing) {
        this.backend = backend;
        this.calls = calls;
        this.groups = groups;
        this.coordination = coordination;
        secrets = new EndpointKeys(sealing, environment.random("function-secrets"));
        time = environment.time();
        cycle = new LifeCycle(Functions.KIND, backend, groups, time);
        this.stalls = stalls;
        shares = new ConcurrencyShares(time);
        random = environment.random("function-ids");
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(FunctionServiceGrpc.getServiceDescriptor())
                .later(FunctionServiceGrpc.getCreateFunctionMethod(), request -> asAuthor(() -> create(request)))
                .later(FunctionServiceGrpc.getUpdateFunctionMethod(), request -> asAuthor(() -> update(request)))
                .read(FunctionServiceGrpc.getDescribeFunctionMethod(), request -> shown(find(request.getName())))
                .read(FunctionServiceGrpc.getListFunctionsMethod(), this::listFunctions)
                .readLater(
                        FunctionServiceGrpc.getPauseFunctionMethod(),
                        request -> change(move(request, DefinitionStage.DEFINITION_STAGE_PAUSED)))
                .later(
                        FunctionServiceGrpc.getResumeFunctionMethod(),
                        request -> asAuthor(() -> move(request, DefinitionStage.DEFINITION_STAGE_UPDATING)))
                .readLater(
                        FunctionServiceGrpc.getDeleteFunctionMethod(),
                        request -> change(move(request, DefinitionStage.DEFINITION_STAGE_DELETING)))
                .readLater(
                        FunctionServiceGrpc.getTagFunctionMethod(),
                        request -> change(cycle.tag(
                                find(request.getName()).getName(), request.getTagsMap(), request.getRemovedKeysList())))
                .later(FunctionServiceGrpc.getReportFunctionMethod(), this::reportFunction)
                .build();
    }

    private MetadataEntry create(CreateFunctionRequest request) {
        // The masks set the version and variant bits of a random UUID.
        String id = new UUID((random.nextLong() & ~0xf000L) | 0x4000L, (random.nextLong() >>> 2) | Long.MIN_VALUE)
                .toString();
        String name = request.getName().isEmpty() ? id : request.getName();
        FieldChecks.matching(LifeCycle.NAME, "name", name);
        Optional<DefinitionState> existing = Functions.find(backend.image().definitions(), name);
        if (existing.isPresent()) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "Function " + name + " already exists.");
        }
        cycle.requireNoGroup(name);
        FunctionSpec spec = FunctionSpecs.checked(request.getSpec(), backend.image(), time.wallMillis());
        if (request.getName().isEmpty()) {
            requireNoTwin(spec);
        }
        FunctionSpec sealed = secrets.sealed(id, spec, FunctionSpec.getDefaultInstance());
        return FunctionCommands.put(
                sealed,
                definition(name).setId(id).putAllTags(request.getTagsMap()).setPaused(request.getPaused()));
    }

    /** Without a name, a repeated request would create a second function that calls the handler with the same records. */
    private void requireNoTwin(FunctionSpec spec) {
        for (FunctionInfo other : Functions.in(backend.image())) {
            if (other.getStatus() != FunctionStatus.FUNCTION_DELETING
                    && route(secrets.withUrl(other.getId(), other.getSpec()).orElse(other.getSpec()))
                            .equals(route(spec))) {
                throw new MillraceException(
                        ErrorCode.RESOURCE_IN_USE,
                        "This source and this handler are already connected. Update or delete the mapping with UUID "
                                + other.getId() + ".");
            }
        }
    }

    private static List<String> route(FunctionSpec spec) {
        return List.of(
                spec.getStreamName(),
                spec.getQueueName(),
                spec.getConsumerName(),
                spec.getUrl(),
                spec.getHandler().replaceFirst(".*:function:", ""));
    }

    private static PutDefinitionCommand.Builder definition(String name) {
        return PutDefinitionCommand.newBuilder().setName(name);
    }

    private MetadataEntry update(UpdateFunctionRequest request) {
        DefinitionState present = find(request.getName());
        FunctionSpec stored = Functions.spec(present);
        FunctionSpec.Builder given = request.getSpec().toBuilder();
        if (given.getUrl().equals(EndpointKeys.hidden(stored).getUrl())) {
            given.setUrl(secrets.withUrl(present.getId(), stored)
                    .orElseThrow(() -> new MillraceException(
                            ErrorCode.INVALID_ARGUMENT,
                            "The URL of function " + present.getName() + " was sealed with a key that the servers no"
                                    + " longer have. Give the URL again, or add that key to security.sealing-keys."))
                    .getUrl());
        }
        FunctionSpec spec = FunctionSpecs.checked(given.build(), backend.image(), time.wallMillis());
        FunctionSpecs.requireSameSource(stored, spec);
        return FunctionCommands.put(
                secrets.sealed(present.getId(), spec, stored),
                definition(present.getName())
                        .setSeenVersion(request.getVersion() == 0 ? present.getVersion() : request.getVersion()));
    }

    private ListFunctionsResponse listFunctions(ListFunctionsRequest request) {
        List<DefinitionState> found = backend.image().definitions().of(Functions.KIND).stream()
                .filter(definition -> definition.getName().compareTo(request.getAfterName()) > 0)
                .toList();
        return ListFunctionsResponse.newBuilder()
                .addAllFunctions(
                        found.stream().limit(PAGE_SIZE).map(this::shown).toList())
                .setMore(found.size() > PAGE_SIZE)
                .build();
    }

    private MetadataEntry move(FunctionRequest request, DefinitionStage stage) {
        return cycle.move(find(request.getName()).getName(), stage);
    }

    private CompletableFuture<ReportFunctionResponse> reportFunction(ReportFunctionRequest request) {
        return report(request)
                .thenApply(done -> ReportFunctionResponse.newBuilder()
                        .setConcurrency(request.hasCounts() ? share(request) : 0)
                        .build());
    }

    /** The pollers of a deleted function get no share, so that they stop taking messages. */
    private int share(ReportFunctionRequest report) {
        return Functions.find(backend.image().definitions(), report.getName())
                .filter(definition -> definition.getId().equals(report.getId()))
                .filter(definition -> definition.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING)
                .map(definition -> Functions.spec(definition).getMaxConcurrency())
                .map(total ->
                        shares.renew(report.getId(), report.getServer(), total == 0 ? DEFAULT_CONCURRENCY : total))
                .orElse(0);
    }

    /** The server may not know yet that the function is gone. */
    private CompletableFuture<?> report(ReportFunctionRequest report) {
        boolean exists = Functions.find(backend.image().definitions(), report.getName())
                .filter(definition -> definition.getId().equals(report.getId()))
                .isPresent();
        if (exists && report.hasCheckFailure()) {
            String failure = QuotedText.shortened(report.getCheckFailure(), Functions.MAX_REASON);
            return backend.propose(cycle.report(
                    report.getName(), report.getId(), report.getVersion(), !failure.isEmpty(), failure, true));
        }
        if (exists && report.hasCounts()) {
            return report.getCounts().equals(FunctionCounts.getDefaultInstance())
                    ? CompletableFuture.completedFuture(null)
                    : addCounts(report);
        }
        if (exists) {
            stalls.report(
                    report.getId(),
                    report.getServer(),
                    report.getBlocked().getSourcesList().stream()
                            .map(source -> new StalledSource(
                                    source.getShardId(),
                                    source.getSinceMillis(),
                                    source.getReason(),
                                    report.getServer()))
                            .toList());
        }
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<?> addCounts(ReportFunctionRequest report) {
        CoordinationEntry command = CoordinationEntry.newBuilder()
                .setAddCounts(AddCountsCommand.newBuilder()
                        .setGroup(Functions.group(report.getName()))
                        .setCounts(StoredCounts.stored(report.getCounts())))
                .build();
        CompletableFuture<CoordinationOutcome> stored = new CompletableFuture<>();
        coordination.execute(() -> coordination.propose(command, new CoordinationLog.Decision() {
            @Override
            public void decided(CoordinationOutcome outcome) {
                stored.complete(outcome);
            }

            @Override
            public void failed(MillraceException reason) {
                stored.completeExceptionally(reason);
            }
        }));
        return stored;
    }

    /** Only the thread of the call knows its caller. */
    private CompletableFuture<FunctionInfo> asAuthor(Supplier<MetadataEntry> command) {
        Caller caller = Callers.current();
        return backend.upToDate().thenCompose(current -> change(cycle.by(caller, command.get())));
    }

    private CompletableFuture<FunctionInfo> change(MetadataEntry entry) {
        return backend.propose(entry).thenApply(response -> shown(((Response.Defined) response).definition()));
    }

    private FunctionInfo shown(DefinitionState definition) {
        FunctionInfo.Builder function = Functions.info(definition).toBuilder();
        function.setSpec(EndpointKeys.hidden(function.getSpec()))
                .setCounts(StoredCounts.shown(groups.get()
                        .group(Functions.group(definition.getName()))
                        .map(ConsumerGroup::totalCounts)
                        .orElseGet(RecordCounts::getDefaultInstance)));
        backend.image().stream(definition.getStreamName())
                .map(stream -> stream.consumers().get(function.getSpec().getConsumerName()))
                .ifPresent(consumer -> function.setConsumerCreatedMillis(consumer.createdMillis()));
        if (function.getStatus() == FunctionStatus.FUNCTION_ACTIVE) {
            stalls.of(definition)
                    .forEach(stall -> function.addBlocked(BlockedSource.newBuilder()
                            .setShardId(stall.shardId())
                            .setSinceMillis(stall.sinceMillis())
                            .setReason(stall.reason())
                            .setServer(stall.server())));
        }
        boolean needsServer = switch (function.getStatus()) {
            case FUNCTION_ACTIVE, FUNCTION_CREATING, FUNCTION_UPDATING -> true;
            default -> false;
        };
        return (needsServer && cycle.isKnownToLackServers() ? function.setStatusReason(NO_SERVER) : function).build();
    }

    private DefinitionState find(String name) {
        return Functions.find(backend.image().definitions(), name)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "There is no function " + name + "; `millrace function list` shows the functions."));
    }
}
