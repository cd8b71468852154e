package io.millrace.delivery;

import io.millrace.client.MillraceClient;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.function.FunctionCalls;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.shard.DeliveryMemory;
import io.millrace.delivery.shard.DeliveryWorker;
import io.millrace.delivery.shard.LossConsent;
import io.millrace.delivery.shard.Overlap;
import io.millrace.delivery.shard.Reasons;
import io.millrace.delivery.shard.Target;
import io.millrace.delivery.sink.Places;
import io.millrace.delivery.sink.ReservedFolders;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectSweep;
import io.millrace.objectstore.Place;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ListErrorsResponse;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.SchemaSpec;
import io.millrace.query.Query;
import io.millrace.workers.PeriodicTask;
import io.millrace.workers.WorkInProgress;
import io.millrace.workers.Worker;
import io.millrace.workers.WorkerRunner;
import io.millrace.workers.WorkerThreads;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.AllowedHosts;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.NamedFunction;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;

/**
 * Runs the deliveries of one server. Once a second it reads the defined deliveries, checks the destinations of new and
 * updated ones, and has a {@link WorkerRunner} keep one worker running for each active one.
 *
 * <p>The thread {@code millrace-delivery-1} does this, and may wait for consumer groups. The thread
 * {@code millrace-delivery-status-1} reports stalls, so reports continue while other threads are blocked. The threads
 * {@code millrace-delivery-writer-N} wait for object stores, and {@code millrace-delivery-caller-N} for endpoints and
 * functions.
 */
public final class DeliveryEngine implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int WRITERS = 16;
    private static final int CALLERS = 64;
    private static final int SHARE_READ_AHEAD = 32;
    /** Listings share the threads of deliveries, so only a few run at once. */
    private static final int MAX_LISTINGS = 4;
    /** Leaves room for an ellipsis. */
    private static final int LONGEST_REASON = Deliveries.MAX_REASON - 3;

    /**
     * The settings of the server.
     *
     * @param places the locations of buckets
     * @param hosts the hosts that may be called on behalf of users
     * @param functions the functions that may transform records
     * @param memory limit in bytes for all objects that are being buffered or written
     * @param maxFreshness limits the time for which any delivery buffers a record
     * @param catalog the catalog of Iceberg tables whose deliveries name none
     * @param arn returns the name of a delivery in the AWS APIs
     * @param accessKey returns the decrypted access key of a delivery's endpoint, or an empty string if it has none; throws
     *     IllegalArgumentException if the key cannot be decrypted
     * @param decoding returns the decoding settings of a delivery with their decrypted password, and fails in the same way
     * @param server the endpoint of this server
     */
    public record Settings(
            List<Place> places,
            List<AllowedHost> hosts,
            List<NamedFunction> functions,
            long memory,
            Duration maxFreshness,
            CatalogSettings catalog,
            Function<Delivery, String> arn,
            Function<Delivery, String> accessKey,
            Function<Delivery, Decoding> decoding,
            String server) {}

    /**
     * The engine's view of the cluster.
     *
     * @param deliveries returns all defined deliveries, as this server currently knows them
     * @param columnLists returns the column list of a name, as this server currently knows it
     * @param reports sends a delivery's status to the controllers; throws MillraceException if none accepts it
     * @param restore returns the restore that created the cluster
     * @param lineages returns the lineage of a stream, which is empty for an unknown one
     * @param reserved returns the folders that deliveries must leave alone
     * @param allows returns whether the cluster has reached a feature level
     * @param erasures knows which records are erased
     */
    public record Cluster(
            Supplier<List<Delivery>> deliveries,
            Function<String, Optional<SchemaSpec>> columnLists,
            Consumer<ReportDeliveryRequest> reports,
            Supplier<RestoreInfo> restore,
            Function<String, Lineage> lineages,
            Supplier<ReservedFolders> reserved,
            IntPredicate allows,
            DeliveryErasures erasures) {}

    /** A worker is replaced when any of these changes. */
    private record Revision(String id, long version, SchemaSpec schema, DeliveryDecoding.Revision subject) {}

    private final Settings settings;
    private final Cluster cluster;
    private final Environment environment;
    private final RandomSource random;
    private final Places places;
    private final EndpointCaller endpoints;
    private final EndpointCaller functionCaller;
    private final FunctionCalls functions;
    private final DeliveryDecodings decodings;
    private final LossReports losses;
    private final TableReports tables;
    private final ExecutorService writers;
    private final ExecutorService callers;
    private final DeliveryWorker.Parts parts;
    private final WorkerRunner workers;
    private final PeriodicTask reconciler;
    private final PeriodicTask reporter;
    private final Semaphore listings = new Semaphore(MAX_LISTINGS);

    /** That of the latest worker of each delivery. Only the reconciler uses it. */
    private final Map<String, WorkInProgress.Work> lastWork = new HashMap<>();

    private volatile boolean closing;

    /**
     * Starts the engine.
     *
     * @param client first called when a delivery starts; the caller owns the client and closes it after the engine
     */
    public DeliveryEngine(
            Settings settings,
            Cluster cluster,
            Supplier<MillraceClient> client,
            Environment environment,
            CollectorRegistry metrics) {
        this.settings = settings;
        this.cluster = cluster;
        this.environment = environment;
        random = environment.random("delivery-checks");
        places = new Places(settings.places(), cluster.reserved(), environment.random("delivery-places"));
        endpoints = new EndpointCaller(
                new AllowedHosts(settings.hosts()),
                SystemDefaultDnsResolver.INSTANCE,
                environment.timers(),
                EndpointCaller.LONGEST_REQUEST,
                CALLERS);
        // The operator configures the addresses of functions, so the allow list does not apply to them.
        functionCaller = new EndpointCaller(
                AllowedHosts.ALL,
                SystemDefaultDnsResolver.INSTANCE,
                environment.timers(),
                EndpointCaller.LONGEST_FUNCTION,
                CALLERS);
        functions = new FunctionCalls(settings.functions(), functionCaller);
        decodings = new DeliveryDecodings(settings, client, environment);
        writers = WorkerThreads.pool("millrace-delivery-writer-", WRITERS);
        callers = WorkerThreads.pool("millrace-delivery-caller-", CALLERS);
        DeliveryMemory memory = new DeliveryMemory(settings.memory(), writers);
        DeliveryMetrics series = new DeliveryMetrics(metrics);
        series.memory(memory::held);
        losses = new LossReports(cluster.reports(), series);
        tables = new TableReports(
                report -> {
                    // A controller of the previous release would take the report for the end of a stall.
                    if (cluster.allows().test(FeatureLevels.ICEBERG_DELETES)) {
                        cluster.reports().accept(report);
                    }
                },
                series,
                environment.time());
        parts = new DeliveryWorker.Parts(
                client,
                places,
                endpoints,
                functions,
                memory,
                settings.memory() / SHARE_READ_AHEAD,
                writers,
                callers,
                environment,
                series,
                settings.catalog(),
                settings.server());
        workers = new WorkerRunner("Delivery", environment.time(), DeliveryEngine::reason);
        StallReports stalls = new StallReports(cluster.reports(), series, environment.time());
        String failure = "Deliveries cannot run at the moment";
        reporter = new PeriodicTask("millrace-delivery-status-", environment.timers(), INTERVAL, failure, () -> {
            List<Delivery> deliveries = cluster.deliveries().get();
            stalls.update(deliveries, name -> decodings.stall(name).or(() -> workers.stall(name)));
            losses.update(deliveries);
            tables.update();
        });
        reconciler = new PeriodicTask("millrace-delivery-", environment.timers(), INTERVAL, failure, this::reconcile);
    }

    private void reconcile() {
        if (cluster.restore().get().isPending()) {
            return;
        }
        Map<String, WorkerRunner.Definition> active = new HashMap<>();
        List<Delivery> unchecked = new ArrayList<>();
        for (Delivery delivery : cluster.deliveries().get()) {
            switch (delivery.getStatus()) {
                case DELIVERY_CREATING, DELIVERY_UPDATING -> unchecked.add(delivery);
                case DELIVERY_ACTIVE ->
                    decodings
                            .revision(delivery, callers)
                            .ifPresent(subject -> active.put(
                                    delivery.getName(),
                                    new WorkerRunner.Definition(
                                            new Revision(
                                                    delivery.getId(),
                                                    delivery.getVersion(),
                                                    delivery.getSchema(),
                                                    subject),
                                            () -> start(delivery))));
                default -> {
                    // Paused, failed and deleted deliveries have no worker.
                }
            }
        }
        workers.reconcile(active);
        lastWork.keySet().retainAll(active.keySet());
        tables.retain(active.keySet());
        decodings.retain(cluster.deliveries().get());
        unchecked.forEach(delivery -> workers.check(delivery.getName(), writers, () -> check(delivery)));
        for (Delivery delivery : cluster.deliveries().get()) {
            decodings
                    .defaultMessage(delivery)
                    .ifPresent(message -> workers.check(delivery.getName(), writers, () -> pin(delivery, message)));
        }
    }

    /** Stores a default message, because the version of the subject that has decided it can be deleted. */
    private void pin(Delivery delivery, String message) {
        cluster.reports().accept(report(delivery).setMessage(message).build());
    }

    private static ReportDeliveryRequest.Builder report(Delivery delivery) {
        return ReportDeliveryRequest.newBuilder()
                .setName(delivery.getName())
                .setId(delivery.getId())
                .setVersion(delivery.getVersion());
    }

    private Worker start(Delivery delivery) {
        WorkInProgress.Work work = cluster.erasures().begin(delivery);
        try {
            WorkInProgress.Work previous = lastWork.get(delivery.getName());
            DeliveryWorker worker = start(delivery, work, previous != null && previous.isOutdated());
            lastWork.put(delivery.getName(), work);
            tables.watch(delivery, worker::tableReport);
            return worker;
        } catch (RuntimeException e) {
            work.close();
            throw e;
        }
    }

    private DeliveryWorker start(Delivery delivery, WorkInProgress.Work work, boolean isSuccessor) {
        String stream = delivery.getSpec().getStreamName();
        Target target = target(delivery);
        DeliveryErasures erasures = cluster.erasures();
        return DeliveryWorker.start(
                parts,
                target,
                new DeliveryWorker.Source(
                        Deliveries.group(delivery.getName()),
                        stream,
                        DeliveryTargets.start(delivery),
                        Overlap.of(cluster.restore().get(), delivery.getCreatedMillis())
                                .withGaps(shard ->
                                        cluster.lineages().apply(stream).getPromotedAtOrDefault(shard, 0)),
                        () -> cluster.allows().test(FeatureLevels.POSITION_ROWS),
                        () -> cluster.allows().test(FeatureLevels.ICEBERG_DELETES),
                        () -> cluster.columnLists()
                                .apply(delivery.getSpec().getSchemaName())
                                .filter(columns -> !columns.equals(delivery.getSchema()))
                                .isPresent()),
                new DeliveryWorker.Erasures(
                        erasures.safeguards(target, stream),
                        work,
                        isSuccessor,
                        erasures.withoutErased(target, stream)));
    }

    private Target target(Delivery delivery) {
        return decodings.target(delivery, this::targetWithoutDecoding);
    }

    private Target targetWithoutDecoding(Delivery delivery) {
        if (EndpointKeys.hasSealedUrl(delivery.getSpec())) {
            throw new IllegalArgumentException(EndpointKeys.UNKNOWN_KEY);
        }
        return DeliveryTargets.of(delivery, settings.arn(), settings.accessKey())
                .withFreshnessAtMost(settings.maxFreshness())
                .with(new RowOptions(
                        RowOptions.envelope(delivery.getSpec()),
                        delivery.getColumnsFromSubject(),
                        losses.of(delivery)));
    }

    private static String reason(Throwable e) {
        return e instanceof IllegalArgumentException ? String.valueOf(e.getMessage()) : Reasons.of(e);
    }

    /** Checks the destination, writes and deletes a test object in each bucket, and reports the result. No records are sent. */
    private void check(Delivery delivery) {
        ReportDeliveryRequest.Builder report = report(delivery).setFromCheck(true);
        Optional<String> defaultMessage = Optional.empty();
        try {
            DeliveryDecodings.Preparation prepared = decodings.prepare(delivery, this::targetWithoutDecoding);
            Target target = prepared.target();
            if (delivery.getStatus() == DeliveryStatus.DELIVERY_UPDATING) {
                // First, because another server may pass its check, start a worker and report a new loss.
                new LossConsent(
                                places.sink(target.route().bucket()),
                                target,
                                delivery.getSpec().getStreamName())
                        .give(random.nextLong());
            }
            target.output().recipient().ifPresent(recipient -> recipient.check(endpoints));
            if (target.output() instanceof Output.Staged staged) {
                staged.warehouse()
                        .check(endpoints, places.location(target.route().bucket()));
            }
            target.steps().forEach(this::check);
            decodings.check(delivery);
            ObjectNames.Origin origin = new ObjectNames.Origin(
                    delivery.getSpec().getStreamName(), environment.time().wallMillis(), "");
            places.requireFree(target.route().bucket(), target.route().names().deadLetters(origin));
            for (Target.Check object : target.checks(
                    delivery.getSpec().getStreamName(), environment.time().wallMillis(), random.nextLong())) {
                ObjectStore sink = places.sink(object.bucket());
                sink.write(object.key(), new ObjectBytes(), target.route().traits());
                var unused = sink.deleteUnlessLocked(object.key());
            }
            table(target, delivery.getSpec().getStreamName()).ifPresent(TableSink::create);
            report.setStatus(DeliveryStatus.DELIVERY_ACTIVE)
                    .setReason(QuotedText.shortened(prepared.notice(), LONGEST_REASON));
            defaultMessage = prepared.defaultMessage();
        } catch (RuntimeException | StackOverflowError | LinkageError e) {
            if (closing) {
                return; // Another server will check it.
            }
            report.setStatus(DeliveryStatus.DELIVERY_FAILED).setReason(QuotedText.shortened(reason(e), LONGEST_REASON));
        }
        cluster.reports().accept(report.build());
        // Only now, because a server that found the message stored would report without the notice.
        defaultMessage.ifPresent(message -> pin(delivery, message));
    }

    /** Checks what the controllers cannot: that this server has the function and can parse the query. */
    private void check(RecordStep step) {
        if (step.kind() == RecordStep.Kind.CALL_FUNCTION) {
            var unused = functions.url(step.text());
        } else if (step.kind() == RecordStep.Kind.EXTRACT_KEYS) {
            var unused = Query.parse(step.text());
        }
    }

    /**
     * Redelivers the records of the next object in a delivery's error output.
     *
     * @param after name of the previous object, or an empty string to start with the first
     * @return the outcome, or empty if there is no further object; completes exceptionally, with a message for the user, if the
     *     store fails, or the delivery does not exist or was paused by the cluster
     */
    public CompletableFuture<Optional<ErrorRetry.Outcome>> retryErrors(String name, String after) {
        return CompletableFuture.supplyAsync(
                () -> {
                    Delivery delivery = cluster.deliveries().get().stream()
                            .filter(it -> it.getName().equals(name))
                            .findFirst()
                            .orElseThrow(() -> new IllegalArgumentException("there is no delivery " + name));
                    // A pause has a reason if its author is denied, or if a restore may be a rehearsal.
                    if (delivery.getStatus() == DeliveryStatus.DELIVERY_PAUSED
                            && !delivery.getStatusReason().isEmpty()) {
                        throw new IllegalStateException("the delivery is paused: " + delivery.getStatusReason());
                    }
                    ErrorSource source = source(delivery);
                    WorkInProgress.Work work = cluster.erasures().begin(delivery);
                    try (work) {
                        return decodings.withTarget(
                                delivery,
                                this::targetWithoutDecoding,
                                target -> new ErrorRetry(
                                                parts.forRetry(
                                                        target,
                                                        source.stream(),
                                                        cluster.erasures().safeguards(target, source.stream())),
                                                table(target, source.stream()),
                                                source.createdMillis())
                                        .next(source.stream(), after));
                    }
                },
                callers);
    }

    private Optional<TableSink> table(Target target, String stream) {
        return parts.table(target, stream, cluster.erasures().withoutErased(target, stream));
    }

    /**
     * Returns the sweeps that remove the erased records from what a delivery has stored, whatever its status. It blocks.
     *
     * @throws RuntimeException if the delivery's places cannot be told
     */
    public List<ObjectSweep> sweeps(Delivery delivery) {
        String stream = delivery.getSpec().getStreamName();
        return DeliveryErasures.hasRun(delivery, parts.client())
                ? cluster.erasures()
                        .sweeps(forNames(delivery), stream, cluster.lineages().apply(stream), parts)
                : List.of();
    }

    /** The names of objects do not depend on the columns, whose schema may be gone. */
    private Target forNames(Delivery delivery) {
        try {
            return target(delivery);
        } catch (RuntimeException e) {
            return targetWithoutDecoding(delivery.toBuilder()
                    .setSchema(SchemaSpec.newBuilder().setColumns("id int"))
                    .build());
        }
    }

    /** Returns the latest entries of a delivery's error output. The future fails with a {@link MillraceException}. */
    public CompletableFuture<ListErrorsResponse> listErrors(String name) {
        if (!listings.tryAcquire()) {
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.OVERLOADED,
                    "This server is already reading " + MAX_LISTINGS + " error outputs; try again."));
        }
        return CompletableFuture.supplyAsync(() -> errors(name), callers)
                .whenComplete((errors, failure) -> listings.release());
    }

    private ListErrorsResponse errors(String name) {
        Delivery delivery = cluster.deliveries().get().stream()
                .filter(it -> it.getName().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery with this name."));
        try {
            Target target = target(delivery);
            ErrorSource source = source(delivery);
            return ErrorListing.of(
                    places.sink(target.route().bucket()),
                    target,
                    source,
                    cluster.erasures().safeguards(target, source.stream()));
        } catch (RuntimeException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "The error output cannot be read: " + reason(e), e);
        }
    }

    private static ErrorSource source(Delivery delivery) {
        return new ErrorSource(delivery.getSpec().getStreamName(), delivery.getCreatedMillis());
    }

    /** Writes what the stores currently accept, and hands all shards over to other servers. */
    @Override
    public void close() {
        closing = true;
        workers.stopStarting();
        reporter.cancel();
        reconciler.finish(workers::stopAll);
        WorkerThreads.stop(callers);
        WorkerThreads.stop(writers);
        endpoints.close();
        functionCaller.close();
        decodings.close();
        places.close();
    }
}
