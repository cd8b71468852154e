package io.millrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.FailurePolicy;
import io.millrace.client.ShardProcessor;
import io.millrace.client.internal.lease.FencingToken;
import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import io.millrace.client.internal.lease.WorkerCommand;
import io.millrace.client.internal.lease.WorkerEvent;
import io.millrace.client.internal.lease.WorkerEvent.SessionEnded.Why;
import io.millrace.client.internal.lease.WorkerMachine;
import io.millrace.client.internal.read.OneRecordFeed;
import io.millrace.client.internal.read.ShardFeed;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.client.tracing.ClientTracing;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * A seeded simulation of a worker that loses leases: the real state machine and shards run on one thread, against a model
 * of the coordinator, with a slow network and a slow application.
 */
class LeaseLossTest {

    private static final int SHARDS = 3;
    private static final int SEEDS = Seeds.count("seeds", 20, 200);

    private static List<Run> runs;

    @BeforeAll
    static void simulate() {
        runs = LongStream.range(0, SEEDS).mapToObj(seed -> new Run(seed).run()).toList();
    }

    @Test
    void everyLeaseThatTheCoordinatorHasGrantedIsProcessedOnceTheFaultsEnd() {
        assertThat(seeds(run -> !run.processed.containsAll(run.coordinator.leases())))
                .isEmpty();
    }

    /** Functions and deliveries keep one runner for each shard, which a late start would replace with a dead one. */
    @Test
    void aShardHasOneProcessorAtATimeAndEachIsToldOfItsEnd() {
        assertThat(seeds(run -> !run.overlaps.isEmpty())).isEmpty();
    }

    @Test
    void theFaultsDoCostLeases() {
        assertThat(seeds(run -> run.expired)).hasSizeGreaterThan(SEEDS / 2);
    }

    private static List<Long> seeds(Predicate<Run> test) {
        return runs.stream().filter(test).map(run -> run.env.seed()).toList();
    }

    private static final class Run {

        private final SimulatedEnvironment env;
        private final Random random;
        private final LeaseGate gate;
        private final WorkerMachine machine = new WorkerMachine(Duration.ofSeconds(1));
        private final ReadAheadBudget budget = new ReadAheadBudget(1_000_000, DecodingMemory.ofHeap());
        private final LeasedShards shards = new LeasedShards(this::parts);
        private final Link toCoordinator = new Link();
        private final Link toWorker = new Link();
        private final ModelCoordinator coordinator =
                new ModelCoordinator(SHARDS, event -> toWorker.send(() -> handle(event)));
        private final Set<FencingToken> processed = new HashSet<>();
        private final Map<Long, FencingToken> running = new HashMap<>();
        private final List<FencingToken> overlaps = new ArrayList<>();
        private boolean faulty = true;
        private boolean expired;
        private int session;

        Run(long seed) {
            env = new SimulatedEnvironment(seed);
            random = new Random(seed * 0x9E3779B97F4A7C15L);
            gate = new LeaseGate(env.time());
        }

        Run run() {
            var ticks =
                    env.timers().every(Duration.ofMillis(200), () -> handle(new WorkerEvent.Tick(shards.processed())));
            for (int second = 0; second < 40; second++) {
                env.runFor(Duration.ofSeconds(1));
                fault();
            }
            faulty = false;
            env.runFor(Duration.ofSeconds(120));
            ticks.cancel();
            return this;
        }

        private void fault() {
            switch (random.nextInt(25)) {
                case 0 -> coordinator.endSession(Why.BROKEN);
                case 1 -> coordinator.endSession(Why.EXPIRED);
                case 2 -> coordinator.revoke(random.nextInt(SHARDS));
                case 3, 4 -> coordinator.reassign(random.nextInt(SHARDS));
                case 5 -> toWorker.stall(random.nextInt(12_000));
                case 6 -> toCoordinator.stall(random.nextInt(12_000));
                default -> {
                    // This second has no fault.
                }
            }
        }

        private void handle(WorkerEvent event) {
            machine.on(List.of(event), gate.now()).forEach(this::execute);
        }

        private void execute(WorkerCommand command) {
            int from = session;
            long now = gate.now();
            if (command instanceof WorkerCommand.Connect connect) {
                session = connect.session();
                toCoordinator.send(() -> coordinator.join(connect, now));
            } else if (command instanceof WorkerCommand.Heartbeat heartbeat) {
                toCoordinator.send(() -> coordinator.heartbeat(from, heartbeat.number()));
            } else if (command instanceof WorkerCommand.Release release) {
                toCoordinator.send(
                        () -> coordinator.release(from, release.leases().keySet()));
            } else if (command instanceof WorkerCommand.StoreCheckpoints store) {
                toCoordinator.send(() -> coordinator.checkpoint(store, faulty && random.nextInt(30) == 0));
            } else if (command instanceof WorkerCommand.ActUntil until) {
                gate.actUntil(until.nanos());
            } else {
                expired |= command instanceof WorkerCommand.AbortShard abort
                        && abort.reason().startsWith("no heartbeat");
                shards.execute(command);
            }
        }

        /** A task that starts late stands for a busy pool or a long call of the application. */
        private void work(Runnable task) {
            int millis = faulty && random.nextInt(8) == 0 ? random.nextInt(15_000) : random.nextInt(5);
            env.timers().after(Duration.ofMillis(millis), task);
        }

        private ShardParts parts(Lease lease) {
            return new ShardParts(
                    "app",
                    ClientMetrics.NONE,
                    ClientTracing.NONE,
                    new WorkerSettings.Shape(
                            adapter -> new BatchAdapter(() -> new Processor(lease.token()), adapter), 1, 1),
                    Optional.empty(),
                    FailurePolicy.stop(),
                    ShardParts.Stores.GROUP,
                    this::work,
                    env.timers(),
                    gate,
                    budget,
                    new PendingCheckpoints(event -> {}, Duration.ofSeconds(10)),
                    anyLease -> (position, output) -> {},
                    new DeadLetters("app", Optional.empty(), (source, destination) -> {}, stream -> {
                        throw new AssertionError("no letters");
                    }),
                    new Feeds(),
                    data -> Optional.empty(),
                    event -> env.timers().after(Duration.ZERO, () -> handle(event)),
                    () -> {},
                    stopped -> {});
        }

        /** One direction of the network, which keeps the order of messages. */
        private final class Link {

            private final Deque<Runnable> messages = new ArrayDeque<>();
            private long stalledUntilNanos;

            void stall(int millis) {
                stalledUntilNanos = gate.now() + Duration.ofMillis(millis).toNanos();
            }

            void send(Runnable message) {
                messages.add(message);
                env.timers().after(Duration.ofMillis(1 + random.nextInt(20)), this::deliver);
            }

            private void deliver() {
                if (gate.now() < stalledUntilNanos) {
                    env.timers().after(Duration.ofNanos(stalledUntilNanos - gate.now()), this::deliver);
                } else {
                    messages.remove().run();
                }
            }
        }

        private final class Processor implements ShardProcessor {

            private final FencingToken lease;

            Processor(FencingToken lease) {
                this.lease = lease;
            }

            @Override
            public void started(String stream, String shardId) {
                if (running.put(lease.shardUid(), lease) != null) {
                    overlaps.add(lease);
                }
            }

            @Override
            public void process(List<ConsumerRecord> records, Checkpointer checkpointer) {
                processed.add(lease);
            }

            @Override
            public void handOver(Checkpointer checkpointer) {
                running.remove(lease.shardUid(), lease);
            }

            @Override
            public void leaseLost() {
                running.remove(lease.shardUid(), lease);
            }
        }
    }

    private static final class Feeds implements ShardParts.Feeds {

        @Override
        public ShardFeed open(Lease lease, Optional<Position> received, ShardFeed.Listener listener) {
            return OneRecordFeed.of(lease.shardNumber(), listener);
        }

        @Override
        public Optional<HashKeyRange> range(Lease lease) {
            return Optional.empty();
        }
    }
}
