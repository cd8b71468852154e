package io.millrace.controller.coordination.session;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.command.CoordinationOutcome;
import io.millrace.controller.coordination.command.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.command.ItemResult;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.WriteItemsCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes of lease tables on their way into the log: one entry is under way, and what comes meanwhile goes with the next. Each entry costs work on
 * all servers, so after one with several writes the next renewals wait for others ({@link RenewalPause}): no application waits for them. Other
 * writes, such as checkpoints and the taking of a lease, take the waiting renewals along. They wait themselves, for a shorter time, only after an
 * entry with several of their kind. One thread.
 */
public final class ItemWriteQueue {

    private static final long MAX_WAITING_BYTES = 16L << 20;
    private static final long MAX_ENTRY_BYTES = 1L << 20;
    private static final Duration TRY_AGAIN = Duration.ofMillis(100);

    /** How long writes wait at most that are no renewals. */
    private static final Duration GATHER = Duration.ofMillis(30);

    /** What a renewal changes: the counter that shows that its worker lives, and what the worker has measured. */
    private static final Set<String> RENEWED = Set.of("leaseCounter", "throughputKBps");

    /** How old the pause may be: it follows from all items of all tables, and changes with the owners of many leases only. */
    private static final Duration PAUSE_HOLDS = Duration.ofSeconds(1);

    private final CoordinationLog log;
    private final BiConsumer<Duration, Runnable> later;
    private final Deque<Call> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private long waitingOthers;
    private boolean underWay;
    private final Pause ofRenewals = new Pause();
    private final Pause ofOthers = new Pause();
    private @Nullable Duration pause;

    /** @param others how many of the writes are no renewals */
    private record Call(List<WrittenItem> writes, long bytes, long others, Reply reply) {}

    /** While it lasts, writes of one kind start no entry. */
    private final class Pause {

        private boolean isOn;

        void begin(Duration time) {
            if (!isOn) {
                isOn = true;
                later.accept(time, () -> {
                    isOn = false;
                    send();
                });
            }
        }
    }

    /** Who asked. */
    public interface Reply {

        /** Decided: one result per write, in order. */
        void answered(List<ItemResult> results);

        /** Not decided, or nobody knows. */
        void failed(MillraceException reason);
    }

    /**
     * An empty queue.
     *
     * @param later runs a task on the coordinator's thread after a time
     */
    public ItemWriteQueue(CoordinationLog log, BiConsumer<Duration, Runnable> later) {
        this.log = log;
        this.later = later;
    }

    /** Takes the writes of one call. */
    public void offer(List<WrittenItem> writes, Reply reply) {
        long bytes = writes.stream().mapToLong(WrittenItem::getSerializedSize).sum();
        if (waitingBytes + bytes > MAX_WAITING_BYTES) {
            reply.failed(new MillraceException(
                            ErrorCode.OVERLOADED,
                            "writes of lease tables with " + waitingBytes + " bytes wait already; the limit is "
                                    + MAX_WAITING_BYTES)
                    .withRetryAfter(TRY_AGAIN));
            return;
        }
        long others = writes.stream().filter(write -> !isRenewal(write)).count();
        waiting.add(new Call(writes, bytes, others, reply));
        waitingBytes += bytes;
        waitingOthers += others;
        send();
    }

    private void send() {
        if (underWay || waiting.isEmpty() || areWaitingForOthers()) {
            return;
        }
        List<Call> calls = new ArrayList<>();
        WriteItemsCommand.Builder command = WriteItemsCommand.newBuilder();
        long bytes = 0;
        while (!waiting.isEmpty() && (calls.isEmpty() || bytes + waiting.peek().bytes() <= MAX_ENTRY_BYTES)) {
            Call call = waiting.remove();
            calls.add(call);
            bytes += call.bytes();
            waitingOthers -= call.others();
            command.addAllWrites(call.writes());
        }
        waitingBytes -= bytes;
        underWay = true;
        CoordinationEntry entry =
                CoordinationEntry.newBuilder().setWriteItems(command).build();
        log.propose(entry, new CoordinationLog.Decision() {
            @Override
            public void decided(CoordinationOutcome outcome) {
                List<ItemResult> results =
                        ((Answer.Written) ((CoordinationOutcome.Accepted) outcome).answer()).results();
                answer(calls, results);
                pauseAfter(calls);
                next();
            }

            @Override
            public void failed(MillraceException reason) {
                calls.forEach(call -> call.reply().failed(reason));
                next();
            }
        });
    }

    private boolean areWaitingForOthers() {
        return waitingOthers == 0 ? ofRenewals.isOn : ofOthers.isOn;
    }

    private void pauseAfter(List<Call> written) {
        if (written.stream().mapToInt(call -> call.writes().size()).sum() < 2) {
            return;
        }
        Duration time = pause();
        ofRenewals.begin(time);
        if (written.stream().mapToLong(Call::others).sum() > 1) {
            ofOthers.begin(time.compareTo(GATHER) < 0 ? time : GATHER);
        }
    }

    private Duration pause() {
        Duration known = pause;
        if (known == null) {
            known = RenewalPause.of(log.state().tables());
            pause = known;
            later.accept(PAUSE_HOLDS, () -> pause = null);
        }
        return known;
    }

    private static boolean isRenewal(WrittenItem write) {
        return write.hasUpdate()
                && write.getUpdate().getChangesList().stream()
                        .allMatch(change -> RENEWED.contains(change.getAttribute()));
    }

    private void next() {
        underWay = false;
        send();
    }

    private static void answer(List<Call> calls, List<ItemResult> results) {
        int next = 0;
        for (Call call : calls) {
            int end = next + call.writes().size();
            call.reply().answered(results.subList(next, end));
            next = end;
        }
    }
}
