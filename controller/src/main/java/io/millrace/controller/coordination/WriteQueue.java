package io.millrace.controller.coordination;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.proto.storage.v1.CoordinationEntry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Batches writes into entries of the metadata log, in order. One entry is in flight, and the writes that arrive
 * meanwhile share the next one. A write consists of items, each of which gets a result, and is never divided between
 * entries. An owner gets no more of the queue than is free, so one that floods it leaves half to the others. Used only on the coordinator's thread.
 *
 * @param <W> a write
 * @param <R> the result of an item
 */
public final class WriteQueue<W, R> {

    private static final Duration RETRY_AFTER = Duration.ofMillis(100);

    /** The size of a write, or a limit on the total size of writes. */
    public record Size(long items, long bytes) {

        private static final Size ZERO = new Size(0, 0);

        private Size plus(Size other) {
            return new Size(items + other.items, bytes + other.bytes);
        }

        private Size minus(Size other) {
            return new Size(items - other.items, bytes - other.bytes);
        }

        private boolean exceeds(Size limit) {
            return items > limit.items || bytes > limit.bytes;
        }
    }

    /**
     * The fixed rules of a kind of write.
     *
     * @param name the items in the plural, for messages
     * @param maxWaiting the size beyond which a write is rejected
     * @param maxEntry the size of an entry; a larger write gets an entry of its own
     * @param dependent whether writes build on earlier ones, so that a failed entry also fails those that wait
     */
    public record Rules(String name, Size maxWaiting, Size maxEntry, boolean dependent) {}

    /** Translates one kind of write to and from the log. */
    public interface Kind<W, R> {

        Rules rules();

        Size size(W write);

        /** Returns the name of the group, table or transactional ID that the write belongs to. */
        String owner(W write);

        CoordinationEntry entry(List<W> writes);

        /** Returns one result for each item of the entry, in order. */
        List<R> results(Answer answer);

        /** Returns whether an application waits for the write. */
        default boolean isUrgent(W write) {
            return true;
        }

        /**
         * Returns whether the next entry should wait for further writes.
         *
         * @param urgent whether an urgent write is waiting
         */
        default boolean isPaused(boolean urgent) {
            return false;
        }

        /**
         * Is called after the writes of an entry have their results.
         *
         * @param resume must be run when a pause ends
         */
        default void written(List<W> writes, Runnable resume) {}
    }

    /** Receives the outcome of a write. */
    public interface Reply<R> {

        /** Receives one result for each item, in order. */
        void answered(List<R> results);

        /** The write was not decided, or its outcome is unknown. */
        void failed(MillraceException reason);
    }

    private record Call<W, R>(W write, Size size, boolean urgent, Reply<R> reply) {}

    private final CoordinationLog log;
    private final Kind<W, R> kind;
    private final Deque<Call<W, R>> waiting = new ArrayDeque<>();
    private final Map<String, Size> waitingByOwner = new HashMap<>();
    private Size waitingSize = Size.ZERO;
    private int waitingUrgent;
    private boolean inFlight;

    public WriteQueue(CoordinationLog log, Kind<W, R> kind) {
        this.log = log;
        this.kind = kind;
    }

    /** Queues a write. If the queue or the owner's share of it is full, the write fails at once with OVERLOADED. */
    public void offer(W write, Reply<R> reply) {
        Call<W, R> call = new Call<>(write, kind.size(write), kind.isUrgent(write), reply);
        String owner = kind.owner(write);
        Size owned = waitingByOwner.getOrDefault(owner, Size.ZERO);
        if (waitingSize.plus(owned).plus(call.size()).exceeds(kind.rules().maxWaiting())) {
            log.noteFullQueue();
            reply.failed(new MillraceException(
                            ErrorCode.OVERLOADED,
                            waitingSize.items() + " " + kind.rules().name()
                                    + " are waiting for the metadata log. Try again later.")
                    .withRetryAfter(RETRY_AFTER));
            return;
        }
        waiting.add(call);
        waitingByOwner.put(owner, owned.plus(call.size()));
        waitingSize = waitingSize.plus(call.size());
        waitingUrgent += call.urgent() ? 1 : 0;
        send();
    }

    /** Fails the writes that have not been sent. */
    public void clear(MillraceException reason) {
        List<Call<W, R>> dropped = List.copyOf(waiting);
        waiting.clear();
        waitingByOwner.clear();
        waitingSize = Size.ZERO;
        waitingUrgent = 0;
        dropped.forEach(call -> call.reply().failed(reason));
    }

    private void send() {
        if (inFlight || waiting.isEmpty() || kind.isPaused(waitingUrgent > 0)) {
            return;
        }
        List<Call<W, R>> calls = takeEntry();
        List<W> writes = calls.stream().map(Call::write).toList();
        inFlight = true;
        log.propose(
                kind.entry(writes),
                new DecisionCallbacks(
                        outcome -> {
                            answer(calls, kind.results(((CoordinationOutcome.Accepted) outcome).answer()));
                            kind.written(writes, this::send);
                            next();
                        },
                        reason -> {
                            if (kind.rules().dependent()) {
                                clear(reason);
                            }
                            calls.forEach(call -> call.reply().failed(reason));
                            next();
                        }));
    }

    private List<Call<W, R>> takeEntry() {
        List<Call<W, R>> calls = new ArrayList<>();
        Size size = Size.ZERO;
        do {
            Call<W, R> call = waiting.remove();
            calls.add(call);
            String owner = kind.owner(call.write());
            waitingByOwner.computeIfPresent(owner, (name, owned) -> owned.minus(call.size()));
            waitingByOwner.remove(owner, Size.ZERO);
            size = size.plus(call.size());
            waitingUrgent -= call.urgent() ? 1 : 0;
        } while (!waiting.isEmpty()
                && !size.plus(waiting.element().size()).exceeds(kind.rules().maxEntry()));
        waitingSize = waitingSize.minus(size);
        return calls;
    }

    private void answer(List<Call<W, R>> calls, List<R> results) {
        int from = 0;
        for (Call<W, R> call : calls) {
            int to = from + Math.toIntExact(call.size().items());
            call.reply().answered(results.subList(from, to));
            from = to;
        }
    }

    private void next() {
        inFlight = false;
        send();
    }
}
