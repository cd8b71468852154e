package io.millrace.node.queue.leader;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.peer.Faults;
import io.millrace.node.peer.Tip;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.storage.v1.AdmitStep;
import io.millrace.proto.storage.v1.AdmittedRun;
import io.millrace.proto.storage.v1.Arrival;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.StartOffsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Turns the records of a stream into messages when receivers need them. A shard is read only after all records of its
 * ancestors have become messages, so the messages of a key are added in order across splits and merges.
 *
 * <p>One round runs at a time. All methods run on the queue's serial executor.
 */
final class StreamFeed {

    /** How often the shards are checked for new records while receivers wait. */
    static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** While some shards have a backlog, the others are checked this often. */
    private static final Duration MEASURE_INTERVAL = Duration.ofMillis(500);

    private static final int RECORDS_PER_ROUND = 1000;
    private static final int SHARDS_PER_ROUND = 20;

    private final QueueHost host;
    private final Steps steps;
    private final Hashes hashes;
    private final TimeSource time;
    private final Problems problems;
    private final Executor serial;
    private final Runnable roundEnded;

    /** Closed shards that have been admitted completely, as have their ancestors. */
    private final Set<Long> finished = new HashSet<>();

    private Map<Long, ShardMeasure> measures = Map.of();
    private long measuredAt;
    private long idleUntil;
    private boolean running;
    private CompletableFuture<?> round = CompletableFuture.completedFuture(null);
    private int rotation;
    private long checksAsked;
    private long checksStarted;
    private long checksDone;

    /** The last ticket that was issued before {@link #measures} were taken, if they are exact. */
    private long checksMeasured;

    StreamFeed(
            QueueHost host,
            Steps steps,
            Hashes hashes,
            TimeSource time,
            Problems problems,
            Executor serial,
            Runnable roundEnded) {
        this.host = host;
        this.steps = steps;
        this.hashes = hashes;
        this.time = time;
        this.problems = problems;
        this.serial = serial;
        this.roundEnded = roundEnded;
        idleUntil = time.monotonicNanos();
    }

    /** Returns a ticket for {@link #isCaughtUp}. */
    long askForCheck() {
        return ++checksAsked;
    }

    /** Returns whether nothing is left to admit of what a round found that started after the ticket was issued. */
    boolean isCaughtUp(long ticket) {
        return checksDone >= ticket;
    }

    /**
     * Starts a round unless one is running or has just found nothing.
     *
     * @param exact whether a receiver is about to be told that the queue is empty
     */
    void request(boolean exact) {
        if (running || (!exact && time.monotonicNanos() - idleUntil < 0)) {
            return;
        }
        Map<Long, Long> cursors = host.ask(QueueView::cursors);
        running = true;
        boolean known = !readable(cursors).isEmpty() && time.monotonicNanos() - measuredAt < MEASURE_INTERVAL.toNanos();
        checksStarted = exact && !known ? checksAsked : checksDone;
        checksMeasured = known ? checksMeasured : checksStarted;
        CompletableFuture<?> measured = known
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.completedFuture(cursors).thenCompose(from -> refresh(from, exact));
        round = measured.thenComposeAsync(ignored -> admit(cursors), serial).whenCompleteAsync(this::ended, serial);
    }

    /** Completes when the current round, or else a new one, has ended. */
    CompletableFuture<?> nextRound() {
        request(true);
        return round;
    }

    /** Measures the records that have not become messages. */
    CompletableFuture<Backlog> backlog(Map<Long, Long> cursors, boolean exact) {
        QueueDefinition queue = host.definition();
        Map<ShardInfo, ShardPosition> positions = unread(queue, cursors, finished);
        return host.measure(positions, exact).thenApply(found -> {
            positions.keySet().stream()
                    .filter(shard -> !found.containsKey(shard.uid()))
                    .findFirst()
                    .ifPresentOrElse(
                            shard -> problems.report(
                                    Problems.Work.FINDING_RECORDS,
                                    "No server responds for " + shard.id() + " of stream "
                                            + queue.stream().name() + "."),
                            () -> problems.clear(Problems.Work.FINDING_RECORDS));
            return new Backlog(found, found.size() == positions.size());
        });
    }

    /**
     * Returns where the records begin that have not become messages.
     *
     * @param finished the shards that have none, to which this adds
     */
    static Map<ShardInfo, ShardPosition> unread(QueueDefinition queue, Map<Long, Long> cursors, Set<Long> finished) {
        Map<ShardInfo, ShardPosition> positions = new LinkedHashMap<>();
        finishAncestors(queue.stream(), cursors, finished);
        StartOffsets offsets = queue.startOffsets().orElse(StartOffsets.getDefaultInstance());
        finished.addAll(offsets.getClosedShardsList());
        long start = queue.startOffsets().isPresent() ? 0 : queue.spec().getStartMillis();
        // The records after an admitted one are after the start, even if the cluster's time has gone back since.
        Set<ShardId> started = new HashSet<>();
        for (ShardInfo shard : queue.stream().allShards()) {
            long cursor =
                    Math.max(cursors.getOrDefault(shard.uid(), 0L), offsets.getOpenShardsOrDefault(shard.uid(), 0));
            if (cursor > 0 || shard.parents().stream().anyMatch(started::contains)) {
                started.add(shard.id());
            }
            if (!finished.contains(shard.uid())) {
                ShardPosition.Builder position = ShardPosition.newBuilder().setShardUid(shard.uid());
                positions.put(
                        shard,
                        (started.contains(shard.id()) || start == 0
                                        ? position.setOffset(cursor)
                                        : position.setTimestampMillis(start))
                                .build());
            }
        }
        return positions;
    }

    /**
     * An ancestor without a cursor had nothing to admit when its descendant got one. If the start has moved back since, its
     * records would follow newer ones of their keys.
     */
    private static void finishAncestors(StreamInfo stream, Map<Long, Long> cursors, Set<Long> finished) {
        List<ShardInfo> childrenFirst = new ArrayList<>(stream.allShards());
        Collections.reverse(childrenFirst);
        Set<ShardId> passed = new HashSet<>();
        for (ShardInfo shard : childrenFirst) {
            if (cursors.getOrDefault(shard.uid(), 0L) > 0) {
                passed.addAll(shard.parents());
            } else if (passed.contains(shard.id())) {
                passed.addAll(shard.parents());
                finished.add(shard.uid());
            }
        }
    }

    private CompletableFuture<?> refresh(Map<Long, Long> cursors, boolean exact) {
        return backlog(cursors, exact)
                .thenAcceptAsync(
                        found -> {
                            measures = found.shards();
                            measuredAt = time.monotonicNanos();
                        },
                        serial);
    }

    /** Returns the shards that have records to admit now. The stream lists parents before their children. */
    private List<Long> readable(Map<Long, Long> cursors) {
        StreamInfo stream = host.definition().stream();
        List<Long> readable = new ArrayList<>();
        for (ShardInfo shard : stream.allShards()) {
            ShardMeasure measure = measures.get(shard.uid());
            if (measure == null || !parentsFinished(stream, shard)) {
                continue;
            }
            if (from(measure, cursors) < Tip.of(measure).nextOffset()) {
                readable.add(shard.uid());
            } else if (Tip.of(measure).sealed()) {
                finished.add(shard.uid());
            }
        }
        return readable;
    }

    private boolean parentsFinished(StreamInfo stream, ShardInfo shard) {
        return shard.parents().stream()
                .flatMap(parent -> stream.shard(parent).stream())
                .allMatch(parent -> finished.contains(parent.uid()));
    }

    private static long from(ShardMeasure measure, Map<Long, Long> cursors) {
        return Math.max(measure.getOffset(), cursors.getOrDefault(measure.getShardUid(), 0L));
    }

    /** Returns whether the round has moved a cursor. */
    private CompletableFuture<Boolean> admit(Map<Long, Long> cursors) {
        List<Long> shards = readable(cursors);
        if (shards.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        int count = Math.min(shards.size(), SHARDS_PER_ROUND);
        Collections.rotate(shards, -Math.floorMod(rotation, shards.size()));
        rotation += count;
        Map<Long, Long> starts = new LinkedHashMap<>();
        shards.subList(0, count)
                .forEach(uid -> starts.put(uid, from(Objects.requireNonNull(measures.get(uid)), cursors)));
        return hashes.propose(hasher -> admit(starts, hasher)).whenComplete((progressed, failure) -> {
            if (failure != null) {
                problems.report(Problems.Work.READING_THE_STREAM, "Records of the stream cannot be added", failure);
            }
        });
    }

    private CompletableFuture<Boolean> admit(Map<Long, Long> starts, Hashes.Hasher hasher) {
        List<CompletableFuture<List<AdmittedRun>>> reads = starts.entrySet().stream()
                .map(start -> read(start.getKey(), start.getValue(), RECORDS_PER_ROUND / starts.size(), hasher))
                .toList();
        return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                .handle((ignored, failure) -> {
                    if (failure == null) {
                        problems.clear(Problems.Work.READING_THE_STREAM);
                    } else {
                        problems.report(
                                Problems.Work.READING_THE_STREAM, "Records of the stream cannot be read", failure);
                    }
                    AdmitStep.Builder step = AdmitStep.newBuilder();
                    reads.stream()
                            .filter(read -> !read.isCompletedExceptionally())
                            .forEach(read -> step.addAllRuns(read.join()));
                    return step;
                })
                .thenCompose(step -> step.getRunsCount() == 0
                        ? CompletableFuture.completedFuture(false)
                        : steps.commit(QueueStep.newBuilder().setAdmit(step), StepResult.Done.class)
                                .thenApply(done -> true));
    }

    private CompletableFuture<List<AdmittedRun>> read(long shardUid, long from, int limit, Hashes.Hasher hasher) {
        return host.read(shardUid, from, limit).thenApply(blocks -> {
            List<AdmittedRun> runs = new ArrayList<>();
            int room = limit;
            for (int i = 0; i < blocks.size() && room > 0; i++) {
                QueueHost.Records block = blocks.get(i);
                long first = block.records().isEmpty() ? block.endOffset() : Math.max(from, block.baseOffset());
                AdmittedRun.Builder run =
                        AdmittedRun.newBuilder().setShardUid(shardUid).setFirstOffset(first);
                for (long offset = first; offset < block.endOffset() && room > 0; offset++, room--) {
                    StoredRecord record = block.records().get((int) (offset - block.baseOffset()));
                    Arrival.Builder arrival = run.addMessagesBuilder()
                            .setSize(StreamMessages.size(record))
                            .setArrivalMillis(block.arrivalMillis());
                    if (StreamMessages.hasKey(record)) {
                        hasher.setGroup(arrival, record.keyUtf8());
                    }
                }
                runs.add(run.build());
            }
            return runs;
        });
    }

    /** A failed round counts as a check too, because the receivers would otherwise start rounds without a pause. */
    private void ended(@Nullable Boolean progressed, @Nullable Throwable failure) {
        running = false;
        if (failure != null) {
            Faults.log(failure);
        }
        if (progressed == null || !progressed) {
            checksDone = checksStarted;
            idleUntil = time.monotonicNanos() + POLL_INTERVAL.toNanos();
            measures = Map.of();
        } else if (checksMeasured > checksDone
                && readable(host.ask(QueueView::cursors)).isEmpty()) {
            // On a busy stream, every round finds new records.
            checksDone = checksMeasured;
        }
        roundEnded.run();
    }

    /**
     * The records that have not become messages.
     *
     * @param complete whether every shard has answered
     */
    record Backlog(Map<Long, ShardMeasure> shards, boolean complete) {}
}
