package io.millrace.functions;

import io.millrace.client.MillraceClient;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.env.Environment;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.queue.Queues;
import io.millrace.formats.registry.ClusterRegistry;
import io.millrace.functions.call.EncryptedCopies;
import io.millrace.functions.call.EventSource;
import io.millrace.functions.call.FunctionMetrics;
import io.millrace.functions.call.FunctionWorker;
import io.millrace.functions.call.HandlerClient;
import io.millrace.functions.call.WorkerContext;
import io.millrace.functions.queue.QueueWorker;
import io.millrace.functions.stream.StreamWorker;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.FunctionStatus;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.ReportFunctionResponse;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.workers.PeriodicTask;
import io.millrace.workers.Registries;
import io.millrace.workers.Stall;
import io.millrace.workers.WatchedRegistry;
import io.millrace.workers.WorkInProgress;
import io.millrace.workers.Worker;
import io.millrace.workers.WorkerRunner;
import io.millrace.workers.WorkerThreads;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.AllowedHosts;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.NamedFunction;
import io.prometheus.client.CollectorRegistry;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;

/**
 * Runs the functions of one server. Twice a second it reads their definitions, checks new and updated ones, and has a
 * {@link WorkerRunner} keep one worker running for each active one. Each worker has its own threads, connections and
 * memory, and stops in the background, so no handler can delay another function.
 */
public final class FunctionEngine implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final int CHECK_THREADS = 8;

    /**
     * The settings of the server.
     *
     * @param hosts the hosts that may be called on behalf of users
     * @param handlers the handlers that the operator has named
     * @param buckets finds the store of a bucket, or throws ObjectStoreException
     * @param secrets opens the URLs and Authorization headers of functions
     */
    public record Settings(
            String region,
            String account,
            List<AllowedHost> hosts,
            List<NamedFunction> handlers,
            Function<String, ObjectStore> buckets,
            EndpointKeys secrets) {}

    /**
     * The engine's view of the cluster.
     *
     * @param image returns the latest metadata that this server knows
     * @param reports calls the controllers, or throws MillraceException
     * @param encrypter encrypts a failure stream or queue with a master key, or throws MillraceException
     * @param client first called when a function starts; the caller closes the client after the engine
     * @param work gets the workers
     */
    public record Cluster(
            Supplier<MetadataImage> image,
            Function<ReportFunctionRequest, ReportFunctionResponse> reports,
            BiConsumer<FailureDestination, String> encrypter,
            Supplier<MillraceClient> client,
            WorkInProgress work) {}

    private final Settings settings;
    private final Cluster cluster;
    private final Environment environment;
    private final FunctionMetrics metrics;
    private final Registries registries;
    private final WorkerRunner runner;
    private final Map<String, FunctionWorker> workers = new ConcurrentHashMap<>();
    private final ExecutorService checks = WorkerThreads.pool("millrace-function-check-", CHECK_THREADS);
    private final ExecutorService closers = WorkerThreads.pool("millrace-function-stop-", Definitions.MAX_OF_A_KIND);
    private final PeriodicTask reconciler;
    private final PeriodicTask reporter;

    /** That of the latest worker of each function. Only the reconciler uses it. */
    private final Map<String, WorkInProgress.Work> lastWork = new HashMap<>();

    private volatile boolean closing;

    /** Starts the engine. */
    public FunctionEngine(Settings settings, Cluster cluster, Environment environment, CollectorRegistry registry) {
        this.settings = settings;
        this.cluster = cluster;
        this.environment = environment;
        metrics = new FunctionMetrics(registry);
        registries = new Registries(
                settings.hosts(),
                new ClusterRegistry(() -> cluster.client().get().registry()),
                environment);
        runner = new WorkerRunner("Function", environment.time(), failure -> String.valueOf(failure.getMessage()));
        StallReports reports = new StallReports(cluster.reports(), metrics, environment.time());
        String failure = "Functions cannot run at the moment";
        reporter = new PeriodicTask(
                "millrace-function-status-",
                environment.timers(),
                Duration.ofSeconds(1),
                failure,
                () -> reports.update(active(), this::stalls));
        reconciler = new PeriodicTask("millrace-function-", environment.timers(), INTERVAL, failure, this::reconcile);
    }

    private List<FunctionInfo> active() {
        return Functions.in(cluster.image().get()).stream()
                .filter(function -> function.getStatus() == FunctionStatus.FUNCTION_ACTIVE)
                .toList();
    }

    private List<Stall> stalls(FunctionInfo function) {
        FunctionWorker worker = workers.get(function.getName());
        List<Stall> stalls = new ArrayList<>(worker == null ? List.of() : worker.stalls());
        runner.stall(function.getName()).ifPresent(stalls::add);
        return stalls;
    }

    private void reconcile() {
        Map<String, WorkerRunner.Definition> active = new HashMap<>();
        for (FunctionInfo function : Functions.in(cluster.image().get())) {
            switch (function.getStatus()) {
                case FUNCTION_CREATING, FUNCTION_UPDATING ->
                    runner.check(function.getName(), checks, () -> checkAndReport(function));
                case FUNCTION_ACTIVE ->
                    active.put(
                            function.getName(),
                            new WorkerRunner.Definition(
                                    List.of(function.getId(), function.getVersion()), () -> start(function)));
                default -> {
                    // Paused, failed and deleted functions have no worker.
                }
            }
        }
        runner.reconcile(active);
        lastWork.keySet().retainAll(active.keySet());
    }

    private Optional<WatchedRegistry> registry(FunctionInfo function) {
        return function.getSpec().hasDecoding()
                ? Optional.of(registries.open(settings.secrets().decoding(function)))
                : Optional.empty();
    }

    private Worker start(FunctionInfo function) {
        WorkInProgress.Work work =
                cluster.work().begin(source(cluster.image().get(), function), "function " + function.getName());
        try {
            return start(function, work);
        } catch (RuntimeException e) {
            work.close();
            throw e;
        }
    }

    /** Returns the stream whose records a function gets, directly or through a queue. */
    public static String source(MetadataImage image, FunctionInfo function) {
        FunctionSpec spec = function.getSpec();
        return spec.getQueueName().isEmpty()
                ? spec.getStreamName()
                : Queues.find(image.definitions(), spec.getQueueName())
                        .map(DefinitionState::getStreamName)
                        .orElse("");
    }

    private Worker start(FunctionInfo function, WorkInProgress.Work work) {
        Optional<WatchedRegistry> registry = registry(function);
        MillraceClient client = cluster.client().get();
        WorkerContext context = new WorkerContext(
                function,
                EventSource.of(function, settings.region(), settings.account()),
                handler(function),
                cluster.image(),
                new EncryptedCopies(
                        function,
                        cluster.image(),
                        settings.secrets(),
                        cluster.encrypter(),
                        stream -> client.encryption().keyId(stream)),
                settings.buckets(),
                environment,
                metrics,
                () -> closing);
        FunctionWorker worker = function.getSpec().getQueueName().isEmpty()
                ? new StreamWorker(context, client, registry)
                : new QueueWorker(context, client.queues(), cluster.reports());
        workers.put(function.getName(), worker);
        WorkInProgress.Work previous = lastWork.put(function.getName(), work);
        if (previous != null && previous.isOutdated()) {
            worker.succeedOutdated();
        }
        return new Worker() {
            @Override
            public Optional<String> failure() {
                return worker.failure();
            }

            @Override
            public Optional<Stall> stall() {
                return worker.stall();
            }

            @Override
            public boolean isOutdated() {
                return work.isOutdated();
            }

            /** The consumer group keeps the successor away from a shard until this worker has released it. */
            @Override
            public void close() {
                workers.remove(function.getName(), worker);
                closers.execute(() -> {
                    try (work) {
                        worker.close();
                        if (!closing) {
                            worker.awaitCalls();
                        }
                    }
                });
            }
        };
    }

    /** The operator configures the URLs of named handlers, so the allowed hosts do not apply to them. */
    private HandlerClient handler(FunctionInfo function) {
        FunctionSpec spec = settings.secrets().opened(function);
        boolean isNamed = spec.getUrl().isEmpty();
        String authorization = spec.getAuthorization();
        return new HandlerClient(
                new Endpoint(
                        isNamed ? named(spec.getHandler()) : URI.create(spec.getUrl()),
                        authorization.isEmpty() ? Map.of() : Map.of("Authorization", authorization),
                        List.of(),
                        false),
                new EndpointCaller(
                        isNamed ? AllowedHosts.ALL : new AllowedHosts(settings.hosts()),
                        SystemDefaultDnsResolver.INSTANCE,
                        environment.timers(),
                        Duration.ofSeconds(spec.getTimeoutSeconds()),
                        WorkerContext.MAX_CALLS),
                spec.getPartialResponses());
    }

    /** A version or alias after the name is ignored. */
    private URI named(String handler) {
        String name = Functions.handlerName(handler);
        return settings.handlers().stream()
                .filter(candidate -> candidate.name().equals(name))
                .map(NamedFunction::url)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no handler '" + name
                        + "'; the operator can add " + name + "=https://... to delivery.functions of the servers"));
    }

    private void checkAndReport(FunctionInfo function) {
        String failure = check(function);
        if (!closing) {
            var unused = cluster.reports()
                    .apply(ReportFunctionRequest.newBuilder()
                            .setName(function.getName())
                            .setId(function.getId())
                            .setVersion(function.getVersion())
                            .setCheckFailure(failure)
                            .build());
        }
    }

    /** Checks what the controllers cannot, without calling the handler. Returns the problem, or an empty string. */
    private String check(FunctionInfo function) {
        try (HandlerClient handler = handler(function)) {
            handler.check();
            registries.check(function.getSpec().getDecoding());
            FailureDestination destination = function.getSpec().getOnFailure();
            if (destination.hasBucket()) {
                ObjectStore store = settings.buckets().apply(destination.getBucket());
                String key = "aws/lambda/" + function.getId() + ".check-"
                        + Long.toHexString(environment.random("function-checks").nextLong());
                store.write(key, Content.of(new byte[0]), ObjectStore.Traits.NONE);
                var unused = store.deleteUnlessLocked(key);
            }
            return "";
        } catch (RuntimeException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Gives calls in progress a few seconds, and hands all shards over to other servers. */
    @Override
    public void close() {
        closing = true;
        runner.stopStarting();
        reporter.cancel();
        checks.shutdownNow();
        reconciler.finish(runner::stopAll);
        WorkerThreads.stop(closers);
        registries.close();
    }
}
