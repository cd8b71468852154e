package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.ShardId;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.workers.Stall;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when a table has lost commits of the shards that this server holds, and has {@link LostRecords} send them again. Each
 * commit requires the position that the previous one has left, so a table never gets a hole, and only ever lacks the end of a shard.
 * The positions are compared with the shards' progress at a takeover, after a rejected commit, and periodically for quiet shards.
 *
 * <p>Thread-safe. One thread at a time compares, and it holds the lock while it sends.
 */
final class PositionGuard {

    private static final Logger LOG = LoggerFactory.getLogger(PositionGuard.class);
    private static final Duration MIN_INTERVAL = Duration.ofSeconds(10);
    private static final Duration TICK = Duration.ofSeconds(2);

    /** The threads are shared with other deliveries, so they do not wait until a long repair ends. */
    private static final long MAX_WAIT_SECONDS = 5;

    /**
     * What is known about a shard. A comparison replaces it only if no commit has done so meanwhile.
     *
     * @param progress the last record that was committed, to this table or an earlier one
     * @param basis absent until the first comparison
     */
    private record State(Optional<Mark> progress, Optional<LostRecords.Basis> basis, boolean isInDoubt) {}

    private final DeliveryParts parts;
    private final String stream;
    private final Function<Set<Integer>, Positions> table;
    private final Supplier<LostRecords> repairs;
    private final BooleanSupplier isEnabled;
    private final Set<Shard> shards = ConcurrentHashMap.newKeySet();
    private final ReentrantLock lock = new ReentrantLock();
    private volatile @Nullable Timer timer;
    private volatile long dueNanos;
    private volatile boolean closed;

    /**
     * Starts comparing.
     *
     * @param table returns the positions of some shards
     * @param repairs returns a repair for the table's present positions
     * @param isEnabled whether positions are kept; once true, it stays so
     */
    PositionGuard(
            DeliveryParts parts,
            String stream,
            Function<Set<Integer>, Positions> table,
            Supplier<LostRecords> repairs,
            BooleanSupplier isEnabled) {
        this.parts = parts;
        this.stream = stream;
        this.table = table;
        this.repairs = repairs;
        this.isEnabled = isEnabled;
        dueNanos = now();
        schedule();
    }

    /**
     * Starts guarding a delivery's table, unless its destination keeps no positions.
     *
     * @param sinks returns a new sink, if the destination is an Iceberg table
     * @param allowsPositionRows whether the cluster's feature level lets a database keep positions
     */
    static Optional<PositionGuard> of(
            DeliveryParts parts,
            LostRecords.Source source,
            Supplier<Optional<TableSink>> sinks,
            BooleanSupplier allowsPositionRows) {
        if (!parts.target().keepsPositions()) {
            return Optional.empty();
        }
        Optional<TableSink> sink = sinks.get();
        Optional<Recipient> database = parts.target().output().recipient();
        Function<Set<Integer>, Positions> table = sink.isPresent()
                ? sink.get()::positions
                : shards -> database.orElseThrow()
                        .positions(parts.endpoints(), parts.target().id(), shards);
        Resender resender = new Resender(parts, sinks);
        Supplier<LostRecords> repairs = () -> {
            resender.finish();
            return new LostRecords(parts, source, table, resender);
        };
        return Optional.of(new PositionGuard(
                parts, source.stream(), table, repairs, sink.isPresent() ? () -> true : allowsPositionRows));
    }

    /** Guards a shard that this server has taken over, until the result is closed. */
    Shard add(String shardId, Optional<Mark> checkpoint) {
        Shard shard = new Shard(stream + "/" + shardId, ShardId.parse(shardId).number(), checkpoint);
        shards.add(shard);
        dueNanos = now();
        return shard;
    }

    /** Returns why lost records cannot be sent, if that is so. */
    Optional<Stall> stall() {
        return Stall.first(shards.stream().flatMap(shard -> shard.stall.stream()));
    }

    void close() {
        closed = true;
        Timer next = timer;
        if (next != null) {
            next.cancel();
        }
    }

    private long now() {
        return parts.environment().time().monotonicNanos();
    }

    private void schedule() {
        if (!closed) {
            timer = parts.environment().timers().after(TICK, () -> {
                if (now() - dueNanos >= 0 && !shards.isEmpty() && isEnabled.getAsBoolean()) {
                    parts.writers().execute(this::comparePeriodically);
                } else {
                    schedule();
                }
            });
        }
    }

    private void comparePeriodically() {
        Duration freshness = parts.target().route().freshness();
        dueNanos = now() + Math.max(freshness.toNanos(), MIN_INTERVAL.toNanos());
        try {
            exclusively(() -> compare(List.copyOf(shards)));
        } catch (RuntimeException e) {
            // The next commit reports this, if there is one.
            LOG.debug(
                    "The positions of delivery {} cannot be compared now",
                    parts.target().name(),
                    e);
        } finally {
            if (shards.stream().anyMatch(shard -> shard.state().isInDoubt())) {
                dueNanos = now() + MIN_INTERVAL.toNanos();
            }
            schedule();
        }
    }

    private void exclusively(Runnable work) {
        try {
            if (!lock.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw new TableException("the server is still checking the table for lost commits, or repeating them");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TableException("the server is stopping", e);
        }
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    /** The states are read before the table, which therefore cannot be behind them unless it has lost commits. */
    private void compare(List<Shard> some) {
        Map<Shard, State> states = new HashMap<>();
        some.forEach(shard -> states.put(shard, shard.state()));
        if (states.values().stream().noneMatch(State::isInDoubt)) {
            List<Mark> required = states.values().stream()
                    .flatMap(state -> state.basis().orElseThrow().required().stream())
                    .toList();
            Positions positions = table.apply(required.stream().map(Mark::shard).collect(Collectors.toSet()));
            if (positions.reach(required) && new RetryCommits(parts.store(), parts.target(), stream).areIn(positions)) {
                return;
            }
        }
        LostRecords repair = repairs.get();
        states.forEach((shard, state) -> shard.repair(repair, state));
    }

    /** One shard that this server holds. */
    final class Shard implements Continuity {

        private final String name;
        private final int number;
        private final AtomicReference<State> state;
        private volatile Optional<Stall> stall = Optional.empty();
        private volatile String failure = "";

        private Shard(String name, int number, Optional<Mark> checkpoint) {
            this.name = name;
            this.number = number;
            state = new AtomicReference<>(new State(checkpoint, Optional.empty(), true));
        }

        private State state() {
            return Objects.requireNonNull(state.get());
        }

        private void repair(LostRecords repair, State seen) {
            try {
                LostRecords.Basis basis = repair.complete(number, seen.progress(), seen.basis(), () -> closed);
                repair.requireRetries();
                state.compareAndSet(seen, new State(seen.progress(), Optional.of(basis), false));
                stall = Optional.empty();
            } catch (RuntimeException e) {
                rejected(); // Even after a commit, because only another repair ends the stall.
                failure = Reasons.of(e);
                long since = stall.map(Stall::sinceMillis)
                        .orElseGet(parts.environment().time()::wallMillis);
                stall = Optional.of(new Stall(Stall.Cause.DESTINATION, since, name + ": " + failure));
            }
        }

        @Override
        public Optional<List<Mark>> required() {
            if (!isEnabled.getAsBoolean()) {
                return Optional.empty();
            }
            if (state().isInDoubt()) {
                exclusively(() -> {
                    // A shard that has moved away can still be in a table's batch.
                    if (state().isInDoubt()) {
                        compare(Stream.concat(Stream.of(this), shards.stream()).toList());
                    }
                });
            }
            State known = state();
            if (known.isInDoubt()) {
                throw new TableException(failure);
            }
            return known.basis().map(LostRecords.Basis::required);
        }

        /** This covers all shards of the server. */
        @Override
        public void refresh() {
            if (isEnabled.getAsBoolean()) {
                exclusively(() -> compare(List.copyOf(shards)));
            }
        }

        @Override
        public void committed(ConsumerRecord last) {
            Mark end = Mark.of(last);
            state.updateAndGet(
                    it -> new State(Optional.of(end), it.basis().map(basis -> basis.requiring(end)), it.isInDoubt()));
        }

        @Override
        public void rejected() {
            state.updateAndGet(it -> new State(it.progress(), it.basis(), true));
        }

        /** Notes the last commit of the shard, which this server is leaving. It blocks. */
        void noteEnd() {
            if (isEnabled.getAsBoolean()) {
                State known = state();
                // A checkpoint does not tell the last index in an aggregated record.
                Optional<Mark> last = known.basis()
                        .map(basis -> basis.required().stream()
                                .filter(mark -> mark.shard() == number)
                                .findFirst())
                        .orElseGet(() -> known.progress().map(mark -> new Mark(mark.sequence(), 0)));
                try {
                    new ShardEnds(parts.store(), parts.target(), stream).note(number, last);
                } catch (ObjectStoreException e) {
                    // A lock can keep an earlier note for years. The children note this commit too, once they begin.
                    LOG.warn(
                            "Delivery {} cannot note its last commit of {} in its error output: {}",
                            SafeText.of(parts.target().name()),
                            name,
                            SafeText.of(Reasons.of(e)));
                }
            }
        }

        void close() {
            shards.remove(this);
        }
    }
}
