package io.millrace.functions.stream;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerGroup.HeldShard;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.FailurePolicy;
import io.millrace.client.MillraceClient;
import io.millrace.client.PreparedRange;
import io.millrace.client.ShardProcessor;
import io.millrace.client.StartPosition;
import io.millrace.common.env.Timers;
import io.millrace.common.function.Functions;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.functions.call.FunctionWorker;
import io.millrace.functions.call.RecordFilters;
import io.millrace.functions.call.WorkerContext;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.storage.v1.ShardProgress;
import io.millrace.workers.Stall;
import io.millrace.workers.WatchedRegistry;
import io.millrace.workers.WorkerThreads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs a function on this server, as a worker of the consumer group that divides the stream's shards among the servers. */
public final class StreamWorker implements FunctionWorker {

    private static final Duration TICK = Duration.ofMillis(100);

    /** The shards divide this much JSON among themselves. Each has its own share, so a stalled one does not stop the others. */
    private static final long BUFFER_BYTES = 24 << 20;

    private static final long MIN_SHARD_BYTES = 256 << 10;
    private static final long MAX_SHARD_BYTES = 8 << 20;
    private static final long READ_AHEAD_BYTES = 8 << 20;
    private static final int SNAPSHOT_THREADS = 16;

    /** A shard that is behind and has had no records for this long cannot be read. */
    private static final long MAX_SILENCE_MILLIS = 60_000;

    private static final FailurePolicy OFFER_AGAIN = FailurePolicy.stop()
            .withAttempts(Integer.MAX_VALUE)
            .withPauses(Duration.ofMillis(1), Duration.ofMillis(200));

    private record Silence(long processed, long sinceMillis) {}

    private final WorkerContext context;
    private final Optional<WatchedRegistry> registry;
    private final RecordFilters filters;
    private final FailureOutputs outputs;
    private final ExecutorService calls;
    private final ExecutorService snapshots;
    private final Map<String, ShardRunner> shards = new ConcurrentHashMap<>();
    private final ConsumerGroup group;
    private final Timers.Timer ticks;
    private Map<String, Silence> silences = Map.of();
    private volatile long overdueMillis = Long.MIN_VALUE;
    private volatile Optional<String> stopped = Optional.empty();

    /**
     * Joins the group and starts to call the handler.
     *
     * @throws MillraceException if the servers do not admit the worker
     */
    public StreamWorker(WorkerContext context, MillraceClient client, Optional<WatchedRegistry> registry) {
        this.registry = registry;
        this.context = context;
        FunctionSpec spec = context.spec();
        filters = new RecordFilters(
                spec.getFiltersList(),
                registry.map(it -> new RecordDecoder(it, context.environment().time())));
        outputs = FailureOutputs.of(client);
        calls = WorkerThreads.pool("millrace-function-" + context.name() + "-call-", WorkerContext.MAX_CALLS);
        snapshots = WorkerThreads.pool("millrace-function-" + context.name() + "-store-", SNAPSHOT_THREADS);
        ConsumerGroup.Builder builder = client.consumerGroup(Functions.group(context.name())).stream(
                        spec.getStreamName(), start(context.function()))
                .definitionId(context.function().getId())
                .onEncryptedRecords(context.copies()::noteEncrypted)
                .manualCheckpoints()
                .deaggregate(spec.getDeaggregate())
                .onFailure(OFFER_AGAIN)
                .onShardStopped(shard -> stopped = Optional.of(shard.shardId() + ": "
                        + shard.failure().map(Throwable::getMessage).orElse("it cannot be read")))
                .batchRecords(Math.max(1000, spec.getBatchSize()))
                .bufferBytes(READ_AHEAD_BYTES);
        if (!spec.getConsumerName().isEmpty()) {
            builder.fanOut(spec.getConsumerName());
        }
        group = builder.startBatches(Processor::new);
        ticks = context.environment().timers().every(TICK, this::tick);
    }

    /** LATEST counts from the function's creation, because records may arrive before the first worker starts. */
    private static StartPosition start(FunctionInfo function) {
        StartingPosition start = function.getSpec().getStart();
        return switch (start.getType()) {
            case TRIM_HORIZON -> StartPosition.trimHorizon();
            case AT_TIMESTAMP -> StartPosition.at(Instant.ofEpochMilli(start.getTimestampMillis()));
            default -> StartPosition.at(Instant.ofEpochMilli(function.getCreatedMillis()));
        };
    }

    private void tick() {
        shards.values().removeIf(ShardRunner::isReleased);
        long share = share();
        shards.values().forEach(shard -> {
            shard.overdue(overdueMillis);
            shard.tick(share);
        });
    }

    @Override
    public void succeedOutdated() {
        overdueMillis = context.nowMillis();
    }

    @Override
    public void awaitCalls() {
        WorkerThreads.stop(calls);
    }

    private long share() {
        return Math.max(MIN_SHARD_BYTES, Math.min(MAX_SHARD_BYTES, BUFFER_BYTES / Math.max(1, shards.size())));
    }

    @Override
    public Optional<String> failure() {
        return stopped.or(() ->
                group.isRunning() ? Optional.empty() : Optional.of("the worker is no longer in its consumer group"));
    }

    @Override
    public List<Stall> stalls() {
        long now = context.nowMillis();
        List<Stall> stalls = new ArrayList<>();
        Optional<Stall> waiting = registry.flatMap(WatchedRegistry::stall);
        waiting.ifPresent(stalls::add);
        Map<String, Silence> silent = new HashMap<>();
        long age = 0;
        for (HeldShard held : group.shards()) {
            // A shard has no runner while it waits for the end of its earlier lease.
            Optional<ShardRunner> runner = Optional.ofNullable(shards.get(held.shardId()));
            runner.ifPresent(shard -> shard.caughtUp(held.millisBehindLatest() == 0));
            long oldest = runner.map(shard -> shard.oldestArrival().orElse(now)).orElse(now);
            age = Math.max(age, Math.max(held.millisBehindLatest(), now - oldest));
            Optional<Stall> stall = runner.flatMap(ShardRunner::stall);
            if (held.millisBehindLatest() > 0
                    && !runner.map(ShardRunner::isFull).orElse(false)) {
                Silence before = silences.get(held.shardId());
                Silence silence = before != null && before.processed() == held.processedRecords()
                        ? before
                        : new Silence(held.processedRecords(), now);
                silent.put(held.shardId(), silence);
                if (stall.isEmpty() && waiting.isEmpty() && now - silence.sinceMillis() >= MAX_SILENCE_MILLIS) {
                    stall = Optional.of(unread(runner.isPresent(), silence.sinceMillis()));
                }
            }
            stall.ifPresent(it -> stalls.add(it.of(held.shardId())));
        }
        silences = silent;
        context.metrics().age(context.name(), OptionalLong.of(age));
        return stalls;
    }

    private static Stall unread(boolean hasRunner, long sinceMillis) {
        return hasRunner
                ? new Stall(
                        Stall.Cause.SOURCE,
                        sinceMillis,
                        "the shard cannot be read; see this server's log and `millrace cluster status`")
                : new Stall(
                        Stall.Cause.WORKER,
                        sinceMillis,
                        "the worker has not started on the shard; pause and resume the function");
    }

    @Override
    public void close() {
        shards.values().forEach(ShardRunner::leave);
        group.close();
        shards.values().forEach(ShardRunner::leaseLost);
        ticks.cancel();
        context.handler().close();
        calls.shutdownNow();
        snapshots.shutdownNow();
    }

    /** Creates the runner of a shard once the group has said which shard it is. */
    private final class Processor implements ShardProcessor {

        private @Nullable ShardRunner runner;

        @Override
        public void started(String stream, String shardId, Optional<PreparedRange> prepared)
                throws InvalidProtocolBufferException {
            ShardProgress stored =
                    ShardProgress.parseFrom(prepared.map(PreparedRange::state).orElseGet(() -> new byte[0]));
            ShardThreads threads = new ShardThreads(calls, snapshots, TimeUnit.NANOSECONDS::timedWait);
            runner = new ShardRunner(context, shardId, stored, filters, outputs, threads);
            shards.put(shardId, runner);
            runner.tick(share());
        }

        @Override
        public void process(List<ConsumerRecord> records, Checkpointer checkpointer)
                throws InterruptedException, ShardRunner.NoRoomException {
            Objects.requireNonNull(runner).process(records, checkpointer);
        }

        @Override
        public void shardEnded(Checkpointer checkpointer) throws InterruptedException {
            Objects.requireNonNull(runner).shardEnded(checkpointer);
        }

        @Override
        public void handOver(Checkpointer checkpointer) throws InterruptedException {
            if (runner != null) {
                runner.handOver(checkpointer);
            }
        }

        @Override
        public void leaseLost() {
            if (runner != null) {
                runner.leaseLost();
            }
        }
    }
}
