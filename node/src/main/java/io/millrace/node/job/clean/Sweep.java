package io.millrace.node.job.clean;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.job.rewrite.Run;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.shard.CleanState;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Removes the records that some partitions have superseded in their ancestors in other partitions (ADR 0083). It learns the new keys of
 * all these partitions first, so that it reads each ancestor only once. The stream is correct after every step, so a sweep may be
 * abandoned at any time. A failure affects only the partitions that depend on what has failed. One thread.
 */
final class Sweep {

    /** A group whose leader takes this long to fail is not asked about its other shards. */
    private static final Duration SLOW_FAILURE = Duration.ofSeconds(1);

    private final StreamInfo stream;
    private final Ancestry ancestry;
    private final LaterKeys later;
    private final HashEvidence evidence;
    private final Set<Integer> emptied;
    private final ShardRewriter rewriter;
    private final AncestorLeaders leaders;
    private final TimeSource time;
    private final Deque<Range> unlearned;
    private final List<Range> learned = new ArrayList<>();
    private final Map<LedChain, RuntimeException> unreadable = new LinkedHashMap<>();
    private final Set<Integer> holders = new HashSet<>();
    private final Set<Integer> withAggregates = new HashSet<>();
    private final Map<Integer, MillraceException> failed = new LinkedHashMap<>();
    private final Map<GroupId, MillraceException> silent = new HashMap<>();
    private @Nullable Deque<ShardInfo> unvisited;
    private @Nullable AncestorVisit visit;
    private long progressNanos;
    private long at;
    private boolean full;

    /** The offsets of a partition from one up to another. */
    record Range(LedChain chain, long from, long to) {}

    /** What the sweep has achieved for a partition. */
    sealed interface Result {
        LedChain chain();
    }

    record Swept(LedChain chain, long from, CleanState.Swept progress) implements Result {}

    /** The next sweep begins at the same offset, so the tombstones stay as long as the records that they supersede. */
    record TooFewKeys(LedChain chain) implements Result {}

    record Failed(LedChain chain, RuntimeException cause) implements Result {}

    /** @param emptied the numbers of the closed shards that have no keys left, to which the sweep adds */
    Sweep(
            StreamInfo stream,
            List<Range> ranges,
            LaterKeys later,
            HashEvidence evidence,
            Set<Integer> emptied,
            ShardRewriter rewriter,
            AncestorLeaders leaders,
            TimeSource time) {
        this.stream = stream;
        this.later = later;
        this.evidence = evidence;
        this.emptied = emptied;
        this.rewriter = rewriter;
        this.leaders = leaders;
        this.time = time;
        ancestry = new Ancestry(stream);
        unlearned = new ArrayDeque<>(ranges);
    }

    StreamInfo stream() {
        return stream;
    }

    boolean isDone() {
        return unvisited != null && unvisited.isEmpty() && visit == null;
    }

    /** Returns the partition in which the map has become full, if it has. */
    Optional<LedChain> filledBy() {
        return full ? Optional.of(learned.get(learned.size() - 1).chain()) : Optional.empty();
    }

    /** Processes one run of blocks. It returns empty while it waits for another leader. */
    Optional<CleanPass.Step> step() {
        if (!unlearned.isEmpty()) {
            return Optional.of(learn(unlearned.getFirst()));
        }
        if (unvisited == null) {
            unvisited = new ArrayDeque<>(hasEnoughKeys() ? ancestry.ancestorsOf(holders) : List.of());
            unvisited.removeIf(shard -> emptied.contains(shard.id().number()));
        }
        if (visit == null && !unvisited.isEmpty()) {
            ShardInfo next = unvisited.removeFirst();
            visit = new AncestorVisit(
                    stream.uid(), next, ancestry.allDescendantsOf(next.id().number()), later, leaders);
            progressNanos = time.monotonicNanos();
        }
        return visit == null ? Optional.of(CleanPass.Step.NOTHING) : advance(visit);
    }

    private boolean hasEnoughKeys() {
        return full || evidence.suffices();
    }

    private CleanPass.Step learn(Range range) {
        try {
            Optional<LedChain.Part> part = range.chain().parts(Math.max(at, range.from()), range.to()).stream()
                    .findFirst();
            if (part.isPresent()) {
                return learn(range, part.get());
            }
            learned.add(range);
        } catch (RuntimeException e) {
            unreadable.put(range.chain(), e);
        }
        unlearned.removeFirst();
        at = 0;
        return CleanPass.Step.NOTHING;
    }

    private CleanPass.Step learn(Range range, LedChain.Part part) {
        LedChain.Link link = part.link();
        holders.add(link.number());
        int known = later.size();
        Optional<Run> run =
                rewriter.select(range.chain().replica(), link.shardUid(), part.range(), (offset, record) -> {
                    ByteBuffer key = Survivors.keyOf(record);
                    if (key != null
                            && !full
                            && offset >= part.range().from()
                            && offset < part.range().to()
                            && !Survivors.isAggregate(record)
                            && !later.add(key, link.number())) {
                        full = true;
                        at = link.base() + offset;
                    }
                    return true;
                });
        evidence.add(range.chain().number(), later.size() - known);
        if (full) {
            learned.add(new Range(range.chain(), range.from(), at));
            unlearned.clear();
        } else {
            at = run.map(it -> link.base() + it.end()).orElse(at);
        }
        return new CleanPass.Step(run.map(Run::rawBytes).orElse(0L), 0);
    }

    private Optional<CleanPass.Step> advance(AncestorVisit running) {
        ShardInfo shard = running.shard();
        MillraceException failure = silent.get(shard.group());
        if (failure == null) {
            try {
                return visit(running);
            } catch (RuntimeException e) {
                failure = GrpcErrors.fromStatus(GrpcErrors.unwrap(e));
                if (time.monotonicNanos() - progressNanos >= SLOW_FAILURE.toNanos()) {
                    silent.put(shard.group(), failure);
                }
            }
        }
        failed.put(
                shard.id().number(),
                new MillraceException(
                        failure.code(),
                        "Older records of its keys cannot be removed from " + shard.id() + " in replica group "
                                + shard.group().value() + ". " + failure.getMessage(),
                        failure));
        visit = null;
        return Optional.of(CleanPass.Step.NOTHING);
    }

    private Optional<CleanPass.Step> visit(AncestorVisit running) {
        Optional<CleanPass.Step> step = running.step();
        if (step.isPresent()) {
            progressNanos = time.monotonicNanos();
        }
        if (running.isDone()) {
            visit = null;
            if (running.hasEmptied()) {
                emptied.add(running.shard().id().number());
            } else if (running.hasAggregates()) {
                withAggregates.add(running.shard().id().number());
            }
        }
        return step;
    }

    /** Returns the results of a sweep that is done. The partitions that a full map has left out have none. */
    List<Result> results() {
        Set<Integer> withKeys = new HashSet<>();
        stream.allShards().forEach(shard -> withKeys.add(shard.id().number()));
        withKeys.removeAll(emptied);
        Set<Integer> unsettled = ancestry.descendantsOf(withKeys);
        Set<Integer> pinned = ancestry.descendantsOf(withAggregates);
        Map<Integer, MillraceException> blocked = new HashMap<>();
        failed.forEach((ancestor, cause) ->
                ancestry.descendantsOf(Set.of(ancestor)).forEach(shard -> blocked.putIfAbsent(shard, cause)));

        List<Result> results = new ArrayList<>();
        unreadable.forEach((chain, cause) -> results.add(new Failed(chain, cause)));
        for (Range range : learned) {
            LedChain chain = range.chain();
            if (!hasEnoughKeys()) {
                results.add(new TooFewKeys(chain));
                continue;
            }
            Optional<MillraceException> cause = chain.shardNumbers()
                    .flatMap(shard -> Optional.ofNullable(blocked.get(shard)).stream())
                    .findFirst();
            CleanState.Swept before = chain.state().swept();
            int settledShards = chain.shardNumbers().noneMatch(unsettled::contains)
                    ? chain.last().number() + 1
                    : before.settledShards();
            // An earlier link may have an ancestor that this sweep had no reason to visit.
            boolean pins = chain.shardNumbers().anyMatch(pinned::contains)
                    || (before.pinned() && settledShards <= chain.last().number());
            results.add(
                    cause.isPresent()
                            ? new Failed(chain, cause.get())
                            : new Swept(chain, range.from(), new CleanState.Swept(range.to(), settledShards, pins)));
        }
        return results;
    }
}
