package io.millrace.node.subscribe;

import io.millrace.common.concurrent.Signals;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.peer.Faults;
import io.millrace.node.peer.Tip;
import io.millrace.node.read.ChildShard;
import io.millrace.node.read.Lag;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.subscribe.SubscriptionEvent.First;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One subscriber, consisting of a position and a sink.
 *
 * <p>Every trigger calls {@link #signal}: a change of the shard or the image, the sink becoming ready, or a timer. The
 * first signal schedules {@link #work} on an executor. Later signals are only counted, and the work repeats until it
 * has handled them all. Steps therefore run one at a time, on any thread, and no signal is lost. A step sends at most
 * one event, and only if the sink is ready. If the executor's queue is full, the subscription ends with OVERLOADED.
 *
 * <p>HTTP/2 flow control provides back-pressure, so a subscriber that does not read holds one event in memory. An empty
 * event is sent at least every five seconds. The last event of a closed shard names its children.
 */
final class Subscription {

    /** The number of events sent before the thread is yielded to other subscribers. */
    private static final int EVENTS_IN_A_ROW = 4;

    /** A reader that is further behind than this reads from disk. */
    private static final long BEHIND_MILLIS = 1000;

    private final SubscriptionEngine engine;
    private final ServingContext context;
    private final SubscriptionTarget target;
    private final GroupReplica replica;
    private final SubscriptionSink sink;

    /** Prevents steps until {@link #start} has completed all registrations. */
    private final Signals signals = Signals.working();

    private final AtomicReference<@Nullable MillraceException> toFail = new AtomicReference<>();
    private volatile boolean cancelled;
    private volatile boolean ended;
    private volatile boolean farBehind = true;
    private volatile boolean heartbeatDue = true;
    /** Whether the last event reported that the subscriber had caught up. */
    private volatile boolean caughtUp;
    /** Whether to check, on reaching the end of this replica, that the shard ends there too. */
    private volatile boolean tipDue;

    private volatile boolean awaitsChildren;
    private volatile long lastSentNanos;
    /**
     * The arrival time of the last record sent. Before the first, the time since which a record has been waiting, or 0
     * if none is.
     */
    private volatile long lagsSinceMillis;

    private volatile long position;

    private volatile boolean pausing;

    /** Accessed only within steps. */
    private First next = First.FIRST;

    Subscription(
            SubscriptionEngine engine,
            ServingContext context,
            SubscriptionTarget target,
            GroupReplica replica,
            SubscriptionSink sink,
            long position) {
        this.engine = engine;
        this.context = context;
        this.target = target;
        this.replica = replica;
        this.sink = sink;
        this.position = position;
        this.lastSentNanos = context.env().time().monotonicNanos();
    }

    void start(ShardNotifiers notifiers) {
        farBehind = isBehind();
        notifiers.add(this);
        noticeFirst();
        sink.onCancel(this::cancel);
        sink.onReady(this::signal);
        imageChanged(); // the image may have changed since the request was validated
        execute();
    }

    GroupReplica replica() {
        return replica;
    }

    long shardUid() {
        return target.shard().uid();
    }

    SubscriptionTarget target() {
        return target;
    }

    /** Returns how many milliseconds the subscriber is behind the tip, as far as is known without reading. */
    long lagMillis() {
        long since = lagsSinceMillis;
        return since == 0 || !isBehind() ? 0 : Math.max(0, context.env().time().wallMillis() - since);
    }

    private boolean isBehind() {
        return view().map(v -> position < v.offsets().stable()).orElse(false);
    }

    /** A subscriber that has never received a record can also lag. */
    private void noticeFirst() {
        if (lagsSinceMillis == 0 && isBehind()) {
            lagsSinceMillis = context.env().time().wallMillis();
        }
    }

    void shardChanged() {
        noticeFirst();
        if (sink.isReady()) {
            signal();
        }
    }

    void imageChanged() {
        Optional<StreamInfo> stream = context.catalog().find(target.stream().uid());
        if (stream.isEmpty()) {
            end(Refusals.streamNotFound(target.stream().name()));
        } else if (!target.isConsumerKnown(stream.get())) {
            end(Refusals.consumerNotFound(stream.get().name(), target.consumer()));
        } else if (stream.get()
                .shard(target.shard().id())
                .filter(shard -> !shard.group().equals(replica.group()))
                .isPresent()) {
            end(new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    target.shard().id() + " has moved to another replica group; subscribe again."));
        } else if (awaitsChildren) {
            signal();
        }
    }

    void tick(long nowNanos) {
        boolean silent =
                nowNanos - lastSentNanos >= engine.settings().heartbeat().toNanos();
        if ((silent || !caughtUp) && sink.isReady()) {
            if (silent) {
                heartbeatDue = true;
            }
            tipDue = true;
            signal();
        }
    }

    /** Ends the subscription with an error. */
    void end(MillraceException reason) {
        toFail.compareAndSet(null, reason);
        signal();
    }

    private void cancel() {
        cancelled = true;
        signal();
    }

    private void signal() {
        if (signals.signal()) {
            execute();
        }
    }

    /** The caller holds the right to run a step, so it may end the subscription itself if the queue is full. */
    private void execute() {
        try {
            (farBehind ? engine.catchUp() : engine.push()).execute(this::work);
        } catch (MillraceException overloaded) {
            toFail.compareAndSet(null, overloaded);
            finishIfRequested();
        }
    }

    private void work() {
        int seen = signals.pending();
        for (int i = 0; i < EVENTS_IN_A_ROW; i++) {
            CompletableFuture<Boolean> step = guardedStep();
            if (!step.isDone()) {
                // The step is waiting for a peer. The signal count stays above zero, so no other step starts.
                var unused = step.whenComplete((sent, failure) -> execute());
                return;
            }
            if (!step.join()) {
                if (!signals.answer(seen)) {
                    execute();
                }
                return;
            }
        }
        execute();
    }

    /** The future never fails; a failure ends the subscription instead. */
    private CompletableFuture<Boolean> guardedStep() {
        CompletableFuture<Boolean> step;
        try {
            step = step();
        } catch (RuntimeException e) {
            step = CompletableFuture.failedFuture(e);
        }
        return step.exceptionally(failure -> {
            Faults.log(failure);
            finish(() -> sink.fail(GrpcErrors.fromStatus(failure)));
            return false;
        });
    }

    /** The future completes with true if there may be more to send immediately. */
    private CompletableFuture<Boolean> step() {
        finishIfRequested();
        if (ended || !sink.isReady()) {
            return idle();
        }
        ShardView view = view().orElseThrow(this::left);
        long from = view.offsets().startOfRead(position);
        if (!view.offsets().hasMore(from)) {
            return atTip(view, from);
        }
        Duration debt = engine.reader().quotas().debt(target.stream(), target.shard(), target.consumer());
        if (!debt.isZero()) {
            pause(debt, from);
            return idle();
        }
        ReadLimit limit = new ReadLimit(
                engine.settings().eventRecords(), engine.settings().eventBytes());
        return engine.reader().read(replica, shardUid(), from, limit).thenApply(this::sendRecords);
    }

    private void finishIfRequested() {
        MillraceException reason = toFail.get();
        if (cancelled) {
            finish(() -> {});
        } else if (reason != null) {
            finish(() -> sink.fail(reason));
        }
    }

    private static CompletableFuture<Boolean> idle() {
        return CompletableFuture.completedFuture(false);
    }

    private boolean sendRecords(Page page) {
        if (!page.advances()) {
            return false; // trimmed between the two reads of the shard; that change sends another signal
        }

        // Records do not wait for the leader to confirm the end of the shard; that follows in a separate event.
        Optional<Tip> tip = view().map(Tip::of)
                .filter(end -> page.next() < end.nextOffset())
                .or(() -> context.tips().atOnce(replica, shardUid()));
        long behind = Lag.millisBehind(page, tip, context.env().time().wallMillis());
        engine.reader()
                .quotas()
                .charge(target.stream(), target.shard(), target.consumer(), page.payloadBytes(), page.records());
        lagsSinceMillis = page.arrivalMillis();
        farBehind = behind > BEHIND_MILLIS;
        send(page, behind, List.of());
        return true;
    }

    private CompletableFuture<Boolean> atTip(ShardView view, long from) {
        if (view.isComplete()) {
            awaitsChildren = true; // set before reading the image, so that no change is missed
            StreamInfo latest = context.catalog().find(target.stream().uid()).orElse(target.stream());
            Optional<List<ChildShard>> children = engine.ends().children(latest, target.shard());
            if (children.isPresent()) {
                send(Page.empty(from), 0, children.get());
                finish(sink::complete);
                return idle();
            }
        }
        if (!tipDue && !heartbeatDue) {
            return idle();
        }
        tipDue = false;
        return context.tips().of(replica, shardUid()).thenApply(tip -> {
            long behind = Lag.millisBehind(from, tip);
            if (heartbeatDue || (behind == 0 && !caughtUp)) {
                send(Page.empty(from), behind, List.of());
            }
            return false;
        });
    }

    /** The read quota is exhausted, so a timer wakes the subscription once it has been replenished. */
    private void pause(Duration debt, long from) {
        if (!pausing) {
            pausing = true;
            context.env().timers().after(debt, this::resume);
        }
        if (heartbeatDue) {
            send(Page.empty(from), Math.max(1, lagMillis()), List.of());
        }
    }

    private void resume() {
        pausing = false;
        signal();
    }

    private void send(Page page, long behind, List<ChildShard> children) {
        sink.send(
                new SubscriptionEvent(target.shard(), next, page.slices(), page.gaps(), page.next(), behind, children));
        next = First.LATER;
        position = page.next();
        heartbeatDue = false;
        caughtUp = behind == 0;
        tipDue = !caughtUp && page.advances();
        lastSentNanos = context.env().time().monotonicNanos();
    }

    private void finish(Runnable last) {
        if (!ended) {
            ended = true;
            engine.ended(this);
            last.run();
        }
    }

    private Optional<ShardView> view() {
        return replica.shard(shardUid());
    }

    /**
     * Returns the error for a shard that this replica no longer has: either the shard was dropped or the replica is
     * being replaced.
     */
    private MillraceException left() {
        boolean exists = context.catalog()
                .find(target.stream().uid())
                .flatMap(stream -> stream.shard(target.shard().id()))
                .isPresent();
        return exists
                ? new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "the replica of " + target.shard().id() + " on this node is being replaced")
                : Refusals.shardNotFound(
                        target.stream().name(), target.shard().id().toString());
    }
}
