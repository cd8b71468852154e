package io.millrace.controller.coordination.job;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.group.lag.LagReports;
import io.millrace.controller.group.session.GroupReports;
import io.millrace.controller.group.session.GroupView;
import io.millrace.controller.stall.Stalls;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Measures groups for their gauges. Each group is a task of its own, and only some are measured at a time, so that
 * thousands of groups neither delay heartbeats, fill the heap nor flood the nodes. Groups in use are measured in every
 * round. Idle ones take turns, as many in a round as a fixed number of shards allows. Used only on the coordinator's thread.
 */
public final class GroupMeasurements {

    public static final int MAX_IDLE_SHARDS_PER_ROUND = 50_000;
    public static final int MAX_SHARDS_IN_PROGRESS = 20_000;
    private static final int MAX_IN_PROGRESS = 128;

    private final GroupReports reports;
    private final LagReports lags;
    private final Stalls stalls;
    private final GroupMetrics metrics;
    private final Supplier<MetadataImage> image;
    private final Executor thread;
    private final Deque<String> due = new ArrayDeque<>();

    /** The idle groups, beginning with the one that was measured longest ago. */
    private final Set<String> turns = new LinkedHashSet<>();

    private Set<String> shown = Set.of();
    private int idleGroupsLeft;
    private int idleShardsLeft;
    private int inProgress;
    private int shardsInProgress;
    private boolean starting;

    GroupMeasurements(
            GroupReports reports,
            LagReports lags,
            Stalls stalls,
            GroupMetrics metrics,
            Supplier<MetadataImage> image,
            Executor thread) {
        this.reports = reports;
        this.lags = lags;
        this.stalls = stalls;
        this.metrics = metrics;
        this.image = image;
        this.thread = thread;
    }

    /** Measures these groups, unless an earlier round is unfinished, and removes the gauges of all others. */
    void measure(List<String> groups, Set<String> idle) {
        shown = Set.copyOf(groups);
        lags.keepOnly(shown);
        stalls.keepOnly(shown);
        metrics.keepOnly(shown);
        due.removeIf(group -> !shown.contains(group));
        turns.removeIf(group -> !shown.contains(group) || !idle.contains(group));
        groups.stream().filter(idle::contains).forEach(turns::add);
        // Waiting idle groups get their turns first, so that slow rounds do not starve them.
        if (due.isEmpty() && !hasIdleTurn()) {
            groups.stream().filter(group -> !idle.contains(group)).forEach(due::add);
            idleGroupsLeft = turns.size();
            idleShardsLeft = MAX_IDLE_SHARDS_PER_ROUND;
        }
        startSoon();
    }

    private boolean hasIdleTurn() {
        return idleGroupsLeft > 0 && idleShardsLeft > 0 && !turns.isEmpty();
    }

    private void startSoon() {
        if (!starting
                && inProgress < MAX_IN_PROGRESS
                && shardsInProgress < MAX_SHARDS_IN_PROGRESS
                && (!due.isEmpty() || hasIdleTurn())) {
            starting = true;
            thread.execute(() -> {
                try {
                    startNext();
                } finally {
                    starting = false;
                    startSoon();
                }
            });
        }
    }

    private void startNext() {
        if (!due.isEmpty()) {
            reports.describe(due.remove()).ifPresent(this::start);
        } else if (hasIdleTurn()) {
            String group = turns.iterator().next();
            turns.remove(group);
            turns.add(group);
            idleGroupsLeft--;
            reports.describe(group).ifPresent(view -> {
                idleShardsLeft -= view.leases().size();
                start(view);
            });
        }
    }

    private void start(GroupView view) {
        String group = view.group().name();
        inProgress++;
        shardsInProgress += view.leases().size();
        try {
            lags.measure(view, lag -> {
                finished(view);
                if (shown.contains(group)) {
                    long stalled = stalls.observe(view.group(), lag, image.get());
                    metrics.show(group, GroupMetrics.Measured.of(view, lag, image.get(), stalled, reports.idle(group)));
                }
            });
        } catch (RuntimeException e) {
            finished(view);
            throw e;
        }
    }

    private void finished(GroupView view) {
        inProgress--;
        shardsInProgress -= view.leases().size();
        startSoon();
    }
}
