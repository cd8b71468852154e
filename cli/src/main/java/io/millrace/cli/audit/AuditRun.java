package io.millrace.cli.audit;

import io.millrace.cli.audit.AuditServers.Led;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Pause;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.proto.internal.v1.AuditPass;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Begins an audit in each group and follows it. A leader that changes goes on with what it was told; one that was told nothing
 * yet is asked to begin. If no known node leads a group, a new node may lead it, or the balancer may have deleted it. A partition
 * that moves can escape the audits of both its groups, so its new group is audited again once the move has ended.
 */
final class AuditRun {

    private static final Duration PAUSE = Duration.ofMillis(300);

    /** Each look at the moves reads the whole metadata. */
    private static final Duration MOVE_PAUSE = Duration.ofSeconds(2);

    /** An election takes a few seconds. */
    private static final Duration LEADERLESS = Duration.ofSeconds(20);

    /** The time that another command gets to see the end of its audit. */
    private static final Duration HANDOVER = Duration.ofSeconds(5);

    private final AuditServers servers;
    private final CommandContext context;
    private final Verbosity verbosity;
    private final Duration timeout;
    private final RandomSource ids;

    /** What to do. */
    enum Mode {
        /** Begin, and go. */
        START,
        /** Begin, and wait for the end. */
        WAIT,
        /** Begin nothing. */
        STATUS
    }

    AuditRun(AuditServers servers, CommandContext context, Verbosity verbosity, Duration timeout) {
        this.servers = servers;
        this.context = context;
        this.verbosity = verbosity;
        this.timeout = timeout;
        ids = context.environment().random("audit-command");
    }

    /**
     * Runs.
     *
     * @param stream empty: all streams
     * @param chosen empty: all groups
     */
    AuditReport run(String stream, Set<Integer> chosen, Mode mode) {
        if (mode == Mode.WAIT) {
            return auditAll(stream, chosen);
        }
        Set<Integer> groups = groups(stream, chosen);
        if (mode == Mode.STATUS) {
            return AuditReport.of(groups, servers.describe(), AuditReport.Asked.WHAT_IS_LEFT);
        }
        begin(groups, stream, ids.nextLong());
        return AuditReport.of(groups, servers.describe(), AuditReport.Asked.NOTHING);
    }

    /** Audits until each partition has stayed in a group throughout one audit of it. The pending partitions only become fewer. */
    private AuditReport auditAll(String stream, Set<Integer> chosen) {
        long deadline = now() + timeout.toNanos();
        Optional<Placement> atStart = firstPlacement();
        Placement pending = atStart.orElse(Placement.NONE).select(stream, chosen);
        Set<Integer> groups = groups(stream, chosen);
        Map<Integer, Led> audits = new TreeMap<>();
        Set<Integer> movedOutTo = new TreeSet<>();
        while (!groups.isEmpty()) {
            long id = ids.nextLong();
            begin(groups, stream, id);
            followed(groups, stream, id, deadline)
                    .forEach((group, led) -> audits.merge(group, led, (earlier, later) -> later.after(earlier)));
            Placement moved = awaitMoves(pending, deadline);
            pending = moved.select(stream, chosen);
            movedOutTo.addAll(moved.without(pending).groups());
            groups = pending.groups();
            if (!groups.isEmpty()) {
                note(Human.count(pending.places().size(), "partition") + " moved during the audit, so groups " + groups
                        + " will be audited");
            }
        }
        return AuditReport.ofPass(audits, new AuditReport.Moves(atStart.isPresent(), movedOutTo));
    }

    /** Waits for an election. Nodes forward all other calls, so the replicas are compared even if the controllers are out of reach. */
    private Optional<Placement> firstPlacement() {
        long deadline = now() + LEADERLESS.toNanos();
        Optional<Placement> placement = placementIfReachable();
        while (placement.isEmpty() && now() - deadline < 0) {
            Pause.of(MOVE_PAUSE, environment());
            placement = placementIfReachable();
        }
        if (placement.isEmpty()) {
            note("no controller can be reached directly, so the audit will be incomplete");
        }
        return placement;
    }

    private Optional<Placement> placementIfReachable() {
        try {
            return Optional.of(servers.placement());
        } catch (CommandFailure noResponse) {
            return Optional.empty();
        }
    }

    /** Returns the partitions that have not stayed in their places, once their moves have ended. */
    private Placement awaitMoves(Placement before, long deadline) {
        if (before.places().isEmpty()) {
            return before;
        }
        Placement moved = placement(deadline).movedSince(before);
        if (moved.isMoving()) {
            note(
                    "the audit is waiting, because partitions are moving; 'millrace cluster balance' shows their progress");
        }
        while (moved.isMoving()) {
            pauseUntil(
                    deadline,
                    MOVE_PAUSE,
                    unfinished() + ", because partitions are still moving; repeat it after the moves");
            moved = placement(deadline).within(moved);
        }
        return moved;
    }

    /** An outage of the controllers must not void an audit that may have taken hours. */
    private Placement placement(long deadline) {
        String cause = "no controller responds to tell whether partitions have moved";
        Optional<Placement> placement = placementIfReachable();
        if (placement.isEmpty()) {
            note("the audit is waiting, because " + cause);
        }
        while (placement.isEmpty()) {
            pauseUntil(deadline, MOVE_PAUSE, unfinished() + ", because " + cause);
            placement = placementIfReachable();
        }
        return placement.get();
    }

    private String unfinished() {
        return "the audit has not finished after " + Human.duration(timeout);
    }

    private Set<Integer> groups(String stream, Set<Integer> chosen) {
        Set<Integer> groups = servers.groups(stream);
        Set<Integer> unknown = new TreeSet<>(chosen);
        unknown.removeAll(groups);
        if (!unknown.isEmpty()) {
            throw CommandFailure.usage((stream.isEmpty() ? "there is" : "stream " + stream + " has") + " no group "
                    + unknown + "; the groups are " + groups);
        }
        return new TreeSet<>(chosen.isEmpty() ? groups : chosen);
    }

    private void begin(Set<Integer> groups, String stream, long id) {
        Set<Integer> waiting = new TreeSet<>(groups);
        long deadline = now() + LEADERLESS.toNanos();
        while (!waiting.isEmpty()) {
            waiting.removeAll(servers.start(waiting, stream, id));
            lookAgain(waiting, groups, stream);
            if (!waiting.isEmpty()) {
                pauseUntil(deadline, PAUSE, noLeader(waiting));
            }
        }
    }

    /** Looks for new nodes if no leader audits some groups, and removes the groups with nothing to audit from both sets. */
    private void lookAgain(Set<Integer> leaderless, Set<Integer> groups, String stream) {
        if (leaderless.isEmpty()) {
            return;
        }
        for (int group : servers.refresh(leaderless, stream)) {
            leaderless.remove(group);
            groups.remove(group);
            note("group " + group + " no longer has shards to audit");
        }
    }

    private static String noLeader(Set<Integer> groups) {
        return "groups " + groups + " have no leader that responds; 'millrace cluster status' shows why";
    }

    private void note(String text) {
        if (verbosity != Verbosity.QUIET) {
            context.terminal().err().println(text);
        }
    }

    /** Returns the last answer of each group about this audit, so that the findings of an emptied group are not lost. */
    private Map<Integer, Led> followed(Set<Integer> groups, String stream, long id, long deadline) {
        try (ProgressDisplay progress = context.terminal()
                .progress(
                        "comparing replicas",
                        ProgressDisplay.Unit.ITEMS,
                        verbosity,
                        environment().time())) {
            Map<Integer, Led> audits = servers.describe();
            Map<Integer, Led> latest = ofAudit(audits, id);
            long quietSince = now();
            Map<Integer, Long> othersSeenNanos = new TreeMap<>();
            for (Set<Integer> open = open(groups, latest); !open.isEmpty(); open = open(groups, latest)) {
                Set<Integer> leaderless = new TreeSet<>(open);
                leaderless.removeAll(audits.keySet());
                Set<Integer> lost = lost(open, audits, id);
                lost.removeAll(awaitingOthers(lost, audits, latest, othersSeenNanos));
                othersSeenNanos.keySet().removeAll(lost);
                if (!lost.isEmpty()) {
                    lost.removeAll(servers.start(lost, stream, id));
                    leaderless.addAll(lost);
                }
                lookAgain(leaderless, groups, stream);
                if (leaderless.isEmpty()) {
                    quietSince = now();
                } else if (now() - quietSince > LEADERLESS.toNanos()) {
                    note("the audit is waiting, because " + noLeader(leaderless));
                    quietSince = now();
                }
                show(progress, audits);
                pauseUntil(
                        deadline,
                        PAUSE,
                        unfinished()
                                + (leaderless.isEmpty()
                                        ? " and continues in the cluster; check it with --status, or increase --wait-timeout"
                                        : ", and " + noLeader(leaderless)));
                audits = servers.describe();
                latest.putAll(ofAudit(audits, id));
            }
            latest.replaceAll((group, led) -> groups.contains(group) ? led : led.asEmptied());
            return latest;
        }
    }

    private static Map<Integer, Led> ofAudit(Map<Integer, Led> audits, long id) {
        Map<Integer, Led> matching = new TreeMap<>(audits);
        matching.values().removeIf(led -> pass(led).getId() != id);
        return matching;
    }

    /** Returns the groups in which this audit has not been seen to end. */
    private static Set<Integer> open(Set<Integer> groups, Map<Integer, Led> own) {
        Set<Integer> open = new TreeSet<>(groups);
        open.removeIf(group -> {
            Led led = own.get(group);
            return led != null && pass(led).getEndedMillis() > 0;
        });
        return open;
    }

    /**
     * Returns the groups in which a later audit goes first. Otherwise, two commands would restart each other's audits forever.
     *
     * @param seenNanos when each such audit was first seen, or last seen to run; is updated
     */
    private Set<Integer> awaitingOthers(
            Set<Integer> lost, Map<Integer, Led> audits, Map<Integer, Led> own, Map<Integer, Long> seenNanos) {
        Set<Integer> awaiting = new TreeSet<>();
        audits.forEach((group, other) -> {
            Led replaced = own.get(group);
            if (!lost.contains(group)
                    || replaced == null
                    || pass(other).getStartedMillis() <= pass(replaced).getStartedMillis()) {
                return;
            }
            if (seenNanos.putIfAbsent(group, now()) == null) {
                note("another audit has taken the place of this one in group " + group + ", and goes first");
            } else if (pass(other).getEndedMillis() == 0) {
                seenNanos.put(group, now());
            }
            if (now() - seenNanos.getOrDefault(group, now()) < HANDOVER.toNanos()) {
                awaiting.add(group);
            }
        });
        return awaiting;
    }

    /** Groups whose leader knows of another audit. */
    private static Set<Integer> lost(Set<Integer> groups, Map<Integer, Led> audits, long id) {
        Set<Integer> lost = new TreeSet<>(groups);
        lost.removeIf(group -> {
            Led led = audits.get(group);
            return led == null || pass(led).getId() == id;
        });
        return lost;
    }

    private static void show(ProgressDisplay progress, Map<Integer, Led> audits) {
        long left = audits.values().stream()
                .mapToLong(led -> led.audit().getRecordsLeft())
                .sum();
        long done = audits.values().stream()
                .mapToLong(led -> pass(led).getTotals().getRecords())
                .sum();
        progress.update(done, done + left, "records");
    }

    private static AuditPass pass(Led led) {
        return led.audit().getState().getPass();
    }

    private void pauseUntil(long deadlineNanos, Duration pause, String failure) {
        if (now() - deadlineNanos > 0) {
            throw CommandFailure.refused(failure);
        }
        Pause.of(pause, environment());
    }

    private Environment environment() {
        return context.environment();
    }

    private long now() {
        return environment().time().monotonicNanos();
    }
}
