package io.millrace.node.peer;

import io.millrace.common.env.Timers;
import io.millrace.common.id.GroupId;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.ShardMeasure;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Determines where shards end. It must be consulted before a reader is told that it has caught up. A follower cannot
 * tell by itself, because it learns of a commit only with the leader's next message, and a leader can tell only while
 * its leadership is confirmed.
 *
 * <p>Readers at the end of their shards ask constantly. A leader that holds a lease responds immediately. Otherwise,
 * one query per group is in flight, covering all requested shards, and later callers wait for the next query. No caller
 * waits longer than two queries take, and no thread blocks. Thread-safe.
 */
public final class Tips {

    /** The timeout of a query. While there is no leader, it delays polls that did not ask to wait. */
    private static final Duration TIMEOUT = Duration.ofMillis(200);

    /** A call to the leader has a longer timeout, because a poll may miss acknowledged records without its response. */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(1);

    /** The delay between the attempts of a query, since the leader may be changing. */
    private static final Duration PAUSE = Duration.ofMillis(20);

    private final ClusterView view;
    private final Peers peers;
    private final Timers timers;
    private final Executor executor;
    private final Map<GroupId, Group> groups = new ConcurrentHashMap<>();

    /** @param executor completes the results that are not available immediately */
    public Tips(ClusterView view, Peers peers, Timers timers, Executor executor) {
        this.view = view;
        this.peers = peers;
        this.timers = timers;
        this.executor = executor;
    }

    /**
     * Returns the end of a shard, which follows every record that was acknowledged before the call. The future never
     * fails.
     *
     * @return empty if the end cannot be determined now
     */
    public CompletableFuture<Optional<Tip>> of(GroupReplica replica, long shardUid) {
        Optional<Tip> known = atOnce(replica, shardUid);
        return known.isPresent()
                ? CompletableFuture.completedFuture(known)
                : group(replica).ask(shardUid);
    }

    /**
     * Like {@link #of}, but never waits: the result is empty unless this node is the leader and needs no confirmation.
     */
    public Optional<Tip> atOnce(GroupReplica replica, long shardUid) {
        return group(replica).isCertainlyLed(replica) ? tip(replica, shardUid) : Optional.empty();
    }

    /** A shard that is leaving may already have more records in its new group. */
    private static Optional<Tip> tip(GroupReplica replica, long shardUid) {
        return replica.shard(shardUid)
                .filter(shard -> !shard.move().isLeaving())
                .map(Tip::of);
    }

    private Group group(GroupReplica replica) {
        return groups.computeIfAbsent(replica.group(), Group::new);
    }

    /** The queries about one group. */
    private final class Group {

        private final GroupId id;
        /** The last barrier that did not complete immediately. */
        private volatile CompletableFuture<Void> barrier = CompletableFuture.completedFuture(null);
        /** The current query's most recent call to a leader on another node. */
        private volatile CompletableFuture<Map<Long, Tip>> leaderCall = CompletableFuture.completedFuture(Map.of());

        // Guarded by this.
        private Map<Long, CompletableFuture<Optional<Tip>>> waiting = new HashMap<>();
        private boolean asking;

        Group(GroupId id) {
            this.id = id;
        }

        boolean isCertainlyLed(GroupReplica replica) {
            if (!barrier.isDone() || !replica.log().leadership().ready()) {
                return false;
            }
            CompletableFuture<Void> next = replica.log().leaseBarrier();
            if (!next.isDone()) {
                barrier = next;
                return false;
            }
            return !next.isCompletedExceptionally();
        }

        CompletableFuture<Optional<Tip>> ask(long shardUid) {
            CompletableFuture<Optional<Tip>> answer;
            synchronized (this) {
                answer = waiting.computeIfAbsent(shardUid, uid -> new CompletableFuture<>());
            }
            next();
            return answer;
        }

        private void next() {
            Map<Long, CompletableFuture<Optional<Tip>>> asked;
            synchronized (this) {
                if (asking || waiting.isEmpty()) {
                    return;
                }
                asking = true;
                asked = waiting;
                waiting = new HashMap<>();
            }
            CompletableFuture<Map<Long, Tip>> answer = new CompletableFuture<>();
            leaderCall = CompletableFuture.completedFuture(Map.of());
            Timers.Timer timer = timers.after(TIMEOUT, () -> {
                var unused =
                        leaderCall.whenComplete((tips, failure) -> answer.complete(failure == null ? tips : Map.of()));
            });
            attempt(asked.keySet(), answer);
            var unused = answer.thenAcceptAsync(
                    tips -> {
                        timer.cancel();
                        synchronized (this) {
                            asking = false;
                        }
                        next();
                        asked.forEach((uid, one) -> one.complete(Optional.ofNullable(tips.get(uid))));
                    },
                    executor);
        }

        private void attempt(Collection<Long> shards, CompletableFuture<Map<Long, Tip>> answer) {
            if (answer.isDone()) {
                return;
            }
            var unused = told(shards).whenComplete((tips, failure) -> {
                if (failure == null) {
                    answer.complete(tips);
                } else {
                    timers.after(PAUSE, () -> executor.execute(() -> attempt(shards, answer)));
                }
            });
        }

        private CompletableFuture<Map<Long, Tip>> told(Collection<Long> shards) {
            Optional<GroupReplica> replica = view.replica(id);
            if (replica.isPresent() && replica.get().log().leadership().ready()) {
                return replica.get().log().leaseBarrier().thenApply(led -> shown(replica.get(), shards));
            }
            Optional<String> leader = Routes.toOtherLeader(view, id);
            if (replica.isEmpty() || leader.isEmpty()) {
                return CompletableFuture.failedFuture(Refusals.notLeader(view, id));
            }
            CompletableFuture<Map<Long, Tip>> call = peers.measure(
                            leader.get(), question(replica.get(), shards), LEADER_TIMEOUT)
                    .thenApply(Tips::told);
            leaderCall = call;
            return call;
        }
    }

    private static Map<Long, Tip> shown(GroupReplica replica, Collection<Long> shards) {
        Map<Long, Tip> tips = new HashMap<>();
        shards.forEach(uid -> tip(replica, uid).ifPresent(tip -> tips.put(uid, tip)));
        return tips;
    }

    private static MeasureShardsRequest question(GroupReplica replica, Collection<Long> shards) {
        MeasureShardsRequest.Builder question = MeasureShardsRequest.newBuilder()
                .setGroup(replica.group().value())
                .setLeaderOnly(true)
                .setEndsOnly(true);
        shards.forEach(uid -> question.addPositionsBuilder().setShardUid(uid));
        return question.build();
    }

    private static Map<Long, Tip> told(MeasureShardsResponse answer) {
        Map<Long, Tip> tips = new HashMap<>();
        for (ShardMeasure shard : answer.getShardsList()) {
            tips.put(shard.getShardUid(), Tip.of(shard));
        }
        return tips;
    }
}
