package io.millrace.node.job.audit;

import io.millrace.common.concurrent.Coalesced;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.comparison.AuditPass;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.AuditState;
import io.millrace.node.comparison.RangeOutcome;
import io.millrace.node.comparison.ShardExtent;
import io.millrace.node.comparison.UndecidedRange;
import io.millrace.node.peer.Faults;
import io.millrace.node.peer.Peers;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.proto.internal.v1.ListShareRowsResponse;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the replicas of the groups that this node leads. It processes the groups in turn, one range at a time, and
 * reads no faster than the settings allow. Only the audit thread modifies its state; any thread may call
 * {@link #status}.
 */
public final class Auditor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Auditor.class);
    private static final Duration LOOK = Duration.ofSeconds(1);

    /** The time allowed for a follower that is one entry behind to catch up. */
    static final Duration CATCH_UP = Duration.ofMillis(500);

    private static final int TRIES = 3;

    private static final int LOOKS_PER_WATCH = 60;

    /** A group of up to this size is compared whole in every period. */
    private static final long SMALL_GROUP_BYTES = 1L << 30;

    private final Environment env;
    private final ClusterView view;
    private final Executor thread;
    private final Executor requests;
    private final Supplier<AuditSettings> settings;
    private final AuditReplicas replicas;
    private final ShareAudit shares;
    private final AuditStates states = new AuditStates();
    private final AuditMetrics metrics;
    private final RandomSource numbers;
    private final AuditPace pace;
    private final Timer looking;
    /** The shard of the range that is being compared, or 0. */
    private volatile long comparing;

    private final Map<GroupId, ShardChanges> changes = new HashMap<>();
    /** The groups whose pass has come to its last step, the comparison of share groups. */
    private final Set<GroupId> ending = new HashSet<>();

    private long looks;
    private boolean busy;
    private GroupId last = GroupId.METADATA;

    /**
     * Starts the auditor.
     *
     * @param settings supplies the current settings; called repeatedly
     * @param thread a single thread, which may read from disk
     * @param requests runs the requests of other servers and operators on the same thread; may throw OVERLOADED
     */
    public Auditor(
            Environment env,
            ClusterView view,
            Peers peers,
            Supplier<AuditSettings> settings,
            Executor thread,
            Executor requests,
            CollectorRegistry registry) {
        this.env = env;
        this.view = view;
        this.thread = thread;
        this.requests = requests;
        this.settings = settings;
        replicas = new AuditReplicas(view, peers, env.time(), thread);
        shares = new ShareAudit(view, peers, env.timers(), thread);
        metrics = new AuditMetrics(registry);
        registry.register(new AuditGauges(this::status, settings));
        numbers = env.random("audit");
        pace = new AuditPace(env.time());
        looking = env.timers().every(LOOK, new Coalesced(thread, this::look)::request);
    }

    /** A range to compare, and the offset at which the pass leaves its shard. */
    private record Work(GroupReplica replica, Set<NodeId> members, long passId, AuditRange range, long shardEnd) {}

    @Override
    public void close() {
        looking.cancel();
    }

    /** Returns whether a range of a shard is being compared. Thread-safe. */
    public boolean isComparing(long shardUid) {
        return comparing == shardUid;
    }

    /** Returns the status of the groups that this node leads. Thread-safe. */
    List<GroupAudit> status() {
        long now = env.time().wallMillis();
        return led().stream()
                .map(replica -> {
                    AuditState state = states.find(replica.group()).orElseGet(() -> AuditState.unknown(now));
                    long left = state.running()
                            .map(pass -> pass.recordsLeft(extents(replica)))
                            .orElse(0L);
                    return new GroupAudit(replica.group(), state, state.ageMillis(now), left);
                })
                .toList();
    }

    /** Starts the requested audit passes. The future completes with those of the groups that this node leads. */
    CompletableFuture<List<GroupId>> request(Set<GroupId> groups, long streamUid, long id) {
        return CompletableFuture.supplyAsync(() -> requested(groups, streamUid, id), requests);
    }

    private List<GroupId> requested(Set<GroupId> groups, long streamUid, long id) {
        long now = env.time().wallMillis();
        // The audit may have been requested because a node has just restarted.
        replicas.forgetSilence();
        List<GroupId> begun = new ArrayList<>();
        for (GroupReplica replica : led()) {
            boolean concerned = (groups.isEmpty() || groups.contains(replica.group()))
                    && (streamUid == AuditPass.ALL_STREAMS
                            || replica.shards().stream().anyMatch(shard -> shard.streamUid() == streamUid));
            if (concerned) {
                LOG.info("{}: an audit was requested", replica.group());
                states.put(replica.group(), states.of(replica.group(), now).requested(id, streamUid, now));
                begun.add(replica.group());
            }
        }
        look();
        return begun;
    }

    /** Returns this node's replica of a group, to serve the leader's requests. */
    AuditedReplica local(GroupReplica replica) {
        return replicas.local(replica, requests);
    }

    /** Lists the rows of a replica's share groups for its leader. */
    CompletableFuture<ListShareRowsResponse> shareRows(GroupReplica replica, long minAppliedIndex) {
        return CompletableFuture.supplyAsync(() -> ShareAudit.list(replica, minAppliedIndex), requests);
    }

    /** Stores the leader's audit state, in case this node becomes the leader. */
    void heard(GroupReplica replica, AuditState state) {
        requests.execute(() -> {
            if (!replica.log().leadership().ready()) {
                states.put(replica.group(), state);
            }
        });
    }

    // The following methods run on the audit thread.

    private ShardChanges changes(GroupId group) {
        return changes.computeIfAbsent(group, key -> new ShardChanges());
    }

    private static boolean isLarge(GroupReplica replica) {
        return replica.maintenance().diskBytes() > SMALL_GROUP_BYTES;
    }

    private void look() {
        if (looks++ % LOOKS_PER_WATCH == 0) {
            for (GroupId group : view.image().groups().keySet()) {
                view.replica(group)
                        .ifPresentOrElse(
                                replica -> changes(group)
                                        .watch(replica.shards(), env.time().wallMillis()),
                                () -> changes.remove(group));
            }
        }
        if (!busy) {
            next();
        }
    }

    private void next() {
        // If the search fails, the next look repeats it.
        busy = false;
        Optional<Work> work = work();
        busy = work.isPresent();
        work.ifPresent(range -> compare(range, 1));
    }

    /** Returns the next range of the next group whose audit is in progress or due. */
    private Optional<Work> work() {
        List<GroupReplica> led = new ArrayList<>(led());
        Collections.rotate(led, -(int) led.stream()
                .filter(replica -> replica.group().compareTo(last) <= 0)
                .count());
        for (GroupReplica replica : led) {
            metrics.leads(replica.group());
            Optional<Work> work = work(replica);
            if (work.isPresent()) {
                last = replica.group();
                return work;
            }
        }
        return Optional.empty();
    }

    private Optional<Work> work(GroupReplica replica) {
        long now = env.time().wallMillis();
        GroupId group = replica.group();
        AuditState before = states.of(group, now);
        AuditState state = before.begun(settings.get().period(), numbers.nextLong(), now, () -> isLarge(replica));
        if (!state.equals(before)) {
            changes(group).watch(replica.shards(), now);
            states.put(group, state);
        }
        Optional<AuditPass> pass = state.running();
        if (pass.isEmpty() || ending.contains(group)) {
            return Optional.empty();
        }
        for (AuditRange rest : pass.get().remaining(extents(replica))) {
            Optional<AuditRange> part = changes(group).firstPart(replica, state, rest);
            if (part.isPresent()) {
                return Optional.of(new Work(replica, members(group), pass.get().id(), part.get(), rest.to()));
            }
        }
        compareShares(replica, pass.get());
        return Optional.empty();
    }

    private void compareShares(GroupReplica replica, AuditPass begun) {
        GroupId group = replica.group();
        ending.add(group);
        var unused = shares.run(replica, members(group), begun.notCompared())
                .thenAcceptAsync(
                        outcome -> {
                            ending.remove(group);
                            logUndecided(group, outcome.differences());
                            states.find(group)
                                    .filter(state -> state.running()
                                            .filter(pass -> pass.id() == begun.id())
                                            .isPresent())
                                    .ifPresent(state -> end(
                                            group, state.comparedRows(outcome.differences(), outcome.notCompared())));
                        },
                        thread);
    }

    private void end(GroupId group, AuditState state) {
        AuditState ended = state.ended(env.time().wallMillis());
        states.put(group, ended);
        tell(group, ended);
    }

    private void compare(Work work, int attempt) {
        comparing = work.range().shardUid();
        AuditState state = states.of(work.replica().group(), env.time().wallMillis());
        var unused = new RangeRun(view.self(), work.replica(), work.members(), work.range(), state, replicas, thread)
                .run()
                .whenCompleteAsync((outcome, failure) -> compared(work, attempt, outcome, failure), thread);
    }

    private void compared(Work work, int attempt, @Nullable RangeOutcome outcome, @Nullable Throwable failure) {
        RangeOutcome result = outcome == null ? failed(work, failure) : outcome;
        metrics.found(work.replica().group(), result);
        pace.charge(settings.get().bytesPerSecond(), result.blocks(), result.bytes());
        boolean mayPass = result.notCompared().keySet().stream().noneMatch(replicas::isSilent);
        if (!result.isWhole() && result.isClean() && mayPass && attempt < TRIES) {
            env.timers().after(CATCH_UP, () -> thread.execute(() -> compare(work, attempt + 1)));
            return;
        }
        comparing = 0;
        record(work, result);
        Duration wait = pace.pause();
        if (wait.isZero()) {
            thread.execute(this::next);
        } else {
            env.timers().after(wait, () -> thread.execute(this::next));
        }
    }

    private RangeOutcome failed(Work work, @Nullable Throwable failure) {
        if (failure != null) {
            Faults.log(failure);
        }
        return RangeOutcome.failed(work.range(), view.self(), String.valueOf(failure));
    }

    private void record(Work work, RangeOutcome outcome) {
        GroupId group = work.replica().group();
        logUndecided(group, outcome.undecided());
        if (!outcome.undecided().isEmpty()) {
            // Determine whether records are lost, so that the cluster status can report them.
            work.replica()
                    .maintenance()
                    .integrity()
                    .filter(integrity -> !integrity.isVerifying())
                    .ifPresent(ReplicaIntegrity::requestVerification);
        }
        AuditState state = states.of(group, env.time().wallMillis());
        boolean current =
                state.running().filter(pass -> pass.id() == work.passId()).isPresent();
        if (current) {
            AuditRange rest =
                    new AuditRange(work.range().shardUid(), work.range().from(), work.shardEnd());
            states.put(group, state.compared(rest, outcome));
        }
    }

    private static void logUndecided(GroupId group, List<UndecidedRange> ranges) {
        ranges.forEach(range -> LOG.error(
                "{}: replicas differ and nothing was replaced: {}. For the next steps, see docs/operate/alerts.md,"
                        + " MillraceAuditUndecided",
                group,
                range));
    }

    private static void tell(GroupId group, AuditState state) {
        AuditPass pass = state.pass();
        if (pass != null) {
            LOG.info(
                    "{}: {} ended, {}",
                    group,
                    pass.scope().isIncremental() ? "incremental audit" : "audit",
                    pass.totals());
            pass.notCompared()
                    .forEach((node, why) -> LOG.warn("{}: the audit is incomplete for node {}: {}", group, node, why));
        }
    }

    private List<GroupReplica> led() {
        return view.image().groups().values().stream()
                .map(GroupInfo::id)
                .sorted()
                .flatMap(group -> view.replica(group).stream())
                .filter(replica -> replica.log().leadership().ready())
                .toList();
    }

    private Set<NodeId> members(GroupId group) {
        List<NodeId> members =
                view.image().group(group).map(GroupInfo::replicas).orElse(List.of());
        return members.contains(view.self()) ? Set.copyOf(members) : Set.of(view.self());
    }

    private static List<ShardExtent> extents(GroupReplica replica) {
        return replica.shards().stream()
                .map(shard -> new ShardExtent(
                        shard.uid(),
                        shard.streamUid(),
                        shard.offsets().local(),
                        shard.offsets().end()))
                .toList();
    }
}
