package io.millrace.controller.group.session;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.DecisionCallbacks;
import io.millrace.controller.group.command.GroupRefusals;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Forgettable;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.Lease;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.ForgetLeasesCommand;
import io.millrace.proto.storage.v1.LeaseRelease;
import io.millrace.proto.storage.v1.MoveLeasesCommand;
import io.millrace.proto.storage.v1.ReleaseLeasesCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Coordinates consumer groups on the leading controller. It tracks the workers' sessions, declares workers dead,
 * revokes leases, and writes assignments to the log. All of its other state may be lost, because a new leader gives
 * every lease holder the failover time to reconnect.
 *
 * <p>This class is confined to one thread.
 */
public final class GroupCoordinator {

    private static final long LOOK_AGAIN_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long PAUSE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long OVERLAP_NANOS = Duration.ofSeconds(1).toNanos();
    private static final BinaryOperator<Duration> LONGER = BinaryOperator.maxBy(Duration::compareTo);

    private final CoordinationLog log;
    private final LongSupplier nanos;
    private final IntSupplier workersPerGroup;
    private final TreeMap<String, LiveGroup> groups = new TreeMap<>();
    private final Map<WorkerSession, Membership> memberships = new LinkedHashMap<>();
    /** The joins that wait for the log. */
    private final List<JoinRequest> joining = new ArrayList<>();

    private boolean leading;
    private long ranNanos;

    private record Membership(LiveGroup group, Worker worker) {}

    /**
     * Creates a coordinator that is not yet the leader.
     *
     * @param nanos a monotonic clock
     * @param workersPerGroup the maximum number of workers in a group
     */
    public GroupCoordinator(CoordinationLog log, LongSupplier nanos, IntSupplier workersPerGroup) {
        this.log = log;
        this.nanos = nanos;
        this.workersPerGroup = workersPerGroup;
    }

    /**
     * Takes over as leader. Lease holders get the failover time from now, plus a margin, because the previous leader
     * may have acknowledged heartbeats until its leader lease ended.
     */
    public void lead() {
        leading = true;
        long nowNanos = nanos.getAsLong();
        ranNanos = nowNanos;
        groups.clear();
        memberships.clear();
        log.state()
                .groups()
                .values()
                .forEach(group -> LiveGroup.owners(group)
                        .forEach(owner -> live(group.name())
                                .expect(owner, group.settings().failover(), nowNanos + OVERLAP_NANOS)));
    }

    /** Stops leading and ends all sessions with the given reason. */
    public void stopLeading(MillraceException reason) {
        leading = false;
        List<WorkerSession> sessions = new ArrayList<>(memberships.keySet());
        memberships.clear();
        groups.clear();
        sessions.forEach(session -> session.ended(reason));
    }

    /** Returns whether this coordinator is the leader. */
    public boolean leads() {
        return leading;
    }

    /** Handles a worker that joins or rejoins. */
    public void join(WorkerSession session, JoinRequest join) {
        if (join.isOrphaned(log.image().definitions())) {
            session.ended(new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "the delivery or function for which worker " + join.worker() + " joins group " + join.group()
                            + " was deleted; the worker stops"));
            return;
        }
        Optional<LiveGroup> live = Optional.ofNullable(groups.get(join.group()));
        boolean known = live.flatMap(group -> group.worker(join.worker())).isPresent();
        if (!known && live.map(group -> group.workers().size()).orElse(0) >= workersPerGroup.getAsInt()) {
            session.ended(GroupRefusals.workerLimit(join.group(), workersPerGroup.getAsInt())
                    .exception());
            return;
        }
        List<JoinRequest> ahead = joining.stream()
                .filter(other -> other.group().equals(join.group()))
                .toList();
        GroupSettings settings = join.settings().withFailover(longestFailover(join, ahead));
        if (ahead.isEmpty() && !isNews(join, settings)) {
            admit(session, join);
            return;
        }
        joining.add(join);
        log.propose(
                CoordinationEntry.newBuilder()
                        .setJoinGroup(join.command().toBuilder().setSettings(CoordinationCodec.encode(settings)))
                        .build(),
                new DecisionCallbacks(
                        outcome -> {
                            joining.remove(join);
                            admit(session, join);
                        },
                        failure -> {
                            joining.remove(join);
                            session.ended(failure);
                        }));
    }

    /** A new leader has only the failover time in the log, which must therefore be as long as that of every worker. */
    private Duration longestFailover(JoinRequest join, List<JoinRequest> ahead) {
        Stream<Duration> joined = find(join.group()).stream()
                .flatMap(live -> live.workers().stream())
                .filter(worker -> !worker.id().equals(join.worker()))
                .map(Worker::failover);
        return Stream.concat(
                        joined, ahead.stream().map(other -> other.settings().failover()))
                .reduce(join.settings().failover(), LONGER);
    }

    /** Returns whether the join changes the state in the log. */
    private boolean isNews(JoinRequest join, GroupSettings settings) {
        return log.state()
                .group(join.group())
                .filter(group -> group.streams().keySet().containsAll(join.streams())
                        && group.settings().equals(settings))
                .isEmpty();
    }

    private void admit(WorkerSession session, JoinRequest join) {
        Optional<ConsumerGroup> found = log.state().group(join.group());
        if (!leading || !session.isOpen() || found.isEmpty()) {
            session.ended(
                    new MillraceException(ErrorCode.UNAVAILABLE, "the group changed in the meantime; join again"));
            return;
        }
        long nowNanos = nanos.getAsLong();
        ConsumerGroup group = found.get();
        LiveGroup live = live(join.group());
        Worker worker = live.join(join.worker(), nowNanos);
        worker.session()
                .ifPresent(old -> end(
                        old,
                        new MillraceException(
                                ErrorCode.RESOURCE_IN_USE,
                                "another process has joined group " + join.group() + " as worker " + join.worker()
                                        + "; every process needs its own worker ID")));
        worker.attach(session, join, nowNanos);
        worker.promise(join.settings().failover());
        memberships.put(session, new Membership(live, worker));
        List<LeaseEpoch> kept = claim(worker, group, join.held());
        session.joined(group.settings().withFailover(worker.failover()), kept);
        remindOfRevocations(live, worker, session, nowNanos);
        look(live);
    }

    /**
     * Leases that the log attributes to the worker, but that the worker does not know, are reassigned with a new epoch.
     */
    private static List<LeaseEpoch> claim(Worker worker, ConsumerGroup group, List<LeaseEpoch> held) {
        List<LeaseEpoch> kept = new ArrayList<>();
        Set<LeaseEpoch> believed = new HashSet<>(held);
        for (Lease lease : LiveGroup.leasesOf(group, worker.id())) {
            LeaseEpoch token = new LeaseEpoch(lease.shardUid(), lease.epoch());
            if (believed.contains(token)) {
                kept.add(token);
                worker.told().put(token.shardUid(), token.epoch());
            } else {
                worker.disclaim(token);
            }
        }
        return kept;
    }

    private static void remindOfRevocations(LiveGroup live, Worker worker, WorkerSession session, long nowNanos) {
        for (LiveGroup.Revocation revocation : live.revocations()) {
            LeaseEpoch token = revocation.token();
            if (worker.told().getOrDefault(token.shardUid(), 0L) == token.epoch()) {
                Duration left = Duration.ofNanos(Math.max(0, revocation.deadlineNanos() - nowNanos));
                session.revoked(List.of(token), left);
            }
        }
    }

    /** Records a worker's heartbeat. */
    public void heartbeat(WorkerSession session, long number, List<Progress> progress) {
        Membership member = memberships.get(session);
        if (member != null) {
            member.worker().heard(nanos.getAsLong());
            progress.forEach(said -> member.group().progress(member.worker(), said));
            session.acknowledged(number);
        }
    }

    /** Handles a worker that is shutting down; it receives no further leases. */
    public void closes(WorkerSession session) {
        Optional.ofNullable(memberships.get(session)).ifPresent(member -> {
            member.worker().closes();
            member.group().touch();
        });
    }

    /** Handles leases that a worker releases. */
    public void release(WorkerSession session, List<LeaseRelease> leases) {
        Membership member = memberships.get(session);
        if (member == null || leases.isEmpty()) {
            return;
        }
        Worker worker = member.worker();
        LiveGroup live = member.group();
        worker.heard(nanos.getAsLong());
        // The worker no longer processes these shards. Their final checkpoints and their new owners are written to the
        // log atomically.
        List<LostLease> stale = leases.stream()
                .filter(lease -> !worker.giveBack(lease))
                .map(lease -> new LostLease(
                        new LeaseEpoch(lease.getShardUid(), lease.getEpoch()),
                        "the lease no longer existed when it was released"))
                .toList();
        if (!stale.isEmpty()) {
            session.lost(stale);
        }
        look(live);
    }

    /** Handles a worker that leaves gracefully. */
    public void leave(WorkerSession session, List<LeaseRelease> leases) {
        Membership member = memberships.remove(session);
        if (member == null) {
            session.completed();
            return;
        }
        Worker worker = member.worker();
        LiveGroup live = member.group();
        live.remove(worker);
        log.propose(
                CoordinationEntry.newBuilder()
                        .setReleaseLeases(ReleaseLeasesCommand.newBuilder()
                                .setGroup(live.name())
                                .setWorker(worker.id())
                                .addAllLeases(everything(live, worker, leases)))
                        .build(),
                new DecisionCallbacks(
                        outcome -> {
                            session.completed();
                            look(live);
                        },
                        failure -> {
                            session.completed();
                            live.touch();
                        }));
        look(live);
    }

    private Collection<LeaseRelease> everything(LiveGroup live, Worker worker, List<LeaseRelease> named) {
        Map<Long, LeaseRelease> all = new TreeMap<>();
        log.state()
                .group(live.name())
                .ifPresent(group -> LiveGroup.leasesOf(group, worker.id())
                        .forEach(lease -> all.put(
                                lease.shardUid(),
                                LeaseRelease.newBuilder()
                                        .setShardUid(lease.shardUid())
                                        .setEpoch(lease.epoch())
                                        .build())));
        worker.returned().forEach(release -> all.put(release.getShardUid(), release));
        named.forEach(release -> all.put(release.getShardUid(), release));
        return all.values();
    }

    /** Handles a lost connection. The worker may reconnect within its failover time. */
    public void disconnected(WorkerSession session) {
        Membership member = memberships.remove(session);
        if (member != null) {
            member.worker().detach();
            member.group().touch();
        }
    }

    /** Called when a shard has been read to its end or a stream has changed. */
    public void changed(String group) {
        Optional.ofNullable(groups.get(group)).ifPresent(this::look);
    }

    /** Checks the timeouts. Called every few hundred milliseconds and after each metadata change. */
    public void tick() {
        if (!leading) {
            return;
        }
        long nowNanos = nanos.getAsLong();
        noticePause(nowNanos);
        for (LiveGroup live : List.copyOf(groups.values())) {
            Optional<ConsumerGroup> group = log.state().group(live.name());
            removeSilentWorkers(live, nowNanos);
            if (live.needsLook(group, log.image(), nowNanos, LOOK_AGAIN_NANOS)) {
                look(live);
            }
        }
    }

    /** Accounts for a pause of this process, during which neither heartbeats nor timely releases could be received. */
    private void noticePause(long nowNanos) {
        long pause = nowNanos - ranNanos;
        ranNanos = nowNanos;
        if (pause > PAUSE_NANOS) {
            groups.values().forEach(live -> live.excuse(pause));
        }
    }

    private void removeSilentWorkers(LiveGroup live, long nowNanos) {
        for (Worker worker : List.copyOf(live.workers())) {
            if (worker.isSilent(nowNanos)) {
                worker.session()
                        .ifPresent(session -> end(
                                session,
                                new MillraceException(
                                        ErrorCode.SESSION_EXPIRED,
                                        "no heartbeat was received from worker " + worker.id() + " for "
                                                + worker.failover().toMillis()
                                                + " ms; its leases are reassigned to other workers")));
                live.remove(worker);
            }
        }
    }

    /** Notifies workers of changes and performs pending work. */
    private void look(LiveGroup live) {
        if (!leading || groups.get(live.name()) != live) {
            return;
        }
        long nowNanos = nanos.getAsLong();
        noticePause(nowNanos);
        Optional<ConsumerGroup> found = log.state().group(live.name());
        if (found.isEmpty()) {
            forgetGroup(live);
            return;
        }
        ConsumerGroup group = found.get();
        live.forgetOutdated(group);
        Announcer.announce(live, group, log.image());
        if (live.isBusy()) {
            live.touch();
            return;
        }
        LeasePlan plan = LeasePlan.of(group, log.image(), live, nowNanos);
        live.looked(group, log.image(), nowNanos);
        revoke(live, group, plan.revocations(), nowNanos);
        if (plan.moves().getMovesCount() > 0) {
            decide(live, CoordinationEntry.newBuilder().setMoveLeases(plan.moves()));
            return;
        }
        if (live.isDeciding()) {
            return; // obsolete state is identified once that has completed
        }
        List<Long> old = Forgettable.of(group, log.image());
        if (!old.isEmpty()) {
            decide(
                    live,
                    CoordinationEntry.newBuilder()
                            .setForgetLeases(ForgetLeasesCommand.newBuilder()
                                    .setGroup(live.name())
                                    .addAllShardUids(old)));
        } else if (live.workers().isEmpty() && !group.isHeld()) {
            groups.remove(live.name());
        }
    }

    private void revoke(LiveGroup live, ConsumerGroup group, List<Lease> leases, long nowNanos) {
        Map<String, List<LeaseEpoch>> byOwner = new TreeMap<>();
        for (Lease lease : leases) {
            // A worker that is cut off misses the revocation, and goes on until its failover time is over.
            Duration failover = live.worker(lease.owner()).map(Worker::failover).orElse(Duration.ZERO);
            live.revoke(
                    lease,
                    nowNanos + LONGER.apply(group.settings().drain(), failover).toNanos());
            byOwner.computeIfAbsent(lease.owner(), owner -> new ArrayList<>())
                    .add(new LeaseEpoch(lease.shardUid(), lease.epoch()));
        }
        byOwner.forEach((owner, tokens) -> live.worker(owner)
                .flatMap(Worker::session)
                .ifPresent(session -> session.revoked(tokens, group.settings().drain())));
    }

    private void decide(LiveGroup live, CoordinationEntry.Builder command) {
        MoveLeasesCommand moves = command.getMoveLeases();
        live.deciding(moves);
        log.propose(
                command.build(),
                new DecisionCallbacks(
                        outcome -> {
                            live.decided(moves);
                            look(live);
                        },
                        failure -> {
                            live.decided(moves);
                            live.touch();
                        }));
    }

    /** Handles a deleted group. Any workers that joined in the meantime must join again. */
    private void forgetGroup(LiveGroup live) {
        groups.remove(live.name());
        live.workers()
                .forEach(worker -> worker.session()
                        .ifPresent(session -> end(
                                session,
                                new MillraceException(
                                        ErrorCode.SESSION_EXPIRED,
                                        "group " + live.name() + " was deleted; join again"))));
    }

    private void end(WorkerSession session, MillraceException reason) {
        memberships.remove(session);
        session.ended(reason);
    }

    private LiveGroup live(String name) {
        return groups.computeIfAbsent(name, LiveGroup::new);
    }

    /** Returns a group that has workers, for reports. */
    Optional<LiveGroup> find(String name) {
        return Optional.ofNullable(groups.get(name));
    }
}
