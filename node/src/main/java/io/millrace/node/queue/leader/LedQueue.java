package io.millrace.node.queue.leader;

import io.millrace.common.concurrent.Coalesced;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.queue.Queues;
import io.millrace.node.peer.Faults;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.queuestate.StoredMessage;
import io.millrace.proto.api.v1.ListMoveTasksResponse;
import io.millrace.proto.api.v1.MoveTask;
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.QueueStats;
import io.millrace.proto.api.v1.ReceiptsRequest;
import io.millrace.proto.api.v1.ReceiptsResponse;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.ReceiveMessagesResponse;
import io.millrace.proto.api.v1.SendMessagesResponse;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferMessagesResponse;
import io.millrace.proto.storage.v1.MoveTaskRow;
import io.millrace.proto.storage.v1.PurgeStep;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.proto.storage.v1.SweepStep;
import io.millrace.proto.storage.v1.TakeStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * One queue during one term of its leader. Methods throw, or fail their futures with, a {@link MillraceException}. This class
 * is thread-safe.
 */
public final class LedQueue {

    /** The most messages in flight in one queue, as in SQS. */
    public static final int MAX_IN_FLIGHT = 120_000;

    private static final int MAX_RESPONSE_BYTES = 4 << 20;
    private static final int RESTORE_BATCH = 1000;
    private static final int MAX_MOVES_PER_SECOND = 500;

    /** Seen from a start that is long past, as after a jump of the time, new timeouts look implausible, and no step removes them. */
    private static final long MAX_SWEEP_MILLIS = 60_000;

    private final QueueHost host;
    private final Environment env;
    private final Executor pool;
    private final Executor serial;
    private final Coalesced serving;
    private final Steps steps;
    private final Problems problems;
    private final ReceiptHandles handles;
    private final HashSecret hashSecret;
    private final Sends sends;
    private final Receipts receipts;
    private final Bodies bodies;
    private final MessageTransfers mover;
    private final Compactor compactor;
    private final StreamFeed feed;
    private final Receivers receivers;
    private final Receivers deadLetterReceivers;

    /**
     * Starts to lead a queue.
     *
     * @param pool runs short tasks and reads from disk; it must not reject tasks
     * @param clusterKey signs receipt handles
     */
    public LedQueue(QueueHost host, Environment env, Executor pool, byte[] clusterKey) {
        this.host = host;
        this.env = env;
        this.pool = pool;
        QueueDefinition queue = host.definition();
        serial = new SerialExecutor(pool);
        serving = new Coalesced(serial, this::serve);
        steps = new Steps(host);
        problems = new Problems(queue.name());
        handles = new ReceiptHandles(clusterKey, queue.uid());
        hashSecret = new HashSecret(host, steps);
        Hashes hashes = new Hashes(host, hashSecret, env.time(), pool);
        sends = new Sends(host, steps, hashes);
        receipts = new Receipts(host, steps, handles);
        bodies = new Bodies(host, problems);
        mover = new MessageTransfers(host, env, steps, bodies, problems, serial, serving::request);
        compactor = new Compactor(host, env.time(), pool);
        feed = new StreamFeed(host, steps, hashes, env.time(), problems, serial, serving::request);
        Receivers.Parts parts = new Receivers.Parts(host, env, steps, bodies, mover, serial, pool, serving::request);
        receivers = new Receivers(parts, false, queue.standalone() ? null : feed);
        deadLetterReceivers = new Receivers(parts, true, null);
    }

    /** @param sender the identity of the caller, or empty */
    public CompletableFuture<SendMessagesResponse> send(List<NewMessage> messages, String sender) {
        return thenServe(sends.send(messages, sender));
    }

    /** Stores messages that move here from another queue. */
    public CompletableFuture<TransferMessagesResponse> accept(TransferMessagesRequest request) {
        return thenServe(sends.accept(request));
    }

    /** @param abandoned tells whether the caller has gone */
    public CompletableFuture<ReceiveMessagesResponse> receive(
            ReceiveMessagesRequest request, BooleanSupplier abandoned) {
        QueueDefinition queue = host.definition();
        if (!request.getQueueId().isEmpty() && QueueDefinition.uidOf(request.getQueueId()) != queue.uid()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND, "Queue " + queue.name() + " was deleted and created again.");
        }
        boolean dead = request.getDeadLetters();
        if (dead) {
            checkKeepsDeadLetters(queue);
        }
        int waitMillis =
                request.hasWaitMillis() ? request.getWaitMillis() : queue.spec().getReceiveWaitSeconds() * 1000;
        int hideSeconds = request.hasVisibilityTimeoutSeconds()
                ? request.getVisibilityTimeoutSeconds()
                : queue.spec().getVisibilityTimeoutSeconds();
        Requests.checkRange("The wait time in milliseconds", waitMillis, 0, Queues.MAX_WAIT_SECONDS * 1000L);
        Requests.checkRange("The visibility timeout in seconds", hideSeconds, 0, Queues.MAX_VISIBILITY_SECONDS);
        TakeStep.Builder take = TakeStep.newBuilder()
                .setMaxMessages(maxMessages(request.getMaxMessages()))
                .setMaxBytes(MAX_RESPONSE_BYTES)
                .setHideMillis(hideSeconds * 1000)
                .setDeadLetters(dead)
                .setMaxReceiveCount(queue.spec().getMaxReceiveCount())
                .setMaxInFlight(MAX_IN_FLIGHT)
                .setRetryAlone(queue.retriesAlone());
        if (!request.getAttemptId().isEmpty()) {
            take.setAttempt(queue.hash(dead ? 'b' : 'a', QueueDefinition.utf8(request.getAttemptId())));
        }
        CompletableFuture<List<Bodies.Message>> answer = new CompletableFuture<>();
        serial.execute(() -> {
            try {
                (dead ? deadLetterReceivers : receivers)
                        .add(take.build(), Duration.ofMillis(waitMillis), abandoned, answer);
            } catch (RuntimeException e) {
                answer.completeExceptionally(e);
            }
        });
        return answer.thenApply(messages -> Responses.messages(
                messages,
                message -> handles.issue(new ReceiptHandles.Handle(
                        dead, message.sequence(), message.row().getReceipt()))));
    }

    /** Deletes, hides or restores received messages. */
    public CompletableFuture<ReceiptsResponse> settle(ReceiptsRequest request, Settlement.Action action) {
        return thenServe(receipts.settle(request, action));
    }

    /** Restores the dead letters that the queue has now, and returns their number. */
    public CompletableFuture<Long> restoreAll() {
        checkKeepsDeadLetters(host.definition());
        return confirmed(QueueView::deadLetters).thenCompose(count -> restore(count, 0));
    }

    private CompletableFuture<Long> restore(long left, long restored) {
        if (left <= 0) {
            return CompletableFuture.completedFuture(restored);
        }
        QueueStep.Builder step = QueueStep.newBuilder().setRestore((int) Math.min(left, RESTORE_BATCH));
        return thenServe(steps.commit(step, StepResult.Done.class))
                .thenComposeAsync(
                        done -> restore(done.messages() == 0 ? 0 : left - done.messages(), restored + done.messages()),
                        pool);
    }

    /**
     * Returns available messages without changing them.
     *
     * @param canceled tells whether the call has ended, so that the remaining messages need not be read
     */
    public CompletableFuture<ReceiveMessagesResponse> peek(PeekMessagesRequest request, BooleanSupplier canceled) {
        int limit = maxMessages(request.getMaxMessages());
        Function<QueueView, List<StoredMessage>> first = view -> view.peek(request.getDeadLetters(), now(), limit);
        boolean canAdmit = !request.getDeadLetters() && !host.definition().standalone();
        return confirmed(first)
                .thenComposeAsync(
                        found -> canAdmit && host.ask(QueueView::waiting) < limit
                                ? feed.nextRound().thenApply(ended -> host.ask(first))
                                : CompletableFuture.completedFuture(found),
                        serial)
                .thenComposeAsync(found -> bodies.load(withinResponseSize(found), canceled), pool)
                .thenApply(loaded -> Responses.messages(loaded.messages(), message -> ""));
    }

    private static List<StoredMessage> withinResponseSize(List<StoredMessage> messages) {
        List<StoredMessage> kept = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < messages.size() && bytes < MAX_RESPONSE_BYTES; i++) {
            kept.add(messages.get(i));
            bytes += messages.get(i).row().getSize();
        }
        return kept;
    }

    /** Deletes all messages and deduplication IDs, and skips the records that the stream has now. */
    public CompletableFuture<?> purge() {
        return confirmed(QueueView::cursors)
                .thenComposeAsync(cursors -> backlog(cursors, true), serial)
                .thenCompose(backlog -> {
                    if (!backlog.complete()) {
                        throw new MillraceException(
                                ErrorCode.UNAVAILABLE, "A shard of the queue's stream has no leader. Try again.");
                    }
                    PurgeStep.Builder step = PurgeStep.newBuilder().setMemos(true);
                    backlog.shards().values().stream()
                            .filter(shard -> shard.getOffset() < shard.getNextOffset())
                            .forEach(shard -> step.putShardEnds(shard.getShardUid(), shard.getNextOffset()));
                    return steps.commit(QueueStep.newBuilder().setPurge(step), StepResult.Done.class);
                });
    }

    /**
     * Counts the messages, including everything that was acknowledged before the call. It fails rather than omit a shard, because
     * SQS has no way to mark a count as incomplete, and autoscalers would stop the workers.
     */
    public CompletableFuture<QueueStats> stats() {
        return host.confirmLeadership().thenComposeAsync(confirmed -> count(true), serial);
    }

    private CompletableFuture<QueueStats> count(boolean exact) {
        long now = now();
        Census census = host.ask(view -> new Census(
                view.counts(now),
                view.oldestLive()
                        .map(message -> message.row().getArrivalMillis())
                        .orElse(now),
                view.cursors()));
        return backlog(census.cursors(), exact).thenApply(backlog -> {
            if (exact && !backlog.complete()) {
                throw new MillraceException(
                        ErrorCode.NO_LEADER,
                        "A shard of the queue's stream could not be counted, because it has no leader or its tier is unavailable. "
                                + problems.text());
            }
            long available = census.counts().available();
            long oldest = census.oldestMillis();
            for (ShardMeasure shard : backlog.shards().values()) {
                long end = shard.hasStableOffset() ? shard.getStableOffset() : shard.getNextOffset();
                available += Math.max(0, end - shard.getOffset() - shard.getHiddenOffsets());
                oldest = shard.getArrivalMillis() == 0 ? oldest : Math.min(oldest, shard.getArrivalMillis());
            }
            return QueueStats.newBuilder()
                    .setAvailable(available)
                    .setInFlight(census.counts().inFlight())
                    .setDelayed(census.counts().delayed())
                    .setDeadLetters(census.counts().deadLetters())
                    .setDeadLettersInFlight(census.counts().deadLettersInFlight())
                    .setOldestAgeMillis(Math.max(0, now - oldest))
                    .setProblem(problems.text())
                    .build();
        });
    }

    private CompletableFuture<StreamFeed.Backlog> backlog(Map<Long, Long> cursors, boolean exact) {
        return host.definition().standalone()
                ? CompletableFuture.completedFuture(new StreamFeed.Backlog(Map.of(), true))
                : feed.backlog(cursors, exact);
    }

    /** Starts a move task. */
    public CompletableFuture<MoveTask> startMove(StartMoveTaskRequest request) {
        if (!host.definition().standalone()) {
            throw Requests.invalid(
                    "Queue " + request.getQueueName() + " delivers the records of a stream, so its messages"
                            + " cannot be moved. Restore its dead letters instead.");
        }
        Requests.checkRange("The number of messages per second", request.getMaxPerSecond(), 0, MAX_MOVES_PER_SECOND);
        if (!request.getDestination().isEmpty()) {
            MessageTransfers.whyUnusable(host, request.getDestination()).ifPresent(reason -> {
                throw new MillraceException(
                        host.find(request.getDestination()).isEmpty()
                                ? ErrorCode.RESOURCE_NOT_FOUND
                                : ErrorCode.INVALID_ARGUMENT,
                        reason);
            });
        }
        RandomSource random = env.random("move-task-" + env.time().monotonicNanos());
        return task(MoveTaskRow.newBuilder()
                .setId(MessageIds.uuid(random.nextLong(), random.nextLong()))
                .setDestination(request.getDestination())
                .setMaxPerSecond(request.getMaxPerSecond()));
    }

    /** Cancels the running move task. */
    public CompletableFuture<MoveTask> cancelMove(String taskId) {
        Requests.checkRange("The length of the task ID", taskId.length(), 1, 128);
        return task(MoveTaskRow.newBuilder().setId(taskId).setState(MoveTaskRow.State.CANCELED));
    }

    private CompletableFuture<MoveTask> task(MoveTaskRow.Builder change) {
        return steps.commit(QueueStep.newBuilder().setTask(change), StepResult.Task.class)
                .thenApply(result -> {
                    serial.execute(mover::run);
                    return Responses.task(result.task());
                });
    }

    /** Returns the last move tasks. */
    public CompletableFuture<ListMoveTasksResponse> moveTasks() {
        return confirmed(QueueView::tasks)
                .thenApply(tasks -> ListMoveTasksResponse.newBuilder()
                        .addAllTasks(tasks.stream().map(Responses::task).toList())
                        .build());
    }

    /**
     * Does the periodic work: it resumes moves, deletes what has expired, and frees space. An idle queue writes nothing.
     *
     * @return the counts for the metrics
     */
    public CompletableFuture<QueueStats> maintain() {
        return CompletableFuture.runAsync(mover::run, serial)
                .thenCompose(started -> sweep())
                .thenComposeAsync(
                        swept -> {
                            if (host.definition().standalone()) {
                                host.trim();
                                compactor.run();
                            }
                            hashSecret.renew();
                            return count(false);
                        },
                        serial);
    }

    /** Sweeps until nothing is left that was due at the start, so that a steady trickle of expiries costs one entry per call. */
    private CompletableFuture<?> sweep() {
        long expiredBefore = host.expiredBefore(env.time().clusterTime());
        long now = now();
        return host.ask(view -> view.isAheadOf(now))
                ? thenServe(sweep(SweepStep.newBuilder().setExpiredBeforeMillis(expiredBefore)))
                : sweep(expiredBefore, now);
    }

    private CompletableFuture<Boolean> sweep(long expiredBefore, long asOf) {
        long expiry = Math.min(asOf, env.time().clusterTime().expiryMillis());
        boolean keepsMoves = host.allows(FeatureLevels.HELD_QUEUES);
        if (!host.ask(view -> view.needsSweep(asOf, expiry, expiredBefore, keepsMoves))) {
            return CompletableFuture.completedFuture(true);
        }
        return thenServe(sweep(SweepStep.newBuilder().setExpiredBeforeMillis(expiredBefore)))
                .thenComposeAsync(
                        done -> now() < asOf || now() - asOf > MAX_SWEEP_MILLIS
                                ? CompletableFuture.completedFuture(true)
                                : sweep(expiredBefore, asOf),
                        pool);
    }

    private CompletableFuture<StepResult.Done> sweep(SweepStep.Builder step) {
        return steps.commit(QueueStep.newBuilder().setSweep(step), StepResult.Done.class);
    }

    /** Ends the term. Receives that wait fail with the reason. */
    public void close(MillraceException reason) {
        steps.endTerm(reason);
        serial.execute(() -> {
            mover.close();
            compactor.close();
            receivers.close(reason);
            deadLetterReceivers.close(reason);
        });
    }

    private void serve() {
        for (Receivers each : List.of(receivers, deadLetterReceivers)) {
            try {
                each.serve();
            } catch (RuntimeException e) {
                Faults.log(e);
                each.fail(e);
            }
        }
    }

    private <T> CompletableFuture<T> thenServe(CompletableFuture<T> change) {
        return change.whenComplete((result, failure) -> serving.request());
    }

    private <T> CompletableFuture<T> confirmed(Function<QueueView, T> question) {
        return host.confirmLeadership().thenApplyAsync(confirmed -> host.ask(question), pool);
    }

    private static int maxMessages(int requested) {
        return Math.max(1, Requests.checkRange("The number of messages", requested, 0, Queues.MAX_RECEIVE_BATCH));
    }

    private static void checkKeepsDeadLetters(QueueDefinition queue) {
        if (queue.hasDeadLetterQueue()) {
            throw Requests.invalid("The dead letters of queue " + queue.name() + " move to queue "
                    + queue.spec().getDeadLetterQueue() + ". Receive them there, or start a move task for that queue.");
        }
    }

    private long now() {
        return env.time().clusterTime().millis();
    }

    private record Census(QueueView.Counts counts, long oldestMillis, Map<Long, Long> cursors) {}
}
