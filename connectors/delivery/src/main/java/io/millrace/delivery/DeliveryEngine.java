package io.millrace.delivery;

import io.millrace.client.MillraceClient;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.http.AllowedHost;
import io.millrace.delivery.http.AllowedHosts;
import io.millrace.delivery.http.BulkCalls;
import io.millrace.delivery.http.EndpointCaller;
import io.millrace.delivery.http.FunctionCalls;
import io.millrace.delivery.http.NamedFunction;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.delivery.shard.DeliveryMemory;
import io.millrace.delivery.shard.DeliveryWorker;
import io.millrace.delivery.shard.ErrorRetry;
import io.millrace.delivery.shard.Stall;
import io.millrace.delivery.shard.Target;
import io.millrace.delivery.sink.Place;
import io.millrace.delivery.sink.Places;
import io.millrace.delivery.sink.Sink;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.SchemaSpec;
import io.millrace.query.Query;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out deliveries on one server. It looks at the defined deliveries, has new destinations checked, and starts
 * and stops a worker for each delivery. Thread {@code millrace-delivery-1} does that, and may wait for consumer groups.
 * Thread {@code millrace-delivery-status-1} reports stalls, whatever the others wait for.
 * Threads {@code millrace-delivery-writer-N} wait for stores, {@code millrace-delivery-caller-N} for HTTP endpoints.
 */
public final class DeliveryEngine implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryEngine.class);
    private static final Duration LOOK = Duration.ofSeconds(1);
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);

    /** A worker that has failed counts as stalled until it has run for so long, or one that fails at each start would seem to work. */
    private static final Duration PROBATION = Duration.ofSeconds(30);

    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final String NO_START = "the worker cannot start: ";
    private static final int WRITERS = 16;
    private static final int CALLERS = 64;
    private static final int SHARE_READ_AHEAD = 32;
    /** Three dots may follow. */
    private static final int LONGEST_REASON = Deliveries.MAX_REASON - 3;

    /**
     * What a server tells it.
     *
     * @param places where buckets are
     * @param hosts what may be called for users
     * @param functions what transforms records
     * @param memory bytes of all objects that are gathered and written
     * @param arn name of a delivery in AWS' APIs
     * @param accessKey of a delivery's endpoint, opened; empty: it has none. Fails with an IllegalArgumentException when it cannot be opened
     */
    public record Settings(
            List<Place> places,
            List<AllowedHost> hosts,
            List<NamedFunction> functions,
            long memory,
            Function<Delivery, String> arn,
            Function<Delivery, String> accessKey) {}

    /**
     * What it knows of the cluster.
     *
     * @param deliveries all that are defined, as the server knows them now
     * @param reports takes what was found out about one; fails with a MillraceException when nobody takes it
     */
    public record Cluster(Supplier<List<Delivery>> deliveries, Consumer<ReportDeliveryRequest> reports) {}

    /** A worker and what it was started for. */
    private record Running(String id, long version, SchemaSpec schema, DeliveryWorker worker, long startedNanos) {

        boolean isOf(Delivery delivery) {
            return id.equals(delivery.getId())
                    && version == delivery.getVersion()
                    && schema.equals(delivery.getSchema())
                    && delivery.getStatus() == DeliveryStatus.DELIVERY_ACTIVE;
        }
    }

    private final Settings settings;
    private final Cluster cluster;
    private final Environment environment;
    private final RandomSource random;
    private final Places places;
    private final EndpointCaller endpoints;
    private final EndpointCaller functionCaller;
    private final FunctionCalls functions;
    private final ThreadPoolExecutor writers;
    private final ThreadPoolExecutor callers;
    private final ThreadPoolExecutor thread;
    private final DeliveryWorker.Parts parts;
    private final Timer timer;
    private final AtomicBoolean looking = new AtomicBoolean();
    private final Set<String> checking = ConcurrentHashMap.newKeySet();
    private final ThreadPoolExecutor statusThread;
    private final AtomicBoolean reporting = new AtomicBoolean();
    private final StallReports stalls;
    // Written by the engine's thread alone.
    private final Map<String, Running> running = new ConcurrentHashMap<>();
    private final Map<String, Stall> failedWorkers = new ConcurrentHashMap<>();
    private final Map<String, Long> notBefore = new HashMap<>();
    private volatile boolean closing;

    /**
     * Begins.
     *
     * @param client asked for when the first delivery starts; it stays its owner's, who closes it after this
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
        places = new Places(settings.places(), environment.random("delivery-places"));
        endpoints = new EndpointCaller(
                new AllowedHosts(settings.hosts()),
                SystemDefaultDnsResolver.INSTANCE,
                environment.timers(),
                EndpointCaller.LONGEST_REQUEST,
                CALLERS);
        // The operator has written their addresses, so none of them has to be allowed once more.
        functionCaller = new EndpointCaller(
                AllowedHosts.ALL,
                SystemDefaultDnsResolver.INSTANCE,
                environment.timers(),
                EndpointCaller.LONGEST_FUNCTION,
                CALLERS);
        functions = new FunctionCalls(settings.functions(), functionCaller);
        writers = pool("millrace-delivery-writer-", WRITERS);
        callers = pool("millrace-delivery-caller-", CALLERS);
        thread = pool("millrace-delivery-", 1);
        DeliveryMemory memory = new DeliveryMemory(settings.memory(), writers);
        DeliveryMetrics series = new DeliveryMetrics(metrics);
        series.memory(memory::held);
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
                series);
        statusThread = pool("millrace-delivery-status-", 1);
        stalls = new StallReports(cluster.reports(), series, environment.time());
        timer = environment.timers().every(LOOK, this::lookSoon);
    }

    /** Threads exist while there is work. The queue is bounded by a task for each shard. */
    private static ThreadPoolExecutor pool(String prefix, int most) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                most,
                most,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.numbered(prefix),
                new ThreadPoolExecutor.DiscardPolicy());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private void lookSoon() {
        unlessBusy(thread, looking, this::look);
        unlessBusy(
                statusThread,
                reporting,
                () -> stalls.update(cluster.deliveries().get(), this::stall));
    }

    private static void unlessBusy(ExecutorService thread, AtomicBoolean busy, Runnable task) {
        if (busy.compareAndSet(false, true)) {
            thread.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    LOG.error("Deliveries cannot be carried out for now", e);
                } finally {
                    busy.set(false);
                }
            });
        }
    }

    private Optional<Stall> stall(String delivery) {
        return Optional.ofNullable(failedWorkers.get(delivery))
                .or(() -> Optional.ofNullable(running.get(delivery))
                        .flatMap(it -> it.worker().stall()));
    }

    private void look() {
        Map<String, Delivery> defined = new HashMap<>();
        cluster.deliveries().get().forEach(delivery -> defined.put(delivery.getName(), delivery));
        for (Map.Entry<String, Running> entry : List.copyOf(running.entrySet())) {
            boolean wanted = Optional.ofNullable(defined.get(entry.getKey()))
                    .filter(entry.getValue()::isOf)
                    .isPresent();
            Optional<String> failure = entry.getValue().worker().failure();
            if (!wanted || failure.isPresent()) {
                running.remove(entry.getKey());
                entry.getValue().worker().close();
            }
            if (failure.isPresent()) {
                pause(entry.getKey(), failure.get());
            } else if (environment.time().monotonicNanos() - entry.getValue().startedNanos() > PROBATION.toNanos()) {
                failedWorkers.remove(entry.getKey());
            }
        }
        failedWorkers
                .keySet()
                .removeIf(name ->
                        !defined.containsKey(name) || defined.get(name).getStatus() != DeliveryStatus.DELIVERY_ACTIVE);
        notBefore.keySet().retainAll(defined.keySet());
        for (Delivery delivery : defined.values()) {
            if (closing) {
                return;
            }
            switch (delivery.getStatus()) {
                case DELIVERY_CREATING, DELIVERY_UPDATING -> checkSoon(delivery);
                case DELIVERY_ACTIVE -> start(delivery);
                default -> {
                    // nothing is to be done
                }
            }
        }
    }

    private void start(Delivery delivery) {
        String name = delivery.getName();
        long now = environment.time().monotonicNanos();
        boolean pauses = now - notBefore.getOrDefault(name, now) < 0;
        if (running.containsKey(name) || pauses) {
            return;
        }
        try {
            DeliveryWorker worker = DeliveryWorker.start(
                    parts,
                    DeliveryTargets.of(delivery, settings.arn(), settings.accessKey()),
                    new DeliveryWorker.Source(
                            Deliveries.group(name),
                            delivery.getSpec().getStreamName(),
                            DeliveryTargets.start(delivery)));
            running.put(name, new Running(delivery.getId(), delivery.getVersion(), delivery.getSchema(), worker, now));
            notBefore.remove(name);
            failedWorkers.computeIfPresent(name, (key, stall) -> stall.reason().startsWith(NO_START) ? null : stall);
        } catch (RuntimeException e) {
            pause(name, NO_START + (e instanceof IllegalArgumentException ? e.getMessage() : Stall.reason(e)));
            LOG.warn("Delivery {} cannot begin on this server, trying again: {}", name, e.getMessage());
        }
    }

    private void checkSoon(Delivery delivery) {
        if (checking.add(delivery.getName())) {
            writers.execute(() -> {
                try {
                    check(delivery);
                } finally {
                    checking.remove(delivery.getName());
                }
            });
        }
    }

    /** Before the next start. */
    private void pause(String delivery, String reason) {
        long since = Optional.ofNullable(failedWorkers.get(delivery))
                .map(Stall::sinceMillis)
                .orElseGet(environment.time()::wallMillis);
        failedWorkers.put(delivery, new Stall(Stall.Cause.WORKER, since, reason));
        notBefore.put(delivery, environment.time().monotonicNanos() + AFTER_FAILURE.toNanos());
    }

    /** Puts an object where the first ones would be, deletes it, and says how that went. An HTTP endpoint is not called. */
    private void check(Delivery delivery) {
        ReportDeliveryRequest.Builder report = ReportDeliveryRequest.newBuilder()
                .setName(delivery.getName())
                .setId(delivery.getId())
                .setVersion(delivery.getVersion());
        try {
            Target target = DeliveryTargets.of(delivery, settings.arn(), settings.accessKey());
            target.endpoint().ifPresent(endpoint -> endpoints.check(endpoint.url()));
            if (target.index().isPresent()) {
                target.endpoint().ifPresent(cluster -> BulkCalls.check(endpoints, cluster));
            }
            target.steps().forEach(this::check);
            for (Target.Check object : target.checks(
                    delivery.getSpec().getStreamName(), environment.time().wallMillis(), random.nextLong())) {
                Sink sink = places.sink(object.bucket());
                sink.write(object.key(), new ObjectBytes(), target.traits());
                sink.delete(object.key());
            }
            report.setStatus(DeliveryStatus.DELIVERY_ACTIVE);
        } catch (RuntimeException | StackOverflowError e) {
            if (closing) {
                return; // another server will check it
            }
            String reason = e instanceof IllegalArgumentException ? String.valueOf(e.getMessage()) : Stall.reason(e);
            report.setStatus(DeliveryStatus.DELIVERY_FAILED).setReason(QuotedText.shortened(reason, LONGEST_REASON));
        }
        try {
            cluster.reports().accept(report.build());
        } catch (MillraceException e) {
            LOG.warn(
                    "Nobody hears whether delivery {} can begin, trying again: {}", delivery.getName(), e.getMessage());
        }
    }

    /** What the controllers cannot know: functions are the servers' setting, and queries are read here. */
    private void check(RecordStep step) {
        if (step.kind() == RecordStep.Kind.CALL_FUNCTION) {
            var unused = functions.url(step.text());
        } else if (step.kind() == RecordStep.Kind.EXTRACT_KEYS) {
            var unused = Query.parse(step.text());
        }
    }

    /**
     * Delivers again what the next object among a delivery's errors has.
     *
     * @param after name of the object before; empty: from the first
     * @return empty: there is none. Fails with a SinkException or an IllegalArgumentException that says why nothing could be done
     */
    public CompletableFuture<Optional<ErrorRetry.Outcome>> retryErrors(String name, String after) {
        return CompletableFuture.supplyAsync(
                () -> {
                    Delivery delivery = cluster.deliveries().get().stream()
                            .filter(it -> it.getName().equals(name))
                            .findFirst()
                            .orElseThrow(() -> new IllegalArgumentException("there is no delivery " + name));
                    String stream = delivery.getSpec().getStreamName();
                    Target target = DeliveryTargets.of(delivery, settings.arn(), settings.accessKey());
                    return new ErrorRetry(parts, target, stream).next(stream, after);
                },
                callers);
    }

    /** Writes what the stores take now, and gives all shards to other servers. */
    @Override
    public void close() {
        closing = true;
        timer.cancel();
        thread.execute(() -> {
            List<Running> all = List.copyOf(running.values());
            running.clear();
            closeAll(all);
        });
        statusThread.shutdownNow();
        end(thread);
        end(callers);
        end(writers);
        endpoints.close();
        functionCaller.close();
        places.close();
    }

    /** At the same time, for each may wait for its store. */
    private static void closeAll(List<Running> all) {
        ExecutorService closers = pool("millrace-delivery-close-", Math.max(1, all.size()));
        all.forEach(one -> closers.execute(one.worker()::close));
        end(closers);
    }

    private static void end(ExecutorService executor) {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                executor.shutdownNow();
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
