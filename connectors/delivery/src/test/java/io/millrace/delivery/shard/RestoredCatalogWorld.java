package io.millrace.delivery.shard;

import com.google.common.reflect.Reflection;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.ReadRecord;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardEvent;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.shard.DeliveryWorld.Step;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.iceberg.TableMetadata;

/**
 * A table that has two commits of a shard and one of {@code retry-errors}, and whose catalog can lose them. Unlike a {@link ModelHolder},
 * its server lives for hours, so it compares positions, merges and cleans up by its own timers. If the delivery asks for a later state
 * of the catalog, the user restores that in the end.
 */
final class RestoredCatalogWorld {

    private static final String SHARD = "shardId-000000000002";

    /** The cleanup is due after each short pause, and the comparison of positions after each long one. */
    private static final List<Integer> PAUSE_MINUTES = List.of(5, 55, 5, 55, 5);

    private final Run run;
    private final boolean merges;
    private final ModelLake table;
    private final DeliveryWorld world;
    private Optional<Server> server = Optional.empty();

    /** What the catalog had when it went back. */
    private Optional<TableMetadata> later = Optional.empty();

    private boolean isIdle;

    /** @param merges whether the table lets files be merged, which gives the rows of the retry a newer file */
    RestoredCatalogWorld(Run run, boolean merges) {
        this.run = run;
        this.merges = merges;
        table = new ModelLake(run).withoutOtherServers();
        world = new DeliveryWorld(run, table, Step.DECODER);
    }

    void play() {
        run.forbidFreezes();
        run.calmly(this::begin);
        run.offer(Event.CUT, 2, () -> isIdle, () -> world.produce(1));
        run.offer(Event.LEADER_CHANGE, 1, () -> isIdle, () -> server = Optional.empty());
        for (int i = 0; i < PAUSE_MINUTES.size(); i++) {
            isIdle = true;
            run.point("idle");
            isIdle = false;
            if (i == PAUSE_MINUTES.size() - 1) {
                world.produce(1);
            }
            serve(0);
            serve(PAUSE_MINUTES.get(i));
        }
        run.endFaults();
        serve(15);
        if (server.flatMap(it -> it.guard.stall())
                .filter(it -> it.toString().contains("restore a later state"))
                .isPresent()) {
            run.note("the user restores the later state");
            if (!table.isReadable(later.orElseThrow())) {
                run.violate(Violation.DAMAGED, "the later state that the delivery asks for has lost files");
                return;
            }
            table.lake.goBackTo(later.orElseThrow());
        }
        world.produce(1);
        serve(15);
        world.judge();
    }

    private void begin() {
        world.begin();
        table.lake
                .table()
                .updateProperties()
                .set("millrace.compaction", Boolean.toString(merges))
                .commit();
        run.start("holder", () -> new ModelHolder(world, world.target(), 2).hold());
        offerRestore("older");
        run.start("holder", () -> new ModelHolder(world, world.target(), 3).hold());
        offerRestore("newer");
        world.retries.retry();
        serve(0);
    }

    /** A backup of the catalog is of use only until its snapshots have expired. */
    private void offerRestore(String name) {
        TableMetadata backup = table.lake.metadata();
        run.offer(Event.RESTORE, name, 1, () -> isIdle && later.isEmpty() && table.isReadable(backup), () -> {
            later = Optional.of(table.lake.metadata());
            table.lake.goBackTo(backup);
        });
    }

    /** Lets time pass, and then the server work. One that has crashed is replaced. */
    private void serve(int minutes) {
        Duration pause = Duration.ofMinutes(minutes);
        world.moveClocks(pause);
        Optional<Server> running = server;
        server = Optional.empty();
        running.ifPresent(it -> it.environment.skip(pause));
        run.start("server", () -> {
            Server next = running.orElseGet(Server::new);
            next.work();
            server = Optional.of(next);
        });
    }

    /** Two sinks of one simulated process would draw the same random names for their files. */
    private Optional<TableSink> newSink() {
        return world.table(world.parts(world.target(), Runnable::run, Overlap.NONE));
    }

    /** Reads the shard to its end in one event. */
    private ShardSetReader reader() {
        AtomicLong from = new AtomicLong();
        return Reflection.newProxy(ShardSetReader.class, (proxy, method, arguments) -> {
            if (method.getName().equals("add") && arguments[1] instanceof Long offset) {
                from.set(offset);
            }
            return method.getName().equals("poll") ? Optional.of(eventFrom(from.get())) : null;
        });
    }

    private ShardEvent eventFrom(long offset) {
        List<ConsumerRecord> all = world.cluster.records();
        List<ReadRecord> records = all.stream()
                .skip(offset)
                .map(it -> new ReadRecord(
                        SHARD, it.sequenceNumber(), 0, it.partitionKey(), null, it.data(), it.arrivalMillis(), null))
                .toList();
        return new ShardEvent(SHARD, records, all.size(), 0, 0, ShardEvent.Status.CAUGHT_UP, List.of());
    }

    private List<ShardDescription> shards() {
        String first = world.cluster.records().getFirst().sequenceNumber().toString();
        return List.of(new ShardDescription(
                SHARD, 1, List.of(), HashKeyRange.ALL, first, Optional.empty(), 0, Optional.empty()));
    }

    /** The parts that a {@link DeliveryWorker} has for a table. */
    private final class Server implements Lease {
        private final Queue<Runnable> tasks = new ArrayDeque<>();
        private final SimulatedEnvironment environment;
        private final Lease lease = world.cluster.acquire(2);
        private final PositionGuard guard;
        private final Continuity continuity;
        private final ShardOutput shard;

        Server() {
            DeliveryParts parts = world.parts(world.target(), tasks::add, Overlap.NONE);
            environment = (SimulatedEnvironment) parts.environment();
            LostRecords.Source source = new LostRecords.Source(
                    "s",
                    StartPosition.trimHorizon(),
                    RestoredCatalogWorld.this::shards,
                    RestoredCatalogWorld.this::reader);
            guard = PositionGuard.of(parts, source, RestoredCatalogWorld.this::newSink, () -> true)
                    .orElseThrow();
            continuity = guard.add(SHARD, world.cluster.checkpoint(2));
            shard = new TableWriter(world.table(parts).orElseThrow(), parts, tasks::add, () -> true).add("s/2", this);
        }

        void work() {
            runTasks();
            if (world.cluster.unread().stream().takeWhile(shard::take).count() > 0) {
                shard.cutEarly();
                runTasks();
            }
        }

        /** Leaves time for a retry. */
        private void runTasks() {
            for (int i = 0; i < 2; i++) {
                environment.runFor(Duration.ofSeconds(2));
                while (!tasks.isEmpty()) {
                    tasks.remove().run();
                }
            }
        }

        @Override
        public void prepare(ConsumerRecord last, byte[] plan) {
            lease.prepare(last, plan);
        }

        @Override
        public void checkpoint(ConsumerRecord last) {
            lease.checkpoint(last);
        }

        @Override
        public Continuity continuity() {
            return continuity;
        }
    }
}
