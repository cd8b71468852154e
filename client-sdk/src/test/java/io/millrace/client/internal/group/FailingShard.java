package io.millrace.client.internal.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.DeadLetter;
import io.millrace.client.FailurePolicy;
import io.millrace.client.NewRecord;
import io.millrace.client.OutputRecord;
import io.millrace.client.Producer;
import io.millrace.client.ShardProcessor;
import io.millrace.client.StartPosition;
import io.millrace.client.internal.lease.FencingToken;
import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import io.millrace.client.internal.lease.WorkerCommand;
import io.millrace.client.internal.lease.WorkerEvent;
import io.millrace.client.internal.read.OneRecordFeed;
import io.millrace.client.internal.read.ShardFeed;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.client.tracing.ClientTracing;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.SimulatedEnvironment;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One closed shard, processed by real consumers for an application that fails. Everything runs on one thread, in a seeded
 * order. A callback blocks by running further steps before it returns. The coordinator is a model that fences old leases.
 *
 * <p>A record is settled when the application has succeeded with it, or the policy has parked it or may skip it. For an
 * application that commits output, success is the commit.
 */
final class FailingShard {

    /** The kinds of processors and checkpoints. */
    enum Application {
        RECORDS(false),
        BATCHES(false),
        COMMITS_EACH_BATCH(false),
        CHECKPOINTS_EACH_BATCH(true),
        CHECKPOINTS_EACH_RECORD(true),
        CHECKPOINTS_AT_HAND_OVER(true),
        COLLECTS_OUTPUT(true);

        private final boolean isManual;

        Application(boolean isManual) {
            this.isManual = isManual;
        }

        /** Returns the callbacks that this application can get. */
        Set<EntryPoint> callbacks() {
            Set<EntryPoint> all = EnumSet.allOf(EntryPoint.class);
            if (this == BATCHES || this == CHECKPOINTS_AT_HAND_OVER) {
                all.remove(EntryPoint.AFTER_CHECKPOINT);
            }
            return this == RECORDS
                    ? EnumSet.of(EntryPoint.DECODE, EntryPoint.PROCESS, EntryPoint.PARK, EntryPoint.SHARD_STOPPED)
                    : all;
        }
    }

    enum Policy {
        STOP(FailurePolicy.stop()),
        RETRY(FailurePolicy.retry()),
        PARK(FailurePolicy.park("letters")),
        SKIP(FailurePolicy.skip()),
        PARK_BAD_RECORDS(FailurePolicy.park("letters").onlyFor(BadRecord.class::isInstance)),
        SKIP_BAD_RECORDS(FailurePolicy.skip().onlyFor(BadRecord.class::isInstance));

        @SuppressWarnings("ImmutableEnumChecker") // A policy is immutable, but is not annotated.
        private final FailurePolicy policy;

        Policy(FailurePolicy policy) {
            this.policy = policy.withAttempts(2);
        }

        boolean heals() {
            return this == RETRY || policy.filter().isPresent();
        }
    }

    /** The ways in which a lease ends before its shard does. */
    enum Ending {
        NONE,
        /** The shard moves, or the worker is closed. */
        HANDED_OVER,
        /** The handover takes too long. */
        OVERDUE,
        /** The lease is lost, and the same worker gets the next one. */
        LOST,
        /** The worker is cut off while its calls go on, and another worker takes over. */
        EXPIRED
    }

    enum Fault {
        THROWS_ONCE,
        /** From this call on, most callbacks throw for a while. */
        OUTAGE,
        /** The first record of this call fails whenever it is processed, for a while. */
        BAD_RECORD,
        ERROR,
        BLOCKS,
        BLOCKS_AND_THROWS
    }

    enum EntryPoint {
        CREATE,
        STARTED,
        /** The decoding of a block, which is no callback, but fails when the application has used up the heap. */
        DECODE,
        PROCESS,
        AFTER_CHECKPOINT,
        SHARD_ENDED,
        HAND_OVER,
        LEASE_LOST,
        PARK,
        SHARD_STOPPED
    }

    /** @param call the number of the callback at which the fault happens, from 0 */
    record Scenario(Application application, Policy policy, Ending ending, Fault fault, int call, long seed) {}

    private static final class BadRecord extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** Nine stored records, of which every third is an aggregate of two. */
    private static final int STORED = 9;

    private static final int RECORDS = STORED + STORED / 3;
    private static final int MAX_STEPS = 5_000;
    private static final long SHARD_UID = 1;
    private static final Duration FAULT_TIME = Duration.ofSeconds(4);

    private final Scenario scenario;
    private final Random random;
    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final List<Runnable> tasks = new ArrayList<>();
    private final List<String> keys = new ArrayList<>();
    private final List<Position> positions = new ArrayList<>();
    private final List<byte[]> blocks = new ArrayList<>();
    private final Set<Integer> settled = new HashSet<>();
    private final Set<Integer> committed = new HashSet<>();
    /** Kept for the end, because the consumer catches whatever a callback throws. */
    private final List<String> violations = new ArrayList<>();

    private Worker worker;
    private long epoch;
    private boolean isHeld;
    private boolean isComplete;
    private Optional<Position> checkpoint = Optional.empty();
    private int calls;
    private @Nullable EntryPoint faultAt;
    private long outageUntilNanos;
    private long badUntilNanos;
    private int badRecord = -1;

    FailingShard(Scenario scenario) {
        this.scenario = scenario;
        random = new Random(scenario.seed());
        worker = new Worker();
        BlockEncoder block = new BlockEncoder(64);
        for (int offset = 0; offset < STORED; offset++) {
            SequenceNumber number = new SequenceNumber(0, 0, offset);
            int first = keys.size();
            boolean isAggregate = offset % 3 == 1;
            if (isAggregate) {
                keys.add(randomKey());
                positions.add(Position.within(number, 0));
            }
            keys.add(randomKey());
            positions.add(Position.within(number, isAggregate ? 1 : 0));
            byte[] data = isAggregate ? new byte[] {(byte) first, (byte) (first + 1)} : new byte[] {(byte) first};
            block.add(keys.get(first).getBytes(UTF_8), null, data);
            if (offset == STORED - 1 || random.nextInt(4) == 0) {
                blocks.add(block.encode(0));
                block = new BlockEncoder(64);
            }
        }
    }

    private String randomKey() {
        return String.valueOf((char) ('a' + random.nextInt(3)));
    }

    /** Processes the shard to its end. Returns the callback that had the fault, or empty if there were too few calls. */
    Optional<EntryPoint> run() {
        assign();
        // Earlier trouble brings about the callbacks that a healthy shard never gets.
        if (random.nextBoolean()) {
            later(random.nextInt(15), this::endLease);
        }
        if (random.nextBoolean()) {
            badRecord = random.nextInt(RECORDS);
            badUntilNanos = env.time().monotonicNanos() + FAULT_TIME.toNanos();
        }
        for (int steps = 0; !isComplete; steps++) {
            assertThat(steps).as("the steps of %s", scenario).isLessThan(MAX_STEPS);
            if (!step()) {
                restartStoppedWorker();
            }
        }
        assertThat(violations).as("%s", scenario).isEmpty();
        return Optional.ofNullable(faultAt);
    }

    private void restartStoppedWorker() {
        ShardConsumer shard = worker.shards.find(token()).orElseThrow();
        assertThat(shard.problem()).as("what stalls %s", scenario).isPresent();
        assertThat(shard.millisBehind()).as("the lag of %s", scenario).isPositive();
        assertThat(!scenario.policy().heals() || scenario.fault() == Fault.ERROR)
                .as("%s needs an operator", scenario)
                .isTrue();
        env.runFor(FAULT_TIME);
        worker.shards.execute(new WorkerCommand.DrainShard(token()));
    }

    /** Runs a task or a timer. In the automatic mode, the worker may store its progress after any step. */
    private boolean step() {
        if (tasks.isEmpty() || random.nextInt(10) == 0) {
            if (!env.step() && tasks.isEmpty()) {
                return false;
            }
        } else {
            tasks.remove(random.nextInt(tasks.size())).run();
        }
        if (!scenario.application().isManual) {
            worker.shards.processed().forEach((token, position) -> {
                checkSettled(position);
                if (holds(token) && random.nextBoolean()) {
                    store(position);
                }
            });
        }
        return true;
    }

    // ---- The promises

    private void checkSettled(Position position) {
        IntStream.range(0, RECORDS)
                .filter(record -> positions.get(record).compareTo(position) <= 0 && !settled.contains(record))
                .forEach(record -> violations.add("checkpoint " + position + " passes record " + record));
    }

    private void succeed(int record) {
        IntStream.range(0, record)
                .filter(earlier -> keys.get(earlier).equals(keys.get(record)) && !settled.contains(earlier))
                .forEach(earlier -> violations.add("record " + record + " overtakes record " + earlier));
        settled.add(record);
    }

    // ---- The coordinator

    private FencingToken token() {
        return new FencingToken(SHARD_UID, epoch);
    }

    private boolean holds(FencingToken token) {
        return isHeld && token.equals(token());
    }

    private void store(Position position) {
        checkSettled(position);
        checkpoint = Position.later(checkpoint, Optional.of(position));
    }

    private void assign() {
        epoch++;
        isHeld = true;
        worker.shards.execute(new WorkerCommand.StartShard(
                new Lease(token(), "orders", 0, 0, List.of(), StartPosition.trimHorizon(), checkpoint)));
    }

    private void heard(WorkerEvent event) {
        if (event instanceof WorkerEvent.Drained drained && holds(drained.lease())) {
            drained.processed().ifPresent(this::store);
            worker.shards.execute(new WorkerCommand.ForgetShard(token()));
            assign();
        } else if (event instanceof WorkerEvent.Stopped stopped && holds(stopped.lease())) {
            stopped.processed().ifPresent(this::store);
        } else if (event instanceof WorkerEvent.Ended ended && holds(ended.lease())) {
            store(Position.end());
            isHeld = false;
            isComplete = true;
        }
    }

    private void endLease() {
        FencingToken token = token();
        Worker holder = worker;
        WorkerCommand abort = new WorkerCommand.AbortShard(token, "the test has ended it");
        Runnable lose = () -> {
            if (holds(token)) {
                holder.shards.execute(abort);
                assign();
            }
        };
        switch (isHeld ? scenario.ending() : Ending.NONE) {
            case NONE -> {}
            case HANDED_OVER -> holder.shards.execute(new WorkerCommand.DrainShard(token));
            case OVERDUE -> {
                holder.shards.execute(new WorkerCommand.DrainShard(token));
                tasks.add(lose);
            }
            case LOST -> lose.run();
            case EXPIRED -> {
                holder.gate.actUntil(0);
                tasks.add(() -> holder.shards.execute(abort));
                worker = new Worker();
                assign();
            }
        }
    }

    // ---- The application

    /** Every callback begins here. */
    private void enter(EntryPoint callback, List<ConsumerRecord> records) {
        if (calls++ == scenario.call()) {
            faultAt = callback;
            beginFault(records);
        }
        long now = env.time().monotonicNanos();
        if (now < outageUntilNanos && random.nextInt(5) > 0) {
            throw new IllegalStateException("the database is away");
        }
        if (now < badUntilNanos && records.stream().anyMatch(it -> number(it) == badRecord)) {
            throw new BadRecord();
        }
    }

    private void beginFault(List<ConsumerRecord> records) {
        Fault fault = scenario.fault();
        long until = env.time().monotonicNanos() + FAULT_TIME.toNanos();
        if (fault == Fault.OUTAGE) {
            outageUntilNanos = until;
        } else if (fault == Fault.BAD_RECORD) {
            badRecord = records.isEmpty() ? random.nextInt(RECORDS) : number(records.get(0));
            badUntilNanos = until;
        }
        if (fault == Fault.BLOCKS || fault == Fault.BLOCKS_AND_THROWS) {
            block();
            endLease();
            block();
        } else {
            later(random.nextInt(12), this::endLease);
        }
        if (fault == Fault.ERROR) {
            throw new StackOverflowError();
        }
        if (fault == Fault.THROWS_ONCE || fault == Fault.BLOCKS_AND_THROWS) {
            throw new IllegalStateException("the connection was reset");
        }
    }

    private void block() {
        for (int steps = random.nextInt(25); steps > 0; steps--) {
            step();
        }
    }

    private void later(int turns, Runnable action) {
        tasks.add(turns == 0 ? action : () -> later(turns - 1, action));
    }

    private static int number(ConsumerRecord record) {
        return record.data()[0];
    }

    /** Notes the records that the policy may skip: those that have used their attempts alone, for a reason that it accepts. */
    private final class Attempts {
        private final Map<Integer, Integer> failures = new HashMap<>();

        void call(List<ConsumerRecord> records, Runnable call) {
            try {
                call.run();
            } catch (RuntimeException e) {
                Policy policy = scenario.policy();
                if (records.size() == 1
                        && failures.merge(number(records.get(0)), 1, Integer::sum) >= policy.policy.attempts()
                        && (policy == Policy.SKIP || (policy == Policy.SKIP_BAD_RECORDS && e instanceof BadRecord))) {
                    settled.add(number(records.get(0)));
                }
                throw e;
            }
        }
    }

    private final class Processor implements ShardProcessor {
        private final List<ConsumerRecord> collected = new ArrayList<>();
        private final Attempts attempts = new Attempts();

        @Override
        public void started(String stream, String shardId) {
            enter(EntryPoint.STARTED, List.of());
        }

        @Override
        public void process(List<ConsumerRecord> records, Checkpointer checkpointer) {
            attempts.call(records, () -> {
                enter(EntryPoint.PROCESS, records);
                work(records, checkpointer);
            });
        }

        private void work(List<ConsumerRecord> records, Checkpointer checkpointer) {
            Application application = scenario.application();
            if (application == Application.COMMITS_EACH_BATCH) {
                checkpointer.commit(output(records));
            } else if (application == Application.COLLECTS_OUTPUT) {
                List<ConsumerRecord> all = new ArrayList<>(collected);
                all.addAll(records);
                if (all.size() < 5) {
                    collected.addAll(records);
                    return;
                }
                checkpointer.commit(output(all));
                collected.clear();
            } else {
                for (ConsumerRecord record : records) {
                    succeed(number(record));
                    if (application == Application.CHECKPOINTS_EACH_RECORD) {
                        checkpointer.checkpoint(record);
                        enter(EntryPoint.AFTER_CHECKPOINT, List.of());
                    }
                }
                if (application != Application.CHECKPOINTS_EACH_BATCH) {
                    return;
                }
                checkpointer.checkpoint();
            }
            enter(EntryPoint.AFTER_CHECKPOINT, List.of());
        }

        private static List<OutputRecord> output(List<ConsumerRecord> records) {
            return records.stream()
                    .map(record -> OutputRecord.of("out", "k", record.data()))
                    .toList();
        }

        @Override
        public void handOver(Checkpointer checkpointer) {
            enter(EntryPoint.HAND_OVER, List.of());
            checkpointer.commit(output(collected));
            collected.clear();
        }

        @Override
        public void leaseLost() {
            enter(EntryPoint.LEASE_LOST, List.of());
        }

        @Override
        public void shardEnded(Checkpointer checkpointer) throws Exception {
            enter(EntryPoint.SHARD_ENDED, List.of());
            ShardProcessor.super.shardEnded(checkpointer);
        }
    }

    private WorkerSettings.Shape shape() {
        WorkerSettings.Draft draft = new WorkerSettings.Draft("app");
        draft.stream("orders", StartPosition.trimHorizon());
        draft.batchRecords = 3;
        if (scenario.application() == Application.RECORDS) {
            Attempts attempts = new Attempts();
            return draft.perRecord(record -> attempts.call(List.of(record), () -> {
                        enter(EntryPoint.PROCESS, List.of(record));
                        succeed(number(record));
                    }))
                    .shape();
        }
        return draft.perShard(() -> {
                    enter(EntryPoint.CREATE, List.of());
                    return new Processor();
                })
                .shape();
    }

    // ---- The parts of a worker

    private final class Worker implements ShardParts.Feeds {
        private final LeaseGate gate = new LeaseGate(env.time());
        private final PendingCheckpoints checkpoints = new PendingCheckpoints(this::checkpoint, Duration.ofSeconds(10));
        private final ShardParts parts = new ShardParts(
                "app",
                ClientMetrics.NONE,
                ClientTracing.NONE,
                shape(),
                Optional.empty(),
                scenario.policy().policy,
                scenario.application().isManual ? ShardParts.Stores.APPLICATION : ShardParts.Stores.GROUP,
                tasks::add,
                env.timers(),
                gate,
                new ReadAheadBudget(1_000_000, DecodingMemory.ofHeap()),
                checkpoints,
                lease -> (position, output) -> commit(lease.token(), position, output),
                new DeadLetters("app", Optional.of("letters"), (source, letters) -> {}, stream -> letters()),
                this,
                this::deaggregate,
                event -> tasks.add(() -> heard(event)),
                () -> {},
                stopped -> enter(EntryPoint.SHARD_STOPPED, List.of()));
        private final LeasedShards shards = new LeasedShards(lease -> parts);

        Worker() {
            gate.actUntil(Long.MAX_VALUE);
        }

        private void checkpoint(WorkerEvent event) {
            WorkerEvent.CheckpointWanted wanted = (WorkerEvent.CheckpointWanted) event;
            if (holds(wanted.lease())) {
                store(wanted.position());
                checkpoints.done(wanted.ticket());
            } else {
                checkpoints.refused(wanted.ticket(), "the lease is gone");
            }
        }

        private void commit(FencingToken lease, Position position, List<OutputRecord> output) {
            if (!holds(lease)) {
                throw new MillraceException(ErrorCode.LEASE_LOST, "the lease is gone");
            }
            for (OutputRecord written : output) {
                int record = Objects.requireNonNull(written.record().value())[0];
                if (!committed.add(record)) {
                    violations.add("the output of record " + record + " is committed twice");
                }
                succeed(record);
            }
            store(position);
        }

        private Producer letters() {
            return (Producer) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Producer.class}, (proxy, send, arguments) -> {
                        enter(EntryPoint.PARK, List.of());
                        DeadLetter letter =
                                DeadLetter.parse(Objects.requireNonNull(((NewRecord) arguments[0]).value()));
                        if (scenario.policy().heals() && !letter.cause().contains(BadRecord.class.getName())) {
                            violations.add("a good record is parked for " + letter.cause());
                        }
                        settled.add((int) letter.data()[0]);
                        return CompletableFuture.completedFuture(null);
                    });
        }

        private Optional<List<UserRecord>> deaggregate(byte[] data) {
            return Optional.of(IntStream.range(0, data.length)
                            .mapToObj(i -> new UserRecord(keys.get(data[i]), null, new byte[] {data[i]}))
                            .toList())
                    .filter(records -> records.size() > 1);
        }

        /** Brings one block a step. The consumer drops the records before its checkpoint. */
        @Override
        public ShardFeed open(Lease lease, Optional<Position> received, ShardFeed.Listener listener) {
            Deque<Runnable> answers = new ArrayDeque<>();
            ShardFeed feed = OneRecordFeed.of(0, new DelayedListener(listener, answers), blocks);
            tasks.add(() -> answer(answers, listener));
            return feed;
        }

        private void answer(Deque<Runnable> answers, ShardFeed.Listener listener) {
            if (answers.isEmpty()) {
                listener.ended();
            } else {
                answers.removeFirst().run();
                tasks.add(() -> answer(answers, listener));
            }
        }

        @Override
        public Optional<HashKeyRange> range(Lease lease) {
            enter(EntryPoint.DECODE, List.of());
            return Optional.empty();
        }
    }

    private record DelayedListener(ShardFeed.Listener listener, Deque<Runnable> answers) implements ShardFeed.Listener {
        @Override
        public void received(ShardFeed.Piece piece) {
            answers.addLast(() -> listener.received(piece));
        }

        @Override
        public boolean hasRoom() {
            return true;
        }

        @Override
        public void ended() {}

        @Override
        public void failed(MillraceException failure) {}
    }
}
