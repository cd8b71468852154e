package io.millrace.client.internal;

import io.grpc.ManagedChannel;
import io.millrace.client.AccessClient;
import io.millrace.client.AdminClient;
import io.millrace.client.BatchProducer;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerGroup.HeldShard;
import io.millrace.client.DeliveryClient;
import io.millrace.client.EncryptionClient;
import io.millrace.client.ErasureClient;
import io.millrace.client.FunctionClient;
import io.millrace.client.GroupAdmin;
import io.millrace.client.OperationsClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.QueueClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ReplayProducer;
import io.millrace.client.SchemaClient;
import io.millrace.client.ShardReader;
import io.millrace.client.ShardSetReader;
import io.millrace.client.TopicClient;
import io.millrace.client.TopicDescription;
import io.millrace.client.TransactionClient;
import io.millrace.client.internal.admin.GrpcAccessClient;
import io.millrace.client.internal.admin.GrpcAdminClient;
import io.millrace.client.internal.admin.GrpcDeliveryClient;
import io.millrace.client.internal.admin.GrpcEncryptionClient;
import io.millrace.client.internal.admin.GrpcErasureClient;
import io.millrace.client.internal.admin.GrpcFunctionClient;
import io.millrace.client.internal.admin.GrpcGroupAdmin;
import io.millrace.client.internal.admin.GrpcOperationsClient;
import io.millrace.client.internal.admin.GrpcRegistryClient;
import io.millrace.client.internal.admin.GrpcSchemaClient;
import io.millrace.client.internal.admin.GrpcTopicClient;
import io.millrace.client.internal.admin.GrpcTransactionClient;
import io.millrace.client.internal.admin.OriginCalls;
import io.millrace.client.internal.group.DeadLetterEncryption;
import io.millrace.client.internal.group.DeadLetterOrigins;
import io.millrace.client.internal.group.DeadLetters;
import io.millrace.client.internal.group.DecodingMemory;
import io.millrace.client.internal.group.GroupWorker;
import io.millrace.client.internal.group.OutputProducers;
import io.millrace.client.internal.group.StreamFeeds;
import io.millrace.client.internal.group.WorkerParts;
import io.millrace.client.internal.group.WorkerPool;
import io.millrace.client.internal.group.WorkerSettings;
import io.millrace.client.internal.kpl.AggregateDecoder;
import io.millrace.client.internal.map.ShardMap;
import io.millrace.client.internal.map.ShardMapFollower;
import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.client.internal.net.ClientChannels;
import io.millrace.client.internal.net.CloseActions;
import io.millrace.client.internal.net.UnaryCalls;
import io.millrace.client.internal.produce.ShardLimits;
import io.millrace.client.internal.produce.StreamBatchProducer;
import io.millrace.client.internal.produce.StreamProducer;
import io.millrace.client.internal.produce.StreamReplayProducer;
import io.millrace.client.internal.queue.GrpcQueueClient;
import io.millrace.client.internal.read.BufferedShardSet;
import io.millrace.client.internal.read.EngineReader;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.client.registry.RegistryClient;
import io.millrace.client.tracing.ClientTracing;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Environment;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.net.Endpoint;
import io.millrace.proto.api.v1.ShardBlock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Creates the major components of a client and wires them together. No other class does so. This class is thread-safe.
 */
public final class ClientCore implements AutoCloseable {

    private final Parts parts;
    private final ClientChannels channels;
    private final AdminClient admin;
    private final AccessClient access;
    private final DeliveryClient deliveries;
    private final SchemaClient schemas;
    private final RegistryClient registry;
    private final FunctionClient functions;
    private final TopicClient topics;
    private final EncryptionClient encryption;
    private final OriginCalls origins;
    private final ErasureClient erasure;
    private final UnaryCalls unaryCalls;
    private final TransactionClient transactions;
    private final QueueClient queues;
    private final OperationsClient operations;
    private final GroupAdmin groups;
    private final DataCalls data;
    private final ExecutorService mapThread;
    private final SharedMaps maps;
    private final ShardLimits shardLimits;
    private final Optional<ExecutorService> ownCallbacks;
    private final Executor callbacks;
    // All workers stop taking records before the client waits for any of them.
    private final CloseActions workersToStop = new CloseActions();
    private final CloseActions workersToAwait = new CloseActions();
    private final DecodingMemory decoding = DecodingMemory.ofHeap();

    /**
     * The dependencies and settings from which a client is built.
     *
     * @param endpoints the bootstrap servers
     * @param opener the function that opens a channel to an endpoint
     * @param environment the clock, timers and source of randomness
     * @param ownedEnvironment the same environment, if the client is responsible for closing it
     * @param callbacks the executor on which producer futures complete, or empty to use a dedicated thread
     * @param requestTimeout the timeout of a single data request
     * @param adminTimeout the timeout of an admin call, including retries
     * @param metrics the collector for the metrics of producers and consumers
     * @param tracing carries the trace context through records
     * @param zone the zone in which the client runs, if it is known
     */
    public record Parts(
            List<String> endpoints,
            Function<String, ManagedChannel> opener,
            Environment environment,
            Optional<SystemEnvironment> ownedEnvironment,
            Optional<Executor> callbacks,
            Duration requestTimeout,
            Duration adminTimeout,
            ClientMetrics metrics,
            ClientTracing tracing,
            Optional<String> zone) {}

    public ClientCore(Parts parts) {
        this.parts = parts;
        channels = new ClientChannels(
                parts.endpoints(), parts.opener(), parts.environment().time(), parts.zone());
        BlockingCalls calls = new BlockingCalls(channels, parts.environment());
        operations = new GrpcOperationsClient(calls, parts.adminTimeout());
        admin = new GrpcAdminClient(
                calls, parts.adminTimeout(), () -> parts.environment().time().monotonicNanos());
        access = new GrpcAccessClient(
                calls, parts.adminTimeout(), parts.environment().random("password-salts"));
        groups = new GrpcGroupAdmin(calls, parts.adminTimeout());
        deliveries = new GrpcDeliveryClient(calls, parts.adminTimeout());
        registry = new GrpcRegistryClient(calls, parts.adminTimeout());
        schemas = new GrpcSchemaClient(calls, parts.adminTimeout());
        functions = new GrpcFunctionClient(calls, parts.adminTimeout());
        topics = new GrpcTopicClient(calls, parts.adminTimeout());
        origins = new OriginCalls(calls, parts.adminTimeout());
        encryption = new GrpcEncryptionClient(calls, parts.adminTimeout());
        unaryCalls = new UnaryCalls(calls, parts.adminTimeout());
        erasure = new GrpcErasureClient(calls, parts.adminTimeout());
        transactions = new GrpcTransactionClient(calls, parts.adminTimeout());
        queues = new GrpcQueueClient(calls, parts.adminTimeout(), parts.requestTimeout());
        data = new DataCalls(calls, parts.requestTimeout());
        // An update that arrives after the client is closed is ignored, but its task must run to release the buffer.
        mapThread = thread("millrace-client-maps", (task, closed) -> task.run());
        maps = new SharedMaps(channels, parts.environment(), mapThread);
        shardLimits = new ShardLimits(channels, parts.requestTimeout());
        ownCallbacks = parts.callbacks().isPresent()
                ? Optional.empty()
                : Optional.of(thread("millrace-client-callbacks", new ThreadPoolExecutor.AbortPolicy()));
        callbacks = parts.callbacks().or(() -> ownCallbacks).orElseThrow();
    }

    public OperationsClient operations() {
        return operations;
    }

    public AdminClient admin() {
        return admin;
    }

    public GroupAdmin groups() {
        return groups;
    }

    public DeliveryClient deliveries() {
        return deliveries;
    }

    public TopicClient topics() {
        return topics;
    }

    public UnaryCalls unaryCalls() {
        return unaryCalls;
    }

    public TransactionClient transactions() {
        return transactions;
    }

    public ErasureClient erasure() {
        return erasure;
    }

    public EncryptionClient encryption() {
        return encryption;
    }

    public SchemaClient schemas() {
        return schemas;
    }

    public RegistryClient registry() {
        return registry;
    }

    public FunctionClient functions() {
        return functions;
    }

    public QueueClient queues() {
        return queues;
    }

    public AccessClient access() {
        return access;
    }

    public DataCalls data() {
        return data;
    }

    public Environment environment() {
        return parts.environment();
    }

    public Producer producer(String stream, ProducerOptions options) {
        return producer(stream, options, callbacks, parts.tracing(), block -> {});
    }

    /** A worker's producers have no callbacks of the application, so they need not wait for the callback thread. */
    private Producer workerProducer(
            String stream, ProducerOptions options, ClientTracing tracing, Consumer<ShardBlock.Builder> stamp) {
        return producer(stream, options, Runnable::run, tracing, stamp);
    }

    private Producer producer(
            String stream,
            ProducerOptions options,
            Executor results,
            ClientTracing tracing,
            Consumer<ShardBlock.Builder> stamp) {
        ShardMapFollower follower = maps.acquire(stream);
        Runnable release = maps.releaser(stream, follower);
        try {
            ShardMap first = mapOf(stream, follower);
            return new StreamProducer(
                    first,
                    options,
                    new StreamProducer.Parts(
                            follower,
                            channels,
                            parts.environment(),
                            results,
                            shardLimits,
                            parts.metrics(),
                            tracing,
                            stamp,
                            release));
        } catch (RuntimeException e) {
            release.run();
            throw e;
        }
    }

    public BatchProducer batchProducer(String stream) {
        return batches(stream, (follower, producer) -> producer);
    }

    /** Creates a replay producer; blocks until the stream's shard map is available. */
    public ReplayProducer replayProducer(String stream) {
        return batches(
                stream,
                (follower, producer) -> new StreamReplayProducer(stream, follower, parts.environment(), producer));
    }

    /** Creates a reader without shards; blocks until the stream's shard map is available. */
    public ShardSetReader shardSetReader(String stream, long bufferBytes) {
        ShardMapFollower follower = maps.acquire(stream);
        Runnable release = maps.releaser(stream, follower);
        try {
            return new BufferedShardSet(
                    mapOf(stream, follower),
                    bufferBytes,
                    new EngineReader.Parts(follower, channels, parts.environment(), release));
        } catch (RuntimeException e) {
            release.run();
            throw e;
        }
    }

    private <T> T batches(String stream, BiFunction<ShardMapFollower, StreamBatchProducer, T> wrap) {
        ShardMapFollower follower = maps.acquire(stream);
        Runnable release = maps.releaser(stream, follower);
        try {
            var unused = mapOf(stream, follower);
            return wrap.apply(
                    follower,
                    new StreamBatchProducer(
                            stream, follower, channels, parts.environment(), parts.requestTimeout(), release));
        } catch (RuntimeException e) {
            release.run();
            throw e;
        }
    }

    public ShardReader reader(String stream, ReaderOptions options) {
        ShardMapFollower follower = maps.acquire(stream);
        Runnable release = maps.releaser(stream, follower);
        try {
            ShardMap first = mapOf(stream, follower);
            return new EngineReader(
                    first, options, new EngineReader.Parts(follower, channels, parts.environment(), release));
        } catch (RuntimeException e) {
            release.run();
            throw e;
        }
    }

    /**
     * Starts a consumer group worker and waits until it has joined.
     *
     * @param onStopped the callback that is notified when a shard stops
     * @throws MillraceException if the servers reject the worker
     */
    public ConsumerGroup consumerGroup(WorkerSettings settings, Consumer<HeldShard> onStopped) {
        settings.consumer()
                .ifPresent(consumer -> settings.streams().keySet().forEach(stream -> register(stream, consumer)));
        WorkerParts workerParts = new WorkerParts(
                channels,
                parts.environment(),
                WorkerPool.named(settings.application(), settings.threads()),
                new StreamFeeds(settings.consumer(), channels, parts.environment(), maps::acquire, maps::release),
                new DeadLetters(
                        settings.application(),
                        settings.failures().deadLetterStream(),
                        new DeadLetterOrigins(
                                origins::recordDeadLetters,
                                parts.environment().time(),
                                new DeadLetterEncryption(
                                        encryption, admin, parts.environment().time(), settings.onEncrypted())),
                        stream -> workerProducer(stream, ProducerOptions.defaults(), ClientTracing.NONE, block -> {})),
                new OutputProducers((stream, stamp) -> workerProducer(
                        stream, settings.output().orElseGet(ProducerOptions::defaults), parts.tracing(), stamp)),
                AggregateDecoder::decode,
                decoding,
                parts.metrics(),
                parts.tracing());
        workerParts.deadLetters().check(stream -> topics.describe(stream).cleaning() != TopicDescription.Cleaning.NONE);
        GroupWorker worker = new GroupWorker(settings, onStopped, workerParts);
        worker.start(parts.adminTimeout());
        worker.onEnd(workersToStop.add(worker::beginClose));
        worker.onEnd(workersToAwait.add(worker::closeWithClient));
        return worker;
    }

    private void register(String stream, String consumer) {
        try {
            admin.registerConsumer(stream, consumer);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.RESOURCE_IN_USE) {
                throw e;
            }
        }
    }

    private ShardMap mapOf(String stream, ShardMapFollower follower) {
        try {
            ShardMap first = follower.first().get(parts.adminTimeout().toNanos(), TimeUnit.NANOSECONDS);
            // The first map may be stale if another producer or reader requested it long ago.
            return follower.current().orElse(first);
        } catch (ExecutionException e) {
            throw GrpcErrors.fromStatus(e);
        } catch (TimeoutException e) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "no server returned the shard map of " + stream + ": tried " + channels.all()
                            + follower.lastFailure()
                                    .map(last -> "; at last: " + last.getMessage())
                                    .orElse(""),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MillraceException(ErrorCode.TIMEOUT, "interrupted while waiting for the shard map", e);
        }
    }

    /**
     * Creates an executor with one daemon thread that exists only while there is work. The submitters bound its queue:
     * it holds only what fits in the producers' buffers, or the shard maps of streams.
     */
    private static ExecutorService thread(String name, RejectedExecutionHandler afterClose) {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                1, 1, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), DaemonThreads.named(name), afterClose);
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    @Override
    public void close() {
        workersToStop.run();
        workersToAwait.run();
        maps.close();
        channels.close();
        mapThread.shutdown();
        ownCallbacks.ifPresent(ExecutorService::shutdown);
        parts.ownedEnvironment().ifPresent(SystemEnvironment::close);
    }

    /**
     * Parses one endpoint or a comma-separated list of endpoints.
     *
     * @throws MillraceException with INVALID_ARGUMENT and a message that describes the expected format
     */
    public static List<String> checkedEndpoints(String endpoints) {
        try {
            return Endpoint.parseAll(endpoints, Endpoint.GRPC_PORT).stream()
                    .map(Endpoint::toString)
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
        }
    }
}
