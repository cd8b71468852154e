package io.millrace.controller.coordination.job;

import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.coordination.CoordinationLimits;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.command.IdleGroup;
import io.millrace.controller.group.lag.LagReports;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.group.lag.UndeliveredRecords;
import io.millrace.controller.group.session.CheckpointWrites;
import io.millrace.controller.group.session.GroupCoordinator;
import io.millrace.controller.group.session.GroupReports;
import io.millrace.controller.kafkagroup.live.KafkaCoordinator;
import io.millrace.controller.kafkagroup.live.KafkaGroupReports;
import io.millrace.controller.kafkagroup.state.SessionTimeouts;
import io.millrace.controller.log.LatestOffsets;
import io.millrace.controller.log.LeadingTerm;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.log.command.Growth;
import io.millrace.controller.memory.MetadataBudget;
import io.millrace.controller.process.DataGroupCommand;
import io.millrace.controller.process.GroupCommander;
import io.millrace.controller.registry.RegistryLimits;
import io.millrace.controller.stall.Stalls;
import io.millrace.controller.status.Finding;
import io.millrace.controller.table.live.ItemWrites;
import io.millrace.controller.table.state.ItemExpiry;
import io.millrace.controller.transaction.live.TransactionCoordinator;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.WrittenItem;
import io.prometheus.client.Collector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Brings time, leadership and the log to the thread that coordinates consumer groups. Thread-safe. */
public final class Coordination implements GroupBackend, CoordinationLog {

    /** How often silence is looked for; a dead worker is found so much later at most. */
    public static final Duration TICK = Duration.ofMillis(200);

    /** How often the gauges are renewed. */
    public static final Duration MEASURE = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(Coordination.class);

    private final MetadataStateMachine machine;
    private final MetadataProposer proposer;
    private final Executor thread;
    private final TimeSource time;
    private final GroupCoordinator coordinator;
    private final KafkaCoordinator kafka;
    private final TransactionCoordinator transactions;
    private final TransactionMetrics transactionMetrics;
    private final ShardMeter meter;
    private final UndeliveredRecords undelivered;
    private final DeliveryDrains drains;
    private final WriteQueue<CheckpointWrites.Write, Optional<Refused>> checkpoints;
    private final WriteQueue<List<WrittenItem>, ItemResult> itemWrites;
    private final GroupReports reports;
    private final LagReports lags;
    private final GroupMetrics metrics = new GroupMetrics();
    private final Stalls stalls;
    private final GroupMeasurements measurements;
    private final IdleGroupWatch idleGroups;
    private final Supplier<Quotas> quotas;
    private final MetadataBudget budget;
    private final Runnable onFullQueue;
    private final LimitMetrics limitMetrics;
    private final DefinitionEnds ends;
    private final AtomicBoolean tickQueued = new AtomicBoolean();
    private final LeadingTerm leadingTerm = new LeadingTerm();

    public Coordination(
            MetadataStateMachine machine,
            MetadataProposer proposer,
            Executor thread,
            TimeSource time,
            Settings settings) {
        this.machine = machine;
        this.proposer = proposer;
        this.thread = thread;
        this.time = time;
        quotas = settings.quotas();
        budget = settings.budget();
        onFullQueue = settings.onFullQueue();
        coordinator = new GroupCoordinator(this, time::monotonicNanos, settings.workersPerGroup());
        checkpoints = new WriteQueue<>(this, new CheckpointWrites(coordinator::changed));
        BiConsumer<Duration, Runnable> later = (delay, task) -> {
            var unused = settings.timers().after(delay, () -> execute(task));
        };
        itemWrites = new WriteQueue<>(this, new ItemWrites(this, later));
        transactionMetrics = new TransactionMetrics(
                () -> leads() ? Optional.of(state().transactions()) : Optional.empty(), time::wallMillis);
        transactions = new TransactionCoordinator(
                this,
                (group, step) -> onThread(settings.groups().propose(group, new DataGroupCommand.End(step))),
                new TransactionCoordinator.Settings(
                        () -> TimeUnit.NANOSECONDS.toMillis(time.monotonicNanos()),
                        time::clusterTime,
                        later,
                        () -> onThread(proposer.upToDate()),
                        transactionMetrics::decided,
                        warning -> LOG.warn("{}", withoutTransactionalId(warning))));
        meter = settings.meter();
        kafka = new KafkaCoordinator(
                this,
                new KafkaCoordinator.Settings(
                        () -> TimeUnit.NANOSECONDS.toMillis(time.monotonicNanos()),
                        time::clusterTime,
                        settings.quotas(),
                        settings.workersPerGroup(),
                        settings.kafkaSessions(),
                        (group, event) -> LOG.info("Kafka group {}: {}", group, event),
                        later));
        reports = new GroupReports(
                this, coordinator, new KafkaGroupReports(kafka), time::monotonicNanos, time::wallMillis);
        stalls = new Stalls(machine::coordination, time);
        ends = new DefinitionEnds(reports, proposer);
        undelivered =
                new UndeliveredRecords(meter, name -> machine.coordination().group(name));
        drains = new DeliveryDrains(undelivered, proposer, time);
        lags = new LagReports(
                this::image,
                settings.meter(),
                number -> machine.coordination().transactions().unfinishedId(number),
                this::execute,
                time::monotonicNanos,
                time::wallMillis);
        measurements = new GroupMeasurements(reports, lags, stalls, metrics, this::image, thread);
        idleGroups = new IdleGroupWatch(this, metrics, time, settings.idleGroupRetention());
        limitMetrics = new LimitMetrics(() -> leads() ? usage(settings.quotas().get(), time.wallMillis()) : List.of());
    }

    /**
     * What it works with.
     *
     * @param quotas the limits that commands are checked against
     * @param workersPerGroup most workers of a group
     * @param meter asks nodes about their shards
     * @param timers start what waits
     * @param groups ends transactions in replica groups
     */
    public record Settings(
            SessionTimeouts kafkaSessions,
            Supplier<Quotas> quotas,
            IntSupplier workersPerGroup,
            ShardMeter meter,
            Timers timers,
            GroupCommander groups,
            Supplier<Optional<Duration>> idleGroupRetention,
            MetadataBudget budget,
            Runnable onFullQueue) {}

    private CompletableFuture<Void> onThread(CompletableFuture<Void> future) {
        return future.whenCompleteAsync((done, failure) -> {}, thread);
    }

    /** Returns new metrics of the order in which Kafka groups read. */
    public Collector orderMetrics() {
        return new OrderMetrics(kafka.order().releases());
    }

    public TransactionMetrics transactionMetrics() {
        return transactionMetrics;
    }

    @Override
    public TransactionCoordinator transactions() {
        return transactions;
    }

    /** Gauges of the groups. */
    public GroupMetrics metrics() {
        return metrics;
    }

    /** Returns the stalls of deliveries and functions. */
    public Stalls stalls() {
        return stalls;
    }

    public UndeliveredRecords undelivered() {
        return undelivered;
    }

    /** Returns the gauges of the cluster-wide limits. */
    public LimitMetrics limitMetrics() {
        return limitMetrics;
    }

    private List<LimitUsage> usage(Quotas quotas, long nowMillis) {
        MetadataImage image = image();
        List<LimitUsage> all = new ArrayList<>(LimitUsage.of(image, quotas, nowMillis));
        all.addAll(CoordinationLimits.all(state(), image, quotas, kafka.memberBytes()));
        all.addAll(RegistryLimits.usage(machine.registry()));
        all.add(budget.usage());
        return all;
    }

    /** Measures the groups for their gauges, and looks for idle ones. */
    public void measureSoon() {
        execute(() -> {
            List<IdleGroup> idle = coordinator.leads() ? reports.idleAfter("").toList() : List.of();
            measurements.measure(
                    coordinator.leads() ? reports.measuredNames() : List.of(),
                    idle.stream()
                            .filter(group -> group.isIdleFor(IdleGroup.RESTART_TIME, time.wallMillis()))
                            .map(IdleGroup::name)
                            .collect(Collectors.toSet()));
            idleGroups.look(idle, quotas.get());
        });
    }

    /** Returns what the cluster's status says about groups. */
    public List<Finding> findings() {
        return idleGroups.findings();
    }

    @Override
    public Optional<String> lackOfMemory() {
        return budget.shortage();
    }

    @Override
    public void noteFullQueue() {
        onFullQueue.run();
    }

    /** Removes the items of lease tables whose time to live has ended. A failure is made up for by the next call. */
    public void expireItemsSoon() {
        execute(() -> {
            long now = time.clusterTime().expiryMillis();
            List<WrittenItem> due = coordinator.leads() && now > 0 ? ItemExpiry.due(state().tables(), now) : List.of();
            if (!due.isEmpty()) {
                itemWrites.offer(due, new WriteQueue.Reply<>() {
                    @Override
                    public void answered(List<ItemResult> results) {}

                    @Override
                    public void failed(MillraceException reason) {
                        LOG.debug("Expired items of lease tables were not removed", reason);
                    }
                });
            }
        });
    }

    /** Leadership has changed, maybe. */
    public void turn(Leadership leadership) {
        execute(() -> leadingTerm.changed(leadership, this::stopLeading, this::lead));
    }

    private void lead() {
        idleGroups.lead();
        coordinator.lead();
        kafka.lead();
        transactions.lead();
    }

    private void stopLeading() {
        coordinator.stopLeading(proposer.notLeader());
        kafka.stopLeading(proposer.notLeader());
        transactions.stopLeading(proposer.notLeader());
    }

    /** Time has passed or the metadata has changed: looks once for all that came before. */
    public void lookSoon() {
        if (tickQueued.compareAndSet(false, true)) {
            execute(() -> {
                tickQueued.set(false);
                coordinator.tick();
                kafka.tick();
                kafka.order().tick(meter);
                transactions.tick();
                if (coordinator.leads()) {
                    drains.look(image());
                    ends.look(image(), state()::group, leadingTerm.number());
                }
            });
        }
    }

    @Override
    public boolean leads() {
        return proposer.leads();
    }

    @Override
    public MillraceException notLeader() {
        return proposer.notLeader();
    }

    @Override
    public CompletableFuture<Void> leaseBarrier() {
        return proposer.leaseBarrier();
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }

    @Override
    public GroupCoordinator coordinator() {
        return coordinator;
    }

    @Override
    public KafkaCoordinator kafka() {
        return kafka;
    }

    @Override
    public ShardMeter meter() {
        return meter;
    }

    @Override
    public WriteQueue<CheckpointWrites.Write, Optional<Refused>> checkpoints() {
        return checkpoints;
    }

    @Override
    public WriteQueue<List<WrittenItem>, ItemResult> itemWrites() {
        return itemWrites;
    }

    @Override
    public GroupReports reports() {
        return reports;
    }

    @Override
    public LagReports lags() {
        return lags;
    }

    @Override
    public CoordinationState state() {
        return machine.coordination();
    }

    @Override
    public LatestOffsets latest() {
        return proposer.latest();
    }

    @Override
    public MetadataImage image() {
        return machine.image();
    }

    @Override
    public void propose(CoordinationEntry command, Decision decision) {
        Optional<String> shortage =
                lackOfMemory().filter(reason -> Growth.addsGroupOrStream(command, state(), image()));
        if (shortage.isPresent()) {
            execute(() -> decision.failed(new MillraceException(ErrorCode.LIMIT_EXCEEDED, shortage.get())));
            return;
        }
        CompletableFuture<?> unused = proposer.propose(command, leadingTerm.number())
                .whenComplete((outcome, failure) -> execute(() -> {
                    if (failure == null) {
                        decision.decided(outcome);
                    } else {
                        decision.failed(GrpcErrors.fromStatus(failure));
                    }
                }));
    }

    /** Applications choose these IDs freely, and the warnings quote them. */
    private static SafeText withoutTransactionalId(String warning) {
        return new SafeText(warning, warning.replaceAll("(?s)'.*'", "[omitted]"));
    }
}
