package io.millrace.delivery.shard;

import com.google.protobuf.ByteString;
import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.ErasedLines.Fate;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Oracle;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/**
 * A delivery of four records, with its real holders and runs of {@code retry-errors}. A backup has the first three, and one more
 * is written after each restore and at the end. If the delivery has a step, that fails for records 1 and 2 until the first retry.
 */
final class DeliveryWorld {

    /** What is done with each record first. */
    enum Step {
        NONE,
        DECODER,
        FUNCTION
    }

    private static final DeliveryMetrics.Series SERIES = new DeliveryMetrics(new CollectorRegistry()).of("d", "s");
    private static final Duration CLOCK_JUMP = Duration.ofHours(2);
    private static final int MAX_HOLDERS = 6;
    private static final int MAX_RETRIES = 3;

    final Run run;
    final ModelCluster cluster;
    final ModelSteps steps;
    final ModelBucket bucket;
    final RetryRuns retries = new RetryRuns(this);
    final TestSafeguards safeguards = new TestSafeguards();

    private final ModelDestination destination;
    private final Step step;
    private final Oracle<Integer> oracle;
    private final List<ModelCluster.State> backups = new ArrayList<>();
    private final Map<String, Target> targets = new HashMap<>();

    /** Records that have expired or been compacted are not owed again if a restore brings them back. */
    private final Set<Integer> removed = new HashSet<>();

    /** How far the clocks of the servers are from where they began. */
    private Duration clock = CLOCK_JUMP;

    /** Whether no holder is at work. An event that only a new holder or a backup can notice need not be tried elsewhere. */
    private boolean isIdle;

    private boolean hasHoldersOnly;
    private boolean hasErasure;
    private boolean hasSuccessor;
    private int produced;
    private int processes;

    DeliveryWorld(Run run, ModelDestination destination, Step step, Set<Integer> bad) {
        this.run = run;
        this.destination = destination;
        this.step = step;
        oracle = new Oracle<>(run);
        cluster = new ModelCluster(run);
        steps = new ModelSteps(run, bad);
        bucket = new ModelBucket(run, oracle, destination.objects());
    }

    DeliveryWorld(Run run, ModelDestination destination, Step step) {
        this(run, destination, step, Set.of(1, 2));
    }

    /** Plays the whole scenario. */
    void play() {
        begin();
        playOn();
    }

    /** Leaves out all events but overlapping holders and the faults of their calls, for a destination that allows few runs. */
    DeliveryWorld withHoldersOnly() {
        hasHoldersOnly = true;
        return this;
    }

    /** Creates the stream and the delivery again after the first retry of every run, instead of offering that. */
    DeliveryWorld withSuccessor() {
        hasSuccessor = true;
        return this;
    }

    /** Offers an erasure in place of the events that replace the stream, to which it belongs. */
    DeliveryWorld withErasure() {
        hasErasure = true;
        return this;
    }

    /** Begins with the restore of the older backup of a cluster that was lost after one range, which ended with this record. */
    void playAfterRestore(int lastRecord) {
        begin();
        run.calmly(() -> run.start("lost", () -> new ModelHolder(this, target(), lastRecord).hold()));
        backups.add(cluster.backUp());
        run.assume(Event.RESTORE);
        restore(0);
        playOn();
    }

    void begin() {
        run.calmly(() -> destination.setUp(this));
        produce(3);
        backups.add(cluster.backUp());
        produce(1);
    }

    private void playOn() {
        run.offer(Event.SECOND_RUN, 1, () -> !cluster.unread().isEmpty(), this::startHolder);
        if (!hasHoldersOnly) {
            offerEvents();
        }
        for (int round = 0; round < 2 && !hasHoldersOnly; round++) {
            deliver();
            judgeOutputs();
            retries.checkErased();
            retries.retry();
            retries.checkErased();
            if (hasSuccessor && round == 0) {
                run.assume(Event.RECREATE);
                List<Integer> inherited = bucket.inErrors();
                replace(cluster::recreate);
                inherited.forEach(oracle::acknowledged); // The error output outlives the stream.
            }
            String name = "round " + round;
            idle(() -> run.milestone(name, this::state));
        }
        deliver();
        run.endFaults();
        steps.endFaults();
        bucket.denyErrors(false);
        produce(1);
        deliver();
        judgeOutputs();
        retries.checkListing();
        for (int i = 0;
                i < MAX_RETRIES && !destination.isKeyed() && !bucket.inErrors().isEmpty();
                i++) {
            retries.retry();
            retries.deleteRefusedReceipts();
        }
        judge();
    }

    private void offerEvents() {
        retries.offer();
        run.offer(Event.BACKUP, 2, () -> true, () -> backups.add(cluster.backUp()));
        run.offer(Event.RESTORE, 2, () -> !hasErasure, () -> restore(backups.size() - 1));
        run.offer(Event.RESTORE, "older", 1, () -> !hasErasure && backups.size() > 1, () -> restore(0));
        run.offer(Event.UPDATE, 1, () -> isIdle, cluster::update);
        run.offer(Event.EXPIRE, 1, () -> isIdle && !cluster.unread().isEmpty(), () -> remove(0));
        run.offer(Event.COMPACT, 1, () -> isIdle && cluster.unread().size() > 2, () -> remove(2));
        run.offer(Event.COMPACT, "erase", 1, () -> hasErasure, this::erase);
        run.offer(Event.RESHARD, 1, () -> isIdle, cluster::split);
        run.offer(Event.RECREATE, 1, () -> !hasErasure && !hasSuccessor, () -> replace(cluster::recreate));
        run.offer(Event.LEADER_CHANGE, 1, () -> true, cluster::revokeLeases);
        run.offer(Event.DENY, 1, () -> true, () -> bucket.denyErrors(true));
        run.offer(Event.CLOCK_AHEAD, 2, () -> isIdle, () -> moveClocks(CLOCK_JUMP));
        run.offer(Event.CLOCK_BACK, 1, () -> isIdle, () -> moveClocks(CLOCK_JUMP.negated()));
    }

    private String state() {
        return List.of(
                        cluster,
                        backups,
                        bucket,
                        destination.state(),
                        retries.state(),
                        oracle,
                        steps.state(),
                        removed,
                        clock)
                .toString();
    }

    /** A destination that drops repeats would hide a record in both outputs after the first retry, so this looks before it. */
    private void judgeOutputs() {
        if (destination.dropsRepeats() && !steps.isRepaired()) {
            List<Integer> both = new ArrayList<>(bucket.inErrors());
            both.retainAll(destination.arrived(bucket));
            if (!both.isEmpty()) {
                run.violate(Violation.IN_BOTH_OUTPUTS, "records " + both);
            }
        }
    }

    void judge() {
        List<Integer> errors = bucket.inErrors();
        List<Integer> waiting = new ArrayList<>(numbers(cluster.unread()));
        if (!destination.isKeyed()) {
            waiting.addAll(errors);
        }
        oracle.judge(retries.withoutAcceptedRepeats(destination.arrived(bucket)), errors, waiting);
    }

    private static List<Integer> numbers(List<ConsumerRecord> records) {
        return records.stream().map(it -> Numbers.of(it.data())).toList();
    }

    // ---- events

    void produce(int count) {
        for (int i = 0; i < count; i++) {
            if (destination.isKeyed()) {
                IntStream.rangeClosed(0, produced - destination.keys()).forEach(oracle::removed);
            }
            cluster.append("{\"id\":" + (destination.isKeyed() ? produced % destination.keys() : produced) + ",\"n\":"
                    + produced + "}");
            oracle.acknowledged(produced++);
        }
    }

    private void remove(int unread) {
        ConsumerRecord record = cluster.unread().get(unread);
        cluster.remove(record);
        removed.add(Numbers.of(record.data()));
        release(List.of(record));
    }

    /** Erases records 0 and 1. The erasure never comes to the error files, as if they were locked. */
    private void erase() {
        var unused = safeguards.erase("s", ByteString.copyFromUtf8("key"), 2, Fate.UNKNOWN);
        List<ConsumerRecord> erased = cluster.records().stream()
                .filter(it -> Numbers.of(it.data()) < 2)
                .toList();
        erased.forEach(cluster::remove);
        release(erased);
        retries.erased(erased);
    }

    /** What has left the stream need not arrive, but must stay if it has arrived. */
    private void release(List<ConsumerRecord> records) {
        List<Integer> gone = new ArrayList<>(numbers(records));
        gone.removeAll(numbers(cluster.records()));
        gone.removeAll(destination.arrived(bucket));
        gone.forEach(oracle::removed);
    }

    private void restore(int backup) {
        run.killAll();
        retries.restored();
        replace(() -> cluster.restore(backups.get(backup), backup == 0 ? 10 : 1));
    }

    private void replace(Runnable replacement) {
        List<ConsumerRecord> before = cluster.records();
        replacement.run();
        release(before);
        numbers(cluster.unread()).stream().filter(it -> !removed.contains(it)).forEach(oracle::acknowledged);
        produce(1);
        run.note("the stream now has " + numbers(cluster.records()));
    }

    void moveClocks(Duration by) {
        clock = clock.plus(by);
        cluster.moveClock(by);
    }

    // ---- servers

    private void deliver() {
        for (int i = 0; i < MAX_HOLDERS && !cluster.unread().isEmpty(); i++) {
            idle(() -> run.point("idle"));
            if (!cluster.unread().isEmpty()) {
                startHolder();
            }
        }
    }

    private void idle(Runnable gate) {
        isIdle = true;
        gate.run();
        isIdle = false;
    }

    private void startHolder() {
        run.start("holder", () -> {
            boolean isLate = !hasHoldersOnly && run.flips(Event.LATE_METADATA, "definition");
            new ModelHolder(this, target(cluster.version() - (isLate ? 1 : 0)), Integer.MAX_VALUE).hold();
        });
    }

    /** Returns what a new process has, which includes its own clock and random numbers. */
    DeliveryParts parts(Target target, Executor tasks, Overlap overlap) {
        SimulatedEnvironment environment = new SimulatedEnvironment(++processes);
        environment.skip(clock.plusMinutes(processes));
        return new DeliveryParts(
                target,
                bucket::sink,
                destination,
                steps.functions(),
                new DeliveryMemory(64 << 20, tasks),
                environment,
                tasks,
                SERIES,
                overlap,
                new LoadQueue(tasks, environment.timers(), Duration.ZERO),
                safeguards);
    }

    Optional<TableSink> table(DeliveryParts parts) {
        if (!(parts.target().output() instanceof Output.Table table)) {
            return Optional.empty();
        }
        TableSink.Context context = new TableSink.Context(
                bucket,
                destination,
                CatalogSettings.NONE,
                parts.environment(),
                SERIES,
                cluster::shardIds,
                (key, contents) -> contents,
                new RetryCommits(parts.store(), parts.target(), "s")::note,
                new ShardEnds(parts.store(), parts.target(), "s")::isLater);
        return Optional.of(table.sinks().apply(parts.target().route(), context));
    }

    /** Returns the delivery as it is defined now. */
    Target target() {
        return target(cluster.version());
    }

    private Target target(int version) {
        return targets.computeIfAbsent(cluster.deliveryId() + "/" + version, key -> {
            List<RecordStep> all = new ArrayList<>();
            if (step == Step.FUNCTION) {
                all.add(RecordStep.function(ModelSteps.FUNCTION, 0, 1 << 20));
            }
            all.addAll(destination.lastSteps(version));
            Delivery.Builder delivery = Delivery.newBuilder()
                    .setName("d")
                    .setId(cluster.deliveryId())
                    .setVersion(version);
            Target target = new Target(
                    "d",
                    cluster.deliveryId(),
                    "arn:aws:firehose:r:123456789012:deliverystream/d",
                    all,
                    destination.route(delivery));
            return step == Step.DECODER ? target.decoding(RecordStep.decode(""), steps.decoder()) : target;
        });
    }
}
