package io.millrace.controller.group.session;

import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.group.command.IdleGroup;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.controller.table.state.LeaseTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * What people ask about groups, answered from the log and from what the coordinator knows. Kafka groups and applications of the Kinesis Client Library are
 * groups too, unless there is one of that name. The coordinator's thread.
 */
public final class GroupReports {

    /** Tools that use random group IDs leave thousands of groups behind, and each group has a dozen time series. */
    public static final int MAX_MEASURED_EMPTY_KAFKA_GROUPS = 2_000;

    private final CoordinationLog log;
    private final GroupCoordinator coordinator;
    private final KafkaGroupViews kafka;
    private final LongSupplier nanos;
    private final LongSupplier wallMillis;

    /**
     * Reports.
     *
     * @param nanos a monotonic clock
     * @param wallMillis milliseconds since the epoch
     */
    public GroupReports(
            CoordinationLog log,
            GroupCoordinator coordinator,
            KafkaGroupViews kafka,
            LongSupplier nanos,
            LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
        this.log = log;
        this.kafka = kafka;
        this.coordinator = coordinator;
        this.nanos = nanos;
    }

    /** Everything about a group; empty when there is none. */
    public Optional<GroupView> describe(String name) {
        return log.state()
                .group(name)
                .map(this::view)
                .or(() -> log.state().kafkaGroups().group(name).map(group -> kafka.view(group, log.image())))
                .or(() -> log.state()
                        .tables()
                        .table(name)
                        .flatMap(this::application)
                        .map(this::view));
    }

    private Optional<KclApplication> application(LeaseTable table) {
        return KclApplication.of(table, log.image(), wallMillis.getAsLong());
    }

    /** Names of groups in order. */
    public List<String> names(String after, int most) {
        return allNames().tailSet(after, false).stream().limit(most).toList();
    }

    /** Names of all groups. */
    public List<String> names() {
        return List.copyOf(allNames());
    }

    /**
     * Returns the groups that have metrics: all but the Kafka groups without members that were used longest ago. Temporary groups are left
     * out first, so that a flood of them cannot hide an application that has stopped.
     */
    public List<String> measuredNames() {
        record Use(String name, boolean temporary, long millis) {}
        long now = wallMillis.getAsLong();
        NavigableSet<String> names = allNames();
        log.state().kafkaGroups().byName().values().stream()
                .filter(group -> group.members().isEmpty()
                        && log.state().group(group.name()).isEmpty())
                .map(group -> {
                    long used = group.lastUsedMillis();
                    return new Use(
                            group.name(), IdleGroup.wasTemporary(group.state().getCreatedMillis(), used, now), used);
                })
                .sorted(Comparator.comparing(Use::temporary).thenComparing(Use::millis, Comparator.reverseOrder()))
                .skip(MAX_MEASURED_EMPTY_KAFKA_GROUPS)
                .forEach(group -> names.remove(group.name()));
        return List.copyOf(names);
    }

    /** Returns the groups after a name that nobody uses, in the order of their names. */
    public Stream<IdleGroup> idleAfter(String name) {
        return IdleGroup.after(name, log.state(), log.image())
                .filter(group -> workers(group.name()).isEmpty());
    }

    /** Finds a group that nobody uses. A worker without leases is known only to the coordinator. */
    public Optional<IdleGroup> idle(String name) {
        return IdleGroup.find(name, log.state(), log.image())
                .filter(group -> workers(name).isEmpty());
    }

    private NavigableSet<String> allNames() {
        TreeSet<String> names = new TreeSet<>(log.state().groups().keySet());
        names.addAll(log.state().kafkaGroups().byName().keySet());
        log.state().tables().byName().values().stream()
                .filter(KclApplication::isIn)
                .forEach(table -> names.add(table.name()));
        return names;
    }

    /** Workers of a group, whether or not they hold anything. */
    public List<String> workers(String name) {
        return coordinator.find(name).stream()
                .flatMap(live -> live.workers().stream())
                .map(Worker::id)
                .toList();
    }

    private GroupView view(KclApplication application) {
        return view(application.group(), Optional.empty(), application::workers);
    }

    private GroupView view(ConsumerGroup group) {
        Optional<LiveGroup> live = coordinator.find(group.name());
        return view(
                group,
                live,
                held -> live.stream()
                        .flatMap(it -> it.workers().stream())
                        .map(worker -> worker(worker, held.getOrDefault(worker.id(), 0)))
                        .toList());
    }

    /** @param workersWith the workers, given how many leases each holds */
    private GroupView view(
            ConsumerGroup group,
            Optional<LiveGroup> live,
            Function<Map<String, Integer>, List<GroupView.WorkerView>> workersWith) {
        List<GroupView.LeaseView> leases = new ArrayList<>();
        Map<String, Integer> counts = new HashMap<>();
        int held = 0;
        int unheld = 0;
        int failing = 0;
        for (ShardStanding standing : ShardStandings.of(group, log.image())) {
            GroupView.LeaseView lease = lease(standing, live);
            leases.add(lease);
            failing += live.flatMap(it -> it.failure(standing)).isPresent() ? 1 : 0;
            if (!lease.owner().isEmpty()) {
                counts.merge(lease.owner(), 1, Integer::sum);
                held++;
            } else if (standing.isReadable()) {
                unheld++;
            }
        }
        List<GroupView.WorkerView> workers = workersWith.apply(counts);
        boolean moving = unheld > 0
                || live.map(it -> it.isDeciding() || !it.revocations().isEmpty())
                        .orElse(false);
        GroupView.State running = moving ? GroupView.State.BALANCING : GroupView.State.STABLE;
        GroupView.State state = workers.isEmpty() && held == 0 ? GroupView.State.STOPPED : running;
        return new GroupView(group, state, held, unheld, failing, workers, leases);
    }

    private static GroupView.LeaseView lease(ShardStanding standing, Optional<LiveGroup> live) {
        Optional<Lease> lease = standing.lease();
        return new GroupView.LeaseView(
                standing.stream().name(),
                standing.shard().id(),
                standing.shard().uid(),
                lease.map(Lease::owner).orElse(Lease.NOBODY),
                standing.epoch(),
                standing.position(),
                lease.map(Lease::positionMillis).orElse(0L),
                lease.flatMap(
                        it -> live.flatMap(group -> group.worker(it.owner())).flatMap(worker -> worker.progress(it))));
    }

    private GroupView.WorkerView worker(Worker worker, int leases) {
        return new GroupView.WorkerView(
                worker.id(),
                worker.host(),
                leases,
                Duration.ofNanos(nanos.getAsLong() - worker.heardNanos()).toMillis(),
                worker.session().isPresent(),
                worker.streams());
    }

    /** For each shard of a group why it is or is not held; empty when there is no such group. */
    public Optional<List<ShardExplanation>> explain(String name) {
        return log.state()
                .group(name)
                .map(this::explain)
                .or(() -> log.state().kafkaGroups().group(name).map(group -> kafka.explain(group, log.image())))
                .or(() -> log.state()
                        .tables()
                        .table(name)
                        .flatMap(this::application)
                        .map(KclApplication::explain));
    }

    private List<ShardExplanation> explain(ConsumerGroup group) {
        List<ShardExplanation> all = new ArrayList<>();
        Explainer explainer = new Explainer(group, coordinator.find(group.name()), nanos.getAsLong());
        Map<String, List<ShardStanding>> byStream = new HashMap<>();
        ShardStandings.of(group, log.image())
                .forEach(standing -> byStream.computeIfAbsent(standing.stream().name(), stream -> new ArrayList<>())
                        .add(standing));
        for (String stream : group.streams().keySet()) {
            if (byStream.containsKey(stream)) {
                byStream.get(stream).forEach(standing -> all.add(explainer.explain(standing)));
            } else {
                all.add(new ShardExplanation(
                        stream,
                        "",
                        ShardExplanation.State.STREAM_MISSING,
                        "",
                        "stream " + stream + " does not exist; the group will read it once it is created"));
            }
        }
        return all;
    }
}
