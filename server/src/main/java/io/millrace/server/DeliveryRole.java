package io.millrace.server;

import io.grpc.StatusRuntimeException;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.DeliveryArns;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.Schemas;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.delivery.DeliveryEngine;
import io.millrace.delivery.DeliveryErasures;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.retry.RetryRunner;
import io.millrace.delivery.sink.Places;
import io.millrace.delivery.sink.ReservedFolders;
import io.millrace.functions.FunctionEngine;
import io.millrace.functions.call.FailureEnvelopes;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ListErrorsRequest;
import io.millrace.proto.api.v1.ListErrorsResponse;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.ReportFunctionResponse;
import io.millrace.proto.api.v1.RetryErrorsRequest;
import io.millrace.proto.api.v1.RetryErrorsResponse;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import io.millrace.proto.internal.v1.ControlRetriesRequest;
import io.millrace.proto.internal.v1.ControlRetriesResponse;
import io.millrace.proto.storage.v1.SuccessfulBackup;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.config.TlsConfig;
import io.millrace.server.erasure.OutputSearch;
import io.millrace.server.grpc.ClusterSecret;
import io.millrace.workers.WorkInProgress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The part of a server that carries out deliveries and functions, wired. It reads streams as any client does, and is let in as a server of the cluster. */
final class DeliveryRole implements AutoCloseable {

    private static final int REPORT_SECONDS = 10;
    private static final int ENCRYPT_SECONDS = 30;

    private final ServerConfig config;
    private final ServerContext context;
    private final Supplier<MetadataImage> image;
    private final DeliveryEngine engine;
    private final Places places;
    private final FunctionEngine functions;
    private final OutputSearch outputs;
    private final RetryRunner retries;
    private final BiPredicate<Caller, String> mayRetry;
    private final Channels channels;
    private @Nullable MillraceClient client;

    /**
     * Begins.
     *
     * @param sealing opens the access keys of endpoints, as set now
     * @param image latest metadata that this server knows
     * @param mayRetry whether a caller may now retry the errors of the delivery with a name
     */
    DeliveryRole(
            ServerConfig config,
            ServerContext context,
            Channels channels,
            Supplier<SealingKeys> sealing,
            Supplier<MetadataImage> image,
            BiPredicate<Caller, String> mayRetry) {
        this.mayRetry = mayRetry;
        this.config = config;
        this.context = context;
        this.image = image;
        this.channels = channels;
        retries = new RetryRunner(context.environment().time()::wallMillis);
        DeliveryArns names =
                new DeliveryArns(config.gateway().region(), config.gateway().accountId());
        EndpointKeys secrets = new EndpointKeys(sealing, context.environment().random("function-progress"));
        Supplier<ReservedFolders> reserved = ReservedFolders.following(
                config.tier().place(),
                () -> image.get().cluster().backupHistory().last().map(SuccessfulBackup::getPlace));
        WorkInProgress work = new WorkInProgress();
        engine = new DeliveryEngine(
                new DeliveryEngine.Settings(
                        config.delivery().places(),
                        config.delivery().allowedHosts(),
                        config.delivery().functions(),
                        config.delivery().memory().bytes(),
                        config.delivery().maxFreshness(),
                        config.delivery().iceberg().settings(),
                        names::of,
                        secrets::accessKey,
                        secrets::decoding,
                        config.advertisedEndpoint()),
                new DeliveryEngine.Cluster(
                        () -> Deliveries.in(image.get()).stream()
                                .map(secrets::withUrl)
                                .toList(),
                        name -> Schemas.find(image.get(), name).map(Schemas::spec),
                        report -> report(channels, config.advertisedEndpoint(), signed(report)),
                        () -> image.get().cluster().restore(),
                        name -> image.get().stream(name)
                                .map(stream -> stream.mirror().getLineage())
                                .orElseGet(Lineage::getDefaultInstance),
                        reserved,
                        level -> image.get().cluster().allows(level),
                        new DeliveryErasures(image, new FailureEnvelopes(), work)),
                this::client,
                context.environment(),
                context.metrics());
        places = new Places(
                config.delivery().places(), reserved, context.environment().random("function-places"));
        functions = new FunctionEngine(
                new FunctionEngine.Settings(
                        config.gateway().region(),
                        config.gateway().accountId(),
                        config.delivery().allowedHosts(),
                        config.delivery().functions(),
                        places::sink,
                        secrets),
                new FunctionEngine.Cluster(
                        image,
                        report -> reportFunction(channels, report),
                        (destination, keyId) -> encrypt(channels, destination, keyId),
                        this::client,
                        work),
                context.environment(),
                context.metrics());
        outputs = new OutputSearch(
                image, work, delivery -> engine.sweeps(secrets.withUrl(delivery)), places::sink, context.environment());
    }

    OutputSearch outputs() {
        return outputs;
    }

    private ReportFunctionResponse reportFunction(Channels channels, ReportFunctionRequest report) {
        String self = config.advertisedEndpoint();

        try {
            return FunctionServiceGrpc.newBlockingStub(channels.to(self))
                    .withDeadlineAfter(REPORT_SECONDS, TimeUnit.SECONDS)
                    .reportFunction(report.toBuilder().setServer(self).build());
        } catch (StatusRuntimeException e) {
            throw GrpcErrors.fromStatus(e);
        }
    }

    private void encrypt(Channels channels, FailureDestination destination, String keyId) {
        if (destination.hasStreamName()) {
            client().encryption().start(destination.getStreamName(), keyId);
            return;
        }
        try {
            var unused = QueueAdminServiceGrpc.newBlockingStub(channels.to(config.advertisedEndpoint()))
                    .withDeadlineAfter(ENCRYPT_SECONDS, TimeUnit.SECONDS)
                    .updateQueue(UpdateQueueRequest.newBuilder()
                            .setName(destination.getQueueName())
                            .setSpec(QueueSpec.newBuilder().setEncryptionKeyId(keyId))
                            .build());
        } catch (StatusRuntimeException e) {
            throw GrpcErrors.fromStatus(e);
        }
    }

    /** Asks the deliveries; what keeps them from it is an answer, too. */
    CompletableFuture<RetryErrorsResponse> retryErrors(RetryErrorsRequest request) {
        try {
            // Those servers ignore receipts, and would deliver the records again.
            image.get().cluster().require(FeatureLevels.RETRY_RECEIPTS, "the receipts that retry-errors writes");
        } catch (MillraceException e) {
            return CompletableFuture.failedFuture(e);
        }
        return requireNoRetry(request.getName())
                .thenCompose(none -> engine.retryErrors(request.getName(), request.getAfter()))
                .handle((outcome, failure) -> {
                    if (failure != null) {
                        return RetryErrorsResponse.newBuilder()
                                .setReason(String.valueOf(
                                        GrpcErrors.unwrap(failure).getMessage()))
                                .build();
                    }
                    return outcome.map(it -> RetryErrorsResponse.newBuilder()
                                    .setObject(it.object())
                                    .setDelivered(it.delivered())
                                    .setLeft(it.left())
                                    .setReason(it.reason())
                                    .build())
                            .orElseGet(RetryErrorsResponse::getDefaultInstance);
                });
    }

    /** If the controllers cannot tell, the lease of each object still keeps two runs consistent. */
    private CompletableFuture<Void> requireNoRetry(String name) {
        return Reply.<DeliveryRetry>to(reply -> DeliveryServiceGrpc.newStub(channels.to(config.advertisedEndpoint()))
                        .withDeadlineAfter(REPORT_SECONDS, TimeUnit.SECONDS)
                        .describeDeliveryRetry(
                                DeliveryRetryRequest.newBuilder().setName(name).build(), reply))
                .exceptionally(unknown -> DeliveryRetry.getDefaultInstance())
                .thenAccept(retry -> {
                    if (Deliveries.isRunning(retry)) {
                        throw new IllegalStateException("A server is already retrying the errors of " + name
                                + ". Watch it with `millrace delivery retry-errors " + name + "`.");
                    }
                });
    }

    ControlRetriesResponse control(ControlRetriesRequest request) {
        String id = request.getDeliveryId();
        Optional<Delivery> delivery = delivery(id);
        if (request.getAction() == ControlRetriesRequest.Action.ACTION_START) {
            Set<Long> erasures = erasures(id);
            retries.start(
                    id,
                    request.getRetryId(),
                    after -> retryNext(id, request.getStarter(), after),
                    () -> !erasures.containsAll(erasures(id)));
        } else if (request.getAction() == ControlRetriesRequest.Action.ACTION_STOP) {
            retries.stop(id, request.getRetryId());
        }
        return ControlRetriesResponse.newBuilder()
                .addAllRetries(retries.of(id))
                .setVersion(delivery.map(Delivery::getVersion).orElse(0L))
                .build();
    }

    private CompletableFuture<Optional<ErrorRetry.Outcome>> retryNext(String deliveryId, Caller starter, String after) {
        String name = delivery(deliveryId)
                .orElseThrow(() -> new IllegalStateException("the delivery was deleted"))
                .getName();
        if (!mayRetry.test(starter, name)) {
            throw new IllegalStateException(starter.getPrincipal() + " has started it, and may no longer do so");
        }
        return engine.retryErrors(name, after);
    }

    /** Returns the IDs of the erasures in the stream of a delivery. */
    private Set<Long> erasures(String deliveryId) {
        MetadataImage now = image.get();
        return delivery(deliveryId).flatMap(it -> now.stream(it.getSpec().getStreamName())).stream()
                .flatMap(stream -> now.erasures().of(stream.uid()).stream())
                .map(ErasureLedger.Row::id)
                .collect(Collectors.toSet());
    }

    private Optional<Delivery> delivery(String id) {
        return Deliveries.in(image.get()).stream()
                .filter(it -> it.getId().equals(id))
                .findFirst();
    }

    CompletableFuture<ListErrorsResponse> listErrors(ListErrorsRequest request) {
        return engine.listErrors(request.getName());
    }

    private ReportDeliveryRequest signed(ReportDeliveryRequest report) {
        return report.hasProgress()
                ? report.toBuilder()
                        .setProgress(report.getProgress().toBuilder().setServer(config.advertisedEndpoint()))
                        .build()
                : report;
    }

    private static void report(Channels channels, String self, ReportDeliveryRequest report) {
        try {
            var unused = DeliveryServiceGrpc.newBlockingStub(channels.to(self))
                    .withDeadlineAfter(REPORT_SECONDS, TimeUnit.SECONDS)
                    .reportDelivery(report);
        } catch (StatusRuntimeException e) {
            throw GrpcErrors.fromStatus(e);
        }
    }

    /** Made for the first delivery: many clusters have none. */
    private synchronized MillraceClient client() {
        if (client == null) {
            client = makeClient();
        }
        return client;
    }

    private MillraceClient makeClient() {
        MillraceClientBuilder builder =
                MillraceClient.builder().endpoint(config.advertisedEndpoint()).environment(context.environment());
        TlsConfig tls = config.tls();
        if (tls.isEnabled()) {
            builder.tls(
                    tls.trustedCertificates().orElseThrow(),
                    tls.certificate().orElseThrow(),
                    tls.privateKey().orElseThrow());
        }
        builder.clusterSecret(ClusterSecret.presented(config.cluster().secret()));
        return builder.build();
    }

    @Override
    public void close() {
        outputs.close();
        functions.close();
        places.close();
        engine.close();
        synchronized (this) {
            if (client != null) {
                client.close();
            }
        }
    }
}
