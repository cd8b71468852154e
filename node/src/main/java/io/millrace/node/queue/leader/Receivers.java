package io.millrace.node.queue.leader;

import com.google.protobuf.ByteString;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.node.queue.leader.Handovers.Handover;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.queuestate.StoredMessage;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.proto.storage.v1.TakeStep;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The receives of one queue, or of its dead letters, that wait for messages. A take is proposed only if the state has
 * messages that no take under way will get, so an empty receive writes nothing. A receive is answered after its take has been
 * committed. All methods run on the queue's serial executor.
 */
final class Receivers {

    /** After its wait time, a receive waits this much longer for work that is already under way. Then it is throttled, unless the queue is known to be empty. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    /** How far ahead the ends of timeouts and delays are looked up. */
    private static final long HORIZON_MILLIS = 1000;

    /** More records of a stream are admitted when fewer messages than this are available. */
    private static final int LOW_WATER = 500;

    private static final int MAX_COUNTED = 1000;

    /** An SQS receive has at most this many messages, so it still gets all of them from one group if it can. */
    private static final int MESSAGES_PER_TURN = 10;

    /**
     * After this time, a receive is answered with the messages that have been read. Its caller would otherwise give up and ask
     * for the same messages again, forever.
     */
    private static final Duration MAX_READ_TIME = Duration.ofSeconds(1);

    private final Parts parts;
    private final boolean deadLetters;
    private final @Nullable StreamFeed feed;
    private final Handovers handovers;
    private final Deque<Receiver> waiting = new ArrayDeque<>();

    /** The number of messages that the takes under way may get. */
    private long promised;

    private Timers.@Nullable Timer timer;
    private long timerAt;
    private volatile @Nullable MillraceException closed;

    /**
     * What the receivers need of their queue.
     *
     * @param readers runs the reading of bodies
     * @param changed has {@link #serve} called soon
     */
    record Parts(
            QueueHost host,
            Environment env,
            Steps steps,
            Bodies bodies,
            MessageTransfers mover,
            Executor serial,
            Executor readers,
            Runnable changed) {}

    /** @param feed supplies more messages; null if only sends do */
    Receivers(Parts parts, boolean deadLetters, @Nullable StreamFeed feed) {
        this.parts = parts;
        this.deadLetters = deadLetters;
        this.feed = feed;
        handovers = new Handovers(parts);
    }

    /** @param abandoned tells whether the caller has gone */
    void add(TakeStep take, Duration wait, BooleanSupplier abandoned, CompletableFuture<List<Bodies.Message>> answer) {
        Receiver receiver =
                new Receiver(take, nanos() + wait.toNanos(), feed == null ? 0 : feed.askForCheck(), abandoned, answer);
        ByteString attempt = take.getAttempt();
        if (closed == null && !attempt.isEmpty() && parts.host().ask(view -> view.remembers(attempt, millis()))) {
            take(receiver);
        } else {
            waiting.addLast(receiver);
            parts.changed().run();
        }
    }

    /** Proposes the takes that will succeed, answers the receives whose time is up, and plans the next call. */
    void serve() {
        if (closed != null) {
            fail(closed);
        }
        if (waiting.isEmpty()) {
            return;
        }
        long now = millis();
        int maxInFlight = waiting.getFirst().take.getMaxInFlight();
        int enough =
                (int) Math.min(MAX_COUNTED, promised + waiting.getFirst().take.getMaxMessages());
        Supply supply = parts.host()
                .ask(view -> new Supply(
                        view.isFull(deadLetters, now, maxInFlight),
                        view.takeable(deadLetters, now, enough),
                        view.waiting() < LOW_WATER,
                        view.nextDue(deadLetters, now + HORIZON_MILLIS)));
        if (supply.full()) {
            StepResult.Refused refused = QueueView.overLimit(maxInFlight);
            fail(new MillraceException(refused.code(), refused.message()));
            return;
        }
        while (!waiting.isEmpty() && supply.takeable() > promised && !handovers.holdsUpTakes()) {
            Receiver receiver = waiting.removeFirst();
            if (receiver.abandoned.getAsBoolean()) {
                receiver.answer.complete(List.of());
            } else if (receiver.hasTaken && nanos() - receiver.deadline > GRACE.toNanos()) {
                // Its takes find only dead or lost messages, of which there may be millions.
                throttle(receiver);
            } else {
                take(receiver);
            }
        }
        boolean needsCheck = expire(supply.takeable() == 0);
        if (feed != null && (!waiting.isEmpty() || supply.low())) {
            feed.request(needsCheck);
        }
        plan(supply.nextDue() - now);
    }

    /** Fails the receives that wait. Those whose takes are under way are still answered. */
    void fail(Throwable reason) {
        waiting.forEach(receiver -> receiver.answer.completeExceptionally(reason));
        waiting.clear();
    }

    void close(MillraceException reason) {
        closed = reason;
        fail(reason);
    }

    /** Answers the receives whose time is up. Returns whether one of them waits for a check of the stream. */
    private boolean expire(boolean empty) {
        long now = nanos();
        boolean needsCheck = false;
        for (int left = waiting.size(); left > 0; left--) {
            Receiver receiver = waiting.removeFirst();
            long late = now - receiver.deadline;
            boolean checked = feed == null || feed.isCaughtUp(receiver.ticket);
            // Callers expect to find the dead letters of a receive in the dead-letter queue once it has returned.
            boolean moving = receiver.madeDeadLetters && parts.mover().isBusy();
            boolean overdue = late > GRACE.toNanos();
            if (late >= 0 && empty && checked && (overdue || !moving)) {
                receiver.answer.complete(List.of());
            } else if (overdue) {
                throttle(receiver);
            } else {
                needsCheck |= late >= 0 && !checked;
                waiting.addLast(receiver);
            }
        }
        return needsCheck;
    }

    private static void throttle(Receiver receiver) {
        receiver.answer.completeExceptionally(new MillraceException(
                ErrorCode.OVERLOADED,
                "The queue may have messages, but it is too busy to hand them out in time. Try again."));
    }

    private void plan(long dueInMillis) {
        long now = nanos();
        long delay = Duration.ofMillis(dueInMillis > 0 ? dueInMillis : HORIZON_MILLIS)
                .toNanos();
        if (feed != null) {
            delay = Math.min(delay, StreamFeed.POLL_INTERVAL.toNanos());
        }
        for (Receiver receiver : waiting) {
            delay = receiver.deadline - now > 0 ? Math.min(delay, receiver.deadline - now) : delay;
        }
        boolean planned = timer != null && timerAt - now > 0 && timerAt - now <= delay;
        if (!waiting.isEmpty() && !planned) {
            if (timer != null) {
                timer.cancel();
            }
            timerAt = now + delay;
            timer = parts.env().timers().after(Duration.ofNanos(delay), parts.changed());
        }
    }

    private void take(Receiver receiver) {
        receiver.hasTaken = true;
        promised += receiver.take.getMaxMessages();
        Handover handover = handovers.begin(receiver.take);
        long expiredBefore = parts.host().expiredBefore(parts.env().time().clusterTime());
        QueueStep.Builder step = QueueStep.newBuilder()
                .setTake(receiver.take.toBuilder()
                        .setExpiredBeforeMillis(expiredBefore)
                        .setMessagesPerTurn(MESSAGES_PER_TURN)
                        .setKeepGroups(true));
        var unused = parts.steps()
                .commit(step, StepResult.Taken.class)
                .whenCompleteAsync((taken, failure) -> taken(receiver, handover, taken, failure), parts.serial());
    }

    private void taken(
            Receiver receiver, Handover handover, StepResult.@Nullable Taken taken, @Nullable Throwable failure) {
        promised -= receiver.take.getMaxMessages();
        parts.changed().run();
        if (taken == null) {
            handovers.end(handover);
            receiver.answer.completeExceptionally(GrpcErrors.unwrap(Objects.requireNonNull(failure)));
            return;
        }

        if (taken.repeated()) {
            handover.share();
        }
        if (taken.messages().isEmpty()) {
            handovers.end(handover);
            waiting.addFirst(receiver);
        } else if (receiver.abandoned.getAsBoolean()) {
            handovers.end(handover, taken.messages(), Bodies.Loaded.NOTHING);
            receiver.answer.complete(List.of());
        } else {
            // A repeated attempt must get the same messages, so none of them can be released. Neither can a
            // former leader release any.
            boolean divisible = receiver.take.getAttempt().isEmpty();
            long end = nanos() + MAX_READ_TIME.toNanos();
            parts.readers().execute(() -> {
                var unused = parts.bodies()
                        .load(taken.messages(), () -> divisible && closed == null && nanos() - end > 0)
                        .thenAccept(loaded -> answer(receiver, handover, loaded));
            });
        }
        if (taken.died() > 0) {
            receiver.madeDeadLetters = true;
            parts.mover().run();
        }
    }

    /** Runs on any thread. */
    private void answer(Receiver receiver, Handover handover, Bodies.Loaded loaded) {
        if (!loaded.gone().isEmpty()) {
            // If the step fails, the next take of these messages repeats it.
            var unused = parts.steps()
                    .settle(Steps.settling(loaded.gone(), Settlement.Action.DELETE))
                    .thenRun(parts.changed());
        }
        boolean abandoned = receiver.abandoned.getAsBoolean();
        List<StoredMessage> unwanted = abandoned
                ? loaded.messages().stream().map(Bodies.Message::stored).toList()
                : List.of();
        parts.serial().execute(() -> handovers.end(handover, unwanted, loaded));
        if (abandoned) {
            receiver.answer.complete(List.of());
        } else if (!loaded.messages().isEmpty()) {
            receiver.answer.complete(loaded.messages());
        } else if (loaded.failure() != null) {
            receiver.answer.completeExceptionally(GrpcErrors.unwrap(loaded.failure()));
        } else {
            parts.serial().execute(() -> waiting.addFirst(receiver));
            parts.changed().run();
        }
    }

    private long nanos() {
        return parts.env().time().monotonicNanos();
    }

    private long millis() {
        return parts.env().time().clusterTime().millis();
    }

    private record Supply(boolean full, long takeable, boolean low, long nextDue) {}

    private static final class Receiver {

        final TakeStep take;
        final long deadline;
        final long ticket;
        final BooleanSupplier abandoned;
        final CompletableFuture<List<Bodies.Message>> answer;
        boolean hasTaken;
        boolean madeDeadLetters;

        Receiver(
                TakeStep take,
                long deadline,
                long ticket,
                BooleanSupplier abandoned,
                CompletableFuture<List<Bodies.Message>> answer) {
            this.take = take;
            this.deadline = deadline;
            this.ticket = ticket;
            this.abandoned = abandoned;
            this.answer = answer;
        }
    }
}
