package io.millrace.node.queue.leader;

import io.millrace.common.env.Environment;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.node.peer.Faults;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.queuestate.StoredMessage;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferredMessage;
import io.millrace.proto.storage.v1.MoveTaskRow;
import io.millrace.proto.storage.v1.QueueEnvelope;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.RecordPlace;
import io.millrace.proto.storage.v1.SettleStep;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.proto.storage.v1.TakeStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Moves a queue's dead letters to its dead-letter queue, and carries out its move task. It works like a consumer: it takes a
 * batch, stores it in the other queue and deletes it here. If a leader fails in between, the batch is taken again after its
 * timeout, and the other queue recognizes the duplicates. One batch is under way at a time, which keeps their order.
 *
 * <p>All methods run on the queue's serial executor.
 */
final class MessageTransfers {

    private static final int BATCH = 100;
    private static final int BATCH_BYTES = 1 << 20;
    private static final int HIDE_MILLIS = 15_000;
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    /** A task gives up after this many messages that have nowhere to go. */
    private static final int MAX_SKIPPED = 1000;

    private final QueueHost host;
    private final Environment env;
    private final Steps steps;
    private final Bodies bodies;
    private final Problems problems;
    private final Executor serial;
    private final Runnable changed;

    /** The messages of the running task that have no destination, by sequence. */
    private final Map<Long, StoredMessage> skipped = new LinkedHashMap<>();

    private String taskId = "";

    /** The running task must move the messages before this sequence. A new leader includes those that have arrived since. */
    private long taskEnd;

    private String skipReason = "";
    private boolean busy;
    private boolean paused;
    private boolean closed;

    MessageTransfers(
            QueueHost host,
            Environment env,
            Steps steps,
            Bodies bodies,
            Problems problems,
            Executor serial,
            Runnable changed) {
        this.host = host;
        this.env = env;
        this.steps = steps;
        this.bodies = bodies;
        this.problems = problems;
        this.serial = serial;
        this.changed = changed;
    }

    boolean isBusy() {
        return busy;
    }

    void close() {
        closed = true;
    }

    /** Starts the next batch if there is one. */
    void run() {
        if (busy || paused || closed || !host.definition().standalone()) {
            return;
        }
        long now = env.time().clusterTime().millis();
        if (hasDeadLetters(now)) {
            start(Problems.Work.MOVING_DEAD_LETTERS, moveDeadLetters());
            return;
        }
        Optional<MoveTaskRow> running = host.ask(QueueView::tasks).stream()
                .findFirst()
                .filter(task -> task.getState() == MoveTaskRow.State.RUNNING);
        if (running.isEmpty()) {
            problems.clear(Problems.Work.MOVE_TASK);
        } else if (running.get().getBusyUntilMillis() <= now) {
            runTask(running.get(), now);
        }
    }

    /** @param batch gives the pause before the next batch */
    private void start(Problems.Work work, CompletableFuture<Duration> batch) {
        busy = true;
        var unused = batch.whenCompleteAsync((pause, failure) -> ended(work, pause, failure), serial);
    }

    private void ended(Problems.Work work, @Nullable Duration pause, @Nullable Throwable failure) {
        busy = false;
        changed.run();
        if (failure == null) {
            problems.clear(work);
        } else if (!closed) {
            Faults.log(failure);
            problems.report(work, "Messages cannot be moved to another queue", failure);
        }
        if (Duration.ZERO.equals(pause)) {
            run();
            return;
        }
        paused = true;
        env.timers()
                .after(
                        pause == null ? RETRY_PAUSE : pause,
                        () -> serial.execute(() -> {
                            paused = false;
                            run();
                        }));
    }

    private boolean hasDeadLetters(long now) {
        QueueDefinition queue = host.definition();
        if (!queue.hasDeadLetterQueue() || host.ask(QueueView::deadLetters) == 0) {
            problems.clear(Problems.Work.MOVING_DEAD_LETTERS);
            return false;
        }
        Optional<String> unusable = whyUnusable(host, queue.spec().getDeadLetterQueue());
        unusable.ifPresent(reason -> problems.report(
                Problems.Work.MOVING_DEAD_LETTERS,
                "Dead letters stay in this queue. " + reason
                        + " Create the dead-letter queue, or change the setting."));
        return unusable.isEmpty() && !host.ask(view -> view.hidesDeadLetters(now));
    }

    /** Returns why a queue cannot take the messages of the host's queue. */
    static Optional<String> whyUnusable(QueueHost host, String destination) {
        Optional<QueueDefinition> target = host.find(destination);
        if (target.isEmpty()) {
            return Optional.of("Queue " + destination + " does not exist.");
        } else if (!target.get().standalone()) {
            return Optional.of("Queue " + destination + " delivers the records of a stream, and accepts no messages.");
        } else if (target.get().uid() == host.definition().uid()) {
            return Optional.of("Queue " + destination + " cannot be its own destination.");
        } else if (target.get().isFifo() != host.definition().isFifo()) {
            return Optional.of(
                    "Only one of the queues " + host.definition().name() + " and " + destination + " is ordered.");
        }
        return Optional.empty();
    }

    private CompletableFuture<Duration> moveDeadLetters() {
        QueueDefinition queue = host.definition();
        return take(TakeStep.newBuilder().setDeadLetters(true).setMaxMessages(BATCH))
                .thenCompose(loaded -> {
                    TransferMessagesRequest.Builder request =
                            request(queue.spec().getDeadLetterQueue());
                    for (Bodies.Message message : loaded.messages()) {
                        protect(request, CopyKind.COPY_KIND_QUEUE_DEAD_LETTERS);
                        add(request, message, message.envelope().toBuilder().setDeadLetterSource(queue.name()))
                                .setReceiveCount(message.stored().row().getReceiveCount());
                    }
                    return move(List.of(request), stored(loaded.messages()), loaded, "");
                })
                .thenApply(done -> Duration.ZERO);
    }

    /**
     * A task is complete only when its messages are gone. Their number does not show that, because later messages can take the
     * turns of those that are hidden, or that wait in their groups.
     */
    private void runTask(MoveTaskRow task, long now) {
        if (!task.getId().equals(taskId)) {
            taskId = task.getId();
            taskEnd = host.ask(QueueView::nextSequence);
            skipped.clear();
        }
        long left = task.getToMove() - task.getMoved() - skipped.size();
        boolean canTake = host.ask(view -> view.takeable(false, now, 1)) > 0;
        boolean hasEnded = skipped.isEmpty()
                ? host.ask(view -> view.hasNoLiveMessageBefore(taskEnd))
                : left <= 0 || skipped.size() >= MAX_SKIPPED || !canTake;
        if (hasEnded) {
            start(Problems.Work.MOVE_TASK, endTask(task));
        } else if (canTake && (left > 0 || !host.ask(view -> view.hidesOldestLive(now)))) {
            start(Problems.Work.MOVE_TASK, continueTask(task, left > 0 ? left : BATCH));
        }
    }

    private CompletableFuture<Duration> continueTask(MoveTaskRow task, long left) {
        int rate = task.getMaxPerSecond();
        long started = env.time().monotonicNanos();
        int size = (int) Math.min(left, rate == 0 ? BATCH : Math.min(BATCH, rate));
        return take(TakeStep.newBuilder().setTaskId(task.getId()).setMaxMessages(size))
                .thenComposeAsync(
                        loaded -> moveForTask(task, loaded)
                                .thenApply(done -> loaded.messages().size()),
                        serial)
                .thenApply(count -> Duration.ofNanos(
                        rate == 0
                                ? 0
                                : Math.max(
                                        0,
                                        started
                                                + count * 1_000_000_000L / rate
                                                - env.time().monotonicNanos())));
    }

    /** A moved message is a new message, with a new ID and no receives. */
    private CompletableFuture<?> moveForTask(MoveTaskRow task, Bodies.Loaded loaded) {
        Map<String, TransferMessagesRequest.Builder> requests = new LinkedHashMap<>();
        List<StoredMessage> moving = new ArrayList<>();
        Map<Long, Boolean> hadNamesake = new HashMap<>();
        for (Bodies.Message message : loaded.messages()) {
            String destination =
                    task.getDestination().isEmpty() ? message.envelope().getDeadLetterSource() : task.getDestination();
            Optional<String> unusable = destination.isEmpty()
                    ? Optional.of("They were not dead letters, so the task needs a destination.")
                    : whyUnusable(host, destination).or(() -> whyNotPermitted(task, destination));
            if (unusable.isPresent()) {
                skipReason = unusable.get();
                skipped.put(message.stored().sequence(), message.stored());
            } else {
                skipped.remove(message.stored().sequence());
                moving.add(message.stored());
                TransferMessagesRequest.Builder request = requests.computeIfAbsent(destination, this::request);
                // A message that returns to the queue that it came from is stored as that queue stores it.
                Optional<StreamInfo> source = host.find(destination)
                        .filter(queue -> queue.name().equals(message.envelope().getDeadLetterSource()))
                        .map(QueueDefinition::stream)
                        .filter(stream ->
                                stream.createdMillis() <= message.stored().row().getArrivalMillis())
                        .filter(stream -> !hadNamesake.computeIfAbsent(stream.uid(), uid -> hadNamesake(stream)));
                if (source.isEmpty()) {
                    protect(request, CopyKind.COPY_KIND_QUEUE_REDRIVE);
                } else if (!request.hasOrigin()) {
                    request.setOrigin(origin(source.get(), CopyKind.COPY_KIND_QUEUE_REDRIVE));
                }
                add(
                        request,
                        message,
                        message.envelope().toBuilder()
                                .clearDeadLetterSource()
                                .clearMessageId()
                                .clearSentMillis());
            }
        }
        return move(List.copyOf(requests.values()), moving, loaded, task.getId());
    }

    /** Returns whether this queue has had messages of an earlier queue of the same name. They cannot be told from those of the present one. */
    private boolean hadNamesake(StreamInfo source) {
        return CopyOrigins.stored(host.definition().stream()).stream()
                .anyMatch(origin ->
                        origin.getStreamName().equals(source.name()) && origin.getStreamUid() != source.uid());
    }

    /** Whoever starts a task without a destination needs permission only for the queues that use this dead-letter queue. */
    private Optional<String> whyNotPermitted(MoveTaskRow task, String destination) {
        String name = host.definition().name();
        return task.getDestination().isEmpty()
                        && host.find(destination)
                                .filter(source ->
                                        source.spec().getDeadLetterQueue().equals(name))
                                .isEmpty()
                ? Optional.of("Queue " + destination
                        + " no longer uses this dead-letter queue, so the task needs a destination.")
                : Optional.empty();
    }

    private CompletableFuture<Duration> endTask(MoveTaskRow task) {
        MoveTaskRow.Builder end = MoveTaskRow.newBuilder().setId(task.getId()).setState(MoveTaskRow.State.COMPLETED);
        if (!skipped.isEmpty()) {
            end.setState(MoveTaskRow.State.FAILED)
                    .setFailureReason(skipped.size() + " of the messages could not be moved. " + skipReason);
            var unused = steps.settle(Steps.settling(skipped.values(), Settlement.Action.HIDE));
        }
        return steps.commit(QueueStep.newBuilder().setTask(end), StepResult.Task.class)
                .thenApply(ended -> Duration.ZERO);
    }

    private CompletableFuture<Bodies.Loaded> take(TakeStep.Builder take) {
        take.setUncounted(true)
                .setMaxBytes(BATCH_BYTES)
                .setHideMillis(HIDE_MILLIS)
                .setMaxInFlight(Integer.MAX_VALUE)
                .setExpiredBeforeMillis(host.expiredBefore(env.time().clusterTime()));
        return steps.commit(QueueStep.newBuilder().setTake(take), StepResult.Taken.class)
                .thenComposeAsync(taken -> bodies.load(taken.messages()), serial);
    }

    /** Stores messages in their destinations and deletes them here. After a failure, it makes them available again. */
    private CompletableFuture<?> move(
            List<TransferMessagesRequest.Builder> requests,
            List<StoredMessage> moving,
            Bodies.Loaded loaded,
            String forTask) {
        Map<Long, RecordPlace> places = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(requests.stream()
                        .map(request -> transfer(request.build(), places))
                        .toArray(CompletableFuture<?>[]::new))
                .exceptionallyCompose(failure -> steps.settle(Steps.settling(moving, Settlement.Action.HIDE))
                        .thenCompose(released -> CompletableFuture.failedFuture(failure)))
                .thenCompose(stored -> {
                    SettleStep.Builder step = Steps.settling(moving, Settlement.Action.DELETE)
                            .mergeFrom(Steps.settling(loaded.gone(), Settlement.Action.DELETE)
                                    .build());
                    for (Settlement.Builder settlement : step.getSettlementsBuilderList()) {
                        Optional.ofNullable(places.get(settlement.getSequence()))
                                .ifPresent(settlement::setMovedTo);
                    }
                    return steps.settle(step.setTaskId(forTask));
                });
    }

    /** Adds the messages' new places by sequence, unless a backup copies both queues at the same moment anyway. */
    private CompletableFuture<?> transfer(TransferMessagesRequest request, Map<Long, RecordPlace> places) {
        boolean sameGroup = host.find(request.getQueueName())
                .filter(target -> target.group().equals(host.definition().group()))
                .isPresent();
        return host.transfer(request).thenAccept(response -> {
            if (!sameGroup) {
                for (int i = 0; i < response.getOffsetsCount(); i++) {
                    places.put(
                            request.getMessages(i).getSequence(),
                            RecordPlace.newBuilder()
                                    .setShardUid(response.getShardUid())
                                    .setOffset(response.getOffsets(i))
                                    .build());
                }
            }
        });
    }

    private TransferMessagesRequest.Builder request(String destination) {
        return TransferMessagesRequest.newBuilder()
                .setQueueName(destination)
                .setSourceUid(host.definition().uid());
    }

    /** The destination gets this queue's Denies and its encryption. */
    private void protect(TransferMessagesRequest.Builder request, CopyKind kind) {
        StreamInfo own = host.definition().stream();
        request.setOrigin(origin(own, kind));
        StreamOptions options = own.options();
        if (options.isEncrypted()) {
            request.setEncryptionKeyId(options.encryptionKeyId());
        }
    }

    private static StreamOrigin.Builder origin(StreamInfo stream, CopyKind kind) {
        return StreamOrigin.newBuilder()
                .setKind(kind)
                .setStreamName(stream.name())
                .setStreamUid(stream.uid());
    }

    private static TransferredMessage.Builder add(
            TransferMessagesRequest.Builder request, Bodies.Message message, QueueEnvelope.Builder envelope) {
        return request.addMessagesBuilder()
                .setSequence(message.stored().sequence())
                .setArrivalMillis(message.stored().row().getArrivalMillis())
                .setEnvelope(envelope);
    }

    private static List<StoredMessage> stored(List<Bodies.Message> messages) {
        return messages.stream().map(Bodies.Message::stored).toList();
    }
}
