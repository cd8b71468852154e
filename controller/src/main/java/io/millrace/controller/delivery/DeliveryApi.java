package io.millrace.controller.delivery;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.Schemas;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.Channels;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.delivery.command.DefinitionHandlers;
import io.millrace.controller.encryption.EncryptionApi;
import io.millrace.controller.group.lag.UndeliveredRecords;
import io.millrace.controller.registry.SchemaApi;
import io.millrace.controller.stall.StalledSource;
import io.millrace.controller.stall.Stalls;
import io.millrace.controller.stream.AdminCommands;
import io.millrace.controller.stream.Queries;
import io.millrace.controller.stream.StreamOptionMessages;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeliveryProgress;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** DeliveryService on a controller. The leader answers; the others pass the call on to it. Handlers do not block. */
public final class DeliveryApi implements BindableService {

    private static final String NOBODY =
            "No running server has the role delivery, so nothing is delivered yet; add it to the `roles` of one.";

    private static final String STALLED_WITHOUT_SERVER =
            "Stalled: no running server has the role delivery; start one, or add it to the `roles` of one.";

    private static final String FORCE =
            "give up the records with `millrace delivery delete --force` or Firehose's AllowForceDelete.";

    private static final int ID_BYTES = 8;
    private static final int LISTED = 100;
    private static final int MAX_LISTED = 1000;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final LifeCycle cycle;
    private final EndpointKeys endpointKeys;
    private final Stalls stalls;
    private final ReportedTables tables;
    private final DeliveryRetries retries;
    private final UndeliveredRecords undelivered;
    private final RandomSource random;

    /**
     * The service.
     *
     * @param groups consumer groups, as this controller knows them
     * @param sealing keys that seal the access keys of endpoints, as set now
     */
    public DeliveryApi(
            AdminBackend backend,
            AdminCalls calls,
            Supplier<CoordinationState> groups,
            Stalls stalls,
            UndeliveredRecords undelivered,
            Channels channels,
            Environment env,
            Supplier<SealingKeys> sealing) {
        this.backend = backend;
        this.calls = calls;
        this.cycle = new LifeCycle(Deliveries.KIND, backend, groups, env.time());
        this.endpointKeys = new EndpointKeys(sealing, env.random("endpoint-keys"));
        this.stalls = stalls;
        this.tables = new ReportedTables(env.time());
        this.retries = new DeliveryRetries(cycle::possibleServers, channels);
        this.undelivered = undelivered;
        this.random = env.random("delivery-ids");
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(DeliveryServiceGrpc.getServiceDescriptor())
                .write(
                        DeliveryServiceGrpc.getCreateDeliveryMethod(),
                        request -> cycle.by(Callers.current(), create(request)),
                        this::changed)
                .write(
                        DeliveryServiceGrpc.getUpdateDeliveryMethod(),
                        request -> cycle.by(Callers.current(), update(request)),
                        this::changed)
                .read(
                        DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                        request -> request.getOnlyTags()
                                ? tags(find(request.getName()))
                                : withTable(shown(find(request.getName()))))
                .read(DeliveryServiceGrpc.getListDeliveriesMethod(), this::list)
                .write(
                        DeliveryServiceGrpc.getPauseDeliveryMethod(),
                        request -> cycle.move(request.getName(), DefinitionStage.DEFINITION_STAGE_PAUSED),
                        this::changed)
                .write(
                        DeliveryServiceGrpc.getResumeDeliveryMethod(),
                        request -> cycle.by(
                                Callers.current(),
                                cycle.move(request.getName(), DefinitionStage.DEFINITION_STAGE_UPDATING)),
                        this::changed)
                .later(DeliveryServiceGrpc.getDeleteDeliveryMethod(), this::delete)
                .later(DeliveryServiceGrpc.getReportDeliveryMethod(), this::report)
                .write(
                        DeliveryServiceGrpc.getTagDeliveryMethod(),
                        request -> cycle.tag(
                                request.getName(),
                                AdminCommands.tags(request.getTagsMap()),
                                request.getRemovedKeysList()),
                        this::changed)
                .local(DeliveryServiceGrpc.getStartDeliveryRetryMethod(), this::startRetry)
                .readLater(
                        DeliveryServiceGrpc.getDescribeDeliveryRetryMethod(),
                        request -> retries.describe(find(request.getName()), request.getId()))
                .readLater(
                        DeliveryServiceGrpc.getStopDeliveryRetryMethod(),
                        request -> retries.stop(find(request.getName()), request.getId()))
                .build();
    }

    private MetadataEntry create(CreateDeliveryRequest request) {
        PutDefinitionCommand command = DeliveryRequests.create(
                request, drawId(), endpointKeys, backend.image().cluster());
        requireSchema(request.getSpec());
        if (backend.image()
                .definitions()
                .find(Deliveries.KIND, request.getName())
                .isEmpty()) {
            cycle.requireNoGroup(request.getName());
        }
        if (!request.getEncryptionKeyId().isEmpty() && !command.hasOwnStream()) {
            throw EncryptionApi.storesNothing(request.getName(), command.getStreamName());
        }
        return MetadataCommands.putDefinition(command).toBuilder()
                .setNewStreamKeyId(StreamOptionMessages.keyId(request.getEncryptionKeyId()))
                .build();
    }

    /** A read runs outside the context of its call, so the caller is taken first. */
    private void startRetry(DeliveryRetryRequest request, StreamObserver<DeliveryRetry> reply) {
        Caller starter = Callers.current().toBuilder().clearSessionToken().build();
        calls.readLater(
                DeliveryServiceGrpc.getStartDeliveryRetryMethod(),
                request,
                reply,
                it -> retries.start(find(it.getName()), drawId(), starter));
    }

    private String drawId() {
        byte[] id = new byte[ID_BYTES];
        random.nextBytes(id);
        return HexFormat.of().formatHex(id);
    }

    private MetadataEntry update(UpdateDeliveryRequest request) {
        PutDefinitionCommand command = DeliveryRequests.update(
                request,
                find(request.getName(), request.getId()),
                endpointKeys,
                backend.image().cluster());
        requireSchema(request.getSpec());
        return MetadataCommands.putDefinition(command);
    }

    private void requireSchema(DeliverySpec spec) {
        String schema = spec.getSchemaName();
        // The server that checks the destination looks for a subject, which may be in another registry.
        if (!schema.isEmpty()
                && !spec.hasDecoding()
                && Schemas.find(backend.image(), schema).isEmpty()) {
            throw SchemaApi.notFound(schema);
        }
    }

    private ListDeliveriesResponse list(ListDeliveriesRequest request) {
        int limit = Queries.pageSize(request.getLimit(), LISTED, MAX_LISTED, "limit");
        List<DefinitionState> found = backend.image().definitions().of(Deliveries.KIND).stream()
                .filter(it -> it.getName().compareTo(request.getExclusiveStartName()) > 0)
                .filter(it -> request.getStreamNamesCount() == 0
                        || request.getStreamNamesList().contains(it.getStreamName()))
                .filter(it -> request.getId().isEmpty() || request.getId().equals(it.getId()))
                .filter(it -> isOf(request.getKind(), it))
                .toList();
        return ListDeliveriesResponse.newBuilder()
                .addAllDeliveries(found.stream().limit(limit).map(this::shown).toList())
                .setHasMore(found.size() > limit)
                .build();
    }

    private static boolean isOf(DeliveryKind kind, DefinitionState definition) {
        return switch (kind) {
            case DELIVERY_KIND_CHANNEL -> !Deliveries.isDeliveryStream(definition);
            case DELIVERY_KIND_DELIVERY_STREAM -> Deliveries.isDeliveryStream(definition);
            case DELIVERY_KIND_ANY, UNRECOGNIZED -> true;
        };
    }

    /** A delivery's own stream goes with it, so its records are delivered first. */
    private CompletableFuture<Delivery> delete(DeleteDeliveryRequest request) {
        return backend.upToDate()
                .thenCompose(current -> {
                    DefinitionState delivery = find(request.getName(), request.getId());
                    if (request.getForce()
                            || !delivery.getOwnsStream()
                            || delivery.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING) {
                        return backend.propose(cycle.delete(delivery));
                    }
                    DefinitionHandlers.otherReader(backend.image(), delivery).ifPresent(refusal -> {
                        throw refusal.exception();
                    });
                    boolean canDrain = backend.image().cluster().allows(FeatureLevels.DRAINED_DELIVERIES);
                    MetadataEntry command = canDrain
                            ? MetadataCommands.putDefinition(DeliveryRequests.drain(delivery))
                            : cycle.delete(delivery);
                    Optional<String> obstacle = obstacle(delivery)
                            .or(() -> canDrain ? Optional.empty() : Optional.of("Wait until they are delivered"));
                    if (obstacle.isEmpty()) {
                        return backend.propose(command);
                    }
                    return undelivered.count(delivery, backend.image()).thenCompose(count -> {
                        if (count.orElse(1) > 0) {
                            throw new MillraceException(
                                    ErrorCode.RESOURCE_IN_USE,
                                    "Delivery " + delivery.getName()
                                            + (count.isPresent()
                                                    ? " has " + count.getAsLong()
                                                    : " cannot be measured now, and may have")
                                            + " undelivered records, which would be deleted with it. " + obstacle.get()
                                            + ", or " + FORCE);
                        }
                        return backend.propose(command);
                    });
                })
                .thenApply(this::changed);
    }

    /** Returns why a delivery would not deliver its records by itself, and what to do about it. */
    private Optional<String> obstacle(DefinitionState definition) {
        Delivery delivery = described(definition);
        if (delivery.getStatus() == DeliveryStatus.DELIVERY_PAUSED) {
            return Optional.of("It is paused. Resume it");
        }
        boolean isStuck = delivery.getStatus() == DeliveryStatus.DELIVERY_FAILED
                || delivery.getStalledSinceMillis() > 0
                || cycle.isKnownToLackServers();
        return isStuck
                ? Optional.of("It makes no progress (" + delivery.getStatusReason() + "). Correct that")
                : Optional.empty();
    }

    private CompletableFuture<Delivery> report(ReportDeliveryRequest request) {
        if (request.hasProgress()) {
            return backend.upToDate().thenApply(current -> hear(request));
        }
        if (!request.getMessage().isEmpty()) {
            return backend.propose(MetadataCommands.putDefinition(
                            DeliveryRequests.pinMessage(request, find(request.getName()))))
                    .thenApply(response ->
                            response instanceof Response.Defined ? changed(response) : Delivery.getDefaultInstance());
        }
        return backend.propose(DeliveryRequests.report(request, cycle)).thenApply(this::changed);
    }

    private Delivery changed(Response response) {
        return shown(((Response.Defined) response).definition());
    }

    /** The server may not know yet that the delivery is gone. */
    private Delivery hear(ReportDeliveryRequest request) {
        Optional<DefinitionState> found = backend.image().definitions().find(Deliveries.KIND, request.getName());
        DeliveryProgress progress = request.getProgress();
        List<StalledSource> sources = progress.getStalledSinceMillis() > 0
                ? List.of(new StalledSource(
                        "", progress.getStalledSinceMillis(), progress.getReason(), progress.getServer()))
                : List.of();
        found.filter(it -> it.getId().equals(request.getId())).ifPresent(it -> {
            if (request.hasTableReport()) {
                tables.report(it.getId(), progress.getServer(), request.getTableReport());
            } else {
                stalls.report(it.getId(), progress.getServer(), sources);
            }
        });
        return found.map(this::shown).orElseGet(Delivery::getDefaultInstance);
    }

    private Delivery withTable(Delivery delivery) {
        return tables.of(delivery.getId())
                .map(report -> delivery.toBuilder().setTableReport(report).build())
                .orElse(delivery);
    }

    private static Delivery tags(DefinitionState definition) {
        return Delivery.newBuilder()
                .setName(definition.getName())
                .putAllTags(definition.getTagsMap())
                .build();
    }

    /** For its workers, a draining delivery goes on; for users, it is being deleted. */
    private Delivery shown(DefinitionState definition) {
        Delivery delivery = described(definition);
        if (!delivery.getSpec().getDeliveryStream().getDraining()
                || delivery.getStatus() == DeliveryStatus.DELIVERY_DELETING) {
            return delivery;
        }
        String obstacle = DefinitionHandlers.otherReader(backend.image(), definition)
                .map(refusal -> String.valueOf(refusal.exception().getMessage()))
                .or(() -> obstacle(definition).map(it -> it + ", or " + FORCE))
                .orElse("");
        return delivery.toBuilder()
                .setStatus(DeliveryStatus.DELIVERY_DELETING)
                .setStatusReason(("It delivers its remaining records first. " + obstacle).strip())
                .build();
    }

    /** Without secrets. One that waits for a worker which cannot come says so. */
    private Delivery described(DefinitionState definition) {
        Delivery stored = endpointKeys.withUrl(Deliveries.delivery(definition, backend.image()));
        Delivery delivery = stored.toBuilder()
                .setSpec(EndpointKeys.hidden(stored.getSpec()))
                .build();
        if (delivery.getStatus() == DeliveryStatus.DELIVERY_ACTIVE) {
            Delivery active = stalls.of(definition).stream()
                    .findFirst()
                    .map(stall -> stalled(delivery, stall))
                    .orElse(delivery);
            return active.getStalledSinceMillis() == 0 && cycle.isKnownToLackServers()
                    ? active.toBuilder().setStatusReason(STALLED_WITHOUT_SERVER).build()
                    : active;
        }
        boolean waits = delivery.getStatus() == DeliveryStatus.DELIVERY_CREATING
                || delivery.getStatus() == DeliveryStatus.DELIVERY_UPDATING;
        return waits && delivery.getStatusReason().isEmpty() && !cycle.hasServers()
                ? delivery.toBuilder().setStatusReason(NOBODY).build()
                : delivery;
    }

    private static Delivery stalled(Delivery delivery, StalledSource stall) {
        return delivery.toBuilder()
                .setStalledSinceMillis(stall.sinceMillis())
                .setStatusReason("Stalled since "
                        + Instant.ofEpochMilli(stall.sinceMillis()).truncatedTo(ChronoUnit.SECONDS) + " on "
                        + (stall.shardId().isEmpty() ? "server " + stall.server() : stall.shardId()) + ": "
                        + stall.reason())
                .build();
    }

    private DefinitionState find(String name) {
        return find(name, "");
    }

    /** @param id empty if any delivery of the name will do */
    private DefinitionState find(String name, String id) {
        return backend.image()
                .definitions()
                .find(Deliveries.KIND, name)
                .filter(delivery -> id.isEmpty() || id.equals(delivery.getId()))
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        "There is no delivery " + name + "; `millrace delivery list` shows the deliveries."));
    }
}
