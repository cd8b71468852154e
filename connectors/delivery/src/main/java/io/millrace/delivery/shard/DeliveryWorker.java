package io.millrace.delivery.shard;

import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerGroup.HeldShard;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.FailurePolicy;
import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.PreparedRange;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardProcessor;
import io.millrace.client.StartPosition;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.Backup;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.function.FunctionCalls;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.delivery.sink.Places;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.TableReport;
import io.millrace.workers.Stall;
import io.millrace.workers.WorkInProgress;
import io.millrace.workers.Worker;
import io.millrace.workers.http.EndpointCalls;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A delivery's work on this server: one worker of the consumer group that shares the stream's shards among all servers. Thread-safe.
 */
public final class DeliveryWorker implements Worker {

    /** Less than the hand-over time of the group, so that a shard is never taken away while its last object is written. */
    private static final Duration LEAVING = Duration.ofSeconds(20);

    /** A shard that finds no memory is given its records again, without end. */
    private static final FailurePolicy AGAIN = FailurePolicy.stop()
            .withAttempts(Integer.MAX_VALUE)
            .withPauses(Duration.ofMillis(50), Duration.ofSeconds(2));

    /** How long the successor of an outdated worker reads before it writes. Frequent erasures would otherwise starve a delivery. */
    private static final Duration CATCHING_UP = Duration.ofSeconds(1);

    private final Parts parts;
    private final DeliveryMetrics.Series series;
    private final Set<ShardOutput> shards = ConcurrentHashMap.newKeySet();
    private final ReadWatch reads;
    private final DeliveryParts shardParts;
    /** Shared by all shards if the destination is a table. */
    private final Optional<TableWriter> table;

    /** Present if the destination keeps positions. */
    private final Optional<PositionGuard> guard;

    private final SharingCheck sharing;
    private final BooleanSupplier hasNewColumns;
    private final Erasures erasures;

    private volatile Optional<String> stopped = Optional.empty();
    private volatile @Nullable ConsumerGroup group;

    /**
     * What all workers of a server share.
     *
     * @param endpoints makes the requests of deliveries that have an endpoint
     * @param functions transform records
     * @param writers runs what waits for stores
     * @param callers runs what waits for endpoints and functions, so that one that hangs holds up no store
     * @param readAhead bytes that each worker reads ahead
     * @param catalog the catalog of tables whose deliveries name none
     * @param server tells this server from the others
     */
    public record Parts(
            Supplier<MillraceClient> client,
            Places places,
            EndpointCalls endpoints,
            FunctionCalls functions,
            DeliveryMemory memory,
            long readAhead,
            Executor writers,
            Executor callers,
            Environment environment,
            DeliveryMetrics metrics,
            CatalogSettings catalog,
            String server) {

        /** Returns the parts for a retry of a delivery's errors, which asks nobody twice. */
        public DeliveryParts forRetry(Target target, String stream, Safeguards safeguards) {
            return new DeliveryParts(
                    target.once(),
                    places::sink,
                    endpoints,
                    functions,
                    memory,
                    environment,
                    callers,
                    metrics.of(target.name(), stream),
                    Overlap.NONE,
                    new LoadQueue(callers, environment.timers(), Duration.ZERO),
                    safeguards);
        }

        /** Returns a new sink for a delivery's table without contacting it, or empty if it has another destination. */
        public Optional<TableSink> table(
                Target target, String stream, BiFunction<String, ObjectBytes, ObjectBytes> withoutErased) {
            if (!(target.output() instanceof Output.Table table)) {
                return Optional.empty();
            }
            Supplier<Set<String>> shardIds = () -> client.get().admin().listShards(stream).stream()
                    .map(ShardDescription::shardId)
                    .collect(Collectors.toSet());
            Supplier<ObjectStore> bucket = () -> places.sink(target.route().bucket());
            return Optional.of(table.sinks()
                    .apply(
                            target.route(),
                            new TableSink.Context(
                                    places,
                                    endpoints,
                                    catalog,
                                    environment,
                                    metrics.of(target.name(), stream),
                                    shardIds,
                                    withoutErased,
                                    commit -> new RetryCommits(bucket.get(), target, stream).note(commit),
                                    position -> new ShardEnds(bucket.get(), target, stream).isLater(position))));
        }
    }

    /**
     * What to read.
     *
     * @param group name of the consumer group
     * @param start where a group that never read the stream begins
     * @param overlap the records that may have been delivered before a restore
     * @param allowsPositionRows whether the cluster's feature level lets a database keep positions
     * @param allowsCompaction whether that level lets the files of a table be merged
     * @param hasNewColumns whether the column list has changed, so that records must wait for the next worker
     */
    public record Source(
            String group,
            String stream,
            StartPosition start,
            Overlap overlap,
            BooleanSupplier allowsPositionRows,
            BooleanSupplier allowsCompaction,
            BooleanSupplier hasNewColumns) {}

    /**
     * How a worker heeds erasures.
     *
     * @param work ends with the worker's last task
     * @param isSuccessor whether the previous worker has dropped its records, which have then waited long enough
     * @param withoutErased see {@link TableSink.Context#withoutErased}
     */
    public record Erasures(
            Safeguards safeguards,
            WorkInProgress.Work work,
            boolean isSuccessor,
            BiFunction<String, ObjectBytes, ObjectBytes> withoutErased) {}

    private DeliveryWorker(Parts parts, Target target, Source source, Erasures erasures) {
        this.erasures = erasures;
        this.parts = parts;
        hasNewColumns = source.hasNewColumns();
        reads = new ReadWatch(parts.environment().time());
        Optional<TableSink> sink = parts.table(target, source.stream(), erasures.withoutErased());
        series = parts.metrics().begin(target.name(), source.stream(), this::ageMillis);
        shardParts = new DeliveryParts(
                target,
                parts.places()::sink,
                parts.endpoints(),
                parts.functions(),
                parts.memory(),
                parts.environment(),
                erasures.work().including(target.calls() ? parts.callers() : parts.writers()),
                series,
                source.overlap(),
                // A warehouse runs one load at a time, so more threads would only wait for its lock.
                new LoadQueue(
                        MoreExecutors.newSequentialExecutor(parts.callers()),
                        parts.environment().timers(),
                        LoadQueue.LINGER),
                erasures.safeguards());
        table = sink.map(it -> new TableWriter(it, shardParts, parts.writers(), source.allowsCompaction()));
        guard = PositionGuard.of(
                shardParts,
                new LostRecords.Source(
                        source.stream(),
                        source.start(),
                        () -> parts.client().get().admin().listShards(source.stream()),
                        () -> parts.client().get().shardSetReader(source.stream(), parts.readAhead())),
                () -> parts.table(target, source.stream(), erasures.withoutErased()),
                source.allowsPositionRows());
        sharing = new SharingCheck(
                parts.server(),
                Stream.concat(Stream.of(target.route().bucket()), target.route().backup().map(Backup::bucket).stream())
                        .flatMap(bucket -> parts.places().marks(bucket).stream())
                        .toList(),
                () -> parts.client().get().groups().describeGroup(source.group()).workers().stream()
                        .map(GroupDescription.Worker::id)
                        .toList(),
                parts.environment(),
                parts.writers());
    }

    /**
     * Joins the group and begins to write.
     *
     * @throws MillraceException when the servers do not take the worker in
     */
    public static DeliveryWorker start(Parts parts, Target target, Source source, Erasures erasures) {
        DeliveryWorker worker = new DeliveryWorker(parts, target, source, erasures);
        try {
            worker.group = parts.client().get().consumerGroup(source.group()).stream(source.stream(), source.start())
                    .definitionId(target.id())
                    .workerId(worker.sharing.newWorkerId())
                    .manualCheckpoints()
                    .onFailure(AGAIN)
                    .onShardStopped(worker::stop)
                    .bufferBytes(parts.readAhead())
                    .startBatches(() -> worker.new Processor());
            worker.sharing.start();
            return worker;
        } catch (RuntimeException e) {
            worker.guard.ifPresent(PositionGuard::close);
            worker.table.ifPresent(TableWriter::close);
            worker.series.close();
            throw e;
        }
    }

    private void stop(HeldShard shard) {
        stopped = Optional.of(shard.stream() + "/" + shard.shardId() + ": "
                + shard.failure().map(Reasons::of).orElse("it cannot be read"));
    }

    /** Why it must be started anew: it has left the group, or one of its shards stands still. Empty: it works. */
    @Override
    public Optional<String> failure() {
        ConsumerGroup joined = group;
        return shards.stream()
                .flatMap(shard -> shard.broken().stream())
                .findFirst()
                .or(() -> stopped)
                .or(() -> joined != null && joined.isRunning()
                        ? Optional.empty()
                        : Optional.of("the worker is no longer in its consumer group"));
    }

    /** What keeps one of its shards from making progress; empty: nothing does. Called every few seconds. */
    @Override
    public synchronized Optional<Stall> stall() {
        ConsumerGroup joined = group;
        // The shards share what is read ahead, so one that takes no records can keep the others from reading.
        boolean wantsRecords = shards.stream().noneMatch(ShardOutput::isFull);
        Optional<Stall> unread = reads.stall(joined != null && wantsRecords ? joined.shards() : List.of());
        return sharing.stall()
                .or(() -> guard.flatMap(PositionGuard::stall))
                .or(() -> Stall.first(
                        Stream.concat(unread.stream(), shards.stream().flatMap(shard -> shard.stall().stream()))));
    }

    /** Returns what this server has last seen of the delivery's table. */
    public Optional<TableReport> tableReport() {
        return table.flatMap(TableWriter::report);
    }

    private long ageMillis() {
        long now = parts.environment().time().wallMillis();
        long oldest = shards.stream()
                .map(ShardOutput::oldestArrival)
                .filter(OptionalLong::isPresent)
                .mapToLong(arrival -> now - arrival.getAsLong())
                .max()
                .orElse(0);
        ConsumerGroup joined = group;
        List<HeldShard> held = joined == null ? List.of() : joined.shards();
        return Math.max(
                oldest,
                held.stream().mapToLong(HeldShard::millisBehindLatest).max().orElse(0));
    }

    @Override
    public boolean isOutdated() {
        return erasures.work().isOutdated();
    }

    /** Writes what the store takes now, unless it may have been erased, and gives the shards to others. */
    @Override
    public void close() {
        sharing.close();
        shards.forEach(isOutdated() ? ShardOutput::abandon : ShardOutput::hurry);
        ConsumerGroup joined = group;
        if (joined != null) {
            joined.close();
        }
        guard.ifPresent(PositionGuard::close);
        shards.forEach(ShardOutput::abandon);
        table.ifPresent(TableWriter::close);
        series.close();
        erasures.work().close();
    }

    /** There is no room for the record now. */
    private static final class NoRoomException extends Exception {

        private static final long serialVersionUID = 1;

        NoRoomException() {
            super("no memory is left for objects", null, false, false);
        }
    }

    /** One shard, as the group gives and takes it. */
    private final class Processor implements ShardProcessor {

        private final GroupLease lease = new GroupLease();
        private @Nullable ShardOutput delivery;
        private Optional<Mark> checkpoint = Optional.empty();
        private boolean isLate = erasures.isSuccessor();

        @Override
        public void resumesAfter(SequenceNumber record, OptionalInt subSequenceNumber) {
            checkpoint = Optional.of(new Mark(record, subSequenceNumber.orElse(Integer.MAX_VALUE)));
        }

        @Override
        public void started(String stream, String shardId, Optional<PreparedRange> prepared) {
            String name = stream + "/" + shardId;
            lease.guarded = guard.map(it -> it.add(shardId, checkpoint));
            ShardOutput made = table.isPresent()
                    ? table.get().add(name, lease)
                    : new ShardDelivery(
                            name,
                            shardParts,
                            lease,
                            prepared.map(range -> new Prepared(
                                    new Mark(
                                            range.sequenceNumber(),
                                            range.subSequenceNumber().orElse(Integer.MAX_VALUE)),
                                    RangePlan.of(range.state()))),
                            RangePlan::finished);
            delivery = made;
            shards.add(made);
        }

        private void release() {
            lease.guarded.ifPresent(PositionGuard.Shard::close);
            shards.remove(delivery());
        }

        private ShardOutput delivery() {
            return Optional.ofNullable(delivery)
                    .orElseThrow(() -> new IllegalStateException("the shard was not started"));
        }

        @Override
        public void process(List<ConsumerRecord> records, Checkpointer checkpointer) throws NoRoomException {
            lease.checkpointer = checkpointer;
            if (hasNewColumns.getAsBoolean()) {
                throw new NoRoomException();
            }
            for (ConsumerRecord record : records) {
                if (!sharing.allowsWrites() || !delivery().take(record)) {
                    throw new NoRoomException();
                }
                if (isLate) {
                    isLate = false;
                    var unused = parts.environment().timers().after(CATCHING_UP, delivery()::cutEarly);
                }
            }
        }

        @Override
        public void shardEnded(Checkpointer checkpointer) throws InterruptedException {
            boolean finished = delivery().finish();
            delivery().broken().ifPresent(reason -> stopped = Optional.of(reason));
            release();
            if (!finished) {
                throw new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "the shard's last records are not written; its next owner will write them");
            }
            lease.guarded.ifPresent(PositionGuard.Shard::noteEnd);
        }

        @Override
        public void handOver(Checkpointer checkpointer) throws InterruptedException {
            try {
                delivery().leave(LEAVING);
                lease.guarded.ifPresent(PositionGuard.Shard::noteEnd);
            } finally {
                release();
            }
        }

        @Override
        public void leaseLost() {
            delivery().abandon();
            release();
        }
    }

    /** The group's answers, on the writers' threads. */
    private static final class GroupLease implements Lease {

        /** Given with the first records; nothing is written before. */
        private volatile ShardProcessor.@Nullable Checkpointer checkpointer;

        private volatile Optional<PositionGuard.Shard> guarded = Optional.empty();

        @Override
        public Continuity continuity() {
            return guarded.map(Continuity.class::cast).orElse(Continuity.UNCHECKED);
        }

        private ShardProcessor.Checkpointer checkpointer() {
            return Optional.ofNullable(checkpointer)
                    .orElseThrow(() -> new IllegalStateException("the shard has returned no records"));
        }

        @Override
        public void prepare(ConsumerRecord last, byte[] plan) {
            checkpointer().prepare(last, plan);
        }

        @Override
        public void checkpoint(ConsumerRecord last) {
            checkpointer().checkpoint(last);
        }
    }
}
