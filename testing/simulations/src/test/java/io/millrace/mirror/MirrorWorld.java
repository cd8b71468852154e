package io.millrace.mirror;

import static io.millrace.mirror.SimulatedConsumer.GROUP;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorName;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.SimulatedGroups.Kind;
import io.millrace.mirror.cluster.ForcedPromotion;
import io.millrace.mirror.cluster.Mirror;
import io.millrace.mirror.cluster.MirrorException;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.mirror.cluster.PlannedPromotion;
import io.millrace.mirror.cluster.Rejoin;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exemption;
import io.millrace.testkit.explore.Oracle;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An application turns each order into a result, and then stores its position. A mirror copies both streams from east to west, where
 * the application continues after a promotion. Each order that west has must have its result there. East then becomes the writer again.
 */
final class MirrorWorld {
    private static final String ORDERS = "orders";
    private static final String RESULTS = "results";
    private static final String DONE = "done ";
    private static final MirrorName NAME = new MirrorName("dr");

    private record Cluster(
            SimulatedSite site, SimulatedGroups groups, SimulatedConsumer consumer, ClusterCalls calls) {}

    private final Run run;
    private final Kind kind;
    private final boolean isForced;
    private final GatedClusters clusters;
    private final Cluster east;
    private final Cluster west;
    private final Map<SequenceNumber, String> orders = new HashMap<>();
    private final Set<String> kafkaOffsets = new HashSet<>();
    private final Map<String, String> kclStreams = new HashMap<>();
    /** What the standby's own consumer, whose group has the application's name, has yet to get. */
    private final Set<String> owedToReader = new HashSet<>();

    private boolean mayReaderStart = true;
    private boolean hasReader;
    private boolean isPromoting;
    private boolean isPromoted;
    private boolean isTransactionOpen;

    MirrorWorld(Run run, Kind kind, boolean isForced) {
        this.run = run;
        this.kind = kind;
        this.isForced = isForced;
        clusters = new GatedClusters(run);
        east = cluster("east");
        west = cluster("west");
    }

    private Cluster cluster(String id) {
        SimulatedSite site = clusters.site(id);
        SimulatedGroups groups = new SimulatedGroups(site, ORDERS);
        return new Cluster(
                site, groups, new SimulatedConsumer(site, groups, ORDERS, kind), clusters.calls(id, request -> {
                    requireOneWriter();
                    return groups.serve(request);
                }));
    }

    void play() {
        run.allow(Exemption.REPEATS_AFTER_INTERRUPTION);
        east.site.create(ORDERS, 1);
        east.site.create(RESULTS, 1);
        produce(east);
        run.calmly(() -> copy(east, west));
        offerEvents();
        produce(east);
        process(east);
        copy(east, west);
        mayReaderStart = false;
        if (hasReader) {
            // It may have begun while positions were stored, and then shows only by running.
            run.calmly(() -> copy(east, west));
            outliveReader();
        } else if (!isPromoting && run.flips(Event.SECOND_RUN, "a reader comes and goes unseen")) {
            readUnseen();
            outliveReader();
        }
        produce(east);
        process(east);
        boolean lingers = run.flips(Event.LATE_METADATA, "the application counts as running after it has stopped");
        east.consumer.group().isRunning = lingers;
        if (isForced) {
            force();
        } else {
            isPromoting = true;
            repeat("promotion", () -> new PlannedPromotion(mirror(east, west), true, false).run());
        }
        continueInWest();
        if (isForced) {
            produce(east);
            repeat("rejoin", () -> new Rejoin(mirror(west, east)).run());
        }
        if (lingers) {
            copy(west, east);
            run.resumeAll();
            east.consumer.group().isRunning = false;
        }
        run.endFaults();
        failBack();
    }

    private void offerEvents() {
        clusters.offerEvents();
        run.offer(Event.CUT, "order", 2, () -> !isPromoted, () -> produce(east));
        run.offer(Event.CUT, "result", 2, () -> !isPromoted, () -> {
            produce(east);
            while (process(east)) {
                run.note("the application has processed an order");
            }
        });
        run.offer(Event.CUT, "transaction", 1, () -> !isPromoted, () -> {
            isTransactionOpen = true;
            process(east);
            produce(east);
            isTransactionOpen = false;
        });
        run.offer(Event.RESHARD, 2, () -> !isPromoted, () -> {
            east.site.reshard(ORDERS, new Random(orders.size()));
            east.site.advance();
        });
        run.offer(Event.SECOND_RUN, "copier", 2, () -> true, () -> copy(east, west));
        run.offer(Event.SECOND_RUN, "reverse", 1, () -> true, () -> copy(west, east));
        run.offer(Event.SECOND_RUN, "reader", 1, () -> mayReaderStart && !isPromoting, this::startReader);
        run.offer(Event.OTHER_ANSWER, 1, () -> kind == Kind.TABLE && !isPromoting, east.groups::makeLeasesAmbiguous);
        run.offer(Event.POWER_LOSS, 1, () -> isForced && !isPromoting && !hasReader, this::force);
    }

    private void produce(Cluster cluster) {
        List<ShardInfo> shards = cluster.site.writable(ORDERS);
        if (!shards.isEmpty()) {
            String order = "r" + orders.size();
            SequenceNumber number = put(cluster, shards.get(orders.size() % shards.size()), order);
            if (orders.put(number, order) != null || !kafkaOffsets.add(cluster.site.kafkaOffset(ORDERS, number))) {
                run.violate(Violation.DAMAGED, "the offset of " + order + " names two records");
            }
        }
    }

    private boolean process(Cluster cluster) {
        List<ShardInfo> shards = cluster.site.writable(RESULTS);
        return !shards.isEmpty() && cluster.consumer.consume(order -> put(cluster, shards.get(0), DONE + order));
    }

    private SequenceNumber put(Cluster cluster, ShardInfo shard, String value) {
        SequenceNumber number = cluster.site.put(shard, value);
        if (!isTransactionOpen) {
            cluster.site.commit();
        }
        return number;
    }

    private void requireOneWriter() {
        if (!isForced
                && !east.site.writable(ORDERS).isEmpty()
                && !west.site.writable(ORDERS).isEmpty()) {
            run.violate(Violation.DAMAGED, "both clusters are writable");
        }
    }

    /** The reader may begin wherever the application has been so far. */
    private void startReader() {
        hasReader = true;
        owedToReader.addAll(east.consumer.unread().values());
        west.consumer.start();
        west.consumer.consume(owedToReader::remove);
    }

    /** The reader gets ahead of the application between two runs of the mirror. */
    private void readUnseen() {
        hasReader = true;
        run.calmly(() -> {
            run.resumeAll();
            // A reshard that is under way could keep the order from being written, and the reader from getting ahead.
            east.site.settle();
            produce(east);
            copy(east, west);
            while (west.consumer.consume(order -> {})) {
                run.note("the reader has read an order");
            }
            Set<String> known = Set.copyOf(orders.values());
            produce(east);
            orders.values().stream().filter(order -> !known.contains(order)).forEach(owedToReader::add);
            while (process(east)) {
                run.note("the application has processed an order");
            }
        });
    }

    /** The application overtakes the reader. */
    private void outliveReader() {
        boolean stays = !isForced && run.flips(Event.SECOND_RUN, "the reader stays");
        west.consumer.group().isRunning = stays;
        process(east);
        process(east);
        copy(east, west);
        owedToReader.retainAll(west.site.records(ORDERS).values());
        while (west.consumer.consume(owedToReader::remove)) {
            run.note("the reader has read an order");
        }
        if (!owedToReader.isEmpty()) {
            run.violate(Violation.LOST, "the standby's own consumer has skipped " + owedToReader);
        }
        if (isForced) {
            west.groups.delete(GROUP);
        }
    }

    private void copy(Cluster from, Cluster to) {
        attempt("copier", () -> new MirrorRun(mirror(from, to)).catchUp());
    }

    private void force() {
        if (!isPromoting) {
            isPromoting = true;
            repeat(
                    "forcer",
                    () -> new ForcedPromotion(west.calls, NAME, run::note)
                            .run(any -> true, MirrorStreams.GAP, Set.of()));
        }
    }

    /** Runs a command until it succeeds, as an operator would. */
    private void repeat(String role, Runnable command) {
        for (int attempts = 0; !attempt(role, command); attempts++) {
            if (attempts == 20) {
                throw new AssertionError("the " + role + " never succeeds");
            }
            clusters.settle();
        }
    }

    /** Returns whether a command has succeeded. The operator follows the advice of a refusal. */
    private boolean attempt(String role, Runnable command) {
        AtomicBoolean hasSucceeded = new AtomicBoolean();
        run.start(role, () -> {
            try {
                command.run();
                hasSucceeded.set(true);
            } catch (MillraceException | MirrorException e) {
                String message = String.valueOf(e.getMessage());
                run.note(message);
                if (message.contains("--kcl-stream")) {
                    kclStreams.put(GROUP, ORDERS);
                } else if (message.contains("has run in this cluster") && role.equals("promotion") && !isPromoted) {
                    west.groups.delete(GROUP);
                }
            }
        });
        return hasSucceeded.get();
    }

    private void continueInWest() {
        isPromoted = true;
        clusters.settle();
        west.groups.find(GROUP).ifPresent(group -> group.isRunning = false);
        if (!isForced && west.groups.find(GROUP).isEmpty()) {
            run.violate(
                    Violation.LOST, "the application has no position, so it begins at LATEST and skips its backlog");
        }
        produce(west);
        process(west);
        run.resumeAll();
        produce(west);
        judge(west, isForced ? west.site.records(ORDERS).values() : orders.values());
    }

    private void failBack() {
        clusters.settle();
        kclStreams.put(GROUP, ORDERS);
        new PlannedPromotion(mirror(west, east), true, false).run();
        clusters.settle();
        Map<SequenceNumber, String> found = east.site.records(ORDERS);
        produce(east);
        judge(east, east.site.records(ORDERS).values());
        east.site.records(ORDERS + ".diverged-1").forEach((number, order) -> {
            if (found.put(number, order) != null) {
                run.violate(Violation.REPEATED, order + " is saved needlessly");
            }
        });
        found.putAll(east.site.records(ORDERS));
        if (!found.equals(orders)) {
            run.violate(Violation.LOST, "the clusters have acknowledged " + orders + ", but kept " + found);
        }
        Map<String, String> problems =
                new MirrorRun(mirror(east, west)).round(false).problems();
        if (!problems.isEmpty()) {
            run.violate(Violation.STUCK, "the mirror is stalled after the failback: " + problems);
        }
    }

    /** Lets the application finish. After a forced promotion, it may repeat any order. */
    private void judge(Cluster cluster, Collection<String> owed) {
        while (process(cluster)) {
            run.note("the application has continued");
        }
        Oracle<String> oracle = new Oracle<>(run);
        for (String order : new TreeSet<>(orders.values())) {
            oracle.acknowledged(DONE + order);
            if (!owed.contains(order)) {
                oracle.removed(DONE + order);
            }
        }
        List<String> results =
                cluster.site.records(RESULTS).values().stream().sorted().toList();
        oracle.judge(isForced ? results.stream().distinct().toList() : results, List.of(), List.of());
    }

    private Mirror mirror(Cluster from, Cluster to) {
        return new Mirror(
                from.calls,
                to.calls,
                new Mirror.Settings(
                        NAME, any -> true, any -> false, "", Map.copyOf(kclStreams), false, Duration.ofDays(1)),
                new Mirror.Context(clusters, Runnable::run, Runnable::run, run::note));
    }
}
